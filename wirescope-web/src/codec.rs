//! Decodes, explains and encodes frames.

use crate::Failure;
use crate::options;
use serde_json::{Value, json};
use std::fmt::{Display, Write};
use wasm_bindgen::prelude::wasm_bindgen;
use wirescope::protocol::Protocol;
use wirescope::spans::Span;
use wirescope::{Line, Stream, parse_line};

/// Decodes one direction of a connection, whose bytes arrive in chunks.
#[wasm_bindgen]
#[derive(Debug)]
pub struct Decoder(Stream);

#[wasm_bindgen]
impl Decoder {
    /// Creates a decoder for a stream. `options` is the JSON text of the TypeScript type `Options`, or empty.
    ///
    /// # Errors
    /// Returns an error if the protocol or an option is unknown.
    #[wasm_bindgen(constructor)]
    pub fn new(protocol: &str, options: &str) -> Result<Self, Failure> {
        Ok(Self(Stream::new(options::protocol(protocol)?, &options::parse(options)?)))
    }

    /// Reads the next bytes. Returns the lines of the frames that are now complete, each followed by a line feed.
    pub fn feed(&mut self, chunk: &[u8]) -> String {
        let mut text = String::new();
        self.0.feed(chunk, &mut |line| push_line(&line, &mut text));
        text
    }

    /// Ends the stream. Returns a line if there are remaining bytes.
    pub fn finish(&mut self) -> String {
        let mut text = String::new();
        self.0.finish(&mut |line| push_line(&line, &mut text));
        text
    }

    /// Returns true if no more frames can be found after an error.
    #[wasm_bindgen(getter, js_name = isBroken)]
    #[must_use]
    pub fn is_broken(&self) -> bool {
        self.0.is_broken()
    }
}

fn push_line(line: &Line, text: &mut String) {
    text.push_str(&text_of(line));
    text.push('\n');
}

/// Returns a line as JSON text.
pub(crate) fn text_of(line: &Line) -> String {
    serde_json::to_string(&line.json).unwrap_or_default()
}

/// Encodes lines, each the JSON text of an object. Use one encoder for all lines of a stream, in order.
#[wasm_bindgen]
#[derive(Debug, Default)]
pub struct Encoder(wirescope::Encoder);

#[wasm_bindgen]
impl Encoder {
    /// Creates an encoder for a stream.
    #[wasm_bindgen(constructor)]
    #[must_use]
    pub fn new() -> Self {
        Self::default()
    }

    /// Returns the bytes of a line's frame.
    ///
    /// # Errors
    /// Returns the member that is invalid, and the reason.
    pub fn encode(&mut self, line: &str) -> Result<Vec<u8>, Failure> {
        parse_line(line).and_then(|line| self.0.encode(&line)).map_err(|error| Failure(error.to_string()))
    }
}

/// Detects the protocol of a stream from its first bytes. Returns `{"protocol","reason"}`, or `None` if it is
/// unknown.
#[wasm_bindgen]
#[must_use]
pub fn detect(head: &[u8]) -> Option<String> {
    let (protocol, reason) = Protocol::detect(head)?;
    Some(json!({ "protocol": protocol.name(), "reason": reason }).to_string())
}

/// Returns the fields of a frame with their bytes: `{"fields": [{"depth", "name", "path", "start", "end", "value"}],
/// "error"}`. Groups have no `value`, and precede their fields.
///
/// # Errors
/// Returns an error if the protocol or an option is unknown.
#[wasm_bindgen]
pub fn explain(protocol: &str, frame: &[u8], options: &str) -> Result<String, Failure> {
    Ok(explained(wirescope::spans::explain(options::protocol(protocol)?, frame, &options::parse(options)?)))
}

/// Writes the result of [`explain`]. Building a JSON object for each field would need more code.
pub(crate) fn explained((spans, error): (Vec<Span>, Option<impl Display>)) -> String {
    let mut text = String::from("{\"fields\":[");
    for (index, span) in spans.iter().enumerate() {
        if index > 0 {
            text.push(',');
        }
        push_field(span, &mut text);
    }
    text.push(']');
    if let Some(error) = error {
        push_member("error", &error.to_string(), &mut text);
    }
    text.push('}');
    text
}

fn push_field(span: &Span, text: &mut String) {
    let Span { depth, range, .. } = span;
    let _ = write!(text, "{{\"depth\":{depth},\"start\":{},\"end\":{}", range.start, range.end);
    push_member("name", &span.name, text);
    push_member("path", &span.path, text);
    if !span.value.is_empty() {
        push_member("value", &span.value, text);
    }
    text.push('}');
}

/// Writes a member with a text value, after a comma.
fn push_member(name: &str, value: &str, text: &mut String) {
    let _ = write!(text, ",\"{name}\":{}", Value::from(value));
}

#[cfg(test)]
mod tests {
    use super::*;

    const HEARTBEAT: [u8; 8] = [0, 0, 0, 8, 0x4B, 2, 0, 0];

    #[test]
    fn lines_of_a_stream_in_chunks_encode_to_its_bytes() {
        let mut decoder = Decoder::new("bmq", "").unwrap();
        assert_eq!(decoder.feed(&HEARTBEAT[..5]), "");
        let text = decoder.feed(&HEARTBEAT[5..]);
        let head = r#"{"offset":0,"length":8,"protocol":"bmq","type":"HEARTBEAT_REQ","message":{}}"#;
        assert_eq!(text, format!("{head}\n"));
        assert_eq!(decoder.finish(), "");
        assert_eq!(Encoder::default().encode(head).unwrap(), HEARTBEAT);
    }

    #[test]
    fn reports_a_stream_that_cannot_continue() {
        let mut decoder = Decoder::new("bmq", "").unwrap();
        assert_eq!(decoder.feed(&[0, 0, 0, 1, 0x4B, 2, 0, 0]), "");
        assert!(decoder.is_broken());
        assert!(decoder.finish().contains(r#""reason":"length_too_small""#));
    }

    #[test]
    fn explains_the_bytes_of_fields() {
        let explained: Value = serde_json::from_str(&explain("bmq", &HEARTBEAT, "").unwrap()).unwrap();
        let fields = explained["fields"].as_array().unwrap();
        let kind = fields.iter().find(|field| field["name"] == "type").unwrap();
        assert_eq!(
            *kind,
            json!({"depth": 1, "name": "type", "path": "/type", "start": 4, "end": 5, "value": "HEARTBEAT_REQ (11)"})
        );
        let cut = explain("bmq", &HEARTBEAT[..6], "").unwrap();
        assert!(cut.contains("\"error\":\"bmq "), "{cut}");
    }

    #[test]
    fn detects_the_protocol() {
        assert!(detect(&HEARTBEAT).unwrap().starts_with(r#"{"protocol":"bmq","reason":"begins with"#));
        assert_eq!(detect(b"GET /"), None);
    }

    #[test]
    fn encoding_errors_contain_the_reason() {
        let mut encoder = Encoder::default();
        assert_eq!(encoder.encode(r#"{"protocol":"bmq","type":"PUT"}"#), Err("message: is missing".into()));
        assert!(encoder.encode("[]").is_err());
    }
}
