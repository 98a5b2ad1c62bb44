//! Reads the lines that socat and tcpdump print before the bytes of each transfer or packet.
//!
//! ```text
//! > 2026/03/01 12:00:00.000100  length=8 from=0 to=7
//!  00 00 00 08 4b 02 00 00                          ....K...
//! 2026-03-01 12:00:00.000100 IP 10.0.0.5.41000 > 10.0.0.9.30114: Flags [S], …
//! ```

use super::{Output, Piece, Verdict};
use crate::time::Time;
use crate::{Direction, hex};

const SECOND: u64 = 1_000_000_000;
const DAY: u64 = 86_400 * SECOND;

/// The maximum number of connections in the output of socat.
const MAX_CONNECTIONS: usize = 4096;

/// The output of `socat -x` so far.
#[derive(Default)]
pub(super) struct Socat {
    /// The next offsets of each connection. With `fork`, only they tell connections apart.
    next: Vec<[u64; 2]>,
    /// The number of bytes that the last heading announced and that have not followed yet.
    left: u64,
    has_bytes: bool,
    /// True if a time had nanoseconds. Some versions pad microseconds to nine digits.
    has_nanoseconds: bool,
}

impl Socat {
    pub(super) fn has_begun(&self) -> bool {
        !self.next.is_empty()
    }

    pub(super) fn read(&mut self, line: &str, out: Output<'_>) -> Verdict {
        if let Some((direction, time, len, from)) = self.heading(line) {
            self.end_transfer(out)?;
            let side = direction as usize;
            let conn = match self.next.iter().rposition(|next| next[side] == from) {
                Some(conn) => conn,
                None if from == 0 || self.next.is_empty() => self.next.len(),
                None => self.next.iter().rposition(|next| next[side] < from).unwrap_or(self.next.len()),
            };
            if self.next.iter().filter(|next| next[side] == from).count() > 1 {
                out(Piece::Ambiguous);
            }
            if conn >= MAX_CONNECTIONS {
                return Err("too many connections");
            }
            self.next.resize(self.next.len().max(conn + 1), [0; 2]);
            out(Piece::Time(time));
            out(Piece::Transfer(conn, direction));
            out(Piece::Missing(from - self.next[conn][side]));
            self.next[conn][side] = from + len;
            self.left = len;
            return Ok(true);
        }
        if self.left == 0 {
            return Ok(self.has_begun() && line.trim() == "--");
        }
        // With -v, the same bytes follow as text, after a wider gap.
        let digits = line.trim_start().split("  ").next().unwrap_or_default();
        let bytes = digits.split(' ').map_while(|pair| match hex::decode(pair)?[..] {
            [byte] => Some(byte),
            _ => None,
        });
        let mut bytes: Vec<u8> = bytes.take(usize::try_from(self.left).unwrap_or(usize::MAX)).collect();
        // Copying may have reduced that gap to one space. The text has a character for each byte.
        if digits.len() == line.trim_start().len() && digits.len() > 3 * bytes.len() {
            bytes.truncate(digits.len().div_ceil(4));
        }
        self.left -= bytes.len() as u64;
        self.has_bytes |= !bytes.is_empty();
        out(Piece::Bytes(&bytes, None));
        Ok(!bytes.is_empty())
    }

    /// Checks that all announced bytes have followed. Which of them are missing would be unknown.
    pub(super) fn end_transfer(&mut self, out: Output<'_>) -> Result<(), &'static str> {
        match std::mem::take(&mut self.left) {
            0 => Ok(()),
            _ if !self.has_bytes => Err("socat has printed no hexadecimal bytes, which need the option -x"),
            left => {
                out(Piece::Missing(left));
                Err("socat has announced more bytes than precede this line")
            }
        }
    }

    /// Returns the direction, the time, the length and the offset of a transfer.
    fn heading(&mut self, line: &str) -> Option<(Direction, Option<Time>, u64, u64)> {
        let mut words = line.split_ascii_whitespace().rev();
        words.next()?.strip_prefix("to=")?;
        let from: u64 = words.next()?.strip_prefix("from=")?.parse().ok().filter(|from| *from < 1 << 60)?;
        let len: u32 = words.next()?.strip_prefix("length=")?.parse().ok()?;
        let (clock, fraction) = words.next()?.split_once('.')?;
        let date = words.next()?.replace('/', "-");
        let direction = Direction::ALL[b"><"
            .iter()
            .position(|mark| words.clone().next().is_some_and(|word| word.as_bytes().ends_with(&[*mark])))?];
        let padded = fraction.strip_prefix("000").filter(|micros| micros.len() == 6);
        self.has_nanoseconds |= fraction.len() == 9 && padded.is_none();
        let fraction = if self.has_nanoseconds { fraction } else { padded.unwrap_or(fraction) };
        Some((direction, Time::parse_any(&format!("{date}T{clock}.{fraction}")), len.into(), from))
    }
}

/// Returns the time in a line of tcpdump: with a date (`-tttt`), in seconds (`-tt`), or a time of day, which
/// continues the day of the `previous` time.
pub(super) fn packet_time(line: &str, previous: Option<Time>) -> Option<Time> {
    let is_packet = |word: &str| matches!(word, "IP" | "IP6" | "ethertype");
    // With -#, the number of the packet comes first.
    let numbered = line.trim_start().split_once("  ").filter(|(number, _)| number.parse::<u32>().is_ok());
    let line = numbered.map_or(line, |(_, rest)| rest);
    // The differences of -ttt are indented.
    if !line.starts_with(|c: char| c.is_ascii_digit()) || !line.split(' ').take(10).any(is_packet) {
        return None;
    }
    let mut words = line.split_ascii_whitespace();
    let first = words.next()?;
    if first.contains('-') {
        return Time::parse_any(&format!("{first}T{}", words.next()?));
    }
    let (whole, fraction) = first.split_once('.')?;
    if let Ok(seconds) = whole.parse::<u32>() {
        let fraction = Time::parse_any(&format!("1970-01-01T00:00:00.{fraction}"))?;
        return Some(Time(u64::from(seconds) * SECOND + fraction.0));
    }
    let previous = previous.map_or(0, |time| time.0);
    let time = (previous - previous % DAY).checked_add(Time::parse_any(&format!("1970-01-01T{first}"))?.0)?;
    // Packets of several queues are slightly out of order, also at midnight.
    let time =
        time.checked_sub(DAY).filter(|earlier| previous.abs_diff(*earlier) < 60 * SECOND).unwrap_or(time);
    Some(Time(if previous.saturating_sub(time) > DAY / 2 { time.checked_add(DAY)? } else { time }))
}
