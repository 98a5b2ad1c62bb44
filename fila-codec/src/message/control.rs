//! Control messages and `Error`.

use crate::types::{Capabilities, ErrorCode, Secret, Str, StringMap};
use crate::wire::records;
use core::fmt;

records! {
    /// Opens a connection. This is the client's first frame.
    Handshake<'a> {
        /// The highest version that the client supports.
        protocol_version: u16,
        /// The API key, if the server requires one.
        api_key: Option<Secret<Str<'a>>>,
        /// The capabilities of the client.
        client_capabilities: Capabilities,
    }

    /// Accepts a [`Handshake`]. The server can answer with an [`Error`](struct@Error) instead.
    HandshakeOk {
        /// The highest version that both sides support.
        negotiated_version: u16,
        /// The node's id; 0 without a cluster.
        node_id: u64,
        /// The longest frame that the server accepts; see [`MaxFrame::advertised`](crate::MaxFrame::advertised).
        max_frame_size: u32,
        /// The capabilities of the server.
        server_capabilities: Capabilities,
    }

    /// Checks that the other side is alive.
    Ping {}

    /// Reply to a [`Ping`]. Repeats its request id.
    Pong {}

    /// Announces that the sender closes the connection.
    Disconnect {}

    /// Reports that a request failed. For the request id of a subscription, it ends the subscription, unless
    /// the code is `CreditExhausted`.
    Error<'a> {
        /// The reason.
        error_code: ErrorCode,
        /// A description for people.
        message: Str<'a>,
        /// Details for programs; see [`metadata`](crate::metadata).
        metadata: StringMap<'a>,
    }
}

/// The code and the description.
impl fmt::Display for Error<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}: {}", self.error_code, self.message)
    }
}
