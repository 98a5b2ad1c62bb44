//! Writes the fields of any message to the tape.
//!
//! A value is `ITEM` and two words: a number, or the position of bytes. A record, list or pair is `ITEM`, its
//! parts, and `END`.

use fila_codec::frame::OVERHEAD;
use fila_codec::inspect::{Value, Visitor};
use fila_codec::shape::Shape;
use fila_codec::{DecodeError, FieldRef};
use std::ops::Range;
use web_common::{END, ITEM, Tape};

/// Replaces an optional value that is absent.
const ABSENT: u32 = 3;

/// Checks a body, and writes its fields.
pub(crate) fn write(shape: &Shape, body: &[u8], tape: &mut Tape) -> Result<(), DecodeError> {
    shape.inspect(body, &mut Fields { body, tape })
}

struct Fields<'a> {
    body: &'a [u8],
    tape: &'a mut Tape,
}

impl Visitor for Fields<'_> {
    #[inline(always)]
    fn value(&mut self, _: FieldRef, span: Range<usize>, value: Value<'_>) {
        if matches!(value, Value::Absent) {
            return self.tape.put([ABSENT]);
        }
        self.tape.put([ITEM]);
        let len = match value {
            Value::Unsigned(number) => return self.tape.long(number),
            Value::Signed(number) | Value::Named(number, _) => return self.tape.long(number.cast_unsigned()),
            Value::Float(number) => return self.tape.long(number.to_bits()),
            Value::Bool(value) => return self.tape.long(value.into()),
            Value::Text(bytes) | Value::Bytes(bytes) => bytes.len(),
            Value::Uuid(id) => id.as_bytes().len(),
            Value::Secret(len) => len,
            _ => 0,
        };
        // The span also contains the length and the presence byte, which come first.
        let end = span.end - OVERHEAD;
        self.tape.bytes(&self.body[end - len..end]);
    }

    #[inline(always)]
    fn enter(&mut self, _: FieldRef, _: usize, _: Option<usize>) {
        self.tape.put([ITEM]);
    }

    #[inline(always)]
    fn leave(&mut self, _: usize) {
        self.tape.put([END]);
    }
}
