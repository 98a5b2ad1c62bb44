//! Which side may send what when.

use super::VERSION;
use crate::frame::{Header, MaxFrame};
use crate::layout::Layout;
use crate::opcode::{Direction, Named, Opcode};
use crate::operation::Operation;
use crate::request_id::Originator;
use crate::types::ErrorCode;
use ViolationReason as Reason;
use core::fmt;

/// A side of the connection.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Role {
    /// The client.
    Client,
    /// The server.
    Server,
}

impl Role {
    const fn receives(self, direction: Direction) -> bool {
        match direction {
            Direction::Either => true,
            Direction::ClientToServer => matches!(self, Self::Server),
            Direction::ServerToClient => matches!(self, Self::Client),
        }
    }
}

/// The progress of the handshake.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Phase {
    /// No handshake was sent.
    New,
    /// The client has sent its `Handshake`.
    Handshaking,
    /// The handshake is complete.
    Ready,
}

/// Checks operations that one side receives.
///
/// ```
/// use fila_codec::connection::{Phase, Role, Rules};
/// use fila_codec::{LIMITS, Split, split_frame};
/// # let ping = b"\0\0\0\x06\x03\0\0\0\0\x09";
/// # let Split::Frame { frame, .. } = split_frame(ping, &LIMITS)? else { panic!() };
/// let violation = Rules::new(Role::Server, Phase::New).check(&frame.operation()).unwrap_err();
/// assert_eq!(violation.to_string(), "fila 0x03 Ping, request 9: handshake_expected");
/// assert!(violation.is_fatal());
/// # Ok::<(), fila_codec::FrameError>(())
/// ```
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Rules {
    role: Role,
    phase: Phase,
    layout: &'static Layout,
}

impl Rules {
    /// Creates the rules for a receiver of the deployed layout, which real servers and their clients speak.
    #[must_use]
    pub const fn new(role: Role, phase: Phase) -> Self {
        Self { role, phase, layout: Layout::DEPLOYED }
    }

    /// Changes the layout that the receiver speaks.
    #[must_use]
    pub const fn with_layout(self, layout: &'static Layout) -> Self {
        Self { layout, ..self }
    }

    /// Returns the role of the receiver.
    #[must_use]
    pub const fn role(&self) -> Role {
        self.role
    }

    /// Returns the phase.
    #[must_use]
    pub const fn phase(&self) -> Phase {
        self.phase
    }

    /// Checks the opcode, the request id, and the fields of a handshake.
    ///
    /// # Errors
    /// The rule that the operation violates. A server answers with an `Error`, unless the operation is an `Error` itself. A client
    /// fails the request with the same id, if there is one.
    pub fn check(&self, operation: &Operation<'_>) -> Result<(), Violation> {
        let header = Header::new(operation.opcode(), operation.request_id());
        let result = match self.phase {
            Phase::Ready => self.check_ready(header),
            phase => self.check_handshake(phase, header, operation),
        };
        result.map_err(|reason| Violation { reason, header, layout: self.layout })
    }

    fn check_handshake(&self, phase: Phase, header: Header, operation: &Operation<'_>) -> Result<(), Reason> {
        match (self.role, phase, header.opcode) {
            (Role::Server, Phase::New, Opcode::HANDSHAKE)
            | (Role::Client, Phase::Handshaking, Opcode::HANDSHAKE_OK) => {}
            (Role::Server, _, Opcode::HANDSHAKE) | (Role::Client, _, Opcode::HANDSHAKE_OK) => {
                return Err(Reason::UnexpectedHandshake);
            }
            // The server can refuse the connection at any time.
            (Role::Client, _, Opcode::ERROR) => return Ok(()),
            _ => return Err(Reason::HandshakeExpected),
        }
        if let Some(peer) = self.layout.other(header.opcode, operation.body()) {
            return Err(Reason::OtherLayout { peer: peer.name() });
        }
        if self.layout.has_id_rules() && header.request_id.originator() != Originator::Handshake {
            return Err(Reason::HandshakeRequestId);
        }
        match header.opcode {
            Opcode::HANDSHAKE if !self.layout.accepts(operation.body()) => Err(Reason::UnsupportedVersion),
            Opcode::HANDSHAKE_OK => check_answer(operation.body()),
            _ => Ok(()),
        }
    }

    fn check_ready(&self, header: Header) -> Result<(), Reason> {
        let opcode = header.opcode;
        if matches!(opcode, Opcode::HANDSHAKE | Opcode::HANDSHAKE_OK) {
            return Err(Reason::UnexpectedHandshake);
        }
        if self.layout.has_id_rules() {
            self.check_id(header)?;
        }
        match self.layout.info(opcode) {
            None => Err(Reason::UnknownOpcode),
            Some(row) if !self.role.receives(row.direction) => Err(Reason::WrongDirection),
            Some(_) => Ok(()),
        }
    }

    fn check_id(&self, header: Header) -> Result<(), Reason> {
        let opcode = header.opcode;
        match (header.request_id.originator(), self.role) {
            // These can concern the whole connection instead of a request.
            (_, _) if opcode == Opcode::DISCONNECT => Ok(()),
            (Originator::Handshake, _) if opcode == Opcode::ERROR => Ok(()),
            (Originator::Handshake, _) => Err(Reason::RequestIdZero),
            (Originator::OutOfRange, _) => Err(Reason::RequestIdOutOfRange),
            // A client only answers requests of the server, which are pings.
            (Originator::Server, Role::Server) if opcode != Opcode::PONG => Err(Reason::RequestIdWrongSide),
            (Originator::Client, Role::Client) if opcode == Opcode::PING => Err(Reason::RequestIdWrongSide),
            // An unknown opcode can be a new request of the server.
            (Originator::Server, Role::Client) if opcode.is_known() && opcode != Opcode::PING => {
                Err(Reason::RequestIdWrongSide)
            }
            _ => Ok(()),
        }
    }
}

/// Checks the fields that begin a `HandshakeOk` in every layout. A shorter body is an error of decoding.
fn check_answer(body: &[u8]) -> Result<(), Reason> {
    let Some([v0, v1, _, _, _, _, _, _, _, _, max_frame_size @ ..]) = body.first_chunk::<14>() else {
        return Ok(());
    };
    if !(1..=VERSION).contains(&u16::from_be_bytes([*v0, *v1])) {
        return Err(Reason::UnsupportedVersion);
    }
    match MaxFrame::advertised(u32::from_be_bytes(*max_frame_size)) {
        Ok(_) => Ok(()),
        Err(_) => Err(Reason::MaxFrameSizeTooSmall),
    }
}

/// The rule that an operation violates.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
#[non_exhaustive]
pub enum ViolationReason {
    /// The request id is 0, which only the handshake, `Disconnect` and `Error` can have.
    RequestIdZero,
    /// The request id is 0x80000000, which nobody may use.
    RequestIdOutOfRange,
    /// The request id belongs to the other side.
    RequestIdWrongSide,
    /// The first message is not a handshake.
    HandshakeExpected,
    /// A handshake was not expected now.
    UnexpectedHandshake,
    /// The request id of a handshake is not 0.
    HandshakeRequestId,
    /// The peer speaks another layout of the protocol. Its messages would be misread.
    OtherLayout {
        /// The name of the peer's layout.
        peer: &'static str,
    },
    /// The sides have no version in common.
    UnsupportedVersion,
    /// The maximum frame size is 1 to 6.
    MaxFrameSizeTooSmall,
    /// Only the other side may send this message.
    WrongDirection,
    /// The opcode is unknown.
    UnknownOpcode,
}

impl ViolationReason {
    /// Returns the name that errors and JSON use, in snake case.
    #[must_use]
    pub const fn name(self) -> &'static str {
        match self {
            Self::RequestIdZero => "request_id_zero",
            Self::RequestIdOutOfRange => "request_id_out_of_range",
            Self::RequestIdWrongSide => "request_id_wrong_side",
            Self::HandshakeExpected => "handshake_expected",
            Self::UnexpectedHandshake => "unexpected_handshake",
            Self::HandshakeRequestId => "handshake_request_id",
            Self::OtherLayout { .. } => "other_layout",
            Self::UnsupportedVersion => "unsupported_version",
            Self::MaxFrameSizeTooSmall => "max_frame_size_too_small",
            Self::WrongDirection => "wrong_direction",
            Self::UnknownOpcode => "unknown_opcode",
        }
    }

    /// Returns true if the connection must be closed.
    #[must_use]
    pub const fn is_fatal(self) -> bool {
        matches!(
            self,
            Self::HandshakeExpected
                | Self::HandshakeRequestId
                | Self::OtherLayout { .. }
                | Self::UnsupportedVersion
                | Self::MaxFrameSizeTooSmall
        )
    }
}

/// An operation violates a rule of the connection.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Violation {
    reason: ViolationReason,
    header: Header,
    layout: &'static Layout,
}

impl Violation {
    /// Returns the violated rule.
    #[must_use]
    pub const fn reason(&self) -> ViolationReason {
        self.reason
    }

    /// Returns the header of the operation.
    #[must_use]
    pub const fn header(&self) -> Header {
        self.header
    }

    /// Returns true if the connection must be closed.
    #[must_use]
    pub const fn is_fatal(&self) -> bool {
        self.reason.is_fatal()
    }

    /// Returns the error code of the answer.
    #[must_use]
    pub const fn error_code(&self) -> ErrorCode {
        match self.reason {
            ViolationReason::UnsupportedVersion | ViolationReason::OtherLayout { .. } => {
                ErrorCode::UnsupportedVersion
            }
            _ => ErrorCode::InvalidFrame,
        }
    }
}

impl fmt::Display for Violation {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Header { opcode, request_id, .. } = self.header;
        let opcode = Named(opcode, self.layout);
        write!(f, "fila {opcode}, request {request_id}: {}", self.reason.name())?;
        match self.reason {
            ViolationReason::OtherLayout { peer } => {
                write!(f, ": the peer speaks the {peer} layout, not the {} one", self.layout.name())
            }
            _ => Ok(()),
        }
    }
}

impl core::error::Error for Violation {}
