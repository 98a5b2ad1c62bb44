//! Messages as JSON, for comparison with the test vectors.

use mx_codec::{Message, Outcome};
use serde_json::{Map, Value, json};

/// Returns the members of a message, without the payload.
pub fn fields(message: &Message<'_>) -> Value {
    let mut fields = Map::new();
    fields.insert("version".into(), json!(mx_codec::VERSION));
    fields.insert("type".into(), json!(message.kind().name()));
    match message {
        Message::Command(command) => {
            fields.insert("command".into(), json!(command.command.to_cow()));
            fields.insert("requestId".into(), json!(command.request_id.to_cow()));
        }
        Message::Response(response) => {
            fields.insert("requestId".into(), json!(response.request_id.to_cow()));
            fields.insert("success".into(), json!(response.is_success()));
            if let Outcome::Failure(failure) = response.outcome {
                let error = json!({ "code": failure.code.to_cow(), "message": failure.message.to_cow() });
                fields.insert("error".into(), error);
            }
        }
        Message::Event(event) => {
            fields.insert("event".into(), json!(event.event.to_cow()));
        }
    }
    Value::Object(fields)
}

/// Returns the text of a message's payload.
pub fn payload<'a>(message: &Message<'a>) -> Option<&'a str> {
    let payload = match message {
        Message::Command(command) => Some(command.payload.raw()),
        Message::Response(response) => match response.outcome {
            Outcome::Success { payload } => payload,
            Outcome::Failure(_) => None,
        },
        Message::Event(event) => event.payload,
    };
    payload.map(|payload| payload.as_str())
}
