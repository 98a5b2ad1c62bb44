//! The calls of the layer below `Connection`.

use super::{ClientEvent, Input, Output};
use crate::session::Error;
use alloc::vec::Vec;
use codec_common::session::{Role, earlier};
use core::time::Duration;

codec_common::impl_session!(client Output, Input, ClientEvent, Error {
    #[inline]
    fn connection_role(&self) -> Role {
        Role::Client { has_disconnected: self.has_disconnected, lacks_answer: false }
    }

    #[inline]
    fn lacks_room(&self) -> bool {
        self.is_full()
    }

    fn end_connection(&mut self, input: &mut Input, _: &[u8], now: Duration) {
        input.connection_lost(now, self);
    }

    fn start_connection(&mut self, input: &mut Input, now: Duration) {
        input.reconnect(now, self);
    }
});

impl Output {
    /// Removes and returns the bytes to send.
    #[must_use = "the session does not keep the bytes"]
    pub fn transmit(&mut self) -> Vec<u8> {
        let mut bytes = Vec::new();
        self.transmit_into(&mut bytes);
        bytes
    }

    /// Moves the bytes to send to the end of `buffer`. Reusing it saves allocations.
    pub fn transmit_into(&mut self, buffer: &mut Vec<u8>) {
        if core::mem::take(&mut self.may_restore) {
            self.restore_all(true);
        }
        self.flush();
        if self.peer.is_some() && self.state.is_open() {
            self.transmissions = self.transmissions.wrapping_add(1);
        }
        if !self.outgoing.0.is_empty() {
            self.heartbeat.spoke(self.guard.now());
        }
        self.guard.buffers.transmit_into(&mut self.outgoing.0, buffer);
    }

    /// Returns the time at which to call [`timed_out`](Self::timed_out) if no bytes arrive before. It is due while an event waits,
    /// unless reading is paused.
    #[must_use]
    pub fn deadline(&self) -> Option<Duration> {
        let now = self.guard.now();
        if self.guard.reading.expects_next() || self.has_event() && !self.guard.reading.is_paused() {
            return Some(now);
        }
        let timers = earlier(self.pending.deadline(now), self.subscriptions.timers.deadline(now));
        earlier(timers, earlier(self.heartbeat.deadline(), self.guard.deadline()))
    }

    /// Sends a `Ping` if one is due, and reports requests without an answer in time. You can call it at any time.
    pub fn timed_out(&mut self, now: Duration) {
        self.set_time(now);
        // Received messages may contain the answers. `Input::next` runs the timers after them.
        if !self.guard.reading.expects_next() {
            self.run_timers();
        }
    }
}
