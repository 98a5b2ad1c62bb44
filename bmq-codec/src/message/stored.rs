//! A message that a broker keeps until it delivers it.

use super::{Message, PutMessage};
use bytes::Bytes;
use core::fmt;

/// A message as its producer sent it, which outlives the receive buffer. Clones share their bytes.
///
/// Unlike an [`OwnedMessage`](crate::OwnedMessage), it stays compressed and can be
/// [delivered](crate::session::broker::Output::deliver): `output.deliver(&to, &stored.message())`.
///
/// To keep a message on a disk, write its [`bytes`](Message::bytes) and read them with [`Message::decode`].
#[derive(Clone)]
pub struct StoredMessage {
    /// The checked layout, without bytes.
    layout: PutMessage<'static>,
    bytes: Bytes,
}

impl StoredMessage {
    /// Copies a message.
    #[must_use]
    pub fn new(message: &PutMessage<'_>) -> Self {
        let Message { bytes, first, second, padding, strictness, kind, .. } = *message;
        let layout = Message { bytes: &[], offset: 0, first, second, padding, strictness, kind };
        Self { layout, bytes: Bytes::copy_from_slice(bytes) }
    }

    /// Returns a view of the message, without decoding it again.
    #[must_use]
    pub fn message(&self) -> PutMessage<'_> {
        Message { bytes: &self.bytes, ..self.layout }
    }
}

impl fmt::Debug for StoredMessage {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_tuple("StoredMessage").field(&self.message()).finish()
    }
}
