//! The fill level of the session, and its limits.

use super::Output;

/// # Limits
impl Output {
    /// Returns the number of bytes to send.
    #[must_use]
    pub const fn untransmitted_bytes(&self) -> usize {
        self.outgoing.len()
    }

    /// Limits the bytes to send: the session ends if it receives bytes while more are waiting. The default is
    /// 256 MiB. A loop that transmits before it reads never reaches the limit.
    pub const fn set_max_untransmitted_bytes(&mut self, max: usize) {
        self.max_untransmitted = max;
    }

    /// Returns the number of requests that you have neither accepted nor refused.
    #[must_use]
    pub const fn unanswered_requests(&self) -> usize {
        self.unanswered
    }

    /// Limits the unanswered requests. The default is 100,000.
    ///
    /// At the limit, the session refuses to open and configure queues, with `E_NOT_READY`, and further
    /// credentials end it. The client can still send, confirm, close and disconnect.
    pub const fn set_max_unanswered_requests(&mut self, max: usize) {
        self.max_unanswered = max;
    }
}
