//! The binary headers as tables: every offset, width and name is declared once.

use codec_common::inspect::{Value, Visitor};
use codec_common::invariant::lossless;
use codec_common::{Field, FieldRef};
use core::ops::Range;

/// Declares a header in the order of its bits, as the diagrams in `docs/protocols/blazingmq.md` show it.
///
/// A row has the width of a field in bits, its constant and its name, and for an enumeration its type. The first row of
/// each word starts with the offset of the word in bytes. `_` stands for bits that are 0 and that receivers ignore. The
/// code does not compile if the widths do not add up to the offsets.
///
/// The macro adds constants to an `impl`: each field as [`Bits`], all of them as `FIELDS`, the length of the header as
/// `HEADER_LEN`, and its name in errors as `HEADER`. They are private, or visible in the crate after `pub`.
macro_rules! header {
    (pub $header:literal, $len:literal bytes: $($rows:tt)+) => {
        header! { @ [pub(crate)] [$header, $len] [0, 0] [] $($rows)+ }
    };
    ($header:literal, $len:literal bytes: $($rows:tt)+) => {
        header! { @ [] [$header, $len] [0, 0] [] $($rows)+ }
    };
    // A new word. `$end` is the sum of all widths so far.
    (@ $vis:tt $names:tt [$word:literal, $end:expr] $fields:tt $byte:literal: $($rows:tt)+) => {
        header! { @ $vis $names [$byte, $crate::header::end_at($end, $byte)] $fields $($rows)+ }
    };
    (@ $vis:tt $names:tt [$word:literal, $end:expr] $fields:tt $bits:literal _ $($rows:tt)*) => {
        header! { @ $vis $names [$word, $crate::header::add($end, $bits)] $fields $($rows)* }
    };
    (@ $vis:tt $names:tt $place:tt $fields:tt $bits:literal $name:ident $field:literal ($values:ident) $($rows:tt)*) => {
        header! { @field $vis $names $place $fields
            $bits $name $field [Some(|value| $values(value).name())] $($rows)* }
    };
    (@ $vis:tt $names:tt $place:tt $fields:tt $bits:literal $name:ident $field:literal $($rows:tt)*) => {
        header! { @field $vis $names $place $fields $bits $name $field [None] $($rows)* }
    };
    (@field [$($vis:tt)*] [$header:literal, $len:literal] [$word:literal, $end:expr] [$($fields:ident)*]
        $bits:literal $name:ident $field:literal [$name_of:expr] $($rows:tt)*) => {
        #[doc(hidden)]
        $($vis)* const $name: $crate::header::Bits = $crate::header::Bits {
            at: &codec_common::Field { protocol: $crate::PROTOCOL, message: $header, field: $field },
            word: $word,
            left: $crate::header::left($end, $word),
            len: $bits,
            name_of: $name_of,
        };
        header! { @ [$($vis)*] [$header, $len] [$word, $crate::header::add($end, $bits)] [$($fields)* $name] $($rows)* }
    };
    (@ [$($vis:tt)*] [$header:literal, $len:literal] [$word:literal, $end:expr] [$($fields:ident)*]) => {
        #[doc(hidden)]
        #[allow(dead_code, reason = "not every table is used in all these ways")]
        $($vis)* const HEADER: codec_common::FieldRef =
            &codec_common::Field { protocol: $crate::PROTOCOL, message: $header, field: "" };
        #[doc(hidden)]
        #[allow(dead_code, reason = "not every table is used in all these ways")]
        $($vis)* const HEADER_LEN: usize = {
            $crate::header::end_at($end, $len);
            $len
        };
        #[doc(hidden)]
        #[allow(dead_code, reason = "not every table is used in all these ways")]
        $($vis)* const FIELDS: &'static [$crate::header::Bits] = &[$(Self::$fields),*];
    };
}

/// Returns `bits` if that many fill `bytes`; otherwise the table does not compile.
pub(crate) const fn end_at(bits: u32, bytes: u32) -> u32 {
    assert!(
        bits == bytes.wrapping_mul(8),
        "the widths of the fields must add up to the offset of the next word"
    );
    bits
}

/// Adds widths.
pub(crate) const fn add(end: u32, bits: u32) -> u32 {
    end.wrapping_add(bits)
}

/// Returns the number of bits between the start of a word and `end`.
pub(crate) const fn left(end: u32, word: u32) -> u32 {
    end.wrapping_sub(word.wrapping_mul(8))
}

/// A field of a binary header: its name, and which bits it has.
#[doc(hidden)]
#[derive(Clone, Copy, Debug)]
pub struct Bits {
    /// The name, for errors and spans.
    pub(crate) at: FieldRef,
    /// Offset in bytes of the word in which the field starts. A field of more than 32 bits starts with its word.
    pub(crate) word: usize,
    /// Bits of that word before the field.
    pub(crate) left: u32,
    /// Width of the field in bits; 0 if the header does not have it.
    pub(crate) len: u32,
    /// Returns the name of a value of an enumeration.
    pub(crate) name_of: Option<fn(u8) -> Option<&'static str>>,
}

impl Bits {
    /// A field that a header does not have.
    pub(crate) const NONE: Self =
        Self { at: &Field::new(crate::PROTOCOL, "", ""), word: 0, left: 0, len: 0, name_of: None };

    /// Reads the field from its word.
    #[inline]
    pub(crate) const fn of(self, word: u32) -> u32 {
        word.wrapping_shl(self.left).wrapping_shr(32u32.wrapping_sub(self.len))
    }

    /// Shifts a value that fits the field to its place in the word.
    #[inline]
    pub(crate) const fn place(self, value: u32) -> u32 {
        value.wrapping_shl(32u32.wrapping_sub(self.len).wrapping_sub(self.left))
    }

    /// Reads the field from a header; 0 if the header is too short to have it.
    #[inline]
    pub(crate) fn get(self, header: &[u8]) -> u32 {
        self.of(u32::from_be_bytes(self.bytes(header)))
    }

    /// The last byte of [`get`](Self::get): a field of at most 8 bits.
    #[inline]
    pub(crate) fn get_u8(self, header: &[u8]) -> u8 {
        let [.., value] = self.get(header).to_be_bytes();
        value
    }

    /// The last two bytes of [`get`](Self::get): a field of at most 16 bits.
    #[inline]
    pub(crate) fn get_u16(self, header: &[u8]) -> u16 {
        let [.., high, low] = self.get(header).to_be_bytes();
        u16::from_be_bytes([high, low])
    }

    /// Reads `N` bytes from the start of the field's word; zeros if the header is too short to have them.
    #[inline]
    pub(crate) fn bytes<const N: usize>(self, header: &[u8]) -> [u8; N] {
        header.get(self.word..).and_then(<[u8]>::first_chunk).copied().unwrap_or([0; N])
    }

    /// Writes a value that fits the field into a header in which the field is 0.
    #[inline]
    pub(crate) fn set(self, header: &mut [u8], value: u32) {
        let word = u32::from_be_bytes(self.bytes(header)) | self.place(value);
        self.set_bytes(header, word.to_be_bytes());
    }

    /// Writes `N` bytes from the start of the field's word.
    #[inline]
    pub(crate) fn set_bytes<const N: usize>(self, header: &mut [u8], bytes: [u8; N]) {
        if let Some(slot) = header.get_mut(self.word..).and_then(<[u8]>::first_chunk_mut) {
            *slot = bytes;
        }
    }

    /// The offset of the field's first byte, in a header at `offset`.
    pub(crate) fn offset(self, offset: usize) -> usize {
        self.span(offset).start
    }

    /// The bytes that contain the field, in a header at `offset`.
    fn span(self, offset: usize) -> Range<usize> {
        let byte = |bits: u32| {
            let bytes = lossless::<usize>(bits >> 3);
            offset.saturating_add(self.word).saturating_add(bytes)
        };
        byte(self.left)..byte(self.left.saturating_add(self.len).saturating_add(7))
    }

    /// The field's value, for a visitor.
    fn value<'h>(self, header: &'h [u8], bytes: &'h [u8]) -> Value<'h> {
        match (self.name_of, self.len) {
            (Some(name_of), _) => {
                let value = self.get_u8(header);
                Value::Named(value.into(), name_of(value))
            }
            (None, 1) => Value::Bool(self.get(header) == 1),
            (None, 2..=32) => Value::Unsigned(self.get(header).into()),
            (None, 64) => Value::Unsigned(u64::from_be_bytes(self.bytes(header))),
            (None, _) => Value::Bytes(bytes),
        }
    }
}

/// Visits the fields of a header at `offset`, as far as the header has them, and the bytes after the known ones.
pub(crate) fn inspect(fields: &[Bits], header: &[u8], offset: usize, visitor: &mut dyn Visitor) {
    static UNKNOWN: Field = Field::new(crate::PROTOCOL, "Header", "unknown");
    let mut end = 0;
    for field in fields {
        let Some(bytes) = header.get(field.span(0)) else { return };
        visitor.value(field.at, field.span(offset), field.value(header, bytes));
        end = field.span(0).end;
    }
    if let Some(rest @ [_, ..]) = header.get(end..) {
        let start = offset.saturating_add(end);
        visitor.value(&UNKNOWN, start..start.saturating_add(rest.len()), Value::Filler(rest));
    }
}
