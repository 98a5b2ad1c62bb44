//! A message that outlives the receive buffer.

use alloc::string::String;

use crate::json::RawBuf;
use crate::payload::MessageDelivered;

/// A copy of a [`MessageDelivered`], which you can pass to another task.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct OwnedMessage {
    /// The consumer.
    pub consumer_tag: String,
    /// The queue.
    pub queue_name: String,
    /// The id, which stays the same when the message is delivered again.
    pub message_id: String,
    /// The id of this delivery.
    pub delivery_tag: String,
    /// The published value.
    pub body: RawBuf,
    /// The headers, as an object.
    pub headers: RawBuf,
    /// The routing key.
    pub routing_key: String,
    /// 1 for the first delivery.
    pub delivery_count: u32,
    /// The time of publishing, as in RFC 3339.
    pub created_at: String,
}

impl From<MessageDelivered<'_>> for OwnedMessage {
    fn from(message: MessageDelivered<'_>) -> Self {
        Self {
            consumer_tag: message.consumer_tag.to_cow().into(),
            queue_name: message.queue_name.to_cow().into(),
            message_id: message.message_id.to_cow().into(),
            delivery_tag: message.delivery_tag.to_cow().into(),
            body: message.body.into(),
            headers: message.headers.raw().into(),
            routing_key: message.routing_key.to_cow().into(),
            delivery_count: message.delivery_count,
            created_at: message.created_at.to_cow().into(),
        }
    }
}
