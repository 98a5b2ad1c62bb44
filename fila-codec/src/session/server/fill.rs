//! The fill level of the session, and its limits.

use super::{Input, Output, ServerEvent};
use crate::Layout;
use crate::session::{Error, Fill, with_max_message};

codec_common::impl_session!(server Output, Input, ServerEvent, Error);

/// # Limits
impl Output {
    /// Returns the fill level: the requests that you have not answered with the length of their bodies, and the bytes that
    /// wait in both directions.
    #[must_use]
    pub const fn fill(&self) -> Fill {
        self.guard.fill(self.unanswered, self.unanswered_bytes, self.untransmitted_bytes())
    }

    /// Returns the number of requests that you have taken and not answered. After [`ServerEvent::Disconnect`], close the
    /// connection when it is 0.
    ///
    /// At [`max_requests`](crate::session::SessionLimits::max_requests), the session refuses further ones with `ChannelFull`.
    /// `Ack`, `Nack` and `ExtendLease` may exceed the limit by 10,000, and by one for each delivered message that is not settled.
    #[must_use]
    pub const fn unanswered_requests(&self) -> usize {
        self.unanswered
    }

    /// Returns the number of bytes to send.
    #[must_use]
    pub const fn untransmitted_bytes(&self) -> usize {
        self.outgoing.0.len()
    }

    /// Limits the bytes to send: the session ends if it receives bytes while more are waiting. The default is 256 MiB.
    pub const fn set_max_untransmitted_bytes(&mut self, max: usize) {
        self.guard.limits = self.guard.limits.with_max_unsent(max);
    }

    /// Limits the body of a request or a delivery. A longer request is refused, and not stored. The default is 64 MiB.
    pub const fn set_max_message(&mut self, bytes: usize) {
        self.guard.limits = with_max_message(self.guard.limits, bytes);
    }

    /// Returns the layout of the client; `None` until its handshake has arrived.
    ///
    /// The client chooses it. With the deployed layout it gets no `Ping`, has no credit, and its values are not
    /// [validated](crate::Validate). Refuse its [`Connect`](ServerEvent::Connect) if you depend on these.
    #[must_use]
    pub const fn layout(&self) -> Option<&'static Layout> {
        if self.has_handshake { Some(self.peer.layout) } else { None }
    }
}
