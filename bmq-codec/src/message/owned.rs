//! A message that outlives the receive buffer.

use super::{CompressionAlgorithmType, Kind, Message};
use crate::compression::Inflater;
use crate::debug::Hidden;
use crate::{DecodeError, MessageGuid, Properties, Property, PropertyValue, PushMessage};
use bytes::{Buf, Bytes};
use core::fmt;

/// The GUID, the properties and the inflated payload of a message. Clones share their bytes.
#[derive(Clone)]
pub struct OwnedMessage {
    guid: MessageGuid,
    /// The checked layout of the properties, and their bytes.
    properties: Option<(Properties<'static>, Bytes)>,
    payload: Bytes,
}

impl OwnedMessage {
    /// Copies a message, and inflates it to at most `limit` bytes.
    ///
    /// # Errors
    /// Those of [`Message::contents`].
    pub fn new<K: Kind>(
        message: &Message<'_, K>,
        inflater: &mut Inflater,
        limit: usize,
    ) -> Result<Self, DecodeError> {
        Self::keeping(message, inflater, limit, Bytes::copy_from_slice)
    }

    /// Decodes the [bytes](Message::bytes) of a PUSH message. The payload is a slice of `bytes` if it fills at
    /// least half of them, and otherwise a copy. A compressed message is inflated to at most `limit` bytes.
    ///
    /// # Errors
    /// Those of [`Message::decode`] and [`Message::contents`].
    #[inline]
    pub fn from_push(mut bytes: Bytes, inflater: &mut Inflater, limit: usize) -> Result<Self, DecodeError> {
        let message = PushMessage::decode(&bytes)?;
        if message.compression() != CompressionAlgorithmType::NONE {
            return Self::new(&message, inflater, limit);
        }
        let data = message.app_data_range();
        if !message.has_properties() && data.len() >= bytes.len() / 2 {
            // Narrowing the bytes saves two atomic operations.
            let guid = message.guid();
            bytes.truncate(data.end);
            bytes.advance(data.start);
            return Ok(Self { guid, properties: None, payload: bytes });
        }
        // A short payload that the application keeps must not keep long properties alive.
        let keep = |part: &[u8]| {
            if part.len() >= bytes.len() / 2 { bytes.slice_ref(part) } else { Bytes::copy_from_slice(part) }
        };
        Self::keeping(&message, inflater, limit, keep)
    }

    fn keeping<K: Kind>(
        message: &Message<'_, K>,
        inflater: &mut Inflater,
        limit: usize,
        keep: impl Fn(&[u8]) -> Bytes,
    ) -> Result<Self, DecodeError> {
        let contents = message.contents(inflater, limit)?;
        let properties = contents.properties.map(|area| (area.with_bytes(&[]), keep(area.bytes())));
        Ok(Self { guid: message.guid(), properties, payload: keep(contents.payload) })
    }

    /// Returns the GUID, which stays the same when the message is delivered again.
    #[must_use]
    pub const fn guid(&self) -> MessageGuid {
        self.guid
    }

    /// Returns the payload.
    #[must_use]
    pub const fn payload(&self) -> &Bytes {
        &self.payload
    }

    /// Returns the value of a property.
    #[must_use]
    pub fn property(&self, name: &str) -> Option<PropertyValue<'_>> {
        self.area()?.get(name)
    }

    /// Returns all properties.
    pub fn properties(&self) -> impl Iterator<Item = Property<'_>> {
        self.area().into_iter().flatten()
    }

    fn area(&self) -> Option<Properties<'_>> {
        self.properties.as_ref().map(|(layout, bytes)| layout.with_bytes(bytes))
    }
}

impl fmt::Debug for OwnedMessage {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("OwnedMessage")
            .field("guid", &self.guid)
            .field("properties", &self.area())
            .field("payload", &Hidden(&self.payload))
            .finish()
    }
}
