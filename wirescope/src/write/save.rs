//! Writes an input again, with some of its frames replaced.
//!
//! The frames alone are not enough for that: gaps and the bytes between frames decide what a reader finds. So the input
//! is read a second time, and the connections with frames are copied. Of the others, the user has seen nothing.

use super::pcapng::{CaptureWriter, MadeUp, Start, empty};
use super::splice::Splice;
use crate::input::capture::Segment;
use crate::input::stream::Part;
use crate::input::{Copier, Placed};
use crate::model::{Origin, Protocol};
use crate::time::Time;
use crate::{Direction, Format, Session, hex};
use std::collections::HashMap;
use std::io::Write as _;
use std::net::{IpAddr, SocketAddr};
use std::ops::Range;

/// The number of bytes in a row of a dump.
const ROW_BYTES: usize = 16;

/// The edits of an input, and the bytes that were written. This is for `wirescope-web`, and may change.
#[doc(hidden)]
pub struct Saver {
    output: Output,
    /// The streams with frames, by connection and direction. A raw stream counts as connection 0.
    streams: HashMap<(u64, Direction), Stream>,
    /// The ranges of streams that become zeros unless an edit replaces them, as far as the input has them.
    pub erased: HashMap<(u64, Direction), Vec<Range<i64>>>,
    /// The number of connections that have a packet in the saved file.
    written: u64,
    /// The time of the last segment, if it was left out. The end of a capture decides whether a message is stuck.
    end: Option<Time>,
    failure: Option<&'static str>,
}

enum Output {
    Raw(Vec<u8>),
    /// The text, and the offset of the next row. Only a dump can have gaps without having a connection.
    Dump(Vec<u8>, usize),
    Capture(CaptureWriter<Vec<u8>>, MadeUp, Addresses),
}

struct Stream {
    protocol: Protocol,
    /// False if it begins inside a frame.
    has_start: bool,
    splice: Splice,
    /// The offset of its next part.
    position: i64,
}

impl Saver {
    /// Creates a saver for a raw stream, a dump, or otherwise a pcapng file.
    #[must_use]
    pub fn new(format: Format) -> Self {
        let output = match format {
            Format::Raw => Output::Raw(Vec::new()),
            Format::HexDump => Output::Dump(Vec::new(), 0),
            _ => {
                let writer = CaptureWriter::new(Vec::new()).unwrap_or(CaptureWriter { out: Vec::new() });
                Output::Capture(writer, MadeUp::default(), Addresses::default())
            }
        };
        Self { output, streams: HashMap::new(), erased: HashMap::new(), written: 0, end: None, failure: None }
    }

    /// Adds the next frame of the input. If it was edited, `edit` has its old length and its new bytes.
    pub fn frame(
        &mut self,
        stream: (u64, Direction),
        protocol: Protocol,
        offset: u64,
        edit: Option<(usize, &[u8])>,
    ) {
        let new = || Stream { protocol, has_start: offset == 0, splice: Splice::default(), position: 0 };
        let stream = self.streams.entry(stream).or_insert_with(new);
        if let Some((len, bytes)) = edit
            && !stream.splice.replace(offset.cast_signed(), len, bytes)
        {
            self.failure = Some("an edited frame has no place of its own in the input");
        }
    }

    /// Reads the next bytes, or without a chunk ends the input, and returns the next bytes of the saved file.
    ///
    /// # Errors
    /// If the input is not the one that the frames are from.
    pub fn save(&mut self, session: &mut Session, chunk: Option<&[u8]>) -> Result<Vec<u8>, &'static str> {
        session.copy(chunk, self);
        self.failure.map_or(Ok(()), Err)?;
        if chunk.is_none() {
            if !self.streams.values().all(|stream| stream.splice.is_applied()) {
                return Err("an edited frame is missing; the input must be the same as before");
            }
            if let Some(end) = self.end.take() {
                self.write_placeholder(self.written, Some(end));
            }
        }
        Ok(std::mem::take(match &mut self.output {
            Output::Raw(bytes) | Output::Dump(bytes, _) => bytes,
            Output::Capture(writer, ..) => &mut writer.out,
        }))
    }

    fn has_frames(&self, conn: u64) -> bool {
        Direction::ALL.iter().any(|direction| self.streams.contains_key(&(conn, *direction)))
    }

    /// Writes a connection that consists of a reset. It takes a number, and a reader forgets it without a note.
    fn write_placeholder(&mut self, conn: u64, time: Option<Time>) {
        if let Output::Capture(writer, ..) = &mut self.output {
            let end = |port| SocketAddr::new(reserved_address(conn), port);
            let _ = writer.segment(&Segment { rst: true, ..empty(end(49_152), end(9)) }, time);
        }
    }
}

impl Copier for Saver {
    /// Sequence numbers move with the length of the edited frames before them.
    fn segment(&mut self, segment: &Segment<'_>, placed: &Placed, time: Option<Time>) {
        let Placed { conn, direction, offsets: [offset, acked] } = *placed;
        for earlier in self.written..=conn {
            if !self.has_frames(earlier) {
                self.write_placeholder(earlier, time);
            }
            self.written += 1;
        }
        self.end = time.filter(|_| !self.has_frames(conn));
        if !self.has_frames(conn) {
            return;
        }
        let Output::Capture(writer, _, addresses) = &mut self.output else {
            return self.failure = Some(UNEXPECTED);
        };
        let mut copy = *segment;
        addresses.keep_apart(&mut copy, conn, direction);
        if let (Some(stream), Some(acked)) = (self.streams.get(&(conn, direction.other())), acked) {
            copy.ack = copy.ack.map(|ack| ack.wrapping_add((stream.splice.position(acked) - acked) as u32));
        }
        // Bytes that are not in the stream were neither shown nor edited.
        let mut payload =
            if offset.is_some() { segment.payload.to_vec() } else { vec![0; segment.payload.len()] };
        for range in self.erased.get(&(conn, direction)).into_iter().flatten() {
            let index = |at: i64| (at - offset.unwrap_or(0)).clamp(0, segment.payload.len() as i64) as usize;
            payload[index(range.start)..index(range.end)].fill(0);
        }
        if let (Some(Stream { splice, .. }), Some(offset)) =
            (self.streams.get_mut(&(conn, direction)), offset)
        {
            let new_offset;
            (new_offset, payload) = splice.apply(offset, &payload);
            copy.seq = segment.seq.wrapping_add((new_offset - offset) as u32);
            let sent_end = splice.position(offset + (segment.payload.len() + segment.cut) as i64);
            copy.cut = usize::try_from(sent_end - new_offset - payload.len() as i64).unwrap_or(0);
        }
        // Writing into memory cannot fail.
        let _ = writer.segment(&Segment { payload: &payload, ..copy }, time);
    }

    fn part(&mut self, conn: Option<u64>, direction: Direction, part: Part<'_>, time: Option<Time>) {
        let bytes;
        let mut part = if self.has_frames(conn.unwrap_or(0)) { part } else { Part::Bytes(&[]) };
        if let Some(stream) = self.streams.get_mut(&(conn.unwrap_or(0), direction)) {
            match part {
                Part::Bytes(original) => {
                    (_, bytes) = stream.splice.apply(stream.position, original);
                    stream.position += original.len() as i64;
                    part = Part::Bytes(&bytes);
                }
                Part::Gap(len) => stream.position += len.cast_signed(),
            }
        }
        match (&mut self.output, conn, part) {
            (Output::Capture(writer, made_up, _), ..) => {
                let origin = Origin { conn, dir: Some(direction), time };
                let _ = made_up.write(writer, origin, part, &|conn| start_of(&self.streams, conn));
            }
            (Output::Raw(out), None, Part::Bytes(bytes)) => out.extend_from_slice(bytes),
            (Output::Dump(out, offset), None, Part::Bytes(bytes)) => {
                for row in bytes.chunks(ROW_BYTES) {
                    let groups: Vec<_> = row.chunks(2).map(hex::encode).collect();
                    let _ = writeln!(out, "{offset:08x}: {}", groups.join(" "));
                    *offset += row.len();
                }
            }
            (Output::Dump(out, offset), None, Part::Gap(len)) => {
                let _ = writeln!(out, "+ {len} more bytes");
                *offset = 0;
            }
            _ => self.failure = Some(UNEXPECTED),
        }
    }
}

const UNEXPECTED: &str = "the input has gaps or connections after the part that was read";

/// Returns an address for a connection that no real host has.
fn reserved_address(conn: u64) -> IpAddr {
    let [.., a, b, c] = conn.to_be_bytes();
    [240, a, b, c].into()
}

/// Returns how a connection of a dump begins.
fn start_of(streams: &HashMap<(u64, Direction), Stream>, conn: u64) -> Start {
    let sides = Direction::ALL.map(|direction| streams.get(&(conn, direction)));
    Start {
        protocol: sides[0].or(sides[1]).map_or(Protocol::Bmq, |side| side.protocol),
        has_syn: sides.map(|side| side.is_none_or(|side| side.has_start)),
    }
}

/// Keeps connections apart that have the same addresses. In the input, their VLANs or the number of packets between them
/// may have done that, but the saved file has neither link layers nor other packets than TCP.
#[derive(Default)]
struct Addresses(HashMap<(SocketAddr, SocketAddr), User>);

/// The connection that has a pair of addresses.
struct User {
    conn: u64,
    first_seq: u32,
    is_closed: bool,
}

impl Addresses {
    /// Gives the client of a segment another address if a reader would take it for a part of an earlier connection.
    fn keep_apart(&mut self, segment: &mut Segment<'_>, conn: u64, direction: Direction) {
        let new = || User { conn, first_seq: segment.seq, is_closed: false };
        let user = self.0.entry(segment.ends()).or_insert_with(new);
        if user.conn < conn
            && user.is_closed
            && segment.syn
            && segment.ack.is_none()
            && segment.seq != user.first_seq
        {
            *user = new();
        }
        if user.conn == conn {
            user.is_closed |= segment.fin || segment.rst;
            return;
        }
        let client = if direction == Direction::ClientToServer { &mut segment.from } else { &mut segment.to };
        client.set_ip(reserved_address(conn));
    }
}

// `Debug` must not show the bytes.
impl std::fmt::Debug for Saver {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Saver").finish_non_exhaustive()
    }
}
