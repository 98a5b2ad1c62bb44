//! Writes members as JSON text.

use super::Sink;
use crate::hex;
use crate::text::plain::{PlainStrings, write_json, write_string};
use serde::Serialize;
use serde_json::{Serializer, Value};
use std::fmt::NumBuffer;
use std::io::{self, Write};

/// The maximum length of text that is buffered.
const MAX_HELD: usize = 1 << 16;

/// Writes lines of JSON to an output.
pub(crate) struct JsonText<W> {
    out: W,
    /// The text that is not in the output yet.
    held: Vec<u8>,
    /// For each object or list that has not ended: true for a list.
    open: Vec<bool>,
    /// True if the last object or list has no members yet.
    is_empty: bool,
    failed: Option<io::Error>,
}

impl<W: Write> JsonText<W> {
    pub(crate) fn new(out: W) -> Self {
        Self { out, held: Vec::new(), open: Vec::new(), is_empty: true, failed: None }
    }

    /// Writes a line with an object whose members `write` writes.
    pub(crate) fn line(&mut self, write: impl FnOnce(&mut Self)) -> io::Result<()> {
        self.is_empty = true;
        self.object("");
        write(self);
        self.end();
        self.held.push(b'\n');
        self.pass_on(&[]);
        self.failed.take().map_or(Ok(()), Err)
    }

    /// Adds a value without taking it.
    pub(crate) fn borrowed(&mut self, name: &str, value: &Value) {
        self.name(name);
        // Errors are kept until the line ends.
        let _ = value.serialize(&mut Serializer::with_formatter(self, PlainStrings));
    }

    /// Writes the held text, and `more`.
    fn pass_on(&mut self, more: &[u8]) {
        if self.failed.is_none() {
            self.failed = self.out.write_all(&self.held).and_then(|()| self.out.write_all(more)).err();
        }
        self.held.clear();
    }

    #[inline]
    fn push(&mut self, text: &[u8]) {
        if self.held.len() + text.len() > MAX_HELD {
            self.pass_on(text);
        } else {
            self.held.extend_from_slice(text);
        }
    }

    /// Writes the comma before a member, and its name.
    #[inline]
    fn name(&mut self, name: &str) {
        if !std::mem::replace(&mut self.is_empty, false) {
            self.held.push(b',');
        }
        if self.open.last() == Some(&false) {
            self.held.push(b'"');
            self.held.extend_from_slice(name.as_bytes());
            self.held.extend_from_slice(b"\":");
        }
    }
}

/// Receives the text of values.
impl<W: Write> Write for JsonText<W> {
    fn write(&mut self, text: &[u8]) -> io::Result<usize> {
        self.push(text);
        Ok(text.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        self.out.flush()
    }
}

impl<W: Write> Sink for JsonText<W> {
    fn object(&mut self, name: &str) {
        self.name(name);
        self.open.push(false);
        self.is_empty = true;
        self.push(b"{");
    }

    fn list(&mut self, name: &str) {
        self.name(name);
        self.open.push(true);
        self.is_empty = true;
        self.push(b"[");
    }

    fn end(&mut self) {
        let is_list = self.open.pop() == Some(true);
        self.is_empty = false;
        self.push(if is_list { b"]" } else { b"}" });
    }

    fn text(&mut self, name: &str, text: &str) {
        self.name(name);
        let _ = write_string(text, self);
    }

    fn number(&mut self, name: &str, number: u64) {
        self.name(name);
        self.push(number.format_into(&mut NumBuffer::new()).as_bytes());
    }

    fn bytes(&mut self, name: &str, bytes: &[u8]) {
        self.name(name);
        self.push(b"\"");
        for piece in bytes.chunks(MAX_HELD / 2) {
            if self.held.len() > MAX_HELD {
                self.pass_on(&[]);
            }
            let start = self.held.len();
            self.held.resize(start + piece.len() * 2, 0);
            hex::write(piece, &mut self.held[start..]);
        }
        self.push(b"\"");
    }

    fn raw(&mut self, name: &str, text: &str) {
        self.name(name);
        let _ = write_json(text, self);
    }

    fn value(&mut self, name: &str, value: Value) {
        self.borrowed(name, &value);
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::sink::Values;
    use serde_json::json;

    #[test]
    fn text_equals_the_value_and_is_not_held() {
        let write = |sink: &mut dyn Sink| {
            sink.number("zero", 0);
            sink.number("most", u64::MAX);
            sink.list("list");
            sink.text("", "a \"b\" \\ é");
            sink.object("");
            sink.end();
            sink.bytes("", &[0, 0xAB]);
            sink.end();
            sink.value("value", json!({ "x": [null, -1.5] }));
            sink.bytes("bytes", &vec![0xAB; 3 * MAX_HELD]);
            sink.text("text", &"é".repeat(3 * MAX_HELD));
            sink.raw("raw", &json!("é".repeat(3 * MAX_HELD)).to_string());
        };
        let mut text = JsonText::new(Vec::new());
        text.line(|text| write(text)).unwrap();
        assert!(text.held.capacity() <= 4 * MAX_HELD);
        assert_eq!(text.out, format!("{}\n", Value::from(Values::collect(write))).into_bytes());
    }
}
