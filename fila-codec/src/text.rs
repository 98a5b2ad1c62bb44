//! Text and bytes, borrowed from the input.

use crate::shape::Shape;
use crate::wire::{Accepted, Wire, decode_length, decode_text, encode_length, max_length};
use codec_common::invariant::certain;
use codec_common::{Buffer, DecodeError, FieldRef, FirstError, Reader};
use core::fmt;

/// `string`: UTF-8 text that follows its length of `N` bytes.
///
/// Decoding checks the text once. Comparing, hashing and ordering use the bytes. [`as_str`](Self::as_str) checks them again, because safe
/// Rust offers no free conversion; that takes about 10 ns for short text.
#[derive(Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Str<'a, const N: usize = 2> {
    bytes: &'a [u8],
}

/// `text`: like [`Str`], with a length of 4 bytes.
pub type Text<'a> = Str<'a, 4>;

impl<'a, const N: usize> Str<'a, N> {
    /// Creates text to encode.
    #[inline]
    #[must_use]
    pub const fn new(text: &'a str) -> Self {
        Self { bytes: text.as_bytes() }
    }

    /// Returns the text.
    #[must_use]
    pub fn as_str(&self) -> &'a str {
        // The bytes are always valid UTF-8.
        certain(core::str::from_utf8(self.bytes).ok())
    }

    /// Returns the text as bytes.
    #[inline]
    #[must_use]
    pub const fn as_bytes(&self) -> &'a [u8] {
        self.bytes
    }

    /// Returns the length in bytes.
    #[inline]
    #[must_use]
    pub const fn len(&self) -> usize {
        self.bytes.len()
    }

    /// Returns true if the text is empty.
    #[inline]
    #[must_use]
    pub const fn is_empty(&self) -> bool {
        self.bytes.is_empty()
    }
}

impl<'a, const N: usize> From<&'a str> for Str<'a, N> {
    #[inline]
    fn from(text: &'a str) -> Self {
        Self::new(text)
    }
}

impl<const N: usize> core::ops::Deref for Str<'_, N> {
    type Target = str;

    fn deref(&self) -> &str {
        self.as_str()
    }
}

impl<const N: usize> PartialEq<str> for Str<'_, N> {
    #[inline]
    fn eq(&self, other: &str) -> bool {
        self.bytes == other.as_bytes()
    }
}

impl<const N: usize> PartialEq<&str> for Str<'_, N> {
    #[inline]
    fn eq(&self, other: &&str) -> bool {
        *self == **other
    }
}

impl<const N: usize> fmt::Debug for Str<'_, N> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Debug::fmt(self.as_str(), f)
    }
}

impl<const N: usize> fmt::Display for Str<'_, N> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Display::fmt(self.as_str(), f)
    }
}

impl<'a, const N: usize> Wire<'a> for Str<'a, N> {
    const SHAPE: &'static Shape = &Shape::Text { prefix: N };

    #[cfg_attr(not(target_family = "wasm"), inline(always))]
    fn decode(reader: &mut Reader<'a>, at: FieldRef) -> Result<Self, DecodeError> {
        decode_text(N, reader, at).map(|bytes| Self { bytes })
    }

    #[cfg_attr(not(target_family = "wasm"), inline(always))]
    fn decode_again(reader: &mut Reader<'a>, at: FieldRef, _: Accepted) -> Result<Self, DecodeError> {
        let len = decode_length(N, reader, at)?;
        reader.take(len, at).map(|bytes| Self { bytes })
    }

    #[inline]
    fn measure(&self, errors: &mut FirstError, at: FieldRef) -> usize {
        errors.check_len(self.bytes.len(), max_length(N), at);
        self.bytes.len().saturating_add(N)
    }

    #[inline]
    fn encode<B: Buffer>(&self, out: &mut B) {
        encode_length(N, self.bytes.len(), out);
        out.put(self.bytes);
    }
}

/// `bytes`: bytes that follow their length of 4 bytes. `Debug` shows only how many there are.
#[derive(Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Blob<'a>(&'a [u8]);

impl<'a> Blob<'a> {
    /// Creates bytes to encode.
    #[inline]
    #[must_use]
    pub const fn new(bytes: &'a [u8]) -> Self {
        Self(bytes)
    }

    /// Returns the bytes.
    #[inline]
    #[must_use]
    pub const fn as_bytes(&self) -> &'a [u8] {
        self.0
    }

    /// Returns the number of bytes.
    #[inline]
    #[must_use]
    pub const fn len(&self) -> usize {
        self.0.len()
    }

    /// Returns true if there are no bytes.
    #[inline]
    #[must_use]
    pub const fn is_empty(&self) -> bool {
        self.0.is_empty()
    }
}

impl<'a> From<&'a [u8]> for Blob<'a> {
    #[inline]
    fn from(bytes: &'a [u8]) -> Self {
        Self(bytes)
    }
}

impl<'a, const LEN: usize> From<&'a [u8; LEN]> for Blob<'a> {
    #[inline]
    fn from(bytes: &'a [u8; LEN]) -> Self {
        Self(bytes)
    }
}

impl AsRef<[u8]> for Blob<'_> {
    fn as_ref(&self) -> &[u8] {
        self.0
    }
}

impl fmt::Debug for Blob<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "<{} bytes>", self.0.len())
    }
}

impl<'a> Wire<'a> for Blob<'a> {
    const SHAPE: &'static Shape = &Shape::Blob { prefix: 4 };

    #[cfg_attr(not(target_family = "wasm"), inline(always))]
    fn decode(reader: &mut Reader<'a>, at: FieldRef) -> Result<Self, DecodeError> {
        let len = decode_length(4, reader, at)?;
        reader.take(len, at).map(Self)
    }

    #[inline]
    fn measure(&self, errors: &mut FirstError, at: FieldRef) -> usize {
        errors.check_len(self.0.len(), max_length(4), at);
        self.0.len().saturating_add(4)
    }

    #[inline]
    fn encode<B: Buffer>(&self, out: &mut B) {
        encode_length(4, self.0.len(), out);
        out.put(self.0);
    }
}

/// Returns the start of `text` that a `string` can hold: at most 65,535 bytes, and no partial character.
///
/// Encoding never truncates text; text that is too long is an error. Use this for text that people read, such as `Error.message` and
/// the `error` of a `Nack`.
///
/// ```
/// assert_eq!(fila_codec::truncate("short"), "short");
/// let long = "é".repeat(40_000);
/// assert_eq!(fila_codec::truncate(&long).len(), 65_534);
/// ```
#[must_use]
pub fn truncate(text: &str) -> Str<'_> {
    Str::new(certain(text.get(..text.floor_char_boundary(max_length(2)))))
}
