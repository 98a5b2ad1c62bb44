//! Collects data that arrives out of order.

use crate::time::Time;
use std::collections::VecDeque;

/// The cost of a piece in addition to its bytes. It is more than the memory used, so that the limit on memory also limits the
/// number of pieces, and the work of inserting one.
pub(super) const OVERHEAD: usize = 1024;

/// Bytes whose predecessors are missing.
#[derive(Debug)]
pub(super) struct Piece {
    pub(super) bytes: Vec<u8>,
    pub(super) time: Option<Time>,
    /// The number of packets when it arrived.
    pub(super) packet: u64,
}

/// Pieces that do not overlap. If new data overlaps an existing piece, the existing one is kept.
#[derive(Debug, Default)]
pub(super) struct Pieces {
    /// The pieces by offset. Most are added at the end and removed at the start.
    pieces: VecDeque<(u64, Piece)>,
    cost: usize,
}

impl Pieces {
    /// Returns the approximate memory used.
    pub(super) const fn cost(&self) -> usize {
        self.cost
    }

    /// Returns the offset of the first piece, and the number of packets when it arrived.
    pub(super) fn first(&self) -> Option<(u64, u64)> {
        self.pieces.front().map(|(offset, piece)| (*offset, piece.packet))
    }

    /// Returns how many bytes from offset 0 on are present without a gap.
    pub(super) fn reach(&self) -> u64 {
        let mut reach = 0;
        for (offset, piece) in &self.pieces {
            if *offset > reach {
                break;
            }
            reach = offset + piece.bytes.len() as u64;
        }
        reach
    }

    /// Adds bytes at `offset`, except those that are already present.
    pub(super) fn insert(&mut self, offset: u64, bytes: &[u8], time: Option<Time>, packet: u64) {
        let end = offset + bytes.len() as u64;
        let mut at = offset;
        while at < end {
            let place = self.pieces.partition_point(|(start, _)| *start <= at);
            let before = place.checked_sub(1).and_then(|before| self.pieces.get(before));
            let covered = before.map_or(0, |(start, piece)| start + piece.bytes.len() as u64);
            if covered > at {
                at = covered;
                continue;
            }
            let stop = self.pieces.get(place).map_or(end, |(start, _)| end.min(*start));
            let (from, to) = (index(at - offset), index(stop - offset));
            let bytes = bytes.get(from..to).unwrap_or_default().to_vec();
            self.cost += bytes.len() + OVERHEAD;
            self.pieces.insert(place, (at, Piece { bytes, time, packet }));
            at = stop;
        }
    }

    /// Removes and returns the first piece, without its bytes before `next`. Returns `None` if there is a gap before
    /// it.
    pub(super) fn take(&mut self, next: u64) -> Option<Piece> {
        loop {
            self.pieces.front().filter(|(offset, _)| *offset <= next)?;
            let (offset, mut piece) = self.pieces.pop_front()?;
            self.cost -= piece.bytes.len() + OVERHEAD;
            let known = index(next - offset);
            if known < piece.bytes.len() {
                piece.bytes.drain(..known);
                return Some(piece);
            }
        }
    }
}

fn index(offset: u64) -> usize {
    usize::try_from(offset).unwrap_or(usize::MAX)
}
