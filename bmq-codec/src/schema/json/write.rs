//! Converts BER to JSON.

use super::Style;
use crate::schema::ber;
use crate::schema::shape::{Member, Shape};
use alloc::string::String;
use base64::{Engine, engine::general_purpose::STANDARD};
use codec_common::{EncodeError, EncodeReason, FieldRef};
use core::fmt::{self, Write as _};

/// Converts a message from valid BER to JSON. The order of the members does not change.
pub(in crate::schema) struct Writer {
    pub(in crate::schema) out: String,
    style: Style,
    /// The first value that JSON cannot represent.
    pub(in crate::schema) error: Option<EncodeError>,
}

impl Writer {
    pub(in crate::schema) const fn new(style: Style) -> Self {
        Self { out: String::new(), style, error: None }
    }

    pub(in crate::schema) fn message(&mut self, shape: &'static Shape, ber: &[u8], at: FieldRef) {
        let mut reader = ber::Reader::new(ber, 0, usize::MAX);
        if let Ok(element) = reader.element(at) {
            self.value(shape, &mut reader, &element, at);
        }
    }

    fn value<'a>(
        &mut self,
        shape: &'static Shape,
        reader: &mut ber::Reader<'a>,
        element: &ber::Element<'a>,
        at: FieldRef,
    ) {
        match shape {
            Shape::Optional(shape) => self.value(shape, reader, element, at),
            Shape::Array(item) => {
                let start = self.out.len();
                reader.elements(element, &mut |reader, element| {
                    self.out.push(if self.out.len() == start { '[' } else { ',' });
                    self.value(item, reader, element, at);
                });
                self.out.push_str(if self.out.len() == start { "[]" } else { "]" });
            }
            Shape::Sequence { members, .. } | Shape::Choice { selections: members, .. } => {
                self.out.push('{');
                self.members(members, reader, element);
                self.out.push('}');
            }
            Shape::Integer { signed: true, .. } => self.write(format_args!("{}", reader.integer(element))),
            Shape::Integer { octets, .. } => {
                let number = reader.integer(element).cast_unsigned();
                let number = if *octets == 4 { number & u64::from(u32::MAX) } else { number };
                self.write(format_args!("{number}"));
            }
            Shape::Enumeration { values, .. } => {
                let number = reader.integer(element);
                match values.iter().find(|(_, value)| i64::from(*value) == number) {
                    Some((name, _)) => self.text(name),
                    None => self.write(format_args!("{number}")),
                }
            }
            Shape::Bool => {
                let is_true = reader.contents(element).iter().any(|octet| *octet != 0);
                self.write(format_args!("{is_true}"));
            }
            Shape::Text => {
                let text = reader.contents(element);
                match core::str::from_utf8(text) {
                    Ok(text) => self.text(text),
                    Err(_) => {
                        if self.style == Style::Wire {
                            self.error.get_or_insert(EncodeError::new(EncodeReason::Utf8, at));
                        }
                        self.out.push_str("{\"hex\":");
                        self.hex(text);
                        self.out.push('}');
                    }
                }
            }
            Shape::Secret if self.style == Style::Shown => {
                self.write(format_args!("{{\"redacted\":{}}}", reader.contents(element).len()));
            }
            Shape::Binary | Shape::Secret => {
                let octets = reader.contents(element);
                if self.style == Style::Wire {
                    self.text(&STANDARD.encode(octets));
                } else {
                    self.hex(octets);
                }
            }
        }
    }

    fn members<'a>(
        &mut self,
        members: &'static [Member],
        reader: &mut ber::Reader<'a>,
        element: &ber::Element<'a>,
    ) {
        reader.elements(element, &mut |reader, element| {
            let Some(member) = members.iter().find(|member| u32::from(member.id) == element.number) else {
                return reader.skip(element);
            };
            if let Shape::Choice { selections, .. } = member.shape {
                return self.members(selections, reader, element);
            }
            let start = self.out.len();
            if !self.out.ends_with('{') {
                self.out.push(',');
            }
            self.text(member.name());
            self.out.push(':');
            self.value(member.shape, reader, element, &member.field);
            // Empty arrays are left out.
            if self.out.ends_with(":[]") {
                self.out.truncate(start);
            }
        });
    }

    fn write(&mut self, text: fmt::Arguments<'_>) {
        // Writing to a string cannot fail.
        let _ = self.out.write_fmt(text);
    }

    fn text(&mut self, text: &str) {
        self.out.push('"');
        for char in text.chars() {
            match char {
                '"' | '\\' | '/' => self.out.extend(['\\', char]),
                '\x08' => self.out.push_str("\\b"),
                '\x0C' => self.out.push_str("\\f"),
                '\n' => self.out.push_str("\\n"),
                '\r' => self.out.push_str("\\r"),
                '\t' => self.out.push_str("\\t"),
                '\0'..='\x1F' => self.write(format_args!("\\u{:04x}", u32::from(char))),
                _ => self.out.push(char),
            }
        }
        self.out.push('"');
    }

    fn hex(&mut self, octets: &[u8]) {
        self.out.push('"');
        octets.iter().for_each(|octet| self.write(format_args!("{octet:02x}")));
        self.out.push('"');
    }
}
