//! Replaces the random values of a message by values that real peers send.
//!
//! The random frame decides the structure: the selection of a choice, the optional members, and the lengths of lists.

mod bmq;
mod fila;
mod mx;

use super::Wanted;
use super::seed::Seed;
use crate::hex;
use crate::protocol::Protocol;
use serde_json::{Map, Value, json};

/// The time of all messages, in seconds since 1970: 2026-03-01T12:00:00Z.
const NOW_SECONDS: u64 = 1_772_366_400;

const QUEUES: [&str; 4] = ["orders", "payments", "invoices", "shipments"];

/// Some are not ASCII, so that a reader must count bytes and not characters.
const CITIES: [&str; 4] = ["London", "Zürich", "São Paulo", "東京"];

/// Rewrites the message of a frame of the type `kind`. Returns false if no peer sends a message of its structure.
pub(super) fn rewrite(
    protocol: Protocol,
    kind: &str,
    message: &mut Map<String, Value>,
    wanted: &Wanted,
    seed: &mut Seed,
) -> bool {
    match protocol {
        Protocol::Bmq => bmq::rewrite(kind, message, wanted, seed),
        Protocol::Fila => fila::rewrite(kind, message, seed),
        Protocol::Mx => {
            *message = mx::message(kind, wanted.payload, seed);
            true
        }
    }
}

/// Returns the new value of a member, or `None` to keep it and to rewrite its parts.
type Rule<'r> = dyn FnMut(&str, &Value) -> Option<Value> + 'r;

/// Applies a rule to the members of an object, at any depth.
fn walk(members: &mut Map<String, Value>, rule: &mut Rule<'_>) {
    for (name, value) in members {
        walk_member(name, value, rule);
    }
}

/// The items of a list have the name of the list.
fn walk_member(name: &str, value: &mut Value, rule: &mut Rule<'_>) {
    if value.is_null() {
        return;
    }
    match (rule(name, value), value) {
        (Some(new), value) => *value = new,
        (None, Value::Object(members)) => walk(members, rule),
        (None, Value::Array(items)) => items.iter_mut().for_each(|item| walk_member(name, item, rule)),
        (None, _) => {}
    }
}

/// Returns an id or a count. It is never 0, which often means "none".
fn number(seed: &mut Seed) -> u64 {
    1 + seed.below(1000)
}

/// Returns a random UUID, of version 4.
fn uuid(seed: &mut Seed) -> String {
    let digits = hex::encode(&seed.bytes(15));
    format!("{}-{}-4{}-a{}-{}", &digits[..8], &digits[8..12], &digits[12..15], &digits[15..18], &digits[18..])
}

/// Returns the contents of a message.
fn order(seed: &mut Seed) -> Value {
    json!({ "orderId": number(seed), "city": seed.pick(&CITIES) })
}
