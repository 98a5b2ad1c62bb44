//! Writes the members of a frame.

use crate::hex;
use crate::model::Facts;
use crate::protocol::Decoded;
use crate::protocol::secrets::{self, Secrets, redacted};
use crate::protocol::spans::Structure;
use crate::sink::Sink;
use codec_common::FieldRef;
use codec_common::inspect::Value::Filler;
use codec_common::inspect::{self, Visitor};
use fila_codec::frame::OVERHEAD;
use fila_codec::shape::{Shape, Style};
use fila_codec::{Frame, Header, Layout, Uuid};
use serde_json::Value;
use std::ops::Range;

/// A frame that was read.
pub(crate) struct DecodedFrame<'a> {
    pub(super) frame: Frame<'a>,
    pub(super) layout: &'static Layout,
    /// The number of frames of the operation that this one completes, otherwise 1.
    pub(super) frames: usize,
    pub(super) content: Content<'a>,
    pub(super) secrets: Secrets<'a>,
    /// True if enums are shown by name.
    pub(super) has_names: bool,
}

/// The result of reading the body of a frame.
pub(super) enum Content<'a> {
    /// The body of the valid operation that the frame completes.
    Message(&'a [u8]),
    /// The length of an operation that may contain credentials.
    Hidden(usize),
    /// A part of an operation that continues, or that is ignored.
    Fragment,
    Malformed,
    Unjoined,
    ReservedFlags,
}

impl Decoded for DecodedFrame<'_> {
    fn write(&self, sink: &mut dyn Sink) {
        let Self { frame, layout, secrets, .. } = self;
        let Header { opcode, flags, request_id } = frame.header();
        let row = layout.info(opcode);
        sink.code("type", row.map(|row| row.name), opcode.0);
        if *layout != Layout::SPECIFIED {
            sink.text("layout", layout.name());
        }
        let mut digits = *b"0x00";
        hex::write(&[opcode.0], &mut digits[2..]);
        sink.text_or_hex("opcode", &digits);
        sink.number("flags", flags.0.into());
        sink.number("request_id", request_id.0.into());
        match (&self.content, self.frames) {
            (Content::Hidden(len), _) => sink.value("body", redacted(*len)),
            (Content::Fragment, _) | (Content::Message(_), 2..) => {
                secrets.write("body", &secrets::fragment(layout, opcode, frame.body()), sink);
            }
            _ => {}
        }
        if self.frames > 1 {
            sink.number("frames", self.frames as u64);
        }
        let Content::Message(body) = self.content else { return };
        let Some(row) = row else {
            sink.object("message");
            secrets.write("body", &Filler(body), sink);
            return sink.end();
        };
        let style = Style { secrets: !secrets.are_hidden(), names: self.has_names };
        if let Some(trailing @ [_, ..]) = message(row.shape, body, style, sink) {
            secrets.write("trailing", &Filler(trailing), sink);
        }
    }

    // Each message has only one encoding.
    fn is_canonical(&self, _: &Facts) -> Option<bool> {
        Some(true)
    }

    fn structure(&self) -> Structure {
        match self.content {
            Content::ReservedFlags => Structure::Unread,
            Content::Message(_) | Content::Malformed if self.frames == 1 => Structure::Frame(self.layout),
            _ => Structure::Continued(self.layout),
        }
    }
}

/// Writes the member `message`. Returns the bytes after its last field, or `None` if it is malformed.
pub(super) fn message<'b>(
    shape: &'static Shape,
    body: &'b [u8],
    style: Style,
    json: &mut dyn Sink,
) -> Option<&'b [u8]> {
    let mut writer = Writer { json, body, style, end: OVERHEAD };
    shape.inspect(body, &mut writer).ok()?;
    body.get(writer.end - OVERHEAD..)
}

/// Writes the fields of a message as the member `message` of a line.
pub(crate) struct Writer<'w> {
    json: &'w mut dyn Sink,
    body: &'w [u8],
    style: Style,
    /// The offset in the frame at which the last group ended.
    end: usize,
}

impl<'w> Writer<'w> {
    /// Creates a writer for the fields of a frame.
    pub(crate) fn new(json: &'w mut dyn Sink, frame: &'w [u8], style: Style) -> Self {
        Self { json, body: frame.get(OVERHEAD..).unwrap_or_default(), style, end: OVERHEAD }
    }
}

impl Visitor for Writer<'_> {
    #[inline]
    fn value(&mut self, at: FieldRef, span: Range<usize>, value: inspect::Value<'_>) {
        use inspect::Value as Field;
        let Self { json, body, style, .. } = self;
        let name = at.field;
        let text = |bytes| std::str::from_utf8(bytes).unwrap_or_default();
        match value {
            Field::Named(_, Some(value)) if style.names => json.text(name, value),
            Field::Unsigned(number) => json.number(name, number),
            Field::Signed(number) | Field::Named(number, _) => json.signed(name, number),
            Field::Bytes(bytes) => json.bytes(name, bytes),
            Field::Text(bytes) => json.text_or_hex(name, bytes),
            Field::Float(number) if number.is_finite() => json.value(name, number.into()),
            Field::Float(number) => json.bytes(name, &number.to_be_bytes()),
            Field::Bool(value) => json.value(name, value.into()),
            Field::Uuid(id) => json.text(name, id.hyphenated().encode_lower(&mut Uuid::encode_buffer())),
            Field::Secret(len) if style.secrets => {
                let end = span.end - OVERHEAD;
                json.text(name, text(&body[end - len..end]));
            }
            Field::Secret(len) => json.value(name, redacted(len)),
            _ => json.value(name, Value::Null),
        }
    }

    #[inline]
    fn enter(&mut self, at: FieldRef, _: usize, first: Option<usize>) {
        match first {
            Some(_) => self.json.list(at.field),
            None => self.json.object(at.field),
        }
    }

    #[inline]
    fn leave(&mut self, end: usize) {
        self.end = end;
        self.json.end();
    }
}
