//! The calls of the layer below `Connection`.

use super::output::State;
use super::{Input, Output, ServerEvent};
use crate::message::Ping;
use crate::session::Error;
use alloc::vec::Vec;
use codec_common::session::{Role, earlier};
use core::time::Duration;

codec_common::impl_session!(server Output, Input, ServerEvent, Error {
    #[inline]
    fn connection_role(&self) -> Role {
        Role::Server { can_answer: self.state != State::Ended }
    }
});

impl Output {
    /// Moves the bytes to send to the end of `buffer`. Reusing it saves allocations.
    pub fn transmit_into(&mut self, buffer: &mut Vec<u8>) {
        self.guard.transmitting(self.outgoing.0.len(), buffer, Some(&mut self.heartbeat));
        self.guard.buffers.transmit_into(&mut self.outgoing.0, buffer);
    }

    /// Returns the time at which to call [`timed_out`](Self::timed_out) if no bytes arrive before. It is due while an event waits,
    /// unless the session is paused or congested.
    #[must_use]
    pub fn deadline(&self) -> Option<Duration> {
        let has_event =
            self.guard.reading.expects_next() || self.has_event() && !self.guard.reading.is_paused();
        if has_event && !self.is_congested() {
            return Some(self.guard.now());
        }
        earlier(self.heartbeat.deadline(), self.guard.deadline())
    }

    /// Sends a `Ping` if one is due, and detects a silent client. You can call it at any time.
    pub fn timed_out(&mut self, now: Duration) {
        self.guard.set_time(now);
        if self.guard.ask(&mut self.heartbeat)
            && let Some(id) = self.ids.next_free(|_| false)
        {
            self.emit(Ping {}, id);
        }
        if self.heartbeat.is_dead() {
            self.end(State::Failing(Error::Silent));
        } else if let Err(overrun) = self.guard.check_unfinished() {
            self.abort(Error::overrun(overrun));
        }
    }
}
