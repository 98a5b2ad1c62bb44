//! Compares the expected result of a case with the actual one.

use crate::map::shapes::parse_time;
use serde_json::{Map, Value};

/// Lists of names and values whose order is not significant.
const MAPS: [&str; 3] = ["headers", "attributes", "application_properties"];

/// Members that contain a time. Any other text that looks like one is passed on as it is, so its spelling matters.
const TIMES: [&str; 8] = [
    "created_at",
    "expires_at",
    "enqueued_at",
    "enqueued_time",
    "time",
    "timestamp",
    "creation-time",
    "absolute-expiry-time",
];

/// Describes each difference between `actual` and `expected`.
///
/// `counters` and the members of errors are compared only if `expected` contains them. The order of headers, attributes
/// and application properties is ignored. Times and numbers are compared by value, numbers of AMQP without their
/// width.
#[must_use]
pub fn differences(expected: &Value, actual: &Value) -> Vec<String> {
    let mut found = Vec::new();
    compare("", expected, actual, &mut found);
    found
}

fn compare(path: &str, expected: &Value, actual: &Value, found: &mut Vec<String>) {
    if let (Some((wanted, expected)), Some((kind, actual))) = (widened(expected), widened(actual))
        && path.starts_with("message.")
        && wanted == kind
        && equal(expected, actual)
    {
        return;
    }
    let name = path.rsplit('.').next().unwrap_or_default();
    match (expected, actual) {
        (Value::String(expected), Value::String(actual))
            if TIMES.contains(&name) && is_same_time(expected, actual) => {}
        (Value::Object(expected), Value::Object(actual)) => objects(path, expected, actual, found),
        (Value::Array(expected_items), Value::Array(actual_items)) => {
            let (expected_items, actual_items) = if MAPS.contains(&name) {
                (by_name(expected_items), by_name(actual_items))
            } else {
                (expected_items.clone(), actual_items.clone())
            };
            if expected_items.len() != actual_items.len() {
                found.push(format!("{path}: expected {expected}, got {actual}"));
                return;
            }
            for (index, (expected, actual)) in expected_items.iter().zip(&actual_items).enumerate() {
                compare(&format!("{path}[{index}]"), expected, actual, found);
            }
        }
        _ if equal(expected, actual) => {}
        _ => found.push(format!("{path}: expected {expected}, got {actual}")),
    }
}

fn objects(path: &str, expected: &Map<String, Value>, actual: &Map<String, Value>, found: &mut Vec<String>) {
    let below = |name: &str| if path.is_empty() { name.to_owned() } else { format!("{path}.{name}") };
    for (name, expected) in expected {
        match actual.get(name) {
            Some(actual) => compare(&below(name), expected, actual, found),
            None => found.push(format!("{}: expected {expected}, got nothing", below(name))),
        }
    }
    let partial = path == "error" || path.ends_with(".error");
    for (name, actual) in actual {
        let optional = partial || (path.is_empty() && name == "counters");
        if !optional && !expected.contains_key(name) {
            found.push(format!("{}: expected nothing, got {actual}", below(name)));
        }
    }
}

/// Returns a typed AMQP number with the widest type of its kind.
fn widened(value: &Value) -> Option<(&'static str, &Value)> {
    let (kind, number) = value.as_object().filter(|members| members.len() == 1)?.iter().next()?;
    match kind.as_str() {
        "byte" | "short" | "int" | "long" => Some(("long", number)),
        "ubyte" | "ushort" | "uint" | "ulong" => Some(("ulong", number)),
        "float" | "double" => Some(("double", number)),
        _ => None,
    }
}

fn is_same_time(expected: &str, actual: &str) -> bool {
    parse_time(expected).is_some_and(|time| parse_time(actual) == Some(time))
}

fn by_name(items: &[Value]) -> Vec<Value> {
    let mut items = items.to_vec();
    items.sort_by_key(|item| item.get(0).and_then(Value::as_str).map(str::to_owned));
    items
}

fn equal(expected: &Value, actual: &Value) -> bool {
    match (expected, actual) {
        (Value::Number(one), Value::Number(other)) if one.is_f64() || other.is_f64() => {
            one.as_f64() == other.as_f64()
        }
        _ => expected == actual,
    }
}
