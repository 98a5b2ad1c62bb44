//! Message payloads.

use alloc::{string::String, vec::Vec};
use bytes::Bytes;
use core::hash::{Hash, Hasher};
use core::{fmt, ops::Deref};

/// The payload of a message, which is cheap to clone. `Debug` shows only its length.
#[derive(Clone, Default, Eq)]
pub struct Payload {
    bytes: Bytes,
    is_marked_as_text: bool,
}

impl Payload {
    /// Sets MQTT's Payload Format Indicator for the payload of an [`MqttPublish`](crate::MqttPublish). Comparisons ignore it.
    #[must_use]
    pub fn marked_as_text(self, is_marked_as_text: bool) -> Self {
        Self { is_marked_as_text, ..self }
    }

    /// Returns true if MQTT's Payload Format Indicator is 1.
    #[must_use]
    pub const fn is_marked_as_text(&self) -> bool {
        self.is_marked_as_text
    }

    /// Returns the bytes.
    #[must_use]
    pub fn into_bytes(self) -> Bytes {
        self.bytes
    }
}

impl PartialEq for Payload {
    fn eq(&self, other: &Self) -> bool {
        self.bytes == other.bytes
    }
}

impl Hash for Payload {
    fn hash<H: Hasher>(&self, state: &mut H) {
        self.bytes.hash(state);
    }
}

impl Deref for Payload {
    type Target = [u8];

    fn deref(&self) -> &[u8] {
        &self.bytes
    }
}

impl fmt::Debug for Payload {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "<{} bytes>", self.len())
    }
}

impl From<Bytes> for Payload {
    fn from(bytes: Bytes) -> Self {
        Self { bytes, is_marked_as_text: false }
    }
}

impl From<Vec<u8>> for Payload {
    fn from(bytes: Vec<u8>) -> Self {
        Bytes::from(bytes).into()
    }
}

impl From<&[u8]> for Payload {
    /// Copies the bytes.
    fn from(bytes: &[u8]) -> Self {
        Bytes::copy_from_slice(bytes).into()
    }
}

impl From<String> for Payload {
    fn from(text: String) -> Self {
        Bytes::from(text).into()
    }
}

impl From<&'static str> for Payload {
    fn from(text: &'static str) -> Self {
        Bytes::from_static(text.as_bytes()).into()
    }
}
