//! EVENT.

use codec_common::{Buffer, EncodeError, FieldRef};

use super::{NOT_EMPTY, check_payload};
use crate::{
    encode::{Body, total},
    fields,
    json::{Raw, Text},
};

/// A message that the broker sends without being asked.
///
/// ```text
/// {"version":1,"type":"EVENT","event":TEXT,"payload":OBJECT}
/// ```
///
/// There is one event, [`MESSAGE_DELIVERED`](crate::names::MESSAGE_DELIVERED). Ignore others: a newer broker may have more.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Event<'a> {
    /// The name of the event.
    pub event: Text<'a>,
    /// The details of the event. Brokers always send an object; any value, or none, is accepted when decoding.
    pub payload: Option<Raw<'a>>,
}

impl<'a> Event<'a> {
    /// Creates an event.
    #[inline]
    #[must_use]
    pub fn new(event: impl Into<Text<'a>>, payload: impl Into<Raw<'a>>) -> Self {
        Self { event: event.into(), payload: Some(payload.into()) }
    }
}

const HEAD: &[u8] = br#"{"version":1,"type":"EVENT","event":""#;
const PAYLOAD: &[u8] = br#"","payload":"#;
const NO_PAYLOAD: &[u8] = br#"""#;

impl Body for Event<'_> {
    fn at(&self) -> FieldRef {
        &fields::EVENT
    }

    #[inline]
    fn is_utf8(&self) -> bool {
        !self.event.has_lone_surrogate()
    }

    #[inline]
    fn check(&self) -> Result<(), EncodeError> {
        if self.event.is_empty() {
            return Err(EncodeError::refused(&NOT_EMPTY, &fields::EVENT_NAME));
        }
        check_payload(self.payload, &fields::EVENT_PAYLOAD)
    }

    #[inline]
    fn measure(&self) -> usize {
        const FIXED: usize = HEAD.len() + 1;
        let payload = match self.payload {
            Some(payload) => payload.as_str().len().saturating_add(PAYLOAD.len()),
            None => NO_PAYLOAD.len(),
        };
        total([FIXED, self.event.measure(), payload])
    }

    #[inline]
    fn write<B: Buffer>(&self, out: &mut B) {
        out.put(HEAD);
        self.event.write(out);
        match self.payload {
            Some(payload) => {
                out.put(PAYLOAD);
                out.put(payload.as_str().as_bytes());
            }
            None => out.put(NO_PAYLOAD),
        }
        out.put(b"}");
    }
}
