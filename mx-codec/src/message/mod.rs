//! The three types of messages, as `docs/protocols/messagex.md#messages` describes them.
//!
//! Decoding an [`Envelope`](crate::Envelope) gives one of them. [Encoding](crate::Encode) writes the canonical form, which
//! is that of the real broker and its SDKs: compact, members in a fixed order, no unnecessary escapes.

mod command;
mod event;
mod response;

use codec_common::{Buffer, EncodeError, FieldRef, Rule};

pub use command::Command;
pub use event::Event;
pub use response::{Failure, Outcome, Response};

use crate::{
    encode::Body,
    json::{Kind, Raw, Text},
};

/// Longest request id, in characters.
const MAX_REQUEST_ID: usize = 128;

static REQUEST_ID: Rule = Rule("must have 1 to 128 characters");
pub(crate) static OBJECT: Rule = Rule("must be an object");
static NOT_EMPTY: Rule = Rule("must not be empty");

#[inline]
fn check_request_id(id: &Text<'_>, at: FieldRef) -> Result<(), EncodeError> {
    // Most ids have few bytes, so they need not be counted.
    let is_short = id.source().len() <= MAX_REQUEST_ID || id.chars().nth(MAX_REQUEST_ID).is_none();
    if id.is_empty() || !is_short { Err(EncodeError::refused(&REQUEST_ID, at)) } else { Ok(()) }
}

#[inline]
fn check_payload(payload: Option<Raw<'_>>, at: FieldRef) -> Result<(), EncodeError> {
    match payload {
        Some(payload) if payload.kind() == Kind::Object => Ok(()),
        _ => Err(EncodeError::refused(&OBJECT, at)),
    }
}

/// The type of a message: the member `type`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum MessageType {
    /// From a client to the broker.
    Command,
    /// The broker's answer to a command.
    Response,
    /// From the broker, without being asked.
    Event,
}

impl MessageType {
    /// All types.
    pub const ALL: [Self; 3] = [Self::Command, Self::Response, Self::Event];

    /// Returns the name on the wire.
    #[must_use]
    pub const fn name(self) -> &'static str {
        match self {
            Self::Command => "COMMAND",
            Self::Response => "RESPONSE",
            Self::Event => "EVENT",
        }
    }

    /// Returns the names of the members that a message of this type can have, in canonical order.
    #[must_use]
    pub const fn members(self) -> &'static [&'static str] {
        match self {
            Self::Command => &["version", "type", "command", "requestId", "payload"],
            Self::Response => &["version", "type", "requestId", "success", "payload", "error"],
            Self::Event => &["version", "type", "event", "payload"],
        }
    }
}

/// A message of any type.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Message<'a> {
    /// From a client to the broker.
    Command(Command<'a>),
    /// The broker's answer to a command.
    Response(Response<'a>),
    /// From the broker, without being asked.
    Event(Event<'a>),
}

impl Message<'_> {
    /// Returns the type of the message.
    #[must_use]
    pub const fn kind(&self) -> MessageType {
        match self {
            Self::Command(_) => MessageType::Command,
            Self::Response(_) => MessageType::Response,
            Self::Event(_) => MessageType::Event,
        }
    }

    /// Returns true if the member with this name is a part of the message. In a response, this depends on the outcome.
    #[must_use]
    pub fn has_member(&self, name: &Text<'_>) -> bool {
        let unused = match self {
            Self::Response(response) if response.is_success() => "error",
            Self::Response(_) => "payload",
            _ => "",
        };
        self.kind().members().iter().any(|known| *known != unused && *name == *known)
    }
}

impl Body for Message<'_> {
    fn at(&self) -> FieldRef {
        match self {
            Self::Command(message) => message.at(),
            Self::Response(message) => message.at(),
            Self::Event(message) => message.at(),
        }
    }

    fn is_utf8(&self) -> bool {
        match self {
            Self::Command(message) => message.is_utf8(),
            Self::Response(message) => message.is_utf8(),
            Self::Event(message) => message.is_utf8(),
        }
    }

    fn check(&self) -> Result<(), EncodeError> {
        match self {
            Self::Command(message) => message.check(),
            Self::Response(message) => message.check(),
            Self::Event(message) => message.check(),
        }
    }

    fn measure(&self) -> usize {
        match self {
            Self::Command(message) => message.measure(),
            Self::Response(message) => message.measure(),
            Self::Event(message) => message.measure(),
        }
    }

    fn write<B: Buffer>(&self, out: &mut B) {
        match self {
            Self::Command(message) => message.write(out),
            Self::Response(message) => message.write(out),
            Self::Event(message) => message.write(out),
        }
    }
}

macro_rules! from {
    ($($name:ident)+) => {$(
        impl<'a> From<$name<'a>> for Message<'a> {
            #[inline]
            fn from(message: $name<'a>) -> Self {
                Self::$name(message)
            }
        }
    )+};
}

from! { Command Response Event }
