//! Messages with AMQP's values: those of AMQP 1.0, AMQP 0.9.1 and Azure Service Bus.

use super::Form;
use crate::fields::{FieldError, Fields};
use bridge_codec::{
    Amqp091Message, AmqpBody, AmqpHeader, AmqpMessage, AmqpProperties, AmqpValue, AsbMessage,
};
use serde_json::Value;

/// The sections of which a message keeps only the keys.
const ANNOTATIONS: [&str; 3] = ["delivery_annotations", "message_annotations", "footer"];

/// Reads an AMQP 1.0 message with its annotations.
pub(in super::super) fn read(value: &Value) -> Result<AmqpMessage, FieldError> {
    let mut message = AmqpMessage::read(value)?;
    for section in ANNOTATIONS {
        let pairs = Fields::of(value)?.each(section, <(String, AmqpValue)>::read)?;
        message.annotation_keys.extend(pairs.into_iter().map(|(key, _)| key));
    }
    Ok(message)
}

object!(AmqpMessage {
    header,
    properties,
    application_properties,
    body,
    ..AmqpMessage::default()
} also ANNOTATIONS);

object!(AmqpHeader {
    durable => IfSet,
    priority => IfSet,
    ttl => IfSet,
    first_acquirer as "first-acquirer" => IfSet,
    delivery_count as "delivery-count" => IfSet,
});

object!(AmqpProperties {
    message_id as "message-id" => IfSet,
    user_id as "user-id" => IfSet,
    to => IfSet,
    subject => IfSet,
    reply_to as "reply-to" => IfSet,
    correlation_id as "correlation-id" => IfSet,
    content_type as "content-type" => IfSet,
    content_encoding as "content-encoding" => IfSet,
    absolute_expiry_time as "absolute-expiry-time" => IfSet,
    creation_time as "creation-time" => IfSet,
    group_id as "group-id" => IfSet,
    group_sequence as "group-sequence" => IfSet,
    reply_to_group_id as "reply-to-group-id" => IfSet,
});

typed!(AmqpBody {
    "data" Data,
    "value" Value,
    "sequence" Sequence,
});

object!(Amqp091Message {
    exchange = String::new(),
    routing_key = String::new(),
    consumer_tag = String::new() => Never,
    delivery_tag = 0 => Never,
    redelivered = false => Never,
    content_type,
    content_encoding,
    headers = Vec::new(),
    delivery_mode,
    priority,
    correlation_id,
    reply_to,
    expiration,
    message_id,
    timestamp,
    kind as "type",
    user_id => Never,
    app_id,
    body,
});

object!(AsbMessage {
    message_id,
    body,
    subject,
    correlation_id,
    session_id,
    partition_key,
    content_type,
    to,
    reply_to,
    time_to_live,
    application_properties = Vec::new(),
    reply_to_session_id => IfSet,
    delivery_count = 1 => Never,
    sequence_number => Never,
    enqueued_time => Never,
    expires_at => Never,
});
