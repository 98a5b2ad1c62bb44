//! The JSON text of applications: its spellings in the output, and its values. No function changes a value.

use memchr::{memchr, memmem};
use mx_codec::Limits;
use mx_codec::json::{Raw, numbers};
use serde_json::Value;
use std::borrow::Cow;

/// The only member of an object that stands for a number, and has its text. serde_json uses this name for the same purpose, so
/// the `payload` of a decoded line never has it.
pub(crate) const SPELLING: &str = "$serde_json::private::Number";

/// The deepest level that is indented, so that the output stays in proportion to the input.
const DEEPEST: usize = 32;

/// The length of the output after which nothing is indented. A short frame can inflate to a long payload.
const INDENTED_BYTES: usize = if cfg!(test) { 1 << 10 } else { 64 << 20 };

/// Removes the byte order mark that .NET writes before JSON.
pub(crate) fn without_mark(text: &str) -> &str {
    text.trim_prefix('\u{feff}')
}

/// Returns the text of bytes that begin like an object or an array.
fn container(bytes: &[u8]) -> Option<&str> {
    let bytes = bytes.strip_prefix("\u{feff}".as_bytes()).unwrap_or(bytes);
    match bytes.trim_ascii_start() {
        [b'{' | b'[', ..] => str::from_utf8(bytes).ok(),
        _ => None,
    }
}

/// Parses an object or an array. A number that a parser would round, or write in another way, keeps its [`SPELLING`].
pub(crate) fn parse(bytes: &[u8]) -> Option<Value> {
    serde_json::from_str(&wrap_numbers(container(bytes)?, keeps_spelling)).ok()
}

/// Replaces each number that is not kept by an object with its [`SPELLING`].
pub(crate) fn wrap_numbers(json: &str, is_kept: fn(&str) -> bool) -> Cow<'_, str> {
    let mut changed = String::new();
    let mut copied = 0;
    for (at, number) in numbers(json).filter(|(_, number)| !is_kept(number)) {
        changed.extend([&json[copied..at], "{\"", SPELLING, "\":\"", number, "\"}"]);
        copied = at + number.len();
    }
    if copied > 0 { (changed + &json[copied..]).into() } else { json.into() }
}

/// Returns true for a number that a [`Value`] writes as it is.
pub(crate) fn keeps_spelling(number: &str) -> bool {
    // Integers of 64 bits can be written in only one way, except `-0`.
    (number.parse::<i64>().is_ok() || number.parse::<u64>().is_ok()) && number != "-0"
        || serde_json::from_str(number).is_ok_and(|value: Value| value.to_string().as_str() == number)
}

/// Returns true for the characters next to which JSON can have white space.
fn is_punctuation(char: char) -> bool {
    matches!(char, '"' | '{' | '}' | '[' | ']' | ',' | ':' | ' ')
}

/// Returns false if no other spelling of the bytes contains a text. This is much faster than making them.
pub(crate) fn may_spell(bytes: &[u8], text: &str) -> bool {
    let has_word = |word: &str| memmem::find(bytes, word.as_bytes()).is_some();
    memchr(b'\\', bytes).is_some()
        || text.contains(is_punctuation) && text.split(is_punctuation).all(has_word)
}

/// Returns true if the bytes are JSON, and a test holds for another spelling: as a row or `--verbose` shows it, or with
/// its escapes resolved. `wanted` is the text or the pattern of the test.
pub(crate) fn any_spelling(bytes: &[u8], wanted: &str, holds: &dyn Fn(&[u8]) -> bool) -> bool {
    if bytes.starts_with(b"\"") {
        let text = serde_json::from_slice::<String>(bytes);
        return text.is_ok_and(|text| holds(format!("\"{text}\"").as_bytes()));
    }
    let Some(json) = container(bytes) else { return false };
    let has_escapes = memchr(b'\\', bytes).is_some();
    let holds = |text: &str| {
        // The caller has tested the bytes themselves.
        text.as_bytes() != bytes && holds(text.as_bytes()) || has_escapes && holds(unescaped(text).as_bytes())
    };
    let spans_values = wanted.contains(is_punctuation) || wanted.contains(['.', '\\']);
    let is_found = holds(json)
        || spans_values && holds(&compact(json))
        || wanted.contains(": ") && holds(&format(json, true));
    is_found && is_json(json)
}

/// Resolves the escapes in the strings of JSON.
fn unescaped(mut json: &str) -> String {
    let mut out = String::with_capacity(json.len());
    while let Some(start) = json.find('"') {
        let (before, rest) = json.split_at(start);
        let string;
        (string, json) = rest.split_at(string_len(rest.as_bytes()));
        out.push_str(before);
        match string.contains('\\').then(|| serde_json::from_str(string)) {
            Some(Ok(Value::String(text))) => out.extend(["\"", &text, "\""]),
            _ => out.push_str(string),
        }
    }
    out + json
}

/// Returns true for an object or an array that can be part of a row. jq and others stop at deep nesting and at half
/// of a surrogate pair, so one such payload would hide all later rows.
pub(crate) fn is_json(text: &str) -> bool {
    let text = text.trim_ascii();
    let has_surrogates =
        || text.split('\\').skip(1).any(|rest| matches!(rest.as_bytes(), [b'u', b'd' | b'D', ..]));
    text.starts_with(['{', '['])
        && Raw::new_within(text, &Limits::new().with_max_depth(100)).is_ok()
        && (!has_surrogates() || !has_lone_surrogate(text))
}

/// Searches the strings of valid JSON. A tree of its values could take 36 times its memory.
fn has_lone_surrogate(mut json: &str) -> bool {
    while let Some(start) = json.find('"') {
        let end = start + string_len(&json.as_bytes()[start..]);
        if serde_json::from_slice::<Value>(&json.as_bytes()[start..end]).is_err() {
            return true;
        }
        json = &json[end..];
    }
    false
}

/// Removes the white space between the values of valid JSON.
pub(crate) fn compact(json: &str) -> Cow<'_, str> {
    if json.bytes().any(|byte| byte <= b' ') { format(json, false).into() } else { json.into() }
}

/// Writes valid JSON without white space, or indented.
pub(crate) fn format(json: &str, is_indented: bool) -> String {
    let mut out = String::with_capacity(json.len());
    let mut depth = 0_usize;
    let mut previous = ' ';
    let mut rest = json;
    while let Some(first) = rest.chars().next() {
        let token;
        (token, rest) =
            rest.split_at(if first == '"' { string_len(rest.as_bytes()) } else { first.len_utf8() });
        if first.is_ascii_whitespace() {
            continue;
        }
        let closes = matches!(first, '}' | ']');
        depth = depth.saturating_sub(usize::from(closes));
        if is_indented && (previous == ',' || matches!(previous, '{' | '[') != closes) {
            out.push('\n');
            let levels = if out.len() < INDENTED_BYTES { depth.min(DEEPEST) } else { 0 };
            out.extend(std::iter::repeat_n(' ', 2 * levels));
        } else if is_indented && previous == ':' {
            out.push(' ');
        }
        out.push_str(token);
        depth += usize::from(matches!(first, '{' | '['));
        previous = first;
    }
    out
}

/// Returns the length of the string at the start of JSON text, with its quotes.
fn string_len(json: &[u8]) -> usize {
    let mut at = 1;
    while let Some(found) = json.get(at..).and_then(|rest| memchr::memchr2(b'"', b'\\', rest)) {
        if json[at + found] == b'"' {
            return at + found + 1;
        }
        at += found + 2;
    }
    json.len()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn formatting_keeps_long_numbers_and_strings() {
        let json = "{ \"a\" :\t[12345678901234567890123, {}],\n\"b\": \"x, {\\\" y\" }";
        assert_eq!(compact(json), r#"{"a":[12345678901234567890123,{}],"b":"x, {\" y"}"#);
        let indented =
            "{\n  \"a\": [\n    12345678901234567890123,\n    {}\n  ],\n  \"b\": \"x, {\\\" y\"\n}";
        assert_eq!(format(json, true), indented);
    }

    #[test]
    fn a_long_payload_is_indented_only_at_its_start() {
        let text = format(&format!("[{}8]", "7,".repeat(INDENTED_BYTES)), true);
        assert!(text.starts_with("[\n  7,\n") && text.ends_with("\n7,\n8\n]"), "{text}");
    }

    #[test]
    fn only_half_a_surrogate_pair_makes_json_text() {
        assert!([r#"["\"","\ud83d\ude00"]"#, r#"["\\ud83d"]"#].into_iter().all(is_json));
        assert!(
            ![r#"["a\\","\ud83d"]"#, r#"["\ud83d","\ude00"]"#, r#"{"\ude00":1}"#].into_iter().any(is_json)
        );
    }
}
