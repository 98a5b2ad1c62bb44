//! COMMAND.

use codec_common::{Buffer, EncodeError, FieldRef, Rule};

use super::check_request_id;
use crate::{
    encode::{Body, total},
    fields,
    json::{Object, Text},
    names,
};

static KNOWN: Rule = Rule("must be one of the 14 commands of MessageX");

/// A command from a client to the broker.
///
/// ```text
/// {"version":1,"type":"COMMAND","command":TEXT,"requestId":TEXT,"payload":OBJECT}
/// ```
///
/// With the feature `serde`, the types in `payload` build commands and read their payloads.
///
/// ```
/// use mx_codec::{Command, Encode, LIMITS, json::Object, names};
/// let payload = Object::new(r#"{"name":"orders","durable":true}"#)?;
/// let command = Command::new(names::QUEUE_DECLARE, "request-uuid", payload);
/// let mut frame = Vec::new();
/// command.encode(&mut frame, &LIMITS)?;
/// assert!(frame.starts_with(b"\0\0\0\x7e{\"version\":1,\"type\":\"COMMAND\""));
///
/// // The broker would close the connection.
/// let error = Command::new("QUEUE_PURGE", "request-uuid", payload).frame_len(&LIMITS).unwrap_err();
/// assert_eq!(error.to_string(), "mx COMMAND.command: must be one of the 14 commands of MessageX");
/// # Ok::<(), Box<dyn std::error::Error>>(())
/// ```
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Command<'a> {
    /// The name of the command, one of [`names::COMMANDS`].
    pub command: Text<'a>,
    /// The id that the response repeats: 1 to 128 characters. Use each id once on a connection.
    pub request_id: Text<'a>,
    /// The parameters of the command.
    pub payload: Object<'a>,
}

impl<'a> Command<'a> {
    /// Creates a command.
    #[inline]
    #[must_use]
    pub fn new(command: impl Into<Text<'a>>, request_id: impl Into<Text<'a>>, payload: Object<'a>) -> Self {
        Self { command: command.into(), request_id: request_id.into(), payload }
    }
}

const HEAD: &[u8] = br#"{"version":1,"type":"COMMAND","command":""#;
const REQUEST_ID: &[u8] = br#"","requestId":""#;
const PAYLOAD: &[u8] = br#"","payload":"#;

impl Body for Command<'_> {
    fn at(&self) -> FieldRef {
        &fields::COMMAND
    }

    #[inline]
    fn is_utf8(&self) -> bool {
        !self.command.has_lone_surrogate() && !self.request_id.has_lone_surrogate()
    }

    #[inline]
    fn check(&self) -> Result<(), EncodeError> {
        if !names::COMMANDS.iter().any(|known| self.command == *known) {
            return Err(EncodeError::refused(&KNOWN, &fields::COMMAND_NAME));
        }
        check_request_id(&self.request_id, &fields::COMMAND_REQUEST_ID)
    }

    #[inline]
    fn measure(&self) -> usize {
        const FIXED: usize = HEAD.len() + REQUEST_ID.len() + PAYLOAD.len() + 1;
        let payload = self.payload.as_str().len();
        total([FIXED, self.command.measure(), self.request_id.measure(), payload])
    }

    #[inline]
    fn write<B: Buffer>(&self, out: &mut B) {
        out.put(HEAD);
        self.command.write(out);
        out.put(REQUEST_ID);
        self.request_id.write(out);
        out.put(PAYLOAD);
        out.put(self.payload.as_str().as_bytes());
        out.put(b"}");
    }
}
