//! Reads integers and slices, and tracks the offset for errors.

use crate::{DecodeError, FieldRef};
use core::fmt;

/// Reads values from the start of a slice. All integers are big-endian.
///
/// If a read fails, the [`DecodeError`] contains the absolute offset, and the position does not change.
///
/// ```
/// use codec_common::{Field, Reader};
/// static ID: Field = Field::new("demo", "Hello", "id");
/// let mut reader = Reader::new(&[0, 0, 0, 7, b'x']);
/// assert_eq!(reader.u32(&ID)?, 7);
/// assert_eq!((reader.offset(), reader.rest()), (4, &b"x"[..]));
/// # Ok::<(), codec_common::DecodeError>(())
/// ```
#[derive(Clone)]
pub struct Reader<'a> {
    rest: &'a [u8],
    // The offset of the end. The current offset follows from the remaining length, so a read updates only the
    // slice.
    end: usize,
}

// Shows no bytes, because they may be a payload or a secret.
impl fmt::Debug for Reader<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Reader")
            .field("offset", &self.offset())
            .field("remaining", &self.remaining())
            .finish()
    }
}

impl<'a> Reader<'a> {
    /// Creates a reader for `bytes`, which start at offset 0.
    #[inline]
    #[must_use]
    pub const fn new(bytes: &'a [u8]) -> Self {
        Self { rest: bytes, end: bytes.len() }
    }

    /// Creates a reader for `bytes`, which start at `offset`.
    #[inline]
    #[must_use]
    pub const fn new_at(bytes: &'a [u8], offset: usize) -> Self {
        Self { rest: bytes, end: offset.wrapping_add(bytes.len()) }
    }

    /// Returns the absolute offset of the next byte.
    #[inline]
    #[must_use]
    pub const fn offset(&self) -> usize {
        self.end.wrapping_sub(self.rest.len())
    }

    /// Returns the number of bytes left.
    #[inline]
    #[must_use]
    pub const fn remaining(&self) -> usize {
        self.rest.len()
    }

    /// Returns true if no bytes are left.
    #[inline]
    #[must_use]
    pub const fn is_empty(&self) -> bool {
        self.rest.is_empty()
    }

    /// Returns the bytes that are left, without reading them.
    #[inline]
    #[must_use]
    pub const fn rest(&self) -> &'a [u8] {
        self.rest
    }

    /// Reads `len` bytes as a slice.
    ///
    /// # Errors
    /// `truncated` if fewer are left.
    #[cfg_attr(not(target_family = "wasm"), inline(always))]
    pub fn take(&mut self, len: usize, at: FieldRef) -> Result<&'a [u8], DecodeError> {
        match self.rest.split_at_checked(len) {
            Some((head, tail)) => {
                self.rest = tail;
                Ok(head)
            }
            None => Err(self.truncated(len, at)),
        }
    }

    /// Reads `N` bytes as an array. Several fields of fixed size then need only one length check.
    ///
    /// # Errors
    /// `truncated` if fewer are left.
    #[cfg_attr(not(target_family = "wasm"), inline(always))]
    pub fn array<const N: usize>(&mut self, at: FieldRef) -> Result<&'a [u8; N], DecodeError> {
        match self.rest.split_first_chunk::<N>() {
            Some((head, tail)) => {
                self.rest = tail;
                Ok(head)
            }
            None => Err(self.truncated(N, at)),
        }
    }

    /// Reads `len` bytes as a new reader, whose offsets remain absolute.
    ///
    /// # Errors
    /// `truncated` if fewer are left.
    #[inline]
    pub fn sub(&mut self, len: usize, at: FieldRef) -> Result<Self, DecodeError> {
        let offset = self.offset();
        Ok(Self::new_at(self.take(len, at)?, offset))
    }

    /// Reads one byte.
    ///
    /// # Errors
    /// `truncated` if none is left.
    #[cfg_attr(not(target_family = "wasm"), inline(always))]
    pub fn u8(&mut self, at: FieldRef) -> Result<u8, DecodeError> {
        self.array::<1>(at).map(|&[byte]| byte)
    }

    /// Reads a big-endian `u16`.
    ///
    /// # Errors
    /// `truncated` if fewer than 2 bytes are left.
    #[cfg_attr(not(target_family = "wasm"), inline(always))]
    pub fn u16(&mut self, at: FieldRef) -> Result<u16, DecodeError> {
        self.array(at).map(|&bytes| u16::from_be_bytes(bytes))
    }

    /// Reads a big-endian `u32`.
    ///
    /// # Errors
    /// `truncated` if fewer than 4 bytes are left.
    #[cfg_attr(not(target_family = "wasm"), inline(always))]
    pub fn u32(&mut self, at: FieldRef) -> Result<u32, DecodeError> {
        self.array(at).map(|&bytes| u32::from_be_bytes(bytes))
    }

    /// Reads a big-endian `u64`.
    ///
    /// # Errors
    /// `truncated` if fewer than 8 bytes are left.
    #[cfg_attr(not(target_family = "wasm"), inline(always))]
    pub fn u64(&mut self, at: FieldRef) -> Result<u64, DecodeError> {
        self.array(at).map(|&bytes| u64::from_be_bytes(bytes))
    }

    /// Checks that no bytes are left.
    ///
    /// # Errors
    /// `trailing` with the number of bytes that are left.
    #[inline]
    pub fn finish(self, at: FieldRef) -> Result<(), DecodeError> {
        if self.rest.is_empty() {
            Ok(())
        } else {
            Err(DecodeError::trailing(self.rest.len(), self.offset(), at))
        }
    }

    /// Creates the error for a value of `needed` bytes.
    // Inlined although it is cold: a call would need the reader's address, and keep the reader out of
    // registers.
    #[inline]
    #[must_use]
    pub fn truncated(&self, needed: usize, at: FieldRef) -> DecodeError {
        DecodeError::truncated(needed, self.rest.len(), self.offset(), at)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{Field, Reason};

    static FIELD: Field = Field::new("test", "Thing", "field");

    #[test]
    fn a_failed_read_does_not_move_the_reader() {
        let mut reader = Reader::new_at(&[1, 2, 3], 10);
        assert_eq!(reader.u8(&FIELD), Ok(1));
        let error = reader.u32(&FIELD).unwrap_err();
        assert_eq!(error.reason(), Reason::Truncated { needed: 4, left: 2 });
        assert_eq!(error.offset(), 11);
        assert_eq!(reader.u16(&FIELD), Ok(0x0203));
        assert!(reader.is_empty());
    }

    #[test]
    fn a_sub_reader_keeps_absolute_offsets() {
        let mut reader = Reader::new_at(&[0, 1, 2, 3, 4], 100);
        reader.u8(&FIELD).unwrap();
        let mut sub = reader.sub(2, &FIELD).unwrap();
        assert_eq!((sub.offset(), reader.offset()), (101, 103));
        assert_eq!(sub.u64(&FIELD).unwrap_err().offset(), 101);
        assert_eq!(reader.finish(&FIELD).unwrap_err().reason(), Reason::Trailing { left: 2 });
    }
}
