//! Reads the vectors of `testdata/fila`. Its README explains the format. `codec-testkit` includes this file.

use serde_json::{Map, Value};
use std::fs;
use std::path::Path;

/// Returns the vectors of a file.
pub fn lines(file: &str) -> Vec<Value> {
    text(file).lines().map(|line| serde_json::from_str(line).unwrap()).collect()
}

/// Returns a file as text.
pub fn text(file: &str) -> String {
    let path = Path::new(env!("CARGO_MANIFEST_DIR")).join("../testdata/fila").join(file);
    fs::read_to_string(&path).unwrap_or_else(|error| panic!("{}: {error}", path.display()))
}

/// Returns the bytes of hexadecimal digits.
pub fn hex(digits: &str) -> Vec<u8> {
    (0..digits.len()).step_by(2).map(|at| u8::from_str_radix(&digits[at..at + 2], 16).unwrap()).collect()
}

/// Returns bytes as hexadecimal digits.
pub fn to_hex(bytes: &[u8]) -> String {
    bytes.iter().map(|byte| format!("{byte:02x}")).collect()
}

/// Replaces the compact forms in a value.
pub fn expand(value: &Value) -> Value {
    expand_at(value, 0)
}

fn expand_at(value: &Value, index: u64) -> Value {
    match value {
        Value::Object(object) if object.keys().any(|key| key.starts_with('$')) => compact(object, index),
        Value::Object(object) => {
            Value::Object(object.iter().map(|(key, value)| (key.clone(), expand_at(value, index))).collect())
        }
        Value::Array(items) => items.iter().map(|item| expand_at(item, index)).collect(),
        other => other.clone(),
    }
}

fn compact(form: &Map<String, Value>, index: u64) -> Value {
    let text = |key: &str| form.get(key).and_then(Value::as_str);
    if let Some(count) = form.get("$repeat").and_then(Value::as_u64) {
        return (0..count).map(|index| expand_at(&form["item"], index)).collect();
    }
    if let Some(repeated) = text("$str").or(text("$hex")) {
        return repeated.repeat(usize::try_from(form["times"].as_u64().unwrap()).unwrap()).into();
    }
    if let Some(prefix) = text("$index_str") {
        return format!("{prefix}{index}").into();
    }
    let first = fila_codec::Uuid::try_parse(text("$index_uuid").unwrap()).unwrap();
    fila_codec::Uuid::from_u128(first.as_u128() + u128::from(index)).to_string().into()
}
