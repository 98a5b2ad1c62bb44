//! Reads the vectors of `testdata/fila`. Its README explains the format.

use crate::fixtures::{json_lines, read_testdata};
use serde_json::{Map, Value};

pub use crate::fixtures::{hex, to_hex};

/// Returns the vectors of a file.
pub fn lines(file: &str) -> Vec<Value> {
    json_lines(&format!("fila/{file}"))
}

/// Returns a file as text.
pub fn text(file: &str) -> String {
    String::from_utf8(read_testdata(&format!("fila/{file}"))).expect("text")
}

/// Returns the name and bytes of every vector: valid and invalid frames, and streams.
#[must_use]
pub fn all_bytes() -> Vec<(String, Vec<u8>)> {
    let files = [("good.jsonl", "frame"), ("bad.jsonl", "bytes"), ("stream.jsonl", "bytes")];
    files.into_iter().flat_map(named_bytes).collect()
}

/// Returns the name and bytes of every recorded stream. They have the deployed layout.
#[must_use]
pub fn recorded() -> Vec<(String, Vec<u8>)> {
    named_bytes(("deployed.jsonl", "bytes"))
}

/// Returns the bytes of a recorded stream.
pub fn recording(name: &str) -> Vec<u8> {
    recorded().into_iter().find(|(known, _)| known == name).expect("a recording with this name").1
}

fn named_bytes((file, member): (&str, &str)) -> Vec<(String, Vec<u8>)> {
    let bytes = |vector: &Value| vector[member].as_str().map(hex);
    let name = |vector: &Value| vector["name"].as_str().unwrap_or_default().to_owned();
    lines(file).iter().filter_map(|vector| Some((name(vector), bytes(vector)?))).collect()
}

/// Reads an opcode in the notation of the vectors, such as `"0x10"`.
///
/// # Panics
/// Panics if it is not an opcode.
#[must_use]
pub fn opcode(value: &Value) -> u8 {
    let text = value.as_str().and_then(|text| text.strip_prefix("0x")).expect("an opcode");
    u8::from_str_radix(text, 16).expect("an opcode")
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
    let first = uuid::Uuid::try_parse(text("$index_uuid").unwrap()).unwrap();
    uuid::Uuid::from_u128(first.as_u128() + u128::from(index)).to_string().into()
}
