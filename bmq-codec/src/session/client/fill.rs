//! The fill level of the session, and its limits.

use super::output::CONGESTED;
use super::{Output, Timeout};
use codec_common::session::Fill;
use core::time::Duration;

/// # Limits
impl Output {
    /// Returns how many messages wait for their [`Ack`](super::Ack), and their size.
    #[must_use]
    pub fn fill(&self) -> Fill {
        Fill::new(self.unacknowledged.messages.len(), self.unacknowledged.bytes(), self.outgoing.len())
    }

    /// Returns true if the limit is reached, or if the last message that got [`Error::Full`](crate::session::Error::Full)
    /// still does not fit.
    #[must_use]
    pub fn is_full(&self) -> bool {
        !self.has_room(self.refused_len.max(1))
    }

    pub(super) fn has_room(&self, len: usize) -> bool {
        let max_bytes = self.settings.max_unacknowledged_bytes;
        // Messages without an acknowledgement occupy only the send buffer.
        self.outgoing.len() <= max_bytes.saturating_add(CONGESTED)
            && self.unacknowledged.has_room(len, max_bytes)
    }

    /// Changes [`Settings::max_unacknowledged_bytes`](super::Settings::max_unacknowledged_bytes). Stored
    /// messages remain.
    pub const fn set_max_stored_bytes(&mut self, max: usize) {
        self.settings.max_unacknowledged_bytes = max;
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
            self.heartbeat.restart(self.timeouts.connect, 0);
        }
    }
}
