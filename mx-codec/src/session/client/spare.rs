//! The memory of long commands, which a busy client uses again.

use alloc::vec::Vec;
use core::mem;

use codec_common::Secret;
use codec_common::session::Guard;

/// The length from which a frame costs page faults, so that its memory is worth keeping.
pub(super) const LONG_BYTES: usize = 8 * 1024;

/// Empty buffers of commands that have started, sorted by capacity.
#[derive(Debug, Default)]
pub(super) struct Spare {
    buffers: Vec<Secret<Vec<u8>>>,
    capacity: usize,
}

impl Spare {
    /// Returns the largest buffer, because the length of the next frame is not known yet.
    #[inline]
    pub(super) fn take(&mut self) -> Vec<u8> {
        let Secret(buffer) = self.buffers.pop().unwrap_or_default();
        self.capacity = self.capacity.saturating_sub(buffer.capacity());
        buffer
    }

    /// Moves a short frame out of a long buffer, which the limit on stored bytes would not count.
    #[inline]
    pub(super) fn fit(&mut self, frame: &mut Vec<u8>) {
        if frame.capacity() >= LONG_BYTES && frame.capacity() / 4 > frame.len() {
            let mut fitting = self.take_fitting(frame.len()).unwrap_or_default();
            fitting.extend_from_slice(frame);
            self.push(mem::replace(frame, fitting));
        }
    }

    fn take_fitting(&mut self, len: usize) -> Option<Vec<u8>> {
        let index = self.buffers.partition_point(|buffer| buffer.0.capacity() < len);
        if self.buffers.get(index)?.0.capacity() / 4 > len {
            return None;
        }
        let Secret(buffer) = self.buffers.remove(index);
        self.capacity = self.capacity.saturating_sub(buffer.capacity());
        Some(buffer)
    }

    /// Keeps the buffer of a long frame, unless recent commands needed less memory.
    #[inline]
    pub(super) fn keep(&mut self, frame: Vec<u8>, guard: &Guard) {
        if frame.capacity() >= LONG_BYTES && self.capacity / 4 < guard.buffers.expected_output() {
            self.push(frame);
        }
    }

    /// Drops all buffers if the connection is not busy any more.
    #[inline]
    pub(super) fn release(&mut self, guard: &Guard) {
        if self.capacity > 0 && guard.buffers.expected_output() == 0 {
            *self = Self::default();
        }
    }

    fn push(&mut self, mut buffer: Vec<u8>) {
        buffer.clear();
        self.capacity = self.capacity.saturating_add(buffer.capacity());
        let index = self.buffers.partition_point(|other| other.0.capacity() <= buffer.capacity());
        self.buffers.insert(index, Secret(buffer));
    }
}
