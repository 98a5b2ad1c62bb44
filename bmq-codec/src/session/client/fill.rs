//! The fill level of the session, and its limits.

use super::state::{CONGESTED_BYTES, KEPT_ENTRIES};
use super::{Output, Timeout};
use codec_common::session::Fill;
use core::time::Duration;

/// A quarter of all correlation ids, so that a free one is easy to find.
const MAX_MESSAGES: usize = 1 << 22;

/// # Limits
impl Output {
    /// Returns how many messages wait for their [`Ack`](super::Ack), and their size.
    #[must_use]
    pub fn fill(&self) -> Fill {
        self.guard.fill(self.unacknowledged.len(), self.unacknowledged.bytes(), self.channel.outgoing.len())
    }

    /// Returns true if the limit is reached, or if the last message that got [`Error::Full`](crate::session::Error::Full)
    /// still does not fit.
    #[must_use]
    pub fn is_full(&self) -> bool {
        !self.has_room(self.refused_len.max(1))
    }

    #[inline]
    pub(super) fn has_room(&self, len: usize) -> bool {
        self.takes_messages() && self.unacknowledged.has_room(len, self.settings.max_unacknowledged_bytes)
    }

    /// Checks the limits that concern the whole connection.
    #[inline]
    pub(super) fn takes_messages(&self) -> bool {
        let max_bytes = self.settings.max_unacknowledged_bytes;
        let limits = self.guard.limits.get();
        // Messages without an acknowledgement occupy only the send buffer.
        self.channel.outgoing.len() <= max_bytes.saturating_add(CONGESTED_BYTES).min(limits.max_unsent())
            && self.unacknowledged.len() < limits.max_requests().min(MAX_MESSAGES)
    }

    /// Gives back the memory of a burst. Call this when all events are taken.
    #[inline]
    pub(super) fn release_memory(&mut self) {
        if self.events.capacity() > KEPT_ENTRIES {
            self.events.shrink_to(KEPT_ENTRIES);
        }
        self.channel.release_memory(&self.guard);
        self.unacknowledged.release_memory();
        if self.has_deflated_much {
            self.deflater = None;
            self.has_deflated_much = false;
        }
    }

    /// Changes [`Settings::max_unacknowledged_bytes`](super::Settings::max_unacknowledged_bytes). Stored
    /// messages remain.
    pub const fn set_max_stored_bytes(&mut self, max: usize) {
        self.settings.max_unacknowledged_bytes = max;
        self.guard.limits.allow_stored(max.saturating_add(CONGESTED_BYTES));
    }

    /// Replaces [`Settings::timeout`](super::Settings::timeout) for later operations of one kind, and for the
    /// current handshake. 0 means never.
    pub fn set_timeout(&mut self, operation: Timeout, time: Duration) {
        match operation {
            Timeout::Connect => self.timeouts.connect = time,
            Timeout::Open => self.timeouts.open = time,
            Timeout::Configure => self.timeouts.configure = time,
            Timeout::Close => self.timeouts.close = time,
            Timeout::Disconnect => self.timeouts.disconnect = time,
        }
        if self.link.is_starting() {
            self.channel.heartbeat.restart(self.timeouts.connect, 0);
        }
    }
}
