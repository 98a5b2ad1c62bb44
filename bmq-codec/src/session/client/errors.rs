//! The errors of calls that an application must tell apart.

use crate::session::Error;

pub(super) const ALREADY_OPEN: Error = Error::Usage("the queue is already open");
pub(super) const CLOSING: Error = Error::Usage("the queue is still closing");
pub(super) const CONFIGURING: Error = Error::Usage("the queue is busy with another configuration");
pub(super) const NOT_OPEN: Error = Error::Usage("the queue is not open");
pub(super) const REFUSED: Error = Error::Usage("the broker has refused the client");
pub(super) const DISCONNECTED: Error = Error::Usage("the session is disconnected");

/// # Calls of a client
impl Error {
    /// Returns true if `open` failed because the client has this URI open.
    #[must_use]
    pub fn is_already_open(&self) -> bool {
        *self == ALREADY_OPEN
    }

    /// Returns true if the call can succeed after a later event: the session is full, or the queue is still
    /// closing or configuring.
    #[must_use]
    pub fn is_busy(&self) -> bool {
        [Self::Full, CLOSING, CONFIGURING].contains(self)
    }

    /// Returns true if the call failed because its queue is closed, or the client was disconnected or refused.
    #[must_use]
    pub fn is_closed(&self) -> bool {
        [NOT_OPEN, REFUSED, DISCONNECTED].contains(self)
    }
}
