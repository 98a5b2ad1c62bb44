//! Writes a message as JSON.

use super::Style;
use crate::schema::ber::Sink;
use crate::schema::shape::Shape;
use alloc::{string::String, vec::Vec};
use base64::{Engine, engine::general_purpose::STANDARD};
use codec_common::invariant::certain;
use codec_common::{EncodeError, EncodeReason, FieldRef};
use core::fmt::{self, NumBuffer, Write as _};

/// Writes the elements of a message as JSON, in their order. Its shape has their names and types.
pub(in crate::schema) struct Writer {
    pub(in crate::schema) out: String,
    style: Style,
    /// The first value that JSON cannot represent.
    pub(in crate::schema) error: Option<EncodeError>,
    message: Place,
    /// The containers around the next element.
    open: Vec<Place>,
}

/// An element that has begun.
#[derive(Clone, Copy)]
struct Place {
    shape: &'static Shape,
    at: FieldRef,
    /// The length of the output before its comma and its name.
    start: usize,
}

impl Writer {
    /// Creates a writer for a message that has this length in BER.
    pub(in crate::schema) fn new(shape: &'static Shape, at: FieldRef, ber_len: usize, style: Style) -> Self {
        // This is enough for the names in most messages.
        let out = String::with_capacity(ber_len.saturating_add(256));
        Self { out, style, error: None, message: Place { shape, at, start: 0 }, open: Vec::with_capacity(8) }
    }

    /// Writes the comma and the name before an element.
    #[inline]
    fn begin(&mut self, tag: u8) -> Place {
        let start = self.out.len();
        let Some(&outer) = self.open.last() else { return self.message };
        let (shape, at, name) = match outer.shape {
            Shape::Sequence { members, .. } | Shape::Choice { selections: members, .. } => {
                let member = members.iter().find(|member| member.id == tag & 0x1F);
                debug_assert!(member.is_some(), "the shape and the elements come from one table");
                let Some(member) = member else { return outer };
                (member.shape, &member.field, Some(member.name()))
            }
            Shape::Array(item) => (*item, outer.at, None),
            _ => return outer,
        };
        // JSON has no member for a choice: its selection is in the object of the sequence.
        if !matches!(shape, Shape::Choice { .. }) {
            if !matches!(self.out.as_bytes(), [.., b'{' | b'[']) {
                self.out.push(',');
            }
            if let Some(name) = name {
                self.plain(name);
                self.out.push(':');
            }
        }
        let shape = if let Shape::Optional(inner) = shape { *inner } else { shape };
        Place { shape, at, start }
    }

    fn write(&mut self, text: fmt::Arguments<'_>) {
        // Writing to a string cannot fail.
        let _ = self.out.write_fmt(text);
    }

    /// Writes a name of the schema, which needs no escapes.
    #[inline]
    fn plain(&mut self, name: &str) {
        self.out.push('"');
        self.out.push_str(name);
        self.out.push('"');
    }

    fn text(&mut self, mut text: &str) {
        self.out.push('"');
        while let Some(len) = text.bytes().position(|byte| matches!(byte, b'"' | b'\\' | b'/' | ..b' ')) {
            let (plain, rest) = certain(text.split_at_checked(len));
            self.out.push_str(plain);
            let mut chars = rest.chars();
            match certain(chars.next()) {
                '"' => self.out.push_str("\\\""),
                '\\' => self.out.push_str("\\\\"),
                '/' => self.out.push_str("\\/"),
                '\x08' => self.out.push_str("\\b"),
                '\x0C' => self.out.push_str("\\f"),
                '\n' => self.out.push_str("\\n"),
                '\r' => self.out.push_str("\\r"),
                '\t' => self.out.push_str("\\t"),
                char => self.write(format_args!("\\u{:04x}", u32::from(char))),
            }
            text = chars.as_str();
        }
        self.out.push_str(text);
        self.out.push('"');
    }

    fn hex(&mut self, octets: &[u8]) {
        self.out.push('"');
        octets.iter().for_each(|octet| self.write(format_args!("{octet:02x}")));
        self.out.push('"');
    }
}

impl Sink for Writer {
    fn open(&mut self, tag: u8) {
        let place = self.begin(tag);
        match place.shape {
            Shape::Choice { .. } => {}
            Shape::Array(_) => self.out.push('['),
            _ => self.out.push('{'),
        }
        self.open.push(place);
    }

    fn close(&mut self) {
        let Some(place) = self.open.pop() else { return };
        match place.shape {
            Shape::Choice { .. } => {}
            // Empty arrays are left out.
            Shape::Array(_) if self.out.ends_with('[') => self.out.truncate(place.start),
            Shape::Array(_) => self.out.push(']'),
            _ => self.out.push('}'),
        }
    }

    fn integer(&mut self, tag: u8, number: i128) {
        if let Shape::Enumeration { values, .. } = self.begin(tag).shape
            && let Some((name, _)) = values.iter().find(|(_, value)| i128::from(*value) == number)
        {
            return self.plain(name);
        }
        if number < 0 {
            self.out.push('-');
        }
        // No type of the schema has more than 64 bits.
        let magnitude = certain(u64::try_from(number.unsigned_abs()).ok());
        self.out.push_str(magnitude.format_into(&mut NumBuffer::new()));
    }

    fn value(&mut self, tag: u8, contents: &[u8]) {
        let place = self.begin(tag);
        match place.shape {
            Shape::Bool => self.out.push_str(if matches!(contents, [0]) { "false" } else { "true" }),
            Shape::Text => match core::str::from_utf8(contents) {
                Ok(text) => self.text(text),
                Err(_) => {
                    if self.style == Style::Wire {
                        self.error.get_or_insert(EncodeError::new(EncodeReason::Utf8, place.at));
                    }
                    self.out.push_str("{\"hex\":");
                    self.hex(contents);
                    self.out.push('}');
                }
            },
            Shape::Secret if self.style == Style::Shown => {
                self.write(format_args!("{{\"redacted\":{}}}", contents.len()));
            }
            _ if self.style == Style::Wire => self.text(&STANDARD.encode(contents)),
            _ => self.hex(contents),
        }
    }
}
