//! The fill level of the session, and its limits.

use super::Output;
use crate::Layout;

/// # Limits
impl Output {
    /// Returns the number of requests that you have taken and not answered.
    #[deprecated(since = "0.1.3", note = "use `fill().pending`")]
    #[must_use]
    pub const fn unanswered_requests(&self) -> usize {
        self.guard.unanswered.count
    }

    /// Sets [`max_message`](crate::session::SessionLimits::max_message), and makes it the default.
    #[deprecated(since = "0.1.3", note = "use `set_limits` with `with_max_message`")]
    pub const fn set_max_message(&mut self, bytes: usize) {
        self.guard.limits.set_defaults(self.guard.limits.defaults().with_max_message(bytes));
        self.set_limits(self.limits().with_max_message(bytes));
    }

    /// Returns the layout of the client; `None` until its handshake has arrived.
    ///
    /// The client chooses it. With the deployed layout it gets no `Ping`, has no credit, and its values are not
    /// [validated](crate::Validate). Refuse its [`Connect`](super::ServerEvent::Connect) if you depend on these.
    #[must_use]
    pub const fn layout(&self) -> Option<&'static Layout> {
        if self.has_handshake { Some(self.peer.layout) } else { None }
    }
}
