//! Tests each row of the tables in the documentation.
#![allow(
    clippy::arithmetic_side_effects,
    clippy::indexing_slicing,
    clippy::panic,
    clippy::unwrap_used,
    reason = "tests"
)]

mod amqp091;
mod amqp_in;
mod amqp_out;
mod answers;
mod asb;
mod became_text;
mod bmq;
mod crossing;
mod differences;
mod fila;
mod frames;
mod mqtt_in;
mod mqtt_out;
mod mx;
mod origins;
mod outbox;
mod rabbitmq;
mod routes;
mod rules;
mod sqs_in;
mod sqs_out;

use bridge_codec::{Envelope, HeaderValue, Identity, Mapped, Timestamp};
use codec_testkit::awkward::long_text;

/// The current time in all tests.
const NOW: Timestamp = Timestamp::from_millis(1_772_366_400_000);

fn at(text: &str) -> Timestamp {
    Timestamp::from_rfc3339(text).unwrap()
}

/// Returns the ID for messages without one.
fn new_id() -> Identity {
    Identity::new("fresh").unwrap()
}

/// Panics, for messages that already have an ID.
fn no_id() -> Identity {
    panic!("an id was requested")
}

fn envelope(headers: &[(&str, HeaderValue)]) -> Envelope {
    let mut envelope = Envelope::new(Identity::new("id-1").unwrap(), "p", NOW);
    envelope.headers = headers.iter().map(|(name, value)| (*name, value.clone())).collect();
    envelope
}

fn text(text: &str) -> HeaderValue {
    HeaderValue::Text(text.into())
}

fn bytes(bytes: &[u8]) -> HeaderValue {
    HeaderValue::Bytes(bytes.to_vec().into())
}

/// Returns the names and reasons of everything that was left out, with a leading `+` if it is counted.
fn lost<T>(mapped: &Mapped<T>) -> Vec<String> {
    let show = |lost: &bridge_codec::Lost| {
        format!("{}{}: {}", if lost.counter.is_some() { "+" } else { "" }, lost.name, lost.why.name())
    };
    mapped.report.lost().iter().map(show).collect()
}
