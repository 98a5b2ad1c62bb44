//! MessageX payloads, which are JSON already.

use super::as_rfc3339;
use crate::fields::{FieldError, Fields};
use mx_codec::json::RawBuf;
use serde_json::Value;

pub(in super::super) fn read(value: &Value) -> Result<RawBuf, FieldError> {
    Fields::of(value)?;
    let mut value = value.clone();
    // bridge-codec reads this time, and knows only one spelling.
    if let Some(Value::String(time)) = value.get_mut("createdAt") {
        *time = as_rfc3339(time);
    }
    RawBuf::new(value.to_string()).map_err(|error| FieldError::new("", error.to_string()))
}

/// Returns the payload as a value, or as its JSON text if a value cannot hold it.
pub(in super::super) fn show(payload: &RawBuf) -> Value {
    let text = payload.as_raw().as_str();
    serde_json::from_str(text).unwrap_or_else(|_| text.into())
}
