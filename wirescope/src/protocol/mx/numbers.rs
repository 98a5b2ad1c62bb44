//! Keeps the digits of numbers that a JSON value cannot store.

use crate::text::json::{SPELLING, keeps_spelling, wrap_numbers};
use mx_codec::json::float_changes;
use serde_json::Value;

/// Parses the text of a MessageX line again if `parsed` has lost digits or has failed. Returns `None` if `parsed` stands.
pub(crate) fn parse_again(text: &[u8], parsed: Option<&Value>) -> Option<Value> {
    let is_mx = |line: &Value| line["protocol"] == crate::protocol::Protocol::Mx.name();
    if parsed.is_some_and(|line| !is_mx(line) || !has_float(&line["message"])) {
        return None;
    }
    let wrapped = wrap_numbers(str::from_utf8(text).ok()?, is_kept);
    if wrapped.len() == text.len() {
        return None;
    }
    serde_json::from_str(&wrapped).ok().filter(is_mx)
}

/// Returns a value as JSON, with its long numbers.
pub(super) fn to_json(value: &Value) -> String {
    let text = value.to_string();
    if !text.contains(SPELLING) {
        return text;
    }
    let open = format!(r#"{{"{SPELLING}":""#);
    let mut parts = text.split(&open);
    let start = parts.next().unwrap_or_default().to_owned();
    parts.fold(start, |json, part| json + &part.replacen(r#""}"#, "", 1))
}

fn has_float(value: &Value) -> bool {
    match value {
        Value::Array(items) => items.iter().any(has_float),
        Value::Object(members) => members.values().any(has_float),
        value => value.is_f64(),
    }
}

/// Returns true if a [`Value`] keeps the digits of an integer, or the value of any other number.
fn is_kept(number: &str) -> bool {
    if number.contains(['.', 'e', 'E']) { !float_changes(number) } else { keeps_spelling(number) }
}
