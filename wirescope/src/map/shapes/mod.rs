//! Messages and envelopes as JSON, in the forms that `docs/mapping.md` defines.

pub(super) mod amqp;
pub(super) mod amqp091;
pub(super) mod asb;
pub(super) mod bmq;
pub(super) mod envelope;
pub(super) mod fila;
pub(super) mod mqtt;
pub(super) mod mx;
pub(super) mod sqs;
mod typed;

use crate::fields::{FieldError, Fields, bytes};
use crate::time::parse_instant;
use bridge_codec::{Failure, Poison, Timestamp};
use serde_json::{Value, json};

/// Reads a time with a zone.
pub(super) fn time(value: &Value) -> Result<Timestamp, FieldError> {
    parse_time(expect_text(value)?).ok_or_else(|| {
        FieldError::new("", "must be an RFC 3339 time with a zone, such as 2026-01-31T12:00:00Z")
    })
}

/// Parses a time with a zone, and rounds it down to milliseconds.
pub(super) fn parse_time(text: &str) -> Option<Timestamp> {
    let (nanos, Some(_)) = parse_instant(text)? else { return None };
    nanos.div_euclid(1_000_000).try_into().ok().map(Timestamp::from_millis)
}

pub(super) fn show_time(time: Timestamp) -> Value {
    format!("{time:.3}").into()
}

/// Adds a member only if it has a value, because stored cases expect no other members than theirs.
fn with(mut object: Value, name: &str, value: Option<impl Into<Value>>) -> Value {
    if let Some(value) = value {
        object[name] = value.into();
    }
    object
}

/// Shows the error that stopped a message.
pub(super) fn error(failure: Failure) -> Value {
    json!({ "code": failure.code.name(), "kind": failure.kind.name(), "retry": failure.kind.retry() })
}

pub(super) fn poison(poison: Poison) -> Value {
    json!({ "class": poison.class.name(), "settle": poison.settle.name() })
}

pub(super) fn expect_text(value: &Value) -> Result<&str, FieldError> {
    value.as_str().ok_or_else(|| FieldError::new("", "must be text"))
}

/// Reads a member with `read`. Returns `None` if it is absent or null.
fn maybe<T>(
    fields: Fields<'_>,
    name: &str,
    read: impl FnOnce(&Value) -> Result<T, FieldError>,
) -> Result<Option<T>, FieldError> {
    fields.optional(name).map(|value| read(value).map_err(|error| error.within(name))).transpose()
}

fn maybe_text(fields: Fields<'_>, name: &str) -> Result<Option<String>, FieldError> {
    maybe(fields, name, |value| Ok(expect_text(value)?.to_owned()))
}

fn maybe_bytes(fields: Fields<'_>, name: &str) -> Result<Option<Vec<u8>>, FieldError> {
    maybe(fields, name, bytes)
}

fn boolean(value: &Value) -> Result<bool, FieldError> {
    value.as_bool().ok_or_else(|| FieldError::new("", "must be true or false"))
}

/// Reads `[name, value]`.
fn pair<'j, T>(
    value: &'j Value,
    read: impl FnOnce(&'j Value) -> Result<T, FieldError>,
) -> Result<(String, T), FieldError> {
    match value.as_array().map(Vec::as_slice) {
        Some([name, value]) => {
            let name = expect_text(name).map_err(|error| error.within("[0]"))?;
            Ok((name.to_owned(), read(value).map_err(|error| error.within("[1]"))?))
        }
        _ => Err(FieldError::new("", "must be a list of a name and a value")),
    }
}

/// Returns the name and value of an object's only member.
fn only(value: &Value) -> Result<(&str, &Value), FieldError> {
    let members = Fields::of(value)?.0;
    match (members.len(), members.iter().next()) {
        (1, Some((name, value))) => Ok((name, value)),
        _ => Err(FieldError::new("", "must have one member, named after its type")),
    }
}

/// Rejects members that are not in `names`.
fn known(fields: Fields<'_>, names: &[&str]) -> Result<(), FieldError> {
    match fields.0.keys().find(|name| !names.contains(&name.as_str())) {
        Some(name) => Err(FieldError::new(name, "unknown member")),
        None => Ok(()),
    }
}

/// Reads a float: a number, or the name of a value that JSON numbers cannot express.
fn float(value: &Value) -> Result<f64, FieldError> {
    match value {
        Value::Number(number) => number.as_f64().ok_or_else(|| FieldError::new("", "must be a number")),
        Value::String(name) if name == "NaN" => Ok(f64::NAN),
        Value::String(name) if name == "+Inf" => Ok(f64::INFINITY),
        Value::String(name) if name == "-Inf" => Ok(f64::NEG_INFINITY),
        _ => Err(FieldError::new("", "must be a number, NaN, +Inf or -Inf")),
    }
}

fn show_float(number: f64) -> Value {
    match serde_json::Number::from_f64(number) {
        Some(number) => number.into(),
        None if number.is_nan() => "NaN".into(),
        None if number > 0.0 => "+Inf".into(),
        None => "-Inf".into(),
    }
}
