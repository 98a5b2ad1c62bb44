//! Reads the packets of one file that arrives in chunks.

use super::file::{Packet, Reader, Step};
use crate::input::Context;
use crate::time::Time;
use crate::{Format, Note, NoteKind};

/// Receives the packets of a file.
type Take<'t> = &'t mut dyn FnMut(&Packet<'_>, &mut Context<'_>);

/// A file of packets.
pub(super) struct Source {
    reader: Reader,
    buffer: Vec<u8>,
    /// The start of the bytes in the buffer that were not parsed yet.
    at: usize,
    /// The number of bytes to skip in the next chunks.
    skip: u64,
    /// True if the rest of the file cannot be read.
    is_broken: bool,
    /// True if the next packet is the first one after a header.
    follows_header: bool,
    has_packets: bool,
    /// The time of the first packet after the previous header.
    start: Option<Time>,
}

impl Source {
    /// Starts a file. `previous` is the file before it, if they are read one after the other.
    pub(super) fn new(format: Format, previous: Option<&Self>) -> Self {
        let reader = Reader::new(format);
        let start = previous.and_then(|previous| previous.start);
        Self {
            reader,
            buffer: Vec::new(),
            at: 0,
            skip: 0,
            is_broken: false,
            follows_header: true,
            has_packets: false,
            start,
        }
    }

    pub(super) fn push(&mut self, chunk: &[u8]) {
        if !self.is_broken {
            self.buffer.drain(..std::mem::take(&mut self.at));
            self.buffer.extend_from_slice(chunk);
        }
    }

    /// Passes on the packets up to a time. Returns the time of the next one, or `None` if it needs more bytes.
    pub(super) fn read(&mut self, until: Time, take: Take<'_>, cx: &mut Context<'_>) -> Option<Time> {
        while !self.is_broken {
            let skipped = (self.buffer.len() - self.at).min(usize::try_from(self.skip).unwrap_or(usize::MAX));
            self.skip -= skipped as u64;
            self.at += skipped;
            match self.reader.step(&self.buffer[self.at..]) {
                Step::NeedMore => break,
                Step::Packet(_, packet) if packet.time > Some(until) => return packet.time,
                Step::Packet(len, packet) => {
                    // The bytes of a capture that begins before the previous one look like retransmissions.
                    if std::mem::take(&mut self.follows_header) {
                        if packet.time.is_some() && packet.time < self.start {
                            cx.note(Note::new(NoteKind::Malformed, OLDER));
                        }
                        self.start = packet.time;
                        self.has_packets = true;
                    }
                    take(&packet, cx);
                    self.at += len;
                }
                Step::Header(len) => (self.skip, self.follows_header) = (len, true),
                Step::Skip(len) => self.skip = len,
                Step::Unreadable(text) => {
                    cx.note(Note::new(NoteKind::Malformed, text));
                    self.is_broken = true;
                }
            }
        }
        None
    }

    /// Ends the file, but not its connections.
    pub(super) fn end(&mut self, cx: &mut Context<'_>) {
        if !self.is_broken && (self.skip > 0 || self.at < self.buffer.len()) {
            let text = format!("the file ends inside {}, which is skipped", self.reader.unit());
            cx.note(Note::new(NoteKind::Truncated, text));
        } else if !self.is_broken && !self.has_packets {
            cx.note(Note::new(NoteKind::Format, "the capture has no packets"));
        }
        self.is_broken = true;
        self.buffer = Vec::new();
        self.at = 0;
    }
}

const OLDER: &str = "a capture is older than the one before it, so frames may be missing; pass them as separate \
    files, or order them with mergecap";
