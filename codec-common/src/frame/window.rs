//! The received bytes of a [`FixedDecoder`](super::FixedDecoder), in the caller's memory.

use core::cell::Cell;

use crate::invariant::certain;

/// A queue of bytes in memory of a fixed size. They are always contiguous, so that a frame can be borrowed.
pub(super) struct Window<B> {
    memory: B,
    /// The stored bytes are at `start..end`.
    start: usize,
    end: usize,
}

impl<B: AsRef<[u8]> + AsMut<[u8]>> Window<B> {
    pub(super) const fn new(memory: B) -> Self {
        Self { memory, start: 0, end: 0 }
    }

    pub(super) fn capacity(&self) -> usize {
        self.memory.as_ref().len()
    }

    /// Returns the stored bytes.
    pub(super) fn bytes(&self) -> &[u8] {
        certain(self.memory.as_ref().get(self.start..self.end))
    }

    /// Moves the stored bytes to the front, and returns the memory after them.
    pub(super) fn space(&mut self) -> &mut [u8] {
        let memory = self.memory.as_mut();
        if self.start > 0 {
            // `copy_within` would link a panic.
            let cells = Cell::from_mut(memory).as_slice_of_cells();
            let stored = certain(cells.get(self.start..self.end));
            for (to, from) in cells.iter().zip(stored) {
                to.set(from.get());
            }
            self.start = 0;
            self.end = stored.len();
        }
        certain(memory.get_mut(self.end..))
    }

    /// Moves as many bytes as fit from the front of `chunk` to the [`space`](Self::space), and returns their number.
    pub(super) fn copy_from(&mut self, chunk: &mut &[u8]) -> usize {
        let space = self.space();
        let len = space.len().min(chunk.len());
        // `copy_from_slice` would link a panic.
        for (to, from) in space.iter_mut().zip(*chunk) {
            *to = *from;
        }
        *chunk = certain(chunk.get(len..));
        len
    }

    /// Adds up to `len` bytes of the [`space`](Self::space) to the stored ones.
    pub(super) fn fill(&mut self, len: usize) {
        self.end = self.end.saturating_add(len).min(self.capacity());
    }

    /// Removes up to `len` bytes from the front, and returns them.
    pub(super) fn take(&mut self, len: usize) -> &[u8] {
        let start = self.start;
        self.start = start.saturating_add(len).min(self.end);
        certain(self.memory.as_ref().get(start..self.start))
    }

    pub(super) const fn clear(&mut self) {
        self.start = 0;
        self.end = 0;
    }
}
