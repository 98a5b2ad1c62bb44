//! Request ids. Section 13.6 of `docs/protocols/fila.md` lists the ranges.

use crate::opcode::Opcode;
use crate::wire::field;
use codec_common::{EncodeError, Rule};
use core::fmt;

/// The id that connects a response, and the deliveries of a subscription, with their request.
///
/// | id | used by |
/// |---|---|
/// | 0 | the handshake |
/// | 1 to 0x7FFFFFFF | requests of the client |
/// | 0x80000000 | nobody |
/// | 0x80000001 to 0xFFFFFFFF | requests of the server |
#[derive(Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct RequestId(pub u32);

/// Who sent the request with an id.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Originator {
    /// The id is 0: the handshake, or a message without a request, such as `Disconnect`.
    Handshake,
    /// The client.
    Client,
    /// The id is 0x80000000, which nobody may use.
    OutOfRange,
    /// The server.
    Server,
}

const BIT_31: u32 = 0x8000_0000;

impl RequestId {
    /// The id of the handshake, 0.
    pub const HANDSHAKE: Self = Self(0);

    /// Returns who sent the request with this id.
    ///
    /// ```
    /// use fila_codec::{Originator, RequestId};
    /// assert_eq!(RequestId(0x7FFF_FFFF).originator(), Originator::Client);
    /// assert_eq!(RequestId(0x8000_0000).originator(), Originator::OutOfRange);
    /// assert_eq!(RequestId(0x8000_0001).originator(), Originator::Server);
    /// ```
    #[inline]
    #[must_use]
    pub const fn originator(self) -> Originator {
        match self.0 {
            0 => Originator::Handshake,
            1..BIT_31 => Originator::Client,
            BIT_31 => Originator::OutOfRange,
            _ => Originator::Server,
        }
    }

    /// Checks that a message with this opcode can have the id.
    #[inline]
    pub(crate) fn check_for(self, opcode: Opcode) -> Result<(), EncodeError> {
        static FOR_HANDSHAKE: Rule = Rule("must be 0 for a handshake");
        static FOR_CLIENT: Rule = Rule("must be an id of the client, 1 to 2147483647");
        static FOR_EITHER: Rule = Rule("must be an id of the client or of the server, not 0 or 2147483648");
        let rule = match (opcode, self.originator()) {
            (Opcode::HANDSHAKE | Opcode::HANDSHAKE_OK, Originator::Handshake) => return Ok(()),
            (Opcode::HANDSHAKE | Opcode::HANDSHAKE_OK, _) => &FOR_HANDSHAKE,
            // An `Error` repeats the id of the failed request, so any id is valid.
            (Opcode::ERROR | Opcode::DISCONNECT, _) | (_, Originator::Client) => return Ok(()),
            (Opcode::PING | Opcode::PONG, Originator::Server) => return Ok(()),
            (Opcode::PING | Opcode::PONG, _) => &FOR_EITHER,
            // The specification has no rule for unknown opcodes.
            _ if !opcode.is_known() => return Ok(()),
            _ => &FOR_CLIENT,
        };
        Err(EncodeError::bad_value(self.0, rule, field!(frame.request_id)))
    }
}

impl fmt::Debug for RequestId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "RequestId({self})")
    }
}

/// Decimal for ids of the client, hexadecimal for others.
impl fmt::Display for RequestId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if self.0 < BIT_31 { write!(f, "{}", self.0) } else { write!(f, "{:#010x}", self.0) }
    }
}

/// Allocates the request ids of one side of a connection, in order. After the last id it starts again with the first.
///
/// ```
/// use fila_codec::{RequestId, RequestIds};
/// let mut ids = RequestIds::client();
/// assert_eq!(ids.next_free(|_| false), Some(RequestId(1)));
/// assert_eq!(ids.next_free(|id| id == RequestId(2)), Some(RequestId(3)));
/// ```
#[derive(Clone, Debug)]
pub struct RequestIds {
    first: u32,
    last: u32,
    next: u32,
}

impl RequestIds {
    /// The number of ids that [`next_free`](Self::next_free) tries.
    pub const MAX_TRIES: u32 = 65_536;

    /// Creates an allocator for a client: 1 to 0x7FFFFFFF.
    #[must_use]
    pub const fn client() -> Self {
        Self { first: 1, last: 0x7FFF_FFFF, next: 1 }
    }

    /// Creates an allocator for a server: 0x80000001 to 0xFFFFFFFF.
    #[must_use]
    pub const fn server() -> Self {
        Self { first: 0x8000_0001, last: u32::MAX, next: 0x8000_0001 }
    }

    /// Returns the next id for which `is_used` returns false: one without a pending request or a subscription. Returns `None` after
    /// [`MAX_TRIES`](Self::MAX_TRIES) used ids.
    pub fn next_free(&mut self, mut is_used: impl FnMut(RequestId) -> bool) -> Option<RequestId> {
        for _ in 0..Self::MAX_TRIES {
            let id = RequestId(self.next);
            self.next = if self.next >= self.last { self.first } else { self.next.wrapping_add(1) };
            if !is_used(id) {
                return Some(id);
            }
        }
        None
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::format;

    #[test]
    fn ids_start_again_after_the_last() {
        for mut ids in [RequestIds::client(), RequestIds::server()] {
            let (first, last) = (RequestId(ids.first), RequestId(ids.last));
            assert_eq!(ids.next_free(|_| false), Some(first));
            ids.next = last.0;
            assert_eq!(ids.next_free(|_| false), Some(last));
            assert_eq!(ids.next_free(|id| id == first), Some(RequestId(first.0 + 1)));
        }
    }

    #[test]
    fn gives_up_after_too_many_used_ids_and_continues_after_them() {
        let mut ids = RequestIds::client();
        let is_used = |id: RequestId| id.0 <= RequestIds::MAX_TRIES;
        assert_eq!(ids.next_free(is_used), None);
        assert_eq!(ids.next_free(is_used), Some(RequestId(RequestIds::MAX_TRIES + 1)));
    }

    #[test]
    fn shows_ids_of_the_server_in_hexadecimal() {
        assert_eq!(format!("{:?} {}", RequestId(7), RequestId(0x8000_0001)), "RequestId(7) 0x80000001");
    }
}
