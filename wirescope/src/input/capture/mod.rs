//! Reads packet captures: files to packets, packets to TCP segments, segments to streams of bytes and gaps.

mod ahead;
mod copies;
mod file;
mod fragments;
mod half;
mod link;
mod merge;
mod networks;
mod order;
mod packet;
mod periods;
mod pieces;
mod redirects;
mod seen;
mod skipped;
mod source;
mod tcp;
mod tracker;
mod tunnel;

use super::Context;
use crate::Format;
use crate::time::Time;
#[cfg(feature = "cli")]
pub(crate) use file::first_time;
pub(crate) use merge::Merge;
pub(crate) use packet::Segment;
use source::Source;
use tracker::Tracker;

/// The link type of packets that start with their IP header.
pub(crate) const RAW_IP: u16 = 101;

/// Packet captures that are read in chunks, one after the other.
#[derive(Default)]
pub(crate) struct Capture {
    source: Option<Source>,
    /// The number of the current file.
    file: usize,
    tracker: Tracker,
}

impl Capture {
    /// Starts a file.
    pub(crate) fn begin_file(&mut self, format: Format) {
        self.file += usize::from(self.source.is_some());
        self.source = Some(Source::new(format, self.source.as_ref()));
    }

    /// Reads the next bytes of the file.
    pub(crate) fn feed(&mut self, chunk: &[u8], cx: &mut Context<'_>) {
        if let Some(source) = &mut self.source {
            source.push(chunk);
            source.read(Time(u64::MAX), &mut |packet, cx| self.tracker.packet(self.file, packet, cx), cx);
        }
    }

    /// Reads a packet that is not from a file. `None` stands for one of another protocol than IP.
    pub(super) fn ip_packet(&mut self, data: Option<&[u8]>, time: Option<Time>, cx: &mut Context<'_>) {
        let Some(data) = data else { return self.tracker.skip(skipped::Skipped::Unknown) };
        self.tracker.packet(0, &file::Packet { time, link: RAW_IP.into(), data, is_cut: false }, cx);
    }

    /// Ends the file, but not its connections.
    pub(crate) fn end_file(&mut self, cx: &mut Context<'_>) {
        self.source.iter_mut().for_each(|source| source.end(cx));
    }

    /// Ends the file and all connections.
    pub(crate) fn finish(&mut self, cx: &mut Context<'_>) {
        self.end_file(cx);
        self.tracker.finish(cx);
    }
}
