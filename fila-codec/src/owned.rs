//! A message that outlives the receive buffer.

use crate::Uuid;
use crate::message::DeliveredMessage;
use crate::types::Blob;
use alloc::string::String;
use alloc::vec::Vec;
use bytes::Bytes;
use core::fmt;

/// A copy of a [`DeliveredMessage`], which you can pass to another task.
#[derive(Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct OwnedMessage {
    /// The id of the message.
    pub message_id: Uuid,
    /// The name of the queue.
    pub queue: String,
    /// The names and values of the headers, in their order.
    pub headers: Vec<(String, String)>,
    /// The payload.
    pub payload: Bytes,
    /// The group for fair scheduling.
    pub fairness_key: String,
    /// The share of that group.
    pub weight: u32,
    /// 1 for the first delivery.
    pub attempt_count: u32,
    /// How often the message was moved back from the dead-letter queue.
    pub redrive_count: u32,
    /// The time of storing, in milliseconds since 1970; 0 if unknown.
    pub enqueued_at: u64,
    /// The start of the lease, in the same form.
    pub leased_at: u64,
    /// The earliest end of the lease, in the same form.
    pub lease_expires_at: u64,
}

impl From<DeliveredMessage<'_>> for OwnedMessage {
    fn from(message: DeliveredMessage<'_>) -> Self {
        Self {
            message_id: message.message_id,
            queue: message.queue.as_str().into(),
            headers: message
                .headers
                .iter()
                .map(|(name, value)| (name.as_str().into(), value.as_str().into()))
                .collect(),
            payload: Bytes::copy_from_slice(message.payload.as_bytes()),
            fairness_key: message.fairness_key.as_str().into(),
            weight: message.weight,
            attempt_count: message.attempt_count,
            redrive_count: message.redrive_count,
            enqueued_at: message.enqueued_at,
            leased_at: message.leased_at,
            lease_expires_at: message.lease_expires_at,
        }
    }
}

impl fmt::Debug for OwnedMessage {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("OwnedMessage")
            .field("message_id", &self.message_id)
            .field("queue", &self.queue)
            .field("payload", &Blob::new(&self.payload))
            .finish_non_exhaustive()
    }
}
