//! Events that contain a control message: CONTROL, AUTHENTICATION, ELECTOR.

use super::{EncodingType, Event, EventType};
use crate::names::schema_event as at;
#[cfg(feature = "alloc")]
use crate::schema::{
    AuthenticationMessage, ControlChoice, ControlMessage, NegotiationMessage, Style, decode_json,
    is_negotiation,
};
use crate::schema::{ElectorMessage, Listener, Schema, decode_ber};
#[cfg(feature = "alloc")]
use alloc::{string::String, vec::Vec};
use codec_common::inspect::Visitor;
use codec_common::padding::{padding_finding, split_padding};
use codec_common::{DecodeError, Limits, Rule};
use core::fmt;

static UNKNOWN_ENCODING: Rule = Rule("the encoding is 0 (BER) or 1 (JSON)");

/// The body of an event that contains a control message: the encoded message and its padding.
///
/// ```
/// use bmq_codec::{Body, Event, schema::ControlChoice};
/// let bytes = b"\0\0\0\x24\x41\x02\x20\0{\"rId\":4,\"disconnect\":{}}\x03\x03\x03";
/// let Body::Control(schema) = Event::decode(bytes)?.body()? else { panic!() };
/// # #[cfg(feature = "alloc")] {
/// let mut space = Vec::new();
/// let message = schema.control(&mut space)?;
/// assert_eq!(message.r_id, Some(4));
/// assert!(matches!(message.choice, ControlChoice::Disconnect(_)));
/// # }
/// # Ok::<(), bmq_codec::DecodeError>(())
/// ```
///
/// A message borrows from the event, or from `space` if it has to be converted from JSON. Use the same `space` for all
/// messages of a connection to save allocations.
///
/// `Debug` shows lengths only, because authentication messages contain credentials.
#[derive(Clone, Copy, PartialEq, Eq)]
pub struct SchemaEvent<'a> {
    event_type: EventType,
    encoding: EncodingType,
    /// Message and padding.
    bytes: &'a [u8],
    body: &'a [u8],
    padding: &'a [u8],
    offset: usize,
}

impl fmt::Debug for SchemaEvent<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("SchemaEvent")
            .field("encoding", &self.encoding)
            .field("body_len", &self.body.len())
            .finish_non_exhaustive()
    }
}

impl<'a> SchemaEvent<'a> {
    /// Removes the padding. The official decoder stops at the end of the message and ignores the padding, and a Java peer
    /// may leave it out. So if the last byte is not padding, everything is the message.
    pub(super) fn decode(event: &Event<'a>, encoding: EncodingType) -> Result<Self, DecodeError> {
        if encoding.name().is_none() {
            return Err(DecodeError::bad_value(encoding.0.into(), &UNKNOWN_ENCODING, 6, &at::ENCODING));
        }
        let (bytes, offset) = (event.body_bytes(), event.body_offset());
        if bytes.is_empty() {
            return Err(DecodeError::truncated(1, 0, offset, &at::BODY));
        }
        let (body, padding) = split_padding(bytes);
        Ok(Self { event_type: event.event_type(), encoding, bytes, body, padding, offset })
    }

    /// The type of the event: CONTROL, AUTHENTICATION or ELECTOR.
    #[inline]
    #[must_use]
    pub const fn event_type(&self) -> EventType {
        self.event_type
    }

    /// The encoding of the message. ELECTOR events are always in BER.
    #[inline]
    #[must_use]
    pub const fn encoding(&self) -> EncodingType {
        self.encoding
    }

    /// The encoded message.
    #[inline]
    #[must_use]
    pub const fn body(&self) -> &'a [u8] {
        self.body
    }

    /// The offset of the message in the event.
    #[inline]
    #[must_use]
    pub const fn offset(&self) -> usize {
        self.offset
    }

    /// The padding: 1 to 4 bytes, or none if the last byte is not padding.
    #[inline]
    #[must_use]
    pub const fn padding(&self) -> &'a [u8] {
        self.padding
    }

    /// Returns an error if the padding is not canonical.
    #[must_use]
    pub fn padding_finding(&self) -> Option<DecodeError> {
        padding_finding(self.body, self.padding, self.offset, &at::PADDING)
    }

    /// The message of a CONTROL event, except the first in each direction.
    ///
    /// # Errors
    /// The first thing that is wrong; offsets count from the start of the event.
    #[cfg(feature = "alloc")]
    pub fn control<'s>(&self, space: &'s mut Vec<u8>) -> Result<ControlMessage<'s>, DecodeError>
    where
        'a: 's,
    {
        self.read(&Limits::default(), space, &mut |_| {})
    }

    /// The message of the first CONTROL event in each direction.
    ///
    /// # Errors
    /// As [`control`](Self::control).
    #[cfg(feature = "alloc")]
    pub fn negotiation<'s>(&self, space: &'s mut Vec<u8>) -> Result<NegotiationMessage<'s>, DecodeError>
    where
        'a: 's,
    {
        self.read(&Limits::default(), space, &mut |_| {})
    }

    /// The message of an AUTHENTICATION event.
    ///
    /// # Errors
    /// As [`control`](Self::control).
    #[cfg(feature = "alloc")]
    pub fn authentication<'s>(&self, space: &'s mut Vec<u8>) -> Result<AuthenticationMessage<'s>, DecodeError>
    where
        'a: 's,
    {
        self.read(&Limits::default(), space, &mut |_| {})
    }

    /// The message of an ELECTOR event.
    ///
    /// # Errors
    /// As [`control`](Self::control).
    pub fn elector(&self) -> Result<ElectorMessage, DecodeError> {
        self.read_ber()
    }

    /// Decodes a message in BER. This needs no allocator.
    ///
    /// # Errors
    /// As [`control`](Self::control); `bad_value` if the message is in JSON.
    pub fn read_ber<M: Schema<'a>>(&self) -> Result<M, DecodeError> {
        static NOT_BER: Rule = Rule("the message is not in BER");
        if self.encoding != EncodingType::BER {
            return Err(DecodeError::bad_value(self.encoding.0.into(), &NOT_BER, 6, &at::ENCODING));
        }
        self.listen_ber(&Limits::default(), &mut Listener::default())
    }

    fn listen_ber<M: Schema<'a>>(
        &self,
        limits: &Limits,
        listener: &mut Listener<'_>,
    ) -> Result<M, DecodeError> {
        // BER contains its length, so the message ends there even if its last bytes look like padding.
        let (message, end) = decode_ber(self.bytes, self.offset, limits, listener)?;
        listener.trailing(self.body, self.offset, end, false, &at::TRAILING);
        Ok(message)
    }

    /// Decodes a message with the given limits. `found` receives what is accepted although no official writer writes it:
    /// unknown members and values, integers that are longer than necessary or in quotes, and bytes after the message.
    ///
    /// ```
    /// use bmq_codec::{Body, Event, Limits, schema::ControlMessage};
    /// let bytes = b"\0\0\0\x28\x41\x02\x20\0{\"rId\":\"4\",\"disconnect\":{}}<\x04\x04\x04\x04";
    /// let Body::Control(schema) = Event::decode(bytes)?.body()? else { panic!() };
    /// let limits = Limits::default().with_max_depth(4);
    /// let (mut space, mut found) = (Vec::new(), Vec::new());
    /// let message: ControlMessage =
    ///     schema.read(&limits, &mut space, &mut |finding| found.push(finding.to_string()))?;
    /// assert_eq!(message.r_id, Some(4));
    /// assert_eq!(found[0], "bmq ControlMessage.rId at byte 15: an integer in quotes");
    /// assert_eq!(found[1], "bmq SchemaEvent.trailing at byte 35: 1 bytes left over");
    /// # Ok::<(), bmq_codec::DecodeError>(())
    /// ```
    ///
    /// # Errors
    /// As [`control`](Self::control).
    #[cfg(feature = "alloc")]
    pub fn read<'s, M: Schema<'s>>(
        &self,
        limits: &Limits,
        space: &'s mut Vec<u8>,
        found: &mut dyn FnMut(DecodeError),
    ) -> Result<M, DecodeError>
    where
        'a: 's,
    {
        self.listen(limits, space, &mut Listener { visitor: None, findings: Some(found) })
    }

    /// Decodes the message of any event, for inspectors. `found` is used as in [`read`](Self::read).
    ///
    /// Whether a CONTROL event contains a negotiation is guessed from the message; see [`is_negotiation`].
    ///
    /// # Errors
    /// As [`control`](Self::control).
    #[cfg(feature = "alloc")]
    pub fn message<'s>(
        &self,
        space: &'s mut Vec<u8>,
        found: &mut dyn FnMut(DecodeError),
    ) -> Result<SchemaMessage<'s>, DecodeError>
    where
        'a: 's,
    {
        self.any(space, &mut Listener { visitor: None, findings: Some(found) })
    }

    /// Visits every member. Offsets count from the start of the event.
    ///
    /// # Errors
    /// As [`control`](Self::control); the members before the error were visited.
    #[cfg(feature = "alloc")]
    pub fn inspect(&self, visitor: &mut dyn Visitor) -> Result<(), DecodeError> {
        let mut listener = Listener { visitor: Some(visitor), findings: None };
        self.any(&mut Vec::new(), &mut listener).map(drop)
    }

    /// Without an allocator, the message is not decoded.
    #[cfg(not(feature = "alloc"))]
    pub(crate) fn inspect(&self, visitor: &mut dyn Visitor) -> Result<(), DecodeError> {
        let span = self.offset..self.offset.saturating_add(self.body.len());
        visitor.value(&at::BODY, span, codec_common::inspect::Value::Filler(self.body));
        Ok(())
    }

    #[cfg(feature = "alloc")]
    fn any<'s>(
        &self,
        space: &'s mut Vec<u8>,
        listener: &mut Listener<'_>,
    ) -> Result<SchemaMessage<'s>, DecodeError>
    where
        'a: 's,
    {
        let limits = Limits::default();
        match self.event_type {
            EventType::AUTHENTICATION => {
                self.listen(&limits, space, listener).map(SchemaMessage::Authentication)
            }
            EventType::ELECTOR => self.listen(&limits, space, listener).map(SchemaMessage::Elector),
            _ if is_negotiation(self.encoding, self.bytes) => {
                self.listen(&limits, space, listener).map(SchemaMessage::Negotiation)
            }
            _ => self.listen(&limits, space, listener).map(SchemaMessage::Control),
        }
    }

    #[cfg(feature = "alloc")]
    fn listen<'s, M: Schema<'s>>(
        &self,
        limits: &Limits,
        space: &'s mut Vec<u8>,
        listener: &mut Listener<'_>,
    ) -> Result<M, DecodeError>
    where
        'a: 's,
    {
        if self.encoding != EncodingType::JSON {
            let event: &SchemaEvent<'s> = self;
            return event.listen_ber(limits, listener);
        }
        // Text that lacks its end must not find it in the padding.
        let (message, end) = decode_json(self.body, self.offset, Style::Wire, limits, listener, space)?;
        listener.trailing(self.body, self.offset, end, true, &at::TRAILING);
        Ok(message)
    }
}

/// The message of any event, for inspectors.
#[cfg(feature = "alloc")]
#[derive(Clone, Copy, Debug, PartialEq)]
pub enum SchemaMessage<'a> {
    /// From the first CONTROL event in a direction.
    Negotiation(NegotiationMessage<'a>),
    /// From any other CONTROL event.
    Control(ControlMessage<'a>),
    /// From an AUTHENTICATION event.
    Authentication(AuthenticationMessage<'a>),
    /// From an ELECTOR event.
    Elector(ElectorMessage),
}

/// Calls the same function for each kind of message.
#[cfg(feature = "alloc")]
macro_rules! each {
    ($self:expr, $message:ident => $do:expr) => {
        match $self {
            SchemaMessage::Negotiation($message) => $do,
            SchemaMessage::Control($message) => $do,
            SchemaMessage::Authentication($message) => $do,
            SchemaMessage::Elector($message) => $do,
        }
    };
}

#[cfg(feature = "alloc")]
impl<'a> SchemaMessage<'a> {
    /// Decodes JSON in the given style. The message borrows from `space`.
    ///
    /// # Errors
    /// As [`Schema::from_json`].
    pub fn from_json_styled(
        event_type: EventType,
        text: &[u8],
        style: Style,
        space: &'a mut Vec<u8>,
    ) -> Result<Self, DecodeError> {
        match event_type {
            EventType::AUTHENTICATION => {
                Schema::from_json_styled(text, style, space).map(Self::Authentication)
            }
            EventType::ELECTOR => Schema::from_json_styled(text, style, space).map(Self::Elector),
            _ if is_negotiation(EncodingType::JSON, text) => {
                Schema::from_json_styled(text, style, space).map(Self::Negotiation)
            }
            _ => Schema::from_json_styled(text, style, space).map(Self::Control),
        }
    }

    /// The type of events that contain such a message.
    #[must_use]
    pub const fn event_type(&self) -> EventType {
        match self {
            Self::Negotiation(_) | Self::Control(_) => EventType::CONTROL,
            Self::Authentication(_) => EventType::AUTHENTICATION,
            Self::Elector(_) => EventType::ELECTOR,
        }
    }

    /// Appends an event with the message.
    ///
    /// # Errors
    /// As [`build::control_event`](crate::build::control_event).
    pub fn build(
        &self,
        buffer: &mut impl codec_common::Buffer,
        encoding: EncodingType,
    ) -> Result<(), codec_common::EncodeError> {
        each!(self, message => crate::build::message_event(buffer, self.event_type(), encoding, message))
    }

    /// Returns the message in JSON, in the given style.
    ///
    /// # Errors
    /// As [`Schema::to_json_styled`].
    pub fn to_json_styled(&self, style: Style) -> Result<String, codec_common::EncodeError> {
        each!(self, message => message.to_json_styled(style))
    }

    /// Reports values that the official broker would refuse or should not log.
    pub fn validate(&self, found: &mut dyn FnMut(codec_common::EncodeError)) {
        match self {
            Self::Negotiation(NegotiationMessage::ClientIdentity(identity)) => identity.validate(found),
            Self::Negotiation(NegotiationMessage::BrokerResponse(response)) => {
                response.broker_identity.validate(found);
            }
            Self::Control(ControlMessage { choice, .. }) => match choice {
                ControlChoice::OpenQueue(open) => open.handle_parameters.validate(found),
                ControlChoice::OpenQueueResponse(response) => {
                    response.original_request.handle_parameters.validate(found);
                }
                ControlChoice::CloseQueue(close) => close.handle_parameters.validate(found),
                _ => {}
            },
            _ => {}
        }
    }
}

#[cfg(test)]
mod tests {
    use crate::{Body, Event};
    use std::vec::Vec;

    fn fault(body: &[u8]) -> Option<u8> {
        let mut bytes: Vec<u8> = [0, 0, 0, 8, 0x41, 2, 0x20, 0].into();
        bytes.extend(body);
        bytes[3] += u8::try_from(body.len()).unwrap();
        let Body::Control(schema) = Event::decode(&bytes).unwrap().body().unwrap() else { panic!() };
        schema.padding_finding().map(|error| {
            assert_eq!(error.reason().name(), "padding");
            schema.padding().len().try_into().unwrap()
        })
    }

    #[test]
    fn reports_padding_that_no_official_writer_writes() {
        assert_eq!(fault(b"{}\x02\x02"), None);
        assert_eq!(fault(b"{\"a\"}\x03\x03\x03"), None);
        assert_eq!(fault(b"{}\x07\x02"), Some(2));
        assert_eq!(fault(b"{}"), Some(0));
        // The value is right, but the padding does not end at a word.
        assert_eq!(fault(b"{}\x01"), Some(1));
        assert_eq!(fault(b"{}\x01\x01"), None);
    }
}
