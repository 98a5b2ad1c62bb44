//! Buffers that encoders write to: a slice, a `Vec`, a `BytesMut`.

use crate::invariant::certain;
use core::fmt;

/// A growing output. Encoders append to it, and patch lengths and checksums afterwards.
pub trait Buffer {
    /// Appends `bytes`.
    fn put(&mut self, bytes: &[u8]);

    /// Appends an array.
    #[inline]
    fn put_array<const N: usize>(&mut self, bytes: [u8; N]) {
        self.put(&bytes);
    }

    /// Returns the bytes written so far.
    fn written(&self) -> &[u8];

    /// Returns the bytes written so far, to change lengths and checksums.
    fn written_mut(&mut self) -> &mut [u8];

    /// Reserves space for `additional` more bytes.
    ///
    /// # Errors
    /// If the buffer cannot grow that far: the number of bytes that still fit.
    ///
    /// # Panics
    /// A `Vec` or `BytesMut` returns no error. If it cannot grow, it panics or aborts, as its own `reserve` does.
    fn reserve(&mut self, additional: usize) -> Result<(), usize>;

    /// Removes all bytes after the first `len`.
    fn truncate(&mut self, len: usize);
}

/// A buffer in a slice. Bytes that do not fit are dropped; encoders call [`reserve`](Buffer::reserve) first.
///
/// ```
/// use codec_common::{Buffer, SliceBuffer};
/// let mut space = [0; 4];
/// let mut buffer = SliceBuffer::new(&mut space);
/// buffer.put(b"abc");
/// assert_eq!(buffer.reserve(2), Err(1));
/// assert_eq!(buffer.written(), b"abc");
/// ```
pub struct SliceBuffer<'w> {
    slice: &'w mut [u8],
    len: usize,
}

// The slice may contain a payload or a secret.
impl fmt::Debug for SliceBuffer<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "SliceBuffer({} of {} bytes)", self.len, self.slice.len())
    }
}

impl<'w> SliceBuffer<'w> {
    /// Creates an empty buffer with the capacity of `slice`.
    #[must_use]
    pub const fn new(slice: &'w mut [u8]) -> Self {
        Self { slice, len: 0 }
    }

    /// Returns the written part of the slice.
    #[must_use]
    pub fn into_written(self) -> &'w mut [u8] {
        certain(self.slice.get_mut(..self.len))
    }
}

impl Buffer for SliceBuffer<'_> {
    #[inline(always)]
    fn put(&mut self, bytes: &[u8]) {
        let end = self.len.saturating_add(bytes.len());
        if let Some(slot) = self.slice.get_mut(self.len..end) {
            copy(slot, bytes);
            self.len = end;
        }
    }

    #[inline(always)]
    fn put_array<const N: usize>(&mut self, bytes: [u8; N]) {
        if let Some(slot) = self.slice.get_mut(self.len..).and_then(<[u8]>::first_chunk_mut::<N>) {
            *slot = bytes;
            self.len = self.len.saturating_add(N);
        }
    }

    #[inline]
    fn written(&self) -> &[u8] {
        certain(self.slice.get(..self.len))
    }

    #[inline]
    fn written_mut(&mut self) -> &mut [u8] {
        certain(self.slice.get_mut(..self.len))
    }

    #[inline]
    fn reserve(&mut self, additional: usize) -> Result<(), usize> {
        let room = self.slice.len().saturating_sub(self.len);
        if additional > room { Err(room) } else { Ok(()) }
    }

    #[inline]
    fn truncate(&mut self, len: usize) {
        self.len = self.len.min(len);
    }
}

/// Copies `from` to `to`, which has the same length.
///
/// Most texts are so short that a call of `memcpy` would take longer than the copy itself. Up to 32 bytes are
/// copied as two words that may overlap.
#[inline(always)]
fn copy(to: &mut [u8], from: &[u8]) {
    match from.len() {
        // The other cases would take 3 KB of flash.
        _ if crate::IS_MICROCONTROLLER => copy_long(to, from),
        16..=32 => overlapping::<16>(to, from),
        8..16 => overlapping::<8>(to, from),
        4..8 => overlapping::<4>(to, from),
        2..4 => overlapping::<2>(to, from),
        1 => overlapping::<1>(to, from),
        _ => copy_long(to, from),
    }
}

/// Copies the first and the last `N` bytes.
#[inline(always)]
fn overlapping<const N: usize>(to: &mut [u8], from: &[u8]) {
    if let (Some(first), Some(last)) = (from.first_chunk::<N>(), from.last_chunk::<N>()) {
        if let Some(head) = to.first_chunk_mut() {
            *head = *first;
        }
        if let Some(tail) = to.last_chunk_mut() {
            *tail = *last;
        }
    }
}

// Not inlined, so that the compiler sees the comparison and never adds a panic.
#[inline(never)]
fn copy_long(to: &mut [u8], from: &[u8]) {
    if to.len() == from.len() {
        to.copy_from_slice(from);
    }
}

impl<B: Buffer> Buffer for &mut B {
    #[inline(always)]
    fn put(&mut self, bytes: &[u8]) {
        (**self).put(bytes);
    }

    #[inline(always)]
    fn put_array<const N: usize>(&mut self, bytes: [u8; N]) {
        (**self).put_array(bytes);
    }

    #[inline]
    fn written(&self) -> &[u8] {
        (**self).written()
    }

    #[inline]
    fn written_mut(&mut self) -> &mut [u8] {
        (**self).written_mut()
    }

    #[inline]
    fn reserve(&mut self, additional: usize) -> Result<(), usize> {
        (**self).reserve(additional)
    }

    #[inline]
    fn truncate(&mut self, len: usize) {
        (**self).truncate(len);
    }
}

#[cfg(feature = "alloc")]
mod growing {
    use super::Buffer;
    use alloc::vec::Vec;
    use bytes::BytesMut;

    /// The longest copy for which glibc does not use `rep movsb`.
    const PIECE_BYTES: usize = 2048;

    /// Appends many bytes.
    ///
    /// On AMD processors, `rep movsb` takes 15 times as long if the target is slightly after the source in its page.
    /// That is common, because large allocations start at the same offset, and headers differ in length.
    #[inline(never)]
    fn put_long<B: Buffer>(buffer: &mut B, bytes: &[u8], extend: impl Fn(&mut B, &[u8])) {
        let _ = buffer.reserve(bytes.len());
        let distance = buffer.written().as_ptr_range().end.addr().wrapping_sub(bytes.as_ptr().addr());
        let piece = if distance % 4096 < 64 { PIECE_BYTES } else { usize::MAX };
        bytes.chunks(piece).for_each(|piece| extend(buffer, piece));
    }

    macro_rules! growing {
        ($($type:ty)*) => {$(
            impl Buffer for $type {
                #[inline(always)]
                fn put(&mut self, bytes: &[u8]) {
                    if cfg!(target_arch = "x86_64") && bytes.len() > PIECE_BYTES {
                        put_long(self, bytes, Self::extend_from_slice);
                    } else {
                        self.extend_from_slice(bytes);
                    }
                }

                #[inline]
                fn written(&self) -> &[u8] {
                    self
                }

                #[inline]
                fn written_mut(&mut self) -> &mut [u8] {
                    self
                }

                #[inline]
                fn reserve(&mut self, additional: usize) -> Result<(), usize> {
                    <$type>::reserve(self, additional);
                    Ok(())
                }

                #[inline]
                fn truncate(&mut self, len: usize) {
                    <$type>::truncate(self, len);
                }
            }
        )*};
    }

    growing! { Vec<u8> BytesMut }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn fill(mut buffer: impl Buffer) {
        buffer.put(&[1, 2, 3]);
        buffer.put_array([4, 5]);
        buffer.written_mut()[0] = 9;
        assert_eq!(buffer.written(), [9, 2, 3, 4, 5]);
        buffer.truncate(2);
        assert_eq!(buffer.written(), [9, 2]);
    }

    #[test]
    fn every_buffer_appends_patches_and_truncates() {
        fill(SliceBuffer::new(&mut [0; 5]));
        #[cfg(feature = "alloc")]
        {
            fill(alloc::vec::Vec::new());
            fill(bytes::BytesMut::new());
        }
    }

    #[test]
    fn a_slice_accepts_no_more_than_its_length() {
        let mut space = [0; 4];
        let mut buffer = SliceBuffer::new(&mut space);
        buffer.put(&[1, 2, 3]);
        assert_eq!((buffer.reserve(1), buffer.reserve(2)), (Ok(()), Err(1)));
        buffer.put(&[4, 5]);
        assert_eq!(buffer.into_written(), [1, 2, 3]);
    }

    #[test]
    fn debug_shows_only_lengths() {
        let mut space = *b"secret..";
        let mut buffer = SliceBuffer::new(&mut space);
        buffer.put(b"secret");
        assert_eq!(std::format!("{buffer:?}"), "SliceBuffer(6 of 8 bytes)");
    }

    #[test]
    fn copies_exactly_the_given_bytes() {
        let from: [u8; 80] = core::array::from_fn(|index| u8::try_from(index + 1).unwrap());
        for len in 0..=from.len() {
            let mut out = [0; 81];
            SliceBuffer::new(&mut out).put(&from[..len]);
            assert_eq!((&out[..len], &out[len..]), (&from[..len], &[0; 81][len..]));
        }
    }
}
