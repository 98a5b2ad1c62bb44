//! Writing heartbeats and events with one schema message.

use crate::event::{EncodingType, EventHeader, EventType, limits};
use crate::names::schema_event as at;
use crate::schema::{
    AuthenticationMessage, ControlMessage, ElectorMessage, NegotiationMessage, Schema, ber_len, put_ber,
};
use codec_common::invariant::lossless;
use codec_common::padding::{padded_len, word_padding};
use codec_common::{Buffer, EncodeError, Rule};

/// A heartbeat request: a whole event.
pub const HEARTBEAT_REQ: [u8; 8] = [0, 0, 0, 8, 0x4B, 2, 0, 0];
/// The response to a heartbeat request: a whole event.
pub const HEARTBEAT_RSP: [u8; 8] = [0, 0, 0, 8, 0x4C, 2, 0, 0];

/// Appends an event with one encoded schema message (CONTROL, AUTHENTICATION or ELECTOR) and its padding.
///
/// ```
/// use bmq_codec::{Buffer, EncodingType, EventType, SliceBuffer, build::schema_event};
/// let mut space = [0; 64];
/// let mut out = SliceBuffer::new(&mut space);
/// schema_event(&mut out, EventType::CONTROL, EncodingType::JSON, br#"{"rId":4,"disconnect":{}}"#)?;
/// assert_eq!(out.written()[..8], [0, 0, 0, 0x24, 0x41, 2, 0x20, 0]);
/// assert_eq!(out.written()[33..], [3, 3, 3]);
/// # Ok::<(), bmq_codec::EncodeError>(())
/// ```
///
/// # Errors
/// `bad_value` for an event of another type, an unknown encoding, and an ELECTOR event that is not in BER; `too_long`
/// for an event over 536,870,912 bytes; `buffer_too_small`. The buffer is then unchanged.
pub fn schema_event(
    buffer: &mut impl Buffer,
    event_type: EventType,
    encoding: EncodingType,
    body: &[u8],
) -> Result<(), EncodeError> {
    check(event_type, encoding)?;
    event_around(buffer, event_type, encoding, body.len(), |buffer| buffer.put(body))
}

static NO_MESSAGE: Rule = Rule("only CONTROL, AUTHENTICATION and ELECTOR events contain a schema message");
static ELECTOR: Rule = Rule("an ELECTOR event is always in BER");
static UNKNOWN: Rule = Rule("the encoding is 0 (BER) or 1 (JSON)");

/// Refuses types whose events have another body, and encodings that the header cannot name.
fn check(event_type: EventType, encoding: EncodingType) -> Result<(), EncodeError> {
    if !matches!(event_type, EventType::CONTROL | EventType::AUTHENTICATION | EventType::ELECTOR) {
        return Err(EncodeError::bad_value(event_type.0.into(), &NO_MESSAGE, &at::TYPE));
    }
    let rule = if encoding.name().is_none() {
        &UNKNOWN
    } else if event_type == EventType::ELECTOR && encoding != EncodingType::BER {
        &ELECTOR
    } else {
        return Ok(());
    };
    Err(EncodeError::bad_value(encoding.0.into(), rule, &at::ENCODING))
}

/// Appends a header, `len` bytes that `put` writes, and their padding.
fn event_around<B: Buffer>(
    buffer: &mut B,
    event_type: EventType,
    encoding: EncodingType,
    body_len: usize,
    put: impl FnOnce(&mut B),
) -> Result<(), EncodeError> {
    let len = padded_len(body_len).saturating_add(EventHeader::LEN);
    if len > limits::EVENT_SOFT_MAX {
        return Err(EncodeError::too_long(len, limits::EVENT_SOFT_MAX, &at::BODY));
    }
    buffer.reserve(len).map_err(|room| EncodeError::buffer_too_small(len, room, &at::BODY))?;
    let mut header = EventHeader::new(event_type, lossless::<u32>(len));
    if event_type != EventType::ELECTOR {
        header = header.with_encoding(encoding);
    }
    buffer.put(&header.pack());
    put(buffer);
    buffer.put(word_padding(body_len));
    Ok(())
}

/// Appends an event with `message` and its padding. The caller chooses the type of the event.
pub(crate) fn message_event<'a>(
    buffer: &mut impl Buffer,
    event_type: EventType,
    encoding: EncodingType,
    message: &impl Schema<'a>,
) -> Result<(), EncodeError> {
    if encoding == EncodingType::JSON {
        #[cfg(feature = "alloc")]
        return schema_event(buffer, event_type, encoding, message.to_json()?.as_bytes());
        #[cfg(not(feature = "alloc"))]
        return Err(EncodeError::bad_value(encoding.0.into(), &NO_JSON, &at::ENCODING));
    }
    check(event_type, encoding)?;
    event_around(buffer, event_type, encoding, ber_len(message)?, |buffer| put_ber(message, buffer))
}

#[cfg(not(feature = "alloc"))]
static NO_JSON: Rule = Rule("JSON needs the feature `alloc`");

macro_rules! events {
    ($($(#[$doc:meta])* $name:ident $message:ty, $event_type:ident;)*) => {$(
        $(#[$doc])*
        ///
        /// # Errors
        /// A value that cannot be written in that encoding; `bad_value` for an unknown encoding; `too_long` for an event
        /// over 536,870,912 bytes; `buffer_too_small`. The buffer is then unchanged.
        pub fn $name(
            buffer: &mut impl Buffer,
            encoding: EncodingType,
            message: &$message,
        ) -> Result<(), EncodeError> {
            message_event(buffer, EventType::$event_type, encoding, message)
        }
    )*};
}

events! {
    /// Appends a CONTROL event with a control message.
    ///
    /// ```
    /// use bmq_codec::EncodingType;
    /// use bmq_codec::{Buffer, SliceBuffer, build::control_event};
    /// use bmq_codec::schema::{ControlMessage, Disconnect};
    /// let mut space = [0; 64];
    /// let mut out = SliceBuffer::new(&mut space);
    /// control_event(&mut out, EncodingType::BER, &ControlMessage::new(4, Disconnect {}))?;
    /// assert_eq!(out.written()[..8], [0, 0, 0, 0x18, 0x41, 2, 0, 0]);
    /// # Ok::<(), bmq_codec::EncodeError>(())
    /// ```
    control_event ControlMessage<'_>, CONTROL;
    /// Appends a CONTROL event with a negotiation message: the first one of a connection in its direction.
    negotiation_event NegotiationMessage<'_>, CONTROL;
    /// Appends an AUTHENTICATION event.
    authentication_event AuthenticationMessage<'_>, AUTHENTICATION;
}

/// Appends an ELECTOR event, which is in BER.
///
/// # Errors
/// `buffer_too_small`. The buffer is then unchanged.
pub fn elector_event(buffer: &mut impl Buffer, message: &ElectorMessage) -> Result<(), EncodeError> {
    message_event(buffer, EventType::ELECTOR, EncodingType::BER, message)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::Event;
    use crate::schema::Disconnect;
    use codec_common::SliceBuffer;

    #[test]
    fn heartbeats_are_events() {
        for (bytes, event_type) in
            [(HEARTBEAT_REQ, EventType::HEARTBEAT_REQ), (HEARTBEAT_RSP, EventType::HEARTBEAT_RSP)]
        {
            assert_eq!(Event::decode(&bytes).unwrap().header(), &EventHeader::new(event_type, 8));
        }
    }

    #[test]
    fn refuses_events_without_a_schema_message() {
        let mut space = [0; 64];
        let mut out = SliceBuffer::new(&mut space);
        for event_type in
            [EventType(0), EventType::PUT, EventType::HEARTBEAT_REQ, EventType(64), EventType(0x41)]
        {
            let error = schema_event(&mut out, event_type, EncodingType::BER, b"{}").unwrap_err();
            assert_eq!((error.reason().name(), error.field()), ("bad_value", "type"));
            assert_eq!(out.written(), b"");
        }
    }

    #[test]
    fn refuses_an_unknown_encoding() {
        let message = ControlMessage::new(1, Disconnect {});
        for (event_type, encoding) in [
            (EventType::CONTROL, EncodingType(2)),
            (EventType::CONTROL, EncodingType(9)),
            (EventType::AUTHENTICATION, EncodingType(0xFF)),
            (EventType::ELECTOR, EncodingType(8)),
            (EventType::ELECTOR, EncodingType::JSON),
        ] {
            let mut space = [0; 64];
            let mut out = SliceBuffer::new(&mut space);
            let encoded = schema_event(&mut out, event_type, encoding, b"{}").unwrap_err();
            let built = message_event(&mut out, event_type, encoding, &message).unwrap_err();
            for error in [encoded, built] {
                assert_eq!((error.reason().name(), error.field()), ("bad_value", "encoding"));
            }
            assert_eq!(out.written(), b"");
        }
    }
}
