//! Detects the format of an input by its first bytes.

use super::dump;
use crate::text::encoding::{self, Normalizer};
use crate::{Format, Options};

/// The number of bytes that show whether an input is text.
const ENOUGH: usize = 1024;

/// The number of bytes of text that are searched for a dump, if they may also be the payload of a frame.
const MAX_PREAMBLE: usize = 1 << 20;

const PCAPNG: [u8; 4] = [0x0A, 0x0D, 0x0D, 0x0A];

/// The first bytes of a pcap file in both byte orders: for microseconds, for nanoseconds, and for a variant
/// with longer records.
const PCAP: [u32; 3] = [0xA1B2_C3D4, 0xA1B2_3C4D, 0xA1B2_CD34];

/// Files that must be unpacked first: the offset of their magic bytes, these bytes, and their name.
const PACKED: [(usize, &[u8], &str); 9] = [
    (0, b"PK\x03\x04", "a zip archive"),
    (0, b"7z\xBC\xAF", "a 7z archive"),
    (257, b"ustar", "a tar archive"),
    (0, b"\xFD7zXZ", "compressed with xz"),
    (4, b"1AY&SY", "compressed with bzip2"),
    (0, b"\x04\x22\x4D\x18", "compressed with lz4"),
    (0, b"\x1F\x8B\x08", "compressed with gzip"),
    (0, b"\x28\xB5\x2F\xFD", "compressed with zstd"),
    (0, b"\x50\x2A\x4D\x18", "compressed with pzstd"),
];

/// Files that people attach next to a capture: their magic bytes, and their name.
const UNRELATED: [(&[u8], &str); 4] = [
    (b"\x89PNG\r\n", "a picture (PNG)"),
    (b"\xFF\xD8\xFF", "a picture (JPEG)"),
    (b"GIF8", "a picture (GIF)"),
    (b"%PDF-", "a PDF document"),
];

/// Captures that Wireshark can convert: their magic bytes, and the program that writes them.
const FOREIGN: [(&[u8], &str); 10] = [
    (b"GMBU", "Network Monitor"),
    (b"RTSS", "Network Monitor"),
    (b"snoop\0\0\0", "snoop"),
    (b"iptrace ", "iptrace"),
    (b"XCP\0", "NetXRay"),
    (b"TRSNIFF data", "Sniffer"),
    (b"\x7Fver", "OmniPeek"),
    (b"ObserverPktBuffer", "Observer"),
    (b"TR\0d\0\0\0", "nettl"),
    (b"\x05VNF", "Visual UpTime"),
];

/// Returns the format of a capture that begins with these bytes.
pub(super) fn capture(head: &[u8]) -> Option<Format> {
    let magic = *head.first_chunk()?;
    let is_pcap = PCAP.contains(&u32::from_be_bytes(magic)) || PCAP.contains(&u32::from_le_bytes(magic));
    if magic == PCAPNG { Some(Format::PcapNg) } else { is_pcap.then_some(Format::Pcap) }
}

/// Returns the format of a file from its first 1,024 bytes, or from all bytes of a shorter one.
///
/// Any text counts as [`Format::HexDump`]. A [`Session`](crate::Session) reports at its end if it has no known form.
///
/// ```
/// assert_eq!(wirescope::identify(b"PK\x03\x04\0\0").unwrap_err(), "the input is a zip archive; unpack it first");
/// ```
///
/// # Errors
/// If the file is of a known kind that cannot be read. The text says what it is, as the note of a session does.
pub fn identify(head: &[u8]) -> Result<Format, String> {
    detect(head, &Options::default(), true).unwrap_or(Ok(Format::Raw))
}

/// Describes a file that has the magic bytes of another format.
pub(super) fn other_kind(head: &[u8]) -> Option<String> {
    let is_at = |at: usize, magic| head.get(at..).is_some_and(|rest: &[u8]| rest.starts_with(magic));
    if let Some((.., name)) = PACKED.iter().find(|(at, magic, _)| is_at(*at, magic)) {
        return Some(format!("the input is {name}; unpack it first"));
    }
    if let Some((_, name)) = FOREIGN.iter().find(|(magic, _)| is_at(0, magic)) {
        return Some(format!("the input is a capture of {name}; convert it with `editcap -F pcapng IN OUT`"));
    }
    let (_, name) = UNRELATED.iter().find(|(magic, _)| is_at(0, magic))?;
    Some(format!("the input is {name}, not a capture"))
}

/// Returns the format of an input that starts with `head`, or why it cannot be read. Returns `None` if more bytes are
/// needed. With `end`, there are no more.
pub(super) fn detect(head: &[u8], options: &Options, end: bool) -> Option<Result<Format, String>> {
    if head.len() < encoding::HEAD && !end {
        return None;
    }
    if let Some(format) = capture(head) {
        return Some(Ok(format));
    }
    if encoding::is_utf16(head) {
        return Some(Err(encoding::NO_MARK.into()));
    }
    let all = head;
    let (head, is_enough) = (&head[..head.len().min(ENOUGH)], end || head.len() >= ENOUGH);
    let text = Normalizer::default().feed(head, false);
    let text = if head.len() < encoding::HEAD { head } else { &text };
    // Frames and the rows of a dump may come slowly, so they do not wait for more.
    let first_line = text.iter().position(|byte| *byte == b'\n').map(|end| &text[..end]);
    let has_mark = matches!(head, [0xFF, 0xFE, ..] | [0xFE, 0xFF, ..] | [0xEF, 0xBB, 0xBF, ..]);
    if !has_mark && text.first().is_some_and(|first| *first < 4) {
        return Some(Ok(Format::Raw));
    } else if first_line.is_some_and(|line| is_text(line) && dump::has_bytes(line)) {
        return Some(Ok(Format::HexDump));
    } else if !is_enough {
        return None;
    }
    if let Some(kind) = other_kind(head) {
        return Some(Err(kind));
    }
    // Without a byte order mark, the version of pcap follows a magic number that has grown.
    let has_grown =
        head.first() >= Some(&0x80) && head.windows(4).take(13).skip(5).any(|at| at == [2, 0, 4, 0]);
    // ASCII has no characters for that magic number, and the one of pcapng consists of line ends.
    let is_replaced =
        head.starts_with(b"????\x02\0") || head.starts_with(b"\r\n\r\n\r\n") && head.contains(&0);
    if has_grown || is_replaced || has_mark && text.contains(&0) {
        return Some(Err(
            "binary data that was converted to UTF-16 or other text, as `>` of PowerShell does; it cannot \
            be repaired, so capture again with -w FILE, or redirect in cmd.exe"
                .into(),
        ));
    }
    // A terminal turns `\n` into `\r\n`, also in the magic number of pcapng.
    let is_capture = |at: usize| capture(&head[at..]).is_some() || head[at..].starts_with(b"\r\n\r\r\r\n");
    if (0..head.len()).find(|at| is_capture(*at)).is_some_and(|at| is_text(&head[..at])) && !is_text(text) {
        return Some(Err("a capture with text before it or changed line ends, as a terminal leaves it; \
            capture again without a terminal (no -t for docker, kubectl or ssh) and without 2>&1"
            .into()));
    }
    if !is_text(text) {
        return Some(Ok(Format::Raw));
    }
    // With these options, a stream may begin inside a payload of text. The length of its next frame has a zero.
    if (options.resync || options.from_offset > 0) && !has_mark && !dump::has_bytes(text) {
        let searched = &all[..all.len().min(MAX_PREAMBLE)];
        let is_long = searched.len() == MAX_PREAMBLE;
        if memchr::memchr(0, searched).is_some() || is_long && !dump::has_bytes(searched) {
            return Some(Ok(Format::Raw));
        } else if !end && !is_long {
            return None;
        }
    }
    Some(Ok(Format::HexDump))
}

/// Returns true for text. A few bytes may be in an old encoding.
fn is_text(bytes: &[u8]) -> bool {
    let invalid: usize = bytes.utf8_chunks().map(|chunk| chunk.invalid().len()).sum();
    invalid * 4 <= bytes.len() && bytes.iter().all(|byte| matches!(byte, b'\t'..=b'\r' | 0x1B | b' '..))
}
