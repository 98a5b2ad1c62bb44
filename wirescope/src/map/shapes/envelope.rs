//! Envelopes as JSON.

use super::form::{Form, known, member};
use crate::fields::{FieldError, Fields};
use bridge_codec::{Envelope, HeaderValue, Headers, Identity};
use serde_json::{Value, json};

impl Form for Envelope {
    fn read(value: &Value) -> Result<Self, FieldError> {
        let fields = known(value, &["id", "subject", "payload", "headers", "created_at", "expires_at"])?;
        let id =
            Identity::new(fields.text("id")?).ok_or_else(|| FieldError::new("id", "must not be empty"))?;
        let mut envelope = Self::new(id, fields.bytes("payload")?, fields.read("created_at", Form::read)?);
        envelope.set_subject(member(fields, "subject", Some(String::new()), Form::read)?);
        envelope.headers = headers(fields)?;
        envelope.expires_at = member(fields, "expires_at", None, Form::read)?;
        Ok(envelope)
    }

    fn show(&self) -> Value {
        json!({
            "id": self.id().as_str(),
            "subject": self.subject(),
            "payload": self.payload.show(),
            "headers": self.headers.show(),
            "created_at": self.created_at.show(),
            "expires_at": self.expires_at.show(),
        })
    }
}

/// Reads the member `headers`, which may be absent.
pub(in super::super) fn headers(fields: Fields<'_>) -> Result<Headers, FieldError> {
    member(fields, "headers", Some(Headers::default()), Form::read)
}

impl Form for Headers {
    fn read(value: &Value) -> Result<Self, FieldError> {
        Vec::<(String, HeaderValue)>::read(value).map(Self::from_iter)
    }

    fn show(&self) -> Value {
        self.iter().map(|(name, value)| json!([name, value.show()])).collect()
    }
}

typed!(HeaderValue {
    "text" Text,
    "int" Int,
    // It is only shown, because reading takes the first variant of a name.
    "int" Short,
    "uint" Uint,
    "float" Float,
    "bool" Bool,
    "time" Time,
    "bytes" Bytes,
    "list" List,
    "map" Map,
} else Null);
