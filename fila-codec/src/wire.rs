//! How values are encoded. Section 5 of `docs/protocols/fila.md` lists the types.
//!
//! [`records!`], [`open_enum!`] and [`open_flags!`] declare types as the specification's tables do. Their encoding follows from the
//! declaration.

use crate::shape::Shape;
use codec_common::invariant::lossless;
use codec_common::{Buffer, DecodeError, FieldRef, FirstError, Reader, Reason, Secret, Uuid, utf8};

/// Says that [`Wire::decode`] already accepted the same bytes. Only this crate can create it.
#[derive(Clone, Copy, Debug)]
pub struct Accepted(pub(crate) ());

/// A type with a fixed encoding. Only this crate implements it.
pub trait Wire<'a>: Sized {
    /// The encoding, as data.
    const SHAPE: &'static Shape;

    /// The length of the shortest value. It limits counts: a list cannot have more items than fit into the remaining bytes.
    const MIN_LEN: usize = Self::SHAPE.min_len();

    /// Decodes a value. Errors name `at`, or a field inside the value.
    fn decode(reader: &mut Reader<'a>, at: FieldRef) -> Result<Self, DecodeError>;

    /// Decodes a value again, without a second check of its text.
    #[cfg_attr(not(target_family = "wasm"), inline(always))]
    fn decode_again(reader: &mut Reader<'a>, at: FieldRef, _: Accepted) -> Result<Self, DecodeError> {
        Self::decode(reader, at)
    }

    /// Returns the length of the encoding. Reports a value that cannot be encoded to `errors`.
    fn measure(&self, errors: &mut FirstError, at: FieldRef) -> usize;

    /// Appends the encoding: as many bytes as [`measure`](Self::measure) returned.
    fn encode<B: Buffer>(&self, out: &mut B);
}

macro_rules! integers {
    ($($type:ident $shape:expr;)*) => {$(
        impl<'a> Wire<'a> for $type {
            const SHAPE: &'static Shape = &$shape;

            #[cfg_attr(not(target_family = "wasm"), inline(always))]
            fn decode(reader: &mut Reader<'a>, at: FieldRef) -> Result<Self, DecodeError> {
                reader.array(at).map(|&bytes| Self::from_be_bytes(bytes))
            }

            #[inline]
            fn measure(&self, _: &mut FirstError, _: FieldRef) -> usize {
                size_of::<Self>()
            }

            #[inline]
            fn encode<B: Buffer>(&self, out: &mut B) {
                out.put_array(self.to_be_bytes());
            }
        }
    )*};
}

integers! {
    u8 Shape::Unsigned { len: 1 };
    u16 Shape::Unsigned { len: 2 };
    u32 Shape::Unsigned { len: 4 };
    u64 Shape::Unsigned { len: 8 };
    i64 Shape::Signed;
    f64 Shape::Float;
}

impl<'a> Wire<'a> for bool {
    const SHAPE: &'static Shape = &Shape::Bool;

    #[inline]
    fn decode(reader: &mut Reader<'a>, at: FieldRef) -> Result<Self, DecodeError> {
        let offset = reader.offset();
        match reader.u8(at)? {
            0 => Ok(false),
            1 => Ok(true),
            value => Err(DecodeError::new(Reason::BadBool { value }, offset, at)),
        }
    }

    #[inline]
    fn measure(&self, _: &mut FirstError, _: FieldRef) -> usize {
        1
    }

    #[inline]
    fn encode<B: Buffer>(&self, out: &mut B) {
        out.put_array([u8::from(*self)]);
    }
}

impl<'a> Wire<'a> for Uuid {
    const SHAPE: &'static Shape = &Shape::Uuid;

    #[cfg_attr(not(target_family = "wasm"), inline(always))]
    fn decode(reader: &mut Reader<'a>, at: FieldRef) -> Result<Self, DecodeError> {
        reader.array(at).map(|&bytes| Self::from_bytes(bytes))
    }

    #[inline]
    fn measure(&self, _: &mut FirstError, _: FieldRef) -> usize {
        16
    }

    #[inline]
    fn encode<B: Buffer>(&self, out: &mut B) {
        out.put_array(*self.as_bytes());
    }
}

/// `optional`: a presence byte, then the value if the byte is 1.
impl<'a, T: Wire<'a>> Wire<'a> for Option<T> {
    const SHAPE: &'static Shape = &Shape::Optional(T::SHAPE);

    #[cfg_attr(not(target_family = "wasm"), inline(always))]
    fn decode(reader: &mut Reader<'a>, at: FieldRef) -> Result<Self, DecodeError> {
        if decode_presence(reader, at)? { T::decode(reader, at).map(Some) } else { Ok(None) }
    }

    #[cfg_attr(not(target_family = "wasm"), inline(always))]
    fn decode_again(reader: &mut Reader<'a>, at: FieldRef, accepted: Accepted) -> Result<Self, DecodeError> {
        if decode_presence(reader, at)? { T::decode_again(reader, at, accepted).map(Some) } else { Ok(None) }
    }

    #[inline]
    fn measure(&self, errors: &mut FirstError, at: FieldRef) -> usize {
        self.as_ref().map_or(0, |value| value.measure(errors, at)).saturating_add(1)
    }

    #[inline]
    fn encode<B: Buffer>(&self, out: &mut B) {
        out.put_array([u8::from(self.is_some())]);
        if let Some(value) = self {
            value.encode(out);
        }
    }
}

/// An entry of a `map`: the key, then the value.
impl<'a, K: Wire<'a>, V: Wire<'a>> Wire<'a> for (K, V) {
    const SHAPE: &'static Shape = &Shape::Pair(K::SHAPE, V::SHAPE);

    #[cfg_attr(not(target_family = "wasm"), inline(always))]
    fn decode(reader: &mut Reader<'a>, at: FieldRef) -> Result<Self, DecodeError> {
        Ok((K::decode(reader, at)?, V::decode(reader, at)?))
    }

    #[cfg_attr(not(target_family = "wasm"), inline(always))]
    fn decode_again(reader: &mut Reader<'a>, at: FieldRef, accepted: Accepted) -> Result<Self, DecodeError> {
        Ok((K::decode_again(reader, at, accepted)?, V::decode_again(reader, at, accepted)?))
    }

    #[inline]
    fn measure(&self, errors: &mut FirstError, at: FieldRef) -> usize {
        self.0.measure(errors, at).saturating_add(self.1.measure(errors, at))
    }

    #[inline]
    fn encode<B: Buffer>(&self, out: &mut B) {
        self.0.encode(out);
        self.1.encode(out);
    }
}

impl<'a, T: Wire<'a>> Wire<'a> for Secret<T> {
    const SHAPE: &'static Shape = &Shape::Secret(T::SHAPE);

    #[inline]
    fn decode(reader: &mut Reader<'a>, at: FieldRef) -> Result<Self, DecodeError> {
        T::decode(reader, at).map(Self)
    }

    #[inline]
    fn decode_again(reader: &mut Reader<'a>, at: FieldRef, accepted: Accepted) -> Result<Self, DecodeError> {
        T::decode_again(reader, at, accepted).map(Self)
    }

    #[inline]
    fn measure(&self, errors: &mut FirstError, at: FieldRef) -> usize {
        self.0.measure(errors, at)
    }

    #[inline]
    fn encode<B: Buffer>(&self, out: &mut B) {
        self.0.encode(out);
    }
}

/// Decodes a presence byte.
#[cfg_attr(not(target_family = "wasm"), inline(always))]
pub(crate) fn decode_presence(reader: &mut Reader<'_>, at: FieldRef) -> Result<bool, DecodeError> {
    let offset = reader.offset();
    match reader.u8(at)? {
        0 => Ok(false),
        1 => Ok(true),
        value => Err(DecodeError::new(Reason::BadPresence { value }, offset, at)),
    }
}

/// Decodes a length or count of `prefix` bytes: 1, 2 or 4.
#[cfg_attr(not(target_family = "wasm"), inline(always))]
pub(crate) fn decode_length(
    prefix: usize,
    reader: &mut Reader<'_>,
    at: FieldRef,
) -> Result<usize, DecodeError> {
    let length = match prefix {
        1 => reader.u8(at)?.into(),
        2 => reader.u16(at)?.into(),
        _ => reader.u32(at)?,
    };
    Ok(lossless::<usize>(length))
}

/// Decodes the count of a list. Refuses a count if that many items of `min_len` bytes cannot fit into the remaining bytes.
#[cfg_attr(not(target_family = "wasm"), inline(always))]
pub(crate) fn decode_count(
    prefix: usize,
    min_len: usize,
    reader: &mut Reader<'_>,
    at: FieldRef,
) -> Result<usize, DecodeError> {
    let offset = reader.offset();
    let count = decode_length(prefix, reader, at)?;
    let fits = reader.remaining().checked_div(min_len).unwrap_or_default();
    if count > fits { Err(DecodeError::count_too_large(count, fits, offset, at)) } else { Ok(count) }
}

/// Decodes a length of `prefix` bytes and UTF-8 text.
#[cfg_attr(not(target_family = "wasm"), inline(always))]
pub(crate) fn decode_text<'a>(
    prefix: usize,
    reader: &mut Reader<'a>,
    at: FieldRef,
) -> Result<&'a [u8], DecodeError> {
    let len = decode_length(prefix, reader, at)?;
    let (rest, offset) = (reader.rest(), reader.offset());
    let text = reader.take(len, at)?;
    // The check is faster if it can load bytes that follow the text.
    if utf8::prefix_is_utf8(rest, len) { Ok(text) } else { Err(not_utf8(text, offset, at)) }
}

#[cold]
#[inline(never)]
fn not_utf8(text: &[u8], offset: usize, at: FieldRef) -> DecodeError {
    let valid = utf8::check(text).err().unwrap_or_default();
    DecodeError::new(Reason::Utf8, offset.saturating_add(valid), at)
}

/// The largest length or count that `prefix` bytes can express.
pub(crate) const fn max_length(prefix: usize) -> usize {
    match prefix {
        1 => 0xFF,
        2 => 0xFFFF,
        _ => 0xFFFF_FFFF,
    }
}

/// Appends a length or count of `prefix` bytes.
#[cfg_attr(not(target_family = "wasm"), inline(always))]
pub(crate) fn encode_length(prefix: usize, length: usize, out: &mut impl Buffer) {
    match prefix {
        1 => out.put_array([u8::try_from(length).unwrap_or(u8::MAX)]),
        2 => out.put_array(u16::try_from(length).unwrap_or(u16::MAX).to_be_bytes()),
        _ => out.put_array(u32::try_from(length).unwrap_or(u32::MAX).to_be_bytes()),
    }
}

/// The names of a field, as errors show them.
macro_rules! field {
    ($record:ident $(.$field:ident)?) => {
        const { &codec_common::Field::new($crate::PROTOCOL, stringify!($record), concat!($(stringify!($field))?)) }
    };
}

/// Declares structures: their fields, in the order of the wire.
///
/// `[inline(always)]` is for the items of batches: the loops over them are up to three times as slow without it.
macro_rules! records {
    ($(
        $(#[$meta:meta])*
        $([inline($inline:ident)])?
        $name:ident $(<$lt:lifetime>)? { $($(#[$field_meta:meta])* $field:ident: $type:ty),* $(,)? }
    )*) => {$(
        $(#[$meta])*
        #[derive(Clone, Copy, Debug, Default, PartialEq)]
        pub struct $name $(<$lt>)? {
            $(
                #[doc = concat!("`", stringify!($field), ": ", stringify!($type), "`")]
                ///
                $(#[$field_meta])*
                pub $field: $type,
            )*
        }

        #[allow(unused_variables, reason = "a record can have no fields")]
        impl<'a> $crate::wire::Wire<'a> for $name $(<$lt>)? {
            const SHAPE: &'static $crate::shape::Shape = &$crate::shape::Shape::Record {
                at: $crate::wire::field!($name),
                fields: &[$($crate::shape::FieldShape {
                    at: $crate::wire::field!($name.$field),
                    shape: <$type as $crate::wire::Wire<'a>>::SHAPE,
                }),*],
            };

            #[inline $(($inline))?]
            fn decode(
                reader: &mut codec_common::Reader<'a>,
                _: codec_common::FieldRef,
            ) -> Result<Self, codec_common::DecodeError> {
                Ok(Self {$($field: $crate::wire::Wire::decode(reader, $crate::wire::field!($name.$field))?),*})
            }

            #[inline $(($inline))?]
            fn decode_again(
                reader: &mut codec_common::Reader<'a>,
                _: codec_common::FieldRef,
                accepted: $crate::wire::Accepted,
            ) -> Result<Self, codec_common::DecodeError> {
                Ok(Self {$($field: $crate::wire::Wire::decode_again(
                    reader,
                    $crate::wire::field!($name.$field),
                    accepted,
                )?),*})
            }

            #[inline $(($inline))?]
            fn measure(&self, errors: &mut codec_common::FirstError, _: codec_common::FieldRef) -> usize {
                0usize$(.saturating_add($crate::wire::Wire::measure(
                    &self.$field,
                    errors,
                    $crate::wire::field!($name.$field),
                )))*
            }

            #[inline $(($inline))?]
            fn encode<B: codec_common::Buffer>(&self, out: &mut B) {
                $($crate::wire::Wire::encode(&self.$field, out);)*
            }
        }
    )*};
}

/// Declares an open enum: an integer with names. Unknown values keep their number.
macro_rules! open_enum {
    (
        $(#[$meta:meta])*
        $name:ident: $repr:ident { $($(#[$value_meta:meta])* $value:ident = $number:literal),* $(,)? }
    ) => {
        codec_common::open_enum! {
            $(#[$meta])*
            #[derive(Default)]
            $name: $repr { $($(#[$value_meta])* $value = $number),* }
        }
        $crate::wire::named_integer! { $name: $repr = Enum { $($value = $number),* } }
    };
}

/// Declares flags: an integer whose bits have names. Unknown bits are kept.
macro_rules! open_flags {
    (
        $(#[$meta:meta])*
        $name:ident: $repr:ident { $($(#[$flag_meta:meta])* $flag:ident = $bit:literal),* $(,)? }
    ) => {
        codec_common::open_flags! {
            $(#[$meta])*
            $name: $repr { $($(#[$flag_meta])* $flag = $bit),* }
        }
        $crate::wire::named_integer! { $name: $repr = Flags { $($flag = $bit),* } }
    };
}

/// Encodes a newtype as its integer.
macro_rules! named_integer {
    ($name:ident: $repr:ident = $shape:ident { $($value:ident = $number:literal),* }) => {
        impl<'a> $crate::wire::Wire<'a> for $name {
            const SHAPE: &'static $crate::shape::Shape = &$crate::shape::Shape::$shape {
                name: stringify!($name),
                len: size_of::<$repr>(),
                values: &[$((stringify!($value), $number)),*],
            };

            #[cfg_attr(not(target_family = "wasm"), inline(always))]
            fn decode(
                reader: &mut codec_common::Reader<'a>,
                at: codec_common::FieldRef,
            ) -> Result<Self, codec_common::DecodeError> {
                $crate::wire::Wire::decode(reader, at).map(Self)
            }

            #[inline]
            fn measure(&self, errors: &mut codec_common::FirstError, at: codec_common::FieldRef) -> usize {
                $crate::wire::Wire::measure(&self.0, errors, at)
            }

            #[inline]
            fn encode<B: codec_common::Buffer>(&self, out: &mut B) {
                $crate::wire::Wire::encode(&self.0, out);
            }
        }
    };
}

pub(crate) use {field, named_integer, open_enum, open_flags, records};
