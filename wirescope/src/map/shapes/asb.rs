//! Azure Service Bus messages.

use super::{known, maybe, maybe_text, pair, time, typed, with};
use crate::fields::{FieldError, Fields, number};
use crate::hex;
use bridge_codec::AsbMessage;
use serde_json::{Value, json};

pub(in super::super) fn read(value: &Value) -> Result<AsbMessage, FieldError> {
    let fields = Fields::of(value)?;
    known(
        fields,
        &[
            "message_id",
            "body",
            "subject",
            "correlation_id",
            "session_id",
            "partition_key",
            "content_type",
            "to",
            "reply_to",
            "reply_to_session_id",
            "time_to_live",
            "application_properties",
            "delivery_count",
            "sequence_number",
            "enqueued_time",
            "expires_at",
        ],
    )?;
    let text = |name| maybe_text(fields, name);
    Ok(AsbMessage {
        message_id: text("message_id")?,
        body: fields.bytes("body")?.into(),
        subject: text("subject")?,
        correlation_id: text("correlation_id")?,
        session_id: text("session_id")?,
        partition_key: text("partition_key")?,
        content_type: text("content_type")?,
        to: text("to")?,
        reply_to: text("reply_to")?,
        reply_to_session_id: text("reply_to_session_id")?,
        time_to_live: maybe(fields, "time_to_live", number)?,
        application_properties: fields.each("application_properties", |item| pair(item, typed::read))?,
        delivery_count: fields.number_or("delivery_count", 1)?,
        sequence_number: maybe(fields, "sequence_number", typed::signed)?,
        enqueued_time: maybe(fields, "enqueued_time", time)?,
        expires_at: maybe(fields, "expires_at", time)?,
    })
}

/// Shows a message to send, without the members that only the broker sets.
pub(in super::super) fn show(message: &AsbMessage) -> Value {
    let properties =
        message.application_properties.iter().map(|(name, value)| json!([name, typed::show(value)]));
    let shown = json!({
        "message_id": message.message_id,
        "body": hex::encode(&message.body),
        "subject": message.subject,
        "correlation_id": message.correlation_id,
        "session_id": message.session_id,
        "partition_key": message.partition_key,
        "content_type": message.content_type,
        "to": message.to,
        "reply_to": message.reply_to,
        "time_to_live": message.time_to_live,
        "application_properties": properties.collect::<Vec<_>>(),
    });
    with(shown, "reply_to_session_id", message.reply_to_session_id.as_deref())
}
