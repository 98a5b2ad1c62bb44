//! MQTT publishes.

use super::form::{Form, Shown, member};
use crate::fields::{FieldError, Fields};
use bridge_codec::MqttPublish;
use serde_json::Value;

/// The member for the mark of the payload.
const IS_TEXT: &str = "payload_is_text";

object!(MqttPublish {
    topic,
    qos = 0,
    retain = false,
    payload,
    user_properties = Vec::new(),
    correlation_data,
    content_type,
    response_topic,
    message_expiry_interval,
} also [IS_TEXT]);

pub(in super::super) fn read(value: &Value) -> Result<MqttPublish, FieldError> {
    let publish = MqttPublish::read(value)?;
    if publish.qos > 2 {
        return Err(FieldError::new("qos", "must be 0, 1 or 2"));
    }
    let is_text = member(Fields::of(value)?, IS_TEXT, Some(false), bool::read)?;
    Ok(MqttPublish { payload: publish.payload.marked_as_text(is_text), ..publish })
}

pub(in super::super) fn show(publish: &MqttPublish) -> Value {
    let mut shown = publish.show();
    Shown::IfSet.add(&mut shown, IS_TEXT, publish.payload.is_marked_as_text().then_some(true).into());
    shown
}
