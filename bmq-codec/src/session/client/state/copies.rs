//! The memory for messages that outlive the receive buffer.

use alloc::collections::VecDeque;
use bytes::{Bytes, BytesMut};
use codec_common::Secret;

/// The blocks of the most recent copies, oldest first. A block is used again when its copy was dropped.
///
/// An allocator returns a batch of freed messages to the system, and each page of the next batch then costs a
/// fault. Slices of the receive buffer would need no copy, but one message would keep its whole event alive, and
/// the official broker fills events to 1 MiB.
#[derive(Debug, Default)]
pub(crate) struct Copies {
    blocks: VecDeque<Block>,
    bytes: usize,
}

#[derive(Debug)]
struct Block {
    /// The empty part after the copy.
    rest: Secret<BytesMut>,
    capacity: usize,
}

impl Block {
    /// Returns the memory of the block, with that for managing it.
    const fn size(&self) -> usize {
        self.capacity.saturating_add(128)
    }
}

impl Copies {
    /// Copies bytes, and keeps blocks of at most `kept` bytes in all.
    #[inline]
    pub(crate) fn copy(&mut self, bytes: &[u8], kept: usize) -> Bytes {
        let len = bytes.len();
        // A short message must not keep the memory of a long one alive.
        let fitting = self.reclaim().filter(|block| (len..=len.saturating_mul(2)).contains(&block.capacity));
        let mut block =
            fitting.unwrap_or_else(|| Block { rest: Secret(BytesMut::with_capacity(len)), capacity: len });
        block.rest.0.extend_from_slice(bytes);
        let copy = block.rest.0.split().freeze();
        self.bytes = self.bytes.saturating_add(block.size());
        self.blocks.push_back(block);
        while self.bytes > kept && self.remove().is_some() {}
        copy
    }

    /// Drops all blocks.
    #[inline]
    pub(crate) fn release(&mut self) {
        if !self.blocks.is_empty() {
            *self = Self::default();
        }
    }

    /// Removes the oldest block if its copy was dropped.
    #[inline]
    fn reclaim(&mut self) -> Option<Block> {
        let oldest = self.blocks.front_mut()?;
        if oldest.rest.0.try_reclaim(oldest.capacity) { self.remove() } else { None }
    }

    #[inline]
    fn remove(&mut self) -> Option<Block> {
        self.blocks.pop_front().inspect(|block| self.bytes = self.bytes.saturating_sub(block.size()))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn reuses_only_a_dropped_copy_of_a_similar_length() {
        let mut copies = Copies::default();
        let first = copies.copy(&[1; 1000], usize::MAX);
        let address = first.as_ptr();
        let second = copies.copy(&[2; 1000], usize::MAX);
        assert_eq!((&*first, &*second), (&[1; 1000][..], &[2; 1000][..]));
        drop((first, second));
        let similar = copies.copy(&[3; 500], usize::MAX);
        assert_eq!((similar.as_ptr(), &*similar), (address, &[3; 500][..]));
        assert_eq!(copies.copy(&[4; 499], usize::MAX), [4; 499][..]);
        assert!(copies.blocks.iter().map(|block| block.capacity).eq([1000, 499]));
    }

    #[test]
    fn forgets_the_oldest_blocks_beyond_its_limit() {
        let mut copies = Copies::default();
        let held = [0; 100].map(|_| copies.copy(&[1; 872], 5000));
        assert_eq!((copies.blocks.len(), copies.bytes), (5, 5000));
        assert!(held[0].is_unique());
    }
}
