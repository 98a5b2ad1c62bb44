//! Messages and envelopes as JSON, in the forms that `docs/inspector/mapping.md` defines.

#[macro_use]
mod form;

pub(super) mod amqp;
mod bmq;
mod envelope;
mod fila;
pub(super) mod mqtt;
pub(super) mod mx;
mod sqs;
mod typed;

pub(super) use envelope::headers;
pub(super) use form::Form;

use crate::time::parse_instant;
use bridge_codec::{Failure, Poison, Timestamp};
use serde_json::{Value, json};

/// Parses a time with a zone, and rounds it down to milliseconds.
pub(super) fn parse_time(text: &str) -> Option<Timestamp> {
    let (nanos, Some(_)) = parse_instant(text)? else { return None };
    nanos.div_euclid(1_000_000).try_into().ok().map(Timestamp::from_millis)
}

fn show_time(time: Timestamp) -> Value {
    format!("{time:.3}").into()
}

/// Shows the error that stopped a message.
pub(super) fn error(failure: Failure) -> Value {
    json!({ "code": failure.code.name(), "kind": failure.kind.name(), "retry": failure.kind.retry() })
}

pub(super) fn poison(poison: Poison) -> Value {
    json!({ "class": poison.class.name(), "settle": poison.settle.name() })
}
