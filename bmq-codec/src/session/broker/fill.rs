//! The fill level of the session, and its limits.

use super::{BrokerEvent, Input, Output};
use crate::session::{Error, Fill};

codec_common::impl_session!(server Output, Input, BrokerEvent, Error);

/// # Fill level
impl Output {
    /// Returns how full the session is.
    ///
    /// `pending` counts the requests that you have not answered and the messages that you have not
    /// [acknowledged](Self::ack). `stored_bytes` is the length of these messages, and of the subscriptions in
    /// these requests. If it is too much for you, [pause reading](Self::pause_reading).
    #[must_use]
    pub const fn fill(&self) -> Fill {
        let pending = self.unanswered.count.saturating_add(self.unacknowledged.count);
        let bytes = self.unanswered.bytes.saturating_add(self.unacknowledged.bytes);
        self.guard.fill(pending, bytes, self.outgoing.len())
    }

    /// Returns the number of bytes to send.
    #[must_use]
    pub const fn untransmitted_bytes(&self) -> usize {
        self.outgoing.len()
    }

    /// Limits the bytes to send: the session ends if it receives bytes while more are waiting. The default is
    /// 256 MiB. This sets [`max_unsent`](crate::session::SessionLimits::max_unsent).
    pub const fn set_max_untransmitted_bytes(&mut self, max: usize) {
        self.guard.limits = self.guard.limits.with_max_unsent(max);
    }

    /// Returns the number of requests that you have neither accepted nor refused.
    #[must_use]
    pub const fn unanswered_requests(&self) -> usize {
        self.unanswered.count
    }

    /// Limits the unanswered requests. The default is 100,000. This sets
    /// [`max_requests`](crate::session::SessionLimits::max_requests).
    ///
    /// At the limit, the session refuses to open and configure queues, with `E_NOT_READY`, and further
    /// credentials end it. The client can still send, confirm, close and disconnect.
    pub const fn set_max_unanswered_requests(&mut self, max: usize) {
        self.guard.limits = self.guard.limits.with_max_requests(max);
    }
}
