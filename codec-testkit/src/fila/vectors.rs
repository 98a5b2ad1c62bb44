//! The test vectors of Fila.

use serde_json::Value;

pub use super::read::{expand, hex, lines, text, to_hex};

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
