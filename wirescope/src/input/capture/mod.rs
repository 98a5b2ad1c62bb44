//! Reads packet captures: files to packets, packets to TCP segments, segments to streams of bytes and gaps.

mod copies;
mod file;
mod fragments;
mod half;
mod link;
mod packet;
mod pieces;
mod tcp;
mod tracker;
mod tunnel;
#[cfg(feature = "cli")]
mod write;

use super::Context;
use crate::time::Time;
use crate::{Format, Note, NoteKind};
#[cfg(feature = "cli")]
pub(crate) use file::first_time;
use file::{Reader, Step};
#[cfg(feature = "cli")]
pub(crate) use packet::Segment;
use tracker::Tracker;
#[cfg(feature = "cli")]
pub(crate) use write::{CaptureWriter, Conversation};

/// The link type of packets that start with their IP header.
const RAW_IP: u16 = 101;

/// A packet capture that is read in chunks.
pub(crate) struct Capture {
    reader: Reader,
    tracker: Tracker,
    /// The bytes that were not parsed yet.
    buffer: Vec<u8>,
    /// The number of bytes to skip in the next chunks.
    skip: u64,
    /// True if the rest of the file cannot be read.
    ended: bool,
    /// The time of the first packet after the previous header, and whether the next packet is such a one.
    start: (Option<Time>, bool),
}

impl Capture {
    /// Creates a capture without files.
    pub(crate) fn new() -> Self {
        let tracker = Tracker::default();
        Self {
            reader: Reader::pcap(),
            tracker,
            buffer: Vec::new(),
            skip: 0,
            ended: false,
            start: (None, true),
        }
    }

    /// Starts a file.
    pub(crate) fn begin_file(&mut self, format: Format) {
        self.reader = if format == Format::PcapNg { Reader::pcapng() } else { Reader::pcap() };
        self.ended = false;
    }

    /// Reads the next bytes of the file.
    pub(crate) fn feed(&mut self, chunk: &[u8], cx: &mut Context<'_>) {
        if self.ended {
            return;
        }
        let mut buffer = std::mem::take(&mut self.buffer);
        buffer.extend_from_slice(chunk);
        let mut rest = &buffer[..];
        while !self.ended {
            if self.skip > 0 {
                let skipped = rest.len().min(usize::try_from(self.skip).unwrap_or(usize::MAX));
                self.skip -= skipped as u64;
                rest = &rest[skipped..];
            }
            match self.reader.step(rest) {
                Step::NeedMore => break,
                Step::Packet(len, packet) => {
                    self.check_order(packet.time, cx);
                    self.tracker.packet(&packet, cx);
                    rest = &rest[len..];
                }
                Step::Other(len) => rest = &rest[len..],
                Step::Header(len) => (self.skip, self.start.1) = (len, true),
                Step::Skip(len) => self.skip = len,
                Step::Unreadable(text) => {
                    cx.note(Note::new(NoteKind::Malformed, text));
                    self.ended = true;
                }
            }
        }
        let read = buffer.len() - rest.len();
        buffer.drain(..read);
        self.buffer = buffer;
    }

    /// Reads a packet that is not from a file.
    pub(super) fn ip_packet(&mut self, data: &[u8], cx: &mut Context<'_>) {
        self.tracker.packet(&file::Packet { time: None, link: RAW_IP.into(), data, is_cut: false }, cx);
    }

    /// Reports a file that begins before the previous one. Its bytes look like retransmissions.
    fn check_order(&mut self, time: Option<Time>, cx: &mut Context<'_>) {
        let (previous, true) = self.start else { return };
        if time.is_some() && time < previous {
            let text = "a capture is older than the one before it, so frames may be missing; pass them as separate files, or order them with mergecap";
            cx.note(Note::new(NoteKind::Order, text));
        }
        self.start = (time, false);
    }

    /// Ends the file, but not its connections.
    pub(crate) fn end_file(&mut self, cx: &mut Context<'_>) {
        if !self.ended && (self.skip > 0 || !self.buffer.is_empty()) {
            let what = self.reader.unit();
            let text = format!("the file ends inside {what}, which is skipped");
            cx.note(Note::new(NoteKind::Truncated, text));
        }
        self.ended = true;
        self.skip = 0;
        self.buffer = Vec::new();
    }

    /// Ends the file and all connections.
    pub(crate) fn finish(&mut self, cx: &mut Context<'_>) {
        self.end_file(cx);
        self.tracker.finish(cx);
    }
}
