//! A decoded message, with the text that it was decoded from.

mod decode;
mod inspect;
mod members;
mod version;

#[cfg(test)]
mod tests;

use core::fmt;

#[cfg(not(feature = "std"))]
use core::str::from_utf8;
#[cfg(feature = "std")]
use simdutf8::compat::from_utf8;

use codec_common::invariant::lossless;
use codec_common::{Buffer, DecodeError, EncodeReason, FieldRef, Limits, Reason, Rule, frame::PREFIX};

use crate::{
    encode::Body,
    fields,
    json::{Kind, Member, Object, Raw},
    limits::max_text,
    message::Message,
};

static LENGTH: Rule = Rule("must be the length of the text");
static KNOWN: Rule = Rule("must be a member that MessageX defines for this type of message");

/// A decoded message, with the text that it was decoded from.
///
/// [`Encode`](crate::Encode) writes the same bytes again, with all white space and unknown members. To write the canonical
/// form, encode the [`message`](Self::message).
///
/// `Debug` does not show payloads.
///
/// ```
/// use mx_codec::{Envelope, LIMITS, Message};
/// let text = br#"{ "type": "EVENT", "event": "MESSAGE_DELIVERED", "version": 1, "trace": 7, "payload": {} }"#;
/// let envelope = Envelope::from_text(text, &LIMITS)?;
/// let Message::Event(event) = envelope.message() else { panic!("it is an event") };
/// assert_eq!(event.event, "MESSAGE_DELIVERED");
/// assert_eq!(event.payload.unwrap().as_str(), "{}");
/// assert_eq!(envelope.unknown_members().next().unwrap().value.as_str(), "7");
/// # Ok::<(), mx_codec::DecodeError>(())
/// ```
#[derive(Clone, Copy, PartialEq, Eq)]
pub struct Envelope<'a> {
    text: &'a str,
    message: Message<'a>,
    /// Whether there are members that a message of this type does not have.
    has_unknown_members: bool,
}

impl<'a> Envelope<'a> {
    /// Decodes a frame: the length and the text.
    ///
    /// This reads the text once and does not allocate.
    ///
    /// # Errors
    /// An invalid message does not end the stream: go on with the next frame. Offsets count from the first byte of the frame.
    ///
    /// | reason | meaning |
    /// |---|---|
    /// | `truncated`, `bad_length` | the slice is not exactly one frame |
    /// | `too_long` | the text exceeds [`Limits::max_frame`] |
    /// | `invalid_utf8` | the text is not UTF-8 |
    /// | `invalid_json` | the text is not one JSON value; a byte order mark, `NaN` and comments are not JSON |
    /// | `too_deep` | the nesting exceeds [`Limits::max_depth`], which is unlimited by default |
    /// | `not_object` | the JSON value is not an object |
    /// | `duplicate_field` | a member that the protocol defines occurs twice |
    /// | `unsupported_version` | `version` is a number other than 1 |
    /// | `unknown_type` | `type` is not `COMMAND`, `RESPONSE` or `EVENT` |
    /// | `missing_field` | a required member is missing |
    /// | `wrong_type` | a member has the wrong JSON type |
    /// | `lone_surrogate` | a text outside of the payload contains half of a surrogate pair |
    ///
    /// If several apply, the one that is reported does not depend on the order of members.
    pub fn decode(frame: &'a [u8], limits: &Limits) -> Result<Self, DecodeError> {
        let Some((prefix, text)) = frame.split_first_chunk::<PREFIX>() else {
            return Err(DecodeError::truncated(PREFIX, frame.len(), 0, &fields::ENVELOPE));
        };
        if usize::try_from(u32::from_be_bytes(*prefix)) != Ok(text.len()) {
            let length = lossless::<usize>(u32::from_be_bytes(*prefix));
            return Err(DecodeError::bad_length(length, &LENGTH, 0, &fields::ENVELOPE));
        }
        Self::from_bytes(text, limits, PREFIX)
    }

    /// Decodes a JSON text without the length of a frame.
    ///
    /// # Errors
    /// See [`decode`](Self::decode); offsets count from the start of the text.
    pub fn from_text(text: &'a [u8], limits: &Limits) -> Result<Self, DecodeError> {
        Self::from_bytes(text, limits, 0)
    }

    #[inline]
    fn from_bytes(bytes: &'a [u8], limits: &Limits, base: usize) -> Result<Self, DecodeError> {
        let limit = max_text(limits);
        if bytes.len() > limit {
            return Err(DecodeError::too_long(bytes.len(), limit, base, &fields::ENVELOPE));
        }
        let text = from_utf8(bytes).map_err(|error| {
            let offset = base.saturating_add(error.valid_up_to());
            DecodeError::new(Reason::InvalidUtf8, offset, &fields::ENVELOPE)
        })?;
        decode::decode(text, limits, base)
    }

    /// Returns the JSON text, including white space around the object.
    #[must_use]
    pub const fn text(&self) -> &'a str {
        self.text
    }

    /// Returns the message.
    #[must_use]
    pub const fn message(&self) -> &Message<'a> {
        &self.message
    }

    /// Returns the JSON object with all members.
    #[must_use]
    pub fn object(&self) -> Object<'a> {
        Object::of(Raw::of(self.text.trim_matches([' ', '\n', '\r', '\t']), Kind::Object))
    }

    /// Returns the members that a message of this type does not have, in order. This reads the text again.
    ///
    /// Brokers refuse them, and clients ignore them.
    pub fn unknown_members(&self) -> impl Iterator<Item = Member<'a>> + use<'a> {
        let known = self.message.kind().members();
        self.object().members().filter(move |member| known.iter().all(|name| member.name != *name))
    }

    /// Checks what the official broker refuses although it can be decoded. It closes the connection without an answer then.
    ///
    /// ```
    /// use mx_codec::{Envelope, LIMITS};
    /// let text = br#"{"version":1,"type":"COMMAND","command":"ACK","requestId":"","payload":{}}"#;
    /// let error = Envelope::from_text(text, &LIMITS)?.validate().unwrap_err();
    /// assert_eq!(error.to_string(), "mx COMMAND.requestId at byte 62: must have 1 to 128 characters");
    /// # Ok::<(), mx_codec::DecodeError>(())
    /// ```
    ///
    /// # Errors
    /// `bad_value` for an unknown member, an unknown command, a request id that is empty or longer than 128 characters, an empty
    /// name of an event or error code, and a payload that is not an object. The offset counts from the start of the frame.
    pub fn validate(&self) -> Result<(), DecodeError> {
        if self.has_unknown_members
            && let Some(member) = self.unknown_members().next()
        {
            return Err(DecodeError::refused(
                &KNOWN,
                self.range(member.name.source()).start,
                &fields::MEMBERS,
            ));
        }
        let Err(error) = self.message.check() else { return Ok(()) };
        let EncodeReason::Refused { rule } = error.reason() else { return Ok(()) };
        let object = self.object().raw();
        let value = error.field().split('.').try_fold(object, |value, name| value.as_object()?.get(name));
        Err(DecodeError::refused(rule, self.range(value.unwrap_or(object).as_str()).start, error.at()))
    }
}

impl<'a> From<Envelope<'a>> for Message<'a> {
    #[inline]
    fn from(envelope: Envelope<'a>) -> Self {
        envelope.message
    }
}

impl Body for Envelope<'_> {
    fn at(&self) -> FieldRef {
        self.message.at()
    }

    fn is_utf8(&self) -> bool {
        true
    }

    fn measure(&self) -> usize {
        self.text.len()
    }

    fn write<B: Buffer>(&self, out: &mut B) {
        out.put(self.text.as_bytes());
    }
}

impl fmt::Debug for Envelope<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Envelope").field("message", &self.message).field("len", &self.text.len()).finish()
    }
}
