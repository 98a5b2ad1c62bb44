//! Keeps the digits of numbers that a JSON value cannot store.
//!
//! In a line, such a number is an object with its digits as text. It has the name that serde_json uses for the same
//! purpose, which a decoded `payload` never has.

use serde_json::Value;

const OPEN: &str = r#"{"$serde_json::private::Number":""#;
const CLOSE: &str = r#""}"#;

/// Parses the text of a MessageX line again if `parsed` has lost digits or has failed. Returns `None` if `parsed` stands.
pub(crate) fn parse_again(text: &[u8], parsed: Option<&Value>) -> Option<Value> {
    let is_mx = |line: &Value| line["protocol"] == crate::protocol::Protocol::Mx.name();
    if parsed.is_some_and(|line| !is_mx(line) || !has_float(&line["message"])) {
        return None;
    }
    let mut wrapped = Vec::with_capacity(text.len());
    let mut rest = text;
    while let [first, after @ ..] = rest {
        let len = match first {
            b'"' => {
                let mut is_escaped = false;
                let is_end = |byte: &u8| {
                    let was_escaped = is_escaped;
                    is_escaped = !was_escaped && *byte == b'\\';
                    !was_escaped && *byte == b'"'
                };
                after.iter().position(is_end)? + 2
            }
            b'-' | b'0'..=b'9' => rest.iter().take_while(|byte| b"+-.eE0123456789".contains(byte)).count(),
            _ => 1,
        };
        let token = rest.split_off(..len)?;
        if matches!(first, b'-' | b'0'..=b'9') && is_lost(str::from_utf8(token).ok()?) {
            wrapped.extend([OPEN.as_bytes(), token, CLOSE.as_bytes()].concat());
        } else {
            wrapped.extend(token);
        }
    }
    if wrapped.len() == text.len() {
        return None;
    }
    serde_json::from_slice(&wrapped).ok().filter(is_mx)
}

/// Returns a value as JSON, with its long numbers.
pub(super) fn to_json(value: &Value) -> String {
    let text = value.to_string();
    if !text.contains(OPEN) {
        return text;
    }
    let mut parts = text.split(OPEN);
    let start = parts.next().unwrap_or_default().to_owned();
    parts.fold(start, |json, part| json + &part.replacen(CLOSE, "", 1))
}

fn has_float(value: &Value) -> bool {
    match value {
        Value::Array(items) => items.iter().any(has_float),
        Value::Object(members) => members.values().any(has_float),
        value => value.is_f64(),
    }
}

/// Returns true if parsing changes the digits of a number, or gives an integer an exponent.
fn is_lost(number: &str) -> bool {
    let digits = |text: &str| {
        let significand = text.split(['e', 'E']).next().unwrap_or_default();
        significand.replace(['-', '.'], "").trim_matches('0').to_owned()
    };
    let Ok(parsed) = serde_json::from_str::<Value>(number) else { return true };
    parsed.is_f64() && (!number.contains(['.', 'e', 'E']) || digits(&parsed.to_string()) != digits(number))
}
