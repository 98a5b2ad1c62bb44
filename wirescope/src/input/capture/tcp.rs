//! Converts the segments of a TCP connection to two streams of bytes and gaps.

use super::half::Half;
use super::packet::Segment;
use crate::Direction;
use crate::input::stream::Part;
use crate::time::Time;
use std::net::SocketAddr;

/// Receives the parts of both streams, with the times of their packets.
pub(super) type Take<'t> = &'t mut dyn FnMut(Direction, Part<'_>, Option<Time>);

/// The two streams of a connection.
pub(super) struct Tcp {
    /// Client and server.
    pub(super) ends: [SocketAddr; 2],
    /// The streams of client and server.
    halves: [Half; 2],
    packets: u64,
    pub(super) is_reset: bool,
}

impl Tcp {
    pub(super) fn new(ends: [SocketAddr; 2]) -> Self {
        Self { ends, halves: Default::default(), packets: 0, is_reset: false }
    }

    /// Returns the direction of a segment.
    pub(super) fn direction(&self, segment: &Segment<'_>) -> Direction {
        if segment.from == self.ends[0] { Direction::ClientToServer } else { Direction::ServerToClient }
    }

    /// Returns true if the segment opens a new connection between the same addresses.
    pub(super) fn is_over(&self, segment: &Segment<'_>) -> bool {
        segment.syn && !self.halves[self.direction(segment) as usize].fits_syn(segment.seq)
    }

    /// Returns the memory used for data that is out of order.
    pub(super) const fn cost(&self) -> usize {
        self.halves[0].cost() + self.halves[1].cost()
    }

    /// Returns true if a side has finished sending and all its bytes were passed on.
    pub(super) fn has_ended(&self, direction: Direction) -> bool {
        self.halves[direction as usize].is_done()
    }

    /// Returns true if both sides have finished sending, or the connection was reset.
    pub(super) fn is_closed(&self) -> bool {
        self.is_reset || self.halves.iter().all(Half::is_done)
    }

    /// Handles the next segment.
    pub(super) fn segment(&mut self, segment: &Segment<'_>, time: Option<Time>, take: Take<'_>) {
        self.packets += 1;
        self.is_reset |= segment.rst;
        let direction = self.direction(segment);
        if let Some(ack) = segment.ack.filter(|_| !segment.rst) {
            self.halves[direction.other() as usize].acknowledge(ack);
        }
        let half = &mut self.halves[direction as usize];
        if segment.syn {
            half.begin(segment.seq);
        }
        let start = segment.seq.wrapping_add(segment.syn.into());
        let bytes = (start, segment.payload, segment.cut);
        half.segment(bytes, segment.fin, (time, self.packets), &mut |part, time| take(direction, part, time));
        for (half, direction) in self.halves.iter_mut().zip(Direction::ALL) {
            half.give_up(self.packets, &mut |part, time| take(direction, part, time));
        }
    }

    /// Treats all missing bytes before captured ones as gaps.
    pub(super) fn give_up(&mut self, take: Take<'_>) {
        for (half, direction) in self.halves.iter_mut().zip(Direction::ALL) {
            half.give_up_all(&mut |part, time| take(direction, part, time));
        }
    }

    /// Ends both streams: passes on all captured bytes, and gaps for later bytes that were sent.
    pub(super) fn finish(&mut self, take: Take<'_>) {
        for (half, direction) in self.halves.iter_mut().zip(Direction::ALL) {
            half.finish(&mut |part, time| take(direction, part, time));
        }
    }
}
