//! A message that a server keeps until it is settled.

use crate::message::EnqueueMessage;
use crate::wire::{Accepted, Wire, field};
use alloc::vec::Vec;
use bytes::Bytes;
use codec_common::{EncodeError, FirstError, Reader};
use core::fmt;

/// A copy of an [`EnqueueMessage`], for a server. Its clones share their bytes.
///
/// Unlike an [`OwnedMessage`](crate::OwnedMessage), it can be [delivered](crate::session::server::Output::deliver):
/// `output.deliver(subscription, &stored.message().delivered(id, attempt_count))`.
#[derive(Clone, PartialEq, Eq)]
pub struct StoredMessage(Bytes);

impl StoredMessage {
    /// Copies a message.
    ///
    /// # Errors
    /// A value is too long for the protocol. That cannot happen to a message that you have received.
    pub fn new(message: &EnqueueMessage<'_>) -> Result<Self, EncodeError> {
        let mut errors = FirstError::new();
        let len = message.measure(&mut errors, field!(Enqueue.messages));
        errors.result()?;
        let mut bytes = Vec::with_capacity(len);
        message.encode(&mut bytes);
        Ok(Self(bytes.into()))
    }

    /// Returns a view of the message.
    #[must_use]
    pub fn message(&self) -> EnqueueMessage<'_> {
        let message = Wire::decode_again(&mut Reader::new(&self.0), field!(Enqueue.messages), Accepted(()));
        debug_assert!(message.is_ok(), "`new` has encoded these bytes");
        message.unwrap_or_default()
    }

    /// Returns the number of bytes that the copy takes.
    #[must_use]
    pub fn stored_len(&self) -> usize {
        self.0.len()
    }
}

impl fmt::Debug for StoredMessage {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_tuple("StoredMessage").field(&self.message()).finish()
    }
}
