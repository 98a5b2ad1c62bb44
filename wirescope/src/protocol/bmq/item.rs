//! Converts the items of ACK, CONFIRM and REJECT events to JSON and back.

use crate::fields::{FieldError, Fields};
use crate::sink::Sink;
use bmq_codec::{AckMessage, AckStatus, ConfirmMessage, CorrelationId, MessageGuid, RejectMessage};
use serde_json::Value;

pub(super) fn ack(message: AckMessage, json: &mut dyn Sink) {
    json.code("status", message.status.name(), message.status.0);
    json.number("correlationId", message.correlation_id.map_or(0, CorrelationId::get).into());
    json.guid("guid", message.guid);
    json.number("queueId", message.queue_id.into());
    if message.reserved != 0 {
        json.number("reserved", message.reserved.into());
    }
}

pub(super) fn confirm(message: ConfirmMessage, json: &mut dyn Sink) {
    json.number("queueId", message.queue_id.into());
    json.guid("guid", message.guid);
    json.number("subQueueId", message.sub_queue_id.into());
}

pub(super) fn reject(RejectMessage { queue_id, guid, sub_queue_id }: RejectMessage, json: &mut dyn Sink) {
    confirm(ConfirmMessage { queue_id, guid, sub_queue_id }, json);
}

pub(super) fn guid(fields: Fields<'_>, name: &str) -> Result<MessageGuid, FieldError> {
    // The codec reads only upper case, but logs and other tools also write lower case.
    let digits = fields.text(name)?.to_ascii_uppercase();
    digits.parse().map_err(|error: bmq_codec::GuidError| FieldError::new(name, error.to_string()))
}

pub(super) fn to_ack(value: &Value) -> Result<AckMessage, FieldError> {
    let fields = Fields::of(value)?;
    let reserved = fields.number_or("reserved", 0)?;
    if reserved > 15 {
        return Err(FieldError::new("reserved", format!("{reserved} does not fit 4 bits")));
    }
    Ok(AckMessage {
        reserved,
        status: AckStatus(fields.code("status", 4, |name| Some(AckStatus::from_name(name)?.0))?),
        correlation_id: correlation_id(fields)?,
        guid: guid(fields, "guid")?,
        queue_id: fields.number("queueId")?,
    })
}

/// Reads a correlation id. 0 means none.
pub(super) fn correlation_id(fields: Fields<'_>) -> Result<Option<CorrelationId>, FieldError> {
    let id = fields.number_or("correlationId", 0)?;
    match CorrelationId::new(id) {
        None if id != 0 => Err(FieldError::new("correlationId", "does not fit 24 bits")),
        id => Ok(id),
    }
}

pub(super) fn to_confirm(value: &Value) -> Result<ConfirmMessage, FieldError> {
    let fields = Fields::of(value)?;
    Ok(ConfirmMessage {
        queue_id: fields.number("queueId")?,
        guid: guid(fields, "guid")?,
        sub_queue_id: fields.number_or("subQueueId", 0)?,
    })
}

pub(super) fn to_reject(value: &Value) -> Result<RejectMessage, FieldError> {
    let ConfirmMessage { queue_id, guid, sub_queue_id } = to_confirm(value)?;
    Ok(RejectMessage { queue_id, guid, sub_queue_id })
}
