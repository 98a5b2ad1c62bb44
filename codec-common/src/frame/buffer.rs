//! The receive buffer of a decoder.

use crate::invariant::certain;
use alloc::vec::Vec;

/// The largest memory to keep when the buffer is empty: enough for reads of 64 KiB that end inside a frame.
const KEPT: usize = 128 * 1024;

/// The largest memory to keep for a few bytes: enough for a session's longest read after a partial frame.
const KEPT_IN_USE: usize = 512 * 1024;

/// The longest frame for which memory is kept before its bytes arrive.
const EXPECTED: usize = 2 << 20;

/// A queue of bytes. They are stored at `head..filled`; the memory is initialised only once.
///
/// Removing bytes only moves `head`. Bytes are moved to the front when space runs out: each at most a
/// constant number of times on average.
pub(super) struct Buffer {
    memory: Vec<u8>,
    head: usize,
    filled: usize,
    /// The number of bytes for which memory is kept, although they have not arrived.
    pub(super) expected: usize,
    /// The number of bytes that were written or moved, including those for growth.
    #[cfg(test)]
    pub(super) copied: usize,
}

impl Buffer {
    pub(super) const fn new() -> Self {
        Self {
            memory: Vec::new(),
            head: 0,
            filled: 0,
            expected: 0,
            #[cfg(test)]
            copied: 0,
        }
    }

    #[inline]
    pub(super) const fn len(&self) -> usize {
        self.filled.wrapping_sub(self.head)
    }

    #[inline]
    pub(super) const fn is_empty(&self) -> bool {
        self.head == self.filled
    }

    #[inline]
    pub(super) fn bytes(&self) -> &[u8] {
        certain(self.memory.get(self.head..self.filled))
    }

    /// Removes and returns the first `len` bytes, which must exist.
    #[inline]
    pub(super) fn take(&mut self, len: usize) -> &[u8] {
        let start = self.head;
        self.head = start.saturating_add(len).min(self.filled);
        certain(self.memory.get(start..self.head))
    }

    /// Removes all bytes but keeps the memory.
    #[inline]
    pub(super) const fn clear(&mut self) {
        self.head = 0;
        self.filled = 0;
    }

    /// Returns space for the next `len` bytes. Call [`fill`](Self::fill) after writing to it.
    ///
    /// `frame_len` is the length of the first frame. If the new bytes may include other frames, it can be any
    /// smaller number.
    #[inline]
    pub(super) fn space(&mut self, len: usize, frame_len: usize) -> &mut [u8] {
        if self.is_empty() {
            self.clear();
        }
        if self.memory.len().wrapping_sub(self.filled) < len {
            self.make_room(len, frame_len);
        }
        self.memory.get_mut(self.filled..).and_then(|free| free.get_mut(..len)).unwrap_or_default()
    }

    /// Returns the longest space that needs no new memory.
    pub(super) const fn room(&self) -> usize {
        self.memory.len().wrapping_sub(if self.head >= self.len() { self.len() } else { self.filled })
    }

    /// Adds the first `len` bytes of the space, limited to the size of the memory.
    #[inline]
    pub(super) fn fill(&mut self, len: usize) {
        self.filled = self.filled.saturating_add(len).min(self.memory.len());
    }

    /// Appends `bytes`. For `frame_len` see [`space`](Self::space).
    #[inline]
    pub(super) fn append(&mut self, bytes: &[u8], frame_len: usize) {
        let space = self.space(bytes.len(), frame_len);
        // Always true. With this comparison the compiler can prove that the copy does not panic.
        if space.len() == bytes.len() {
            space.copy_from_slice(bytes);
            self.fill(bytes.len());
            self.count(bytes.len());
        }
    }

    /// Releases a large memory if little of it is in use. `frame_len` is the length of the incomplete frame.
    #[inline]
    pub(super) fn release(&mut self, frame_len: usize) {
        let kept = if self.is_empty() { KEPT } else { KEPT_IN_USE };
        // In a stream of long frames, the next one would only allocate the same memory again.
        if self.memory.len() > kept
            && self.len().max(frame_len.min(EXPECTED)).max(self.expected) < self.memory.len() / 4
        {
            self.shrink();
        }
    }

    #[cold]
    fn shrink(&mut self) {
        self.memory = self.bytes().to_vec();
        self.head = 0;
        self.filled = self.memory.len();
        self.count(self.filled);
    }

    #[cfg(test)]
    pub(super) fn capacity(&self) -> usize {
        self.memory.capacity()
    }

    #[cold]
    #[inline(never)]
    fn make_room(&mut self, len: usize, frame_len: usize) {
        // This moves at most as many bytes as were removed since the last move, so each byte moves once on
        // average.
        if self.head >= self.len() {
            self.move_to_front();
        }
        let needed = self.filled.saturating_add(len);
        let now = self.memory.len();
        if now < needed {
            // Doubling keeps the cost of growth constant for each byte. An incomplete frame needs no memory
            // beyond its end, except for the rest of the read that completes it.
            let doubled = now.saturating_mul(2);
            let end = self.head.saturating_add(frame_len);
            let target = if needed <= end {
                doubled.min(end).max(needed)
            } else if self.filled < end && frame_len > len {
                end.saturating_add(len)
            } else {
                doubled.max(needed)
            };
            self.memory.reserve_exact(target.wrapping_sub(now));
            self.memory.resize(target, 0);
            self.count(target);
        }
    }

    fn move_to_front(&mut self) {
        let (kept, len) = (self.head..self.filled, self.len());
        if self.head > 0 && kept.end <= self.memory.len() {
            self.memory.copy_within(kept, 0);
            self.head = 0;
            self.filled = len;
            self.count(len);
        }
    }

    #[cfg(test)]
    const fn count(&mut self, bytes: usize) {
        self.copied = self.copied.saturating_add(bytes);
    }

    #[cfg(not(test))]
    #[inline]
    const fn count(&mut self, _: usize) {}
}
