//! Tells JSON, text and binary payloads apart, and formats JSON without changing any of its values.

use mx_codec::Limits;
use mx_codec::json::Raw;
use serde_json::Value;

/// The deepest level that is indented, so that the output stays in proportion to the input.
const DEEPEST: usize = 32;

#[derive(Clone, Copy)]
pub(crate) enum Payload<'p> {
    Json(&'p str),
    Text(&'p str),
    Binary(&'p [u8]),
}

impl<'p> Payload<'p> {
    pub(crate) fn of(bytes: &'p [u8]) -> Self {
        let is_binary = |byte: &u8| *byte < b' ' && !matches!(byte, b'\t' | b'\n' | b'\r' | 0x1B);
        match std::str::from_utf8(bytes) {
            Ok(text) if is_json(text) => Self::Json(text),
            Ok(text) if !bytes.iter().any(is_binary) => Self::Text(text),
            _ => Self::Binary(bytes),
        }
    }

    pub(crate) const fn format(self) -> &'static str {
        match self {
            Self::Json(_) => "json",
            Self::Text(_) => "text",
            Self::Binary(_) => "binary",
        }
    }

    /// Returns indented JSON, text, or rows of hexadecimal digits. Control characters are not escaped.
    pub(crate) fn readable(self) -> String {
        match self {
            Self::Json(json) => format(json, true),
            Self::Text(text) => text.replace("\r\n", "\n"),
            Self::Binary(bytes) => bytes.chunks(32).map(crate::hex::encode).collect::<Vec<_>>().join("\n"),
        }
    }
}

/// Returns true for an object or an array that can be part of a row. jq and others stop at deep nesting and at half
/// of a surrogate pair, so one such payload would hide all later rows.
pub(crate) fn is_json(text: &str) -> bool {
    let text = text.trim_ascii();
    let has_surrogates =
        || text.split('\\').skip(1).any(|rest| matches!(rest.as_bytes(), [b'u', b'd' | b'D', ..]));
    text.starts_with(['{', '['])
        && Raw::new_within(text, &Limits::new().with_max_depth(100)).is_ok()
        && (!has_surrogates() || serde_json::from_slice::<Value>(text.as_bytes()).is_ok())
}

/// Removes the white space between the values of valid JSON.
pub(crate) fn compact(json: &str) -> String {
    if json.bytes().any(|byte| byte <= b' ') { format(json, false) } else { json.to_owned() }
}

fn format(json: &str, is_indented: bool) -> String {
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
            out.extend(std::iter::repeat_n(' ', 2 * depth.min(DEEPEST)));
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
        assert_eq!(Payload::of(json.as_bytes()).readable(), indented);
        assert_eq!(
            [&b"{oops"[..], b"\0\x01", b"\xFF"].map(|bytes| Payload::of(bytes).format()),
            ["text", "binary", "binary"]
        );
    }
}
