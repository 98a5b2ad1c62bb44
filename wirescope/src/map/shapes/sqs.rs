//! SQS messages.

use super::form::{Form, known};
use crate::fields::{FieldError, Fields};
use bridge_codec::{SqsAttribute, SqsMessage, SqsValue};
use serde_json::{Value, json};

object!(SqsMessage {
    message_id,
    body,
    attributes = Vec::new(),
    system_attributes with texts = Vec::new(),
    message_group_id,
    message_deduplication_id,
});

impl Form for SqsAttribute {
    fn read(value: &Value) -> Result<Self, FieldError> {
        let fields = known(value, &["type", "value"])?;
        let data_type = fields.text("type")?;
        let value = match data_type.split('.').next() {
            Some("Binary") => SqsValue::Binary(fields.read("value", Form::read)?),
            Some("String" | "Number") => SqsValue::Text(fields.read("value", Form::read)?),
            _ => {
                return Err(FieldError::new(
                    "type",
                    "must be String, Number or Binary, with or without a label",
                ));
            }
        };
        Ok(Self { data_type: data_type.to_owned(), value })
    }

    fn show(&self) -> Value {
        let value = match &self.value {
            SqsValue::Text(text) => text.show(),
            SqsValue::Binary(bytes) => bytes.show(),
        };
        json!({ "type": self.data_type, "value": value })
    }
}

/// The form of names and texts that are an object.
mod texts {
    use super::{FieldError, Fields, Value};

    pub(super) fn read(value: &Value) -> Result<Vec<(String, String)>, FieldError> {
        let fields = Fields::of(value)?;
        fields.0.keys().map(|name| Ok((name.clone(), fields.text(name)?.to_owned()))).collect()
    }

    pub(super) fn show(pairs: &[(String, String)]) -> Value {
        pairs.iter().cloned().collect()
    }
}
