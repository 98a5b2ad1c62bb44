//! Messages of Azure Service Bus.

use alloc::{string::String, vec::Vec};

use crate::{AmqpValue, Payload, Timestamp};

/// An Azure Service Bus message. Missing properties are `None`.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct AsbMessage {
    /// `MessageId`
    pub message_id: Option<String>,
    /// The body.
    pub body: Payload,
    /// `Subject`, formerly `Label`
    pub subject: Option<String>,
    /// `CorrelationId`
    pub correlation_id: Option<String>,
    /// `SessionId`
    pub session_id: Option<String>,
    /// `PartitionKey`
    pub partition_key: Option<String>,
    /// `ContentType`
    pub content_type: Option<String>,
    /// `To`
    pub to: Option<String>,
    /// `ReplyTo`
    pub reply_to: Option<String>,
    /// `ReplyToSessionId`
    pub reply_to_session_id: Option<String>,
    /// `TimeToLive`, in milliseconds
    pub time_to_live: Option<u64>,
    /// `ApplicationProperties`. If a name is repeated, the last one is used.
    pub application_properties: Vec<(String, AmqpValue)>,
    /// `DeliveryCount`, which is 1 on the first delivery. Only for received messages.
    pub delivery_count: u32,
    /// `SequenceNumber`. Only for received messages.
    pub sequence_number: Option<i64>,
    /// `EnqueuedTime`. Only for received messages.
    pub enqueued_time: Option<Timestamp>,
    /// `ExpiresAt`. Only for received messages.
    pub expires_at: Option<Timestamp>,
}
