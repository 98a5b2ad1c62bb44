//! The size of recent traffic, for which a session keeps its buffers.

use crate::session::{LARGE, SMALL, earlier, is_due, move_bytes};
use alloc::vec::Vec;
use core::time::Duration;

/// The time after the last long read or transmission at which the memory is given back.
const PATIENCE: Duration = Duration::from_secs(1);

/// The sizes of the recent traffic in both directions.
#[derive(Debug)]
pub struct Buffers {
    now: Duration,
    /// A peer that has not logged in must not be able to keep memory.
    pub(super) is_logged_in: bool,
    input: Burst,
    output: Burst,
}

impl Buffers {
    pub(super) const fn new(now: Duration) -> Self {
        Self { now, is_logged_in: false, input: Burst::NONE, output: Burst::NONE }
    }

    #[inline]
    pub(super) const fn set_time(&mut self, now: Duration) {
        self.now = now;
        self.input.set_time(now);
        self.output.set_time(now);
    }

    /// Returns the time at which a buffer is given back.
    #[inline]
    pub(super) const fn deadline(&self) -> Option<Duration> {
        earlier(self.input.end, self.output.end)
    }

    /// Returns the number of received bytes for which the session keeps memory: 0 unless the connection is busy.
    #[inline]
    #[must_use]
    pub const fn expected_input(&self) -> usize {
        self.input.len
    }

    /// Returns the number of bytes to send for which the session keeps memory: 0 unless the connection is busy.
    #[inline]
    #[must_use]
    pub const fn expected_output(&self) -> usize {
        self.output.len
    }

    /// Records that the session has had `len` received bytes in one buffer.
    #[inline]
    pub fn receiving(&mut self, len: usize) {
        if self.is_logged_in {
            self.input.received(len, self.now);
        }
    }

    /// Records that the session has had `len` bytes to send.
    #[inline]
    pub fn sending(&mut self, len: usize) {
        if self.is_logged_in {
            self.output.received(len, self.now);
        }
    }

    /// Moves the bytes to send to the end of `buffer`. An empty buffer is exchanged, which copies nothing.
    #[inline]
    pub fn transmit_into(&mut self, outgoing: &mut Vec<u8>, buffer: &mut Vec<u8>) {
        // Fewer bytes fit into the memory that a send buffer keeps anyway.
        if outgoing.len() > LARGE / 2 {
            self.sending(outgoing.len());
        }
        move_bytes(outgoing, buffer);
        self.release(outgoing);
    }

    /// Gives back the memory of an empty send buffer, unless recent transmissions needed it.
    #[inline]
    pub fn release(&self, outgoing: &mut Vec<u8>) {
        let capacity = outgoing.capacity();
        // #[gamma::skip(logical, reason = "only speed: shrinking keeps the bytes")]
        if capacity > LARGE && outgoing.is_empty() && capacity / 4 > self.expected_output() {
            outgoing.shrink_to(SMALL);
        }
    }
}

/// Tracks how many bytes a busy connection has had in one of its buffers.
///
/// Fresh memory costs several times as much as filling it, so a stream of long frames must not release the
/// buffer whenever that is empty.
#[derive(Debug)]
struct Burst {
    len: usize,
    end: Option<Duration>,
}

impl Burst {
    const NONE: Self = Self { len: 0, end: None };

    /// Records the number of bytes in the buffer.
    #[inline]
    fn received(&mut self, buffered: usize, now: Duration) {
        // Short frames do not keep the memory of long ones.
        if buffered >= SMALL.max(self.len / 2) {
            self.len = self.len.max(buffered);
            self.end = Some(now.saturating_add(PATIENCE));
        }
    }

    /// Ends the burst if its time is over.
    #[inline]
    const fn set_time(&mut self, now: Duration) {
        if let Some(end) = self.end
            && is_due(end, now)
        {
            *self = Self::NONE;
        }
    }
}
