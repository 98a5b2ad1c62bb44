//! Lists and maps: items to encode, or the encoded items of a body.

use crate::shape::Shape;
use crate::text::Str;
use crate::wire::{Accepted, Wire, decode_count, encode_length, max_length};
use codec_common::invariant::certain;
use codec_common::{Buffer, DecodeError, EncodeError, FieldRef, FirstError, Reader};
use core::fmt;
use core::marker::PhantomData;

/// A list of `T` that follows its count of `N` bytes.
///
/// To encode a list, create it from a slice, or from a reference to an array. A decoded list borrows the encoded items. They were checked, so iteration cannot fail.
#[derive(Clone, Copy)]
pub struct List<'a, T, const N: usize>(Items<'a, T>);

/// `list16`: a list with a count of 2 bytes.
pub type List16<'a, T> = List<'a, T, 2>;

/// `list32`: a list with a count of 4 bytes.
pub type List32<'a, T> = List<'a, T, 4>;

/// `map`: keys and values, in the order of the wire. A key can occur more than once.
pub type StringMap<'a> = List16<'a, (Str<'a>, Str<'a>)>;

#[derive(Clone, Copy)]
enum Items<'a, T> {
    Decoded(&'a [T]),
    Encoded { count: usize, bytes: &'a [u8], offset: usize, at: FieldRef },
}

impl<'a, T, const N: usize> List<'a, T, N> {
    /// Creates a list to encode.
    #[inline]
    #[must_use]
    pub const fn new(items: &'a [T]) -> Self {
        Self(Items::Decoded(items))
    }

    /// Returns the number of items.
    #[inline]
    #[must_use]
    pub const fn len(&self) -> usize {
        match self.0 {
            Items::Decoded(items) => items.len(),
            Items::Encoded { count, .. } => count,
        }
    }

    /// Returns true if there are no items.
    #[inline]
    #[must_use]
    pub const fn is_empty(&self) -> bool {
        self.len() == 0
    }
}

impl<'a, T: Wire<'a> + Copy + 'a, const N: usize> List<'a, T, N> {
    /// Returns the items, in order.
    #[inline(always)]
    #[must_use]
    pub const fn iter(&self) -> Iter<'a, T> {
        match self.0 {
            Items::Decoded(items) => Iter { items, encoded: None },
            Items::Encoded { count, bytes, offset, at } => {
                Iter { items: &[], encoded: Some(Stream::new(Reader::new_at(bytes, offset), count, at)) }
            }
        }
    }

    /// The list of `count` items that begin at `start` and end at `end`.
    #[inline(always)]
    fn between(count: usize, start: &Reader<'a>, end: &Reader<'a>, at: FieldRef) -> Self {
        let offset = start.offset();
        let len = end.offset().wrapping_sub(offset);
        Self(Items::Encoded { count, bytes: certain(start.rest().get(..len)), offset, at })
    }
}

impl<'a, V: Wire<'a> + Copy + 'a, const N: usize> List<'a, (Str<'a>, V), N> {
    /// Returns the value of `key`; the last one if the key occurs more than once.
    #[must_use]
    pub fn get(&self, key: &str) -> Option<V> {
        self.iter().filter(|(name, _)| name == key).map(|(_, value)| value).last()
    }
}

impl<T, const N: usize> Default for List<'_, T, N> {
    #[inline]
    fn default() -> Self {
        Self::new(&[])
    }
}

impl<'a, T, const N: usize> From<&'a [T]> for List<'a, T, N> {
    #[inline]
    fn from(items: &'a [T]) -> Self {
        Self::new(items)
    }
}

impl<'a, T, const N: usize, const LEN: usize> From<&'a [T; LEN]> for List<'a, T, N> {
    #[inline]
    fn from(items: &'a [T; LEN]) -> Self {
        Self::new(items)
    }
}

impl<'a, T: Wire<'a> + Copy + 'a, const N: usize> IntoIterator for List<'a, T, N> {
    type Item = T;
    type IntoIter = Iter<'a, T>;

    #[inline(always)]
    fn into_iter(self) -> Iter<'a, T> {
        self.iter()
    }
}

impl<'a, T: Wire<'a> + Copy + PartialEq + 'a, const N: usize> PartialEq for List<'a, T, N> {
    fn eq(&self, other: &Self) -> bool {
        self.len() == other.len() && self.iter().eq(other.iter())
    }
}

impl<'a, T: Wire<'a> + Copy + fmt::Debug + 'a, const N: usize> fmt::Debug for List<'a, T, N> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_list().entries(self.iter()).finish()
    }
}

impl<'a, T: Wire<'a> + Copy + 'a, const N: usize> Wire<'a> for List<'a, T, N> {
    const SHAPE: &'static Shape = &Shape::List { prefix: N, item: T::SHAPE };

    #[inline(always)]
    fn decode(reader: &mut Reader<'a>, at: FieldRef) -> Result<Self, DecodeError> {
        let count = decode_count(N, T::MIN_LEN, reader, at)?;
        let start = reader.clone();
        for _ in 0..count {
            T::decode(reader, at)?;
        }
        Ok(Self::between(count, &start, reader, at))
    }

    #[inline(always)]
    fn decode_again(reader: &mut Reader<'a>, at: FieldRef, accepted: Accepted) -> Result<Self, DecodeError> {
        let count = decode_count(N, T::MIN_LEN, reader, at)?;
        let start = reader.clone();
        for _ in 0..count {
            T::decode_again(reader, at, accepted)?;
        }
        Ok(Self::between(count, &start, reader, at))
    }

    #[inline]
    fn measure(&self, errors: &mut FirstError, at: FieldRef) -> usize {
        if self.len() > max_length(N) {
            errors.report(EncodeError::too_many_items(self.len(), max_length(N), at));
        }
        let len = match self.0 {
            Items::Decoded(items) => {
                items.iter().fold(0usize, |len, item| len.saturating_add(item.measure(errors, at)))
            }
            Items::Encoded { bytes, .. } => bytes.len(),
        };
        len.saturating_add(N)
    }

    #[inline]
    fn encode<B: Buffer>(&self, out: &mut B) {
        encode_length(N, self.len(), out);
        match self.0 {
            Items::Decoded(items) => items.iter().for_each(|item| item.encode(out)),
            Items::Encoded { bytes, .. } => out.put(bytes),
        }
    }
}

/// The items of a [`List`].
#[derive(Clone)]
pub struct Iter<'a, T> {
    items: &'a [T],
    encoded: Option<Stream<'a, T>>,
}

impl<T> fmt::Debug for Iter<'_, T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Iter").finish_non_exhaustive()
    }
}

impl<'a, T: Wire<'a> + Copy> Iterator for Iter<'a, T> {
    type Item = T;

    #[inline(always)]
    fn next(&mut self) -> Option<T> {
        match &mut self.encoded {
            Some(stream) => {
                stream.left = stream.left.checked_sub(1)?;
                T::decode_again(&mut stream.reader, stream.at, Accepted(())).ok()
            }
            None => {
                let (first, rest) = self.items.split_first()?;
                self.items = rest;
                Some(*first)
            }
        }
    }

    #[inline]
    fn size_hint(&self) -> (usize, Option<usize>) {
        let left = self.encoded.as_ref().map_or(self.items.len(), |stream| stream.left);
        (left, Some(left))
    }
}

impl<'a, T: Wire<'a> + Copy> ExactSizeIterator for Iter<'a, T> {}

/// The items of a batch, decoded one at a time. See [`Operation::stream`](crate::Operation::stream).
///
/// It ends after the first item that cannot be decoded.
#[derive(Clone)]
pub struct Stream<'a, T> {
    reader: Reader<'a>,
    left: usize,
    at: FieldRef,
    item: PhantomData<fn() -> T>,
}

impl<'a, T> Stream<'a, T> {
    const fn new(reader: Reader<'a>, left: usize, at: FieldRef) -> Self {
        Self { reader, left, at, item: PhantomData }
    }
}

impl<'a, T: Wire<'a>> Stream<'a, T> {
    /// Decodes a count of `prefix` bytes.
    #[inline(always)]
    pub(crate) fn begin(prefix: usize, mut reader: Reader<'a>, at: FieldRef) -> Result<Self, DecodeError> {
        let count = decode_count(prefix, T::MIN_LEN, &mut reader, at)?;
        Ok(Self::new(reader, count, at))
    }
}

impl<'a, T: Wire<'a>> Iterator for Stream<'a, T> {
    type Item = Result<T, DecodeError>;

    #[inline(always)]
    fn next(&mut self) -> Option<Self::Item> {
        self.left = self.left.checked_sub(1)?;
        let item = T::decode(&mut self.reader, self.at);
        if item.is_err() {
            self.left = 0;
        }
        Some(item)
    }

    #[inline]
    fn size_hint(&self) -> (usize, Option<usize>) {
        (usize::from(self.left > 0), Some(self.left))
    }
}

impl<T> fmt::Debug for Stream<'_, T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Stream").field("left", &self.left).finish_non_exhaustive()
    }
}
