//! The behaviour of the crate, as its users see it.
#![cfg(feature = "alloc")]
#![allow(
    clippy::arithmetic_side_effects,
    clippy::as_conversions,
    clippy::cast_possible_truncation,
    clippy::indexing_slicing,
    clippy::panic,
    clippy::unwrap_used,
    reason = "tests"
)]

#[cfg(feature = "serde")]
mod broker_session;
mod captures;
mod chunks;
#[cfg(feature = "serde")]
mod client;
#[cfg(feature = "serde")]
mod client_session;
mod frames;
#[path = "../../../codec-testkit/src/fixtures/outside.rs"]
mod outside;
#[cfg(feature = "serde")]
mod payloads;
mod recordings;
#[cfg(feature = "serde")]
mod session;
#[cfg(feature = "serde")]
#[path = "../simulation/mod.rs"]
mod simulation;
mod strictness;
#[cfg(feature = "serde")]
mod with_serde_json;

use mx_codec::{Message, Outcome};

/// The samples in MessageX's documentation of the protocol, in compact form.
const SAMPLES: [&str; 3] = [
    r#"{"version":1,"type":"COMMAND","command":"QUEUE_DECLARE","requestId":"request-uuid","payload":{"name":"orders","durable":true}}"#,
    r#"{"version":1,"type":"RESPONSE","requestId":"request-uuid","success":true,"payload":{"name":"orders"}}"#,
    r#"{"version":1,"type":"EVENT","event":"MESSAGE_DELIVERED","payload":{"queueName":"orders","deliveryTag":"delivery-uuid"}}"#,
];

/// Adds the length to a text.
fn frame(text: &[u8]) -> Vec<u8> {
    let length = u32::try_from(text.len()).unwrap();
    [&length.to_be_bytes()[..], text].concat()
}

/// The payload of a message, as text.
fn payload<'a>(message: &Message<'a>) -> Option<&'a str> {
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
