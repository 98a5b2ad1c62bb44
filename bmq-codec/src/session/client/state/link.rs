//! The steps of a connection, from the login to its end. `output` has their diagram.

use crate::session::Error;
use crate::session::client::errors::{DISCONNECTED, REFUSED};

/// The state of the connection.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Link {
    /// There is no connection. Calls are kept for the next one.
    Offline,
    Authenticating,
    Negotiating,
    Open,
    /// `disconnect` waits for acknowledgements, which the broker would drop, and for closing queues.
    Flushing,
    /// The request with this id was sent. The broker ignores later requests and messages.
    Disconnecting(i32),
    /// The session has sent that request by itself, to get a new connection. It fails for this reason when the broker has
    /// answered, or after `FAREWELL`. Calls are kept.
    Abandoning(i32, &'static str),
    /// `disconnect` is complete, and every call has its result.
    Disconnected {
        /// True if the broker has answered, so that it has read all confirmations.
        is_answered: bool,
    },
    /// The broker has refused the login.
    Refused,
    /// The connection is unusable. Calls are kept for the next one.
    Failed {
        error: Error,
        is_reported: bool,
    },
}

impl Link {
    /// Returns true if requests and messages can be sent.
    pub(crate) const fn is_up(&self) -> bool {
        matches!(self, Self::Open | Self::Flushing)
    }

    pub(crate) const fn is_starting(&self) -> bool {
        matches!(self, Self::Authenticating | Self::Negotiating)
    }

    /// Returns true from the call of `disconnect` until it is complete.
    pub(crate) const fn is_ending(&self) -> bool {
        matches!(self, Self::Flushing | Self::Disconnecting(_))
    }

    pub(crate) const fn is_disconnected(&self) -> bool {
        matches!(self, Self::Disconnected { .. })
    }

    /// Returns true if nothing more happens on this connection.
    pub(crate) const fn is_over(&self) -> bool {
        matches!(self, Self::Disconnected { .. } | Self::Refused | Self::Failed { .. })
    }

    /// Returns true if received bytes are handled.
    #[inline]
    pub(crate) const fn reads(&self) -> bool {
        !self.is_over() && !matches!(self, Self::Offline)
    }

    /// Returns true if `disconnect` has reached the point from which nothing more is sent.
    pub(crate) const fn has_sent_all(&self) -> bool {
        matches!(self, Self::Disconnecting(_) | Self::Disconnected { .. })
    }

    pub(crate) const fn check_call(&self) -> Result<(), Error> {
        match self {
            Self::Offline
            | Self::Authenticating
            | Self::Negotiating
            | Self::Open
            | Self::Abandoning(..)
            | Self::Failed { .. } => Ok(()),
            Self::Refused => Err(REFUSED),
            _ => Err(DISCONNECTED),
        }
    }
}
