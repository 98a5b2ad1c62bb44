//! Layouts as data, and the functions that interpret them.
//!
//! Every declaration of a message also gives its [`Shape`]. Everything that need not be fast works on shapes, with one function for all
//! messages: [`inspect`](Shape::inspect), `json` and `read_json` with the feature `serde`, and `generate` with `arbitrary`.
//!
//! ```
//! use fila_codec::Opcode;
//! use fila_codec::shape::Shape;
//! let Shape::Record { fields, .. } = Opcode::CONSUME.shape() else { panic!() };
//! assert_eq!(fields[0].at.to_string(), "fila Consume.queue");
//! assert_eq!(*fields[0].shape, Shape::Text { prefix: 2 });
//! ```

#[cfg(feature = "arbitrary")]
mod generate;
#[cfg(feature = "serde")]
mod json;

#[cfg(feature = "serde")]
pub use json::{Json, Style};

use crate::frame::OVERHEAD;
use crate::wire::{Wire, decode_count, decode_length, decode_presence, decode_text};
use codec_common::inspect::{Value, Visitor};
use codec_common::invariant::certain;
use codec_common::{DecodeError, Field, FieldRef, Reader, Uuid};

/// How a value is encoded. Lengths are in bytes. Integers are big-endian.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Shape {
    /// An unsigned integer.
    Unsigned {
        /// Its length: 1, 2, 4 or 8.
        len: usize,
    },
    /// A signed integer of 8 bytes.
    Signed,
    /// A floating-point number of 8 bytes (IEEE 754).
    Float,
    /// A byte that is 0 or 1.
    Bool,
    /// 16 bytes.
    Uuid,
    /// An unsigned integer with names for its values.
    Enum {
        /// The name of the type.
        name: &'static str,
        /// Its length.
        len: usize,
        /// The names and their values.
        values: &'static [(&'static str, u64)],
    },
    /// An unsigned integer with names for its bits.
    Flags {
        /// The name of the type.
        name: &'static str,
        /// Its length.
        len: usize,
        /// The names and their bits.
        values: &'static [(&'static str, u64)],
    },
    /// A length, then UTF-8 text.
    Text {
        /// The length of the length.
        prefix: usize,
    },
    /// A length, then bytes.
    Blob {
        /// The length of the length.
        prefix: usize,
    },
    /// A value that must not be shown.
    Secret(&'static Self),
    /// A byte that is 0 or 1, and the value if it is 1.
    Optional(&'static Self),
    /// Two values.
    Pair(&'static Self, &'static Self),
    /// A count, then that many items.
    List {
        /// The length of the count.
        prefix: usize,
        /// The shape of an item.
        item: &'static Self,
    },
    /// The fields of a message or of a structure in one.
    Record {
        /// The name of the type, as errors show it.
        at: FieldRef,
        /// The fields, in the order of the wire.
        fields: &'static [FieldShape],
    },
    /// All remaining bytes: the body of an unknown message.
    Rest,
}

/// A field of a record.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct FieldShape {
    /// The name of the field, as errors show it.
    pub at: FieldRef,
    /// How the field is encoded.
    pub shape: &'static Shape,
}

impl Shape {
    /// Returns the length of the shortest value.
    #[must_use]
    pub const fn min_len(&self) -> usize {
        match self {
            Self::Unsigned { len } | Self::Enum { len, .. } | Self::Flags { len, .. } => *len,
            Self::Text { prefix } | Self::Blob { prefix } | Self::List { prefix, .. } => *prefix,
            Self::Signed | Self::Float => 8,
            Self::Uuid => 16,
            Self::Bool | Self::Optional(_) => 1,
            Self::Secret(of) => of.min_len(),
            Self::Pair(first, second) => first.min_len().saturating_add(second.min_len()),
            Self::Record { fields, .. } => {
                let (mut len, mut rest) = (0usize, *fields);
                while let [field, next @ ..] = rest {
                    len = len.saturating_add(field.shape.min_len());
                    rest = next;
                }
                len
            }
            Self::Rest => 0,
        }
    }

    /// Reports every field of a message to `visitor`, in the order of the wire. Ranges are offsets in the frame.
    ///
    /// # Errors
    /// The same error as for decoding the message. The fields before it have been reported.
    pub fn inspect<V: Visitor + ?Sized>(&self, body: &[u8], visitor: &mut V) -> Result<(), DecodeError> {
        static MESSAGE: Field = Field::new(crate::PROTOCOL, "frame", "message");
        match self {
            Self::Record { .. } => {
                self.walk(&MESSAGE, OVERHEAD, &mut Reader::new_at(body, OVERHEAD), visitor)
            }
            _ => Ok(()),
        }
    }

    /// Returns true if `body` is a complete message of this layout, without bytes that follow its last field.
    #[must_use]
    pub fn fits(&self, body: &[u8]) -> bool {
        let Self::Record { at, .. } = self else { return false };
        let mut reader = Reader::new(body);
        self.take(&mut reader, at).is_ok() && reader.is_empty()
    }

    /// Reads a value, and returns its encoding.
    pub(crate) fn take<'a>(&self, reader: &mut Reader<'a>, at: FieldRef) -> Result<&'a [u8], DecodeError> {
        let (start, rest) = (reader.offset(), reader.rest());
        self.walk(at, start, reader, &mut ())?;
        Ok(certain(rest.get(..reader.offset().saturating_sub(start))))
    }

    /// Reports a value and its parts. Its range begins at `start`, because a presence byte belongs to its value.
    fn walk<V: Visitor + ?Sized>(
        &self,
        at: FieldRef,
        start: usize,
        reader: &mut Reader<'_>,
        visitor: &mut V,
    ) -> Result<(), DecodeError> {
        match *self {
            Self::Optional(of) => {
                if decode_presence(reader, at)? {
                    return of.walk(at, start, reader, visitor);
                }
                visitor.value(at, start..reader.offset(), Value::Absent);
                return Ok(());
            }
            Self::Pair(first, second) => {
                visitor.enter(at, start, Some(0));
                first.walk(at, reader.offset(), reader, visitor)?;
                second.walk(at, reader.offset(), reader, visitor)?;
            }
            Self::List { prefix, item } => {
                let count = decode_count(prefix, item.min_len(), reader, at)?;
                visitor.enter(at, start, Some(0));
                for _ in 0..count {
                    item.walk(at, reader.offset(), reader, visitor)?;
                }
            }
            Self::Record { fields, .. } => {
                visitor.enter(at, start, None);
                for field in fields {
                    field.shape.walk(field.at, reader.offset(), reader, visitor)?;
                }
            }
            _ => {
                let value = self.decode_value(reader, at)?;
                visitor.value(at, start..reader.offset(), value);
                return Ok(());
            }
        }
        visitor.leave(reader.offset());
        Ok(())
    }

    /// Decodes a value that has no parts. Of a secret, returns only the length.
    // Inlined so that no value is created for a visitor that ignores it.
    #[inline(always)]
    fn decode_value<'a>(&self, reader: &mut Reader<'a>, at: FieldRef) -> Result<Value<'a>, DecodeError> {
        Ok(match *self {
            Self::Unsigned { len } | Self::Flags { len, .. } => {
                Value::Unsigned(decode_integer(len, reader, at)?)
            }
            Self::Enum { len, values, .. } => {
                let number = decode_integer(len, reader, at)?;
                let name = values.iter().find(|(_, value)| *value == number).map(|(name, _)| *name);
                Value::Named(number.cast_signed(), name)
            }
            Self::Signed => Value::Signed(i64::decode(reader, at)?),
            Self::Float => Value::Float(f64::decode(reader, at)?),
            Self::Bool => Value::Bool(bool::decode(reader, at)?),
            Self::Uuid => Value::Uuid(Uuid::decode(reader, at)?),
            Self::Text { prefix } => Value::Text(decode_text(prefix, reader, at)?),
            Self::Blob { prefix } => {
                let len = decode_length(prefix, reader, at)?;
                Value::Bytes(reader.take(len, at)?)
            }
            Self::Secret(of) => Value::Secret(of.decode_secret(reader, at)?),
            _ => Value::Bytes(reader.take(reader.remaining(), at)?),
        })
    }

    /// Decodes a secret, and returns its length.
    #[inline(never)]
    fn decode_secret(&self, reader: &mut Reader<'_>, at: FieldRef) -> Result<usize, DecodeError> {
        Ok(match self.decode_value(reader, at)? {
            Value::Text(bytes) | Value::Bytes(bytes) => bytes.len(),
            _ => self.min_len(),
        })
    }
}

#[inline(always)]
fn decode_integer(len: usize, reader: &mut Reader<'_>, at: FieldRef) -> Result<u64, DecodeError> {
    Ok(match len {
        1 => reader.u8(at)?.into(),
        2 => reader.u16(at)?.into(),
        4 => reader.u32(at)?.into(),
        _ => reader.u64(at)?,
    })
}
