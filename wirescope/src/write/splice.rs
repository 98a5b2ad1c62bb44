//! Replaces ranges of a stream whose bytes arrive in pieces, in any order and more than once.
//!
//! The first and the last new byte take the places of the old ones, because a stream can begin with the first, and a frame
//! has the time of its last byte. The bytes between them go with the piece that completes the old range. So a reader waits
//! for the same packets as before, however short the new bytes are.

use std::ops::Range;

/// The replacements in one stream. Offsets are negative for bytes from before the start of a capture.
#[derive(Default)]
pub(super) struct Splice(Vec<Replacement>);

struct Replacement {
    /// The range of the old bytes.
    start: i64,
    end: i64,
    /// Which of the old bytes have arrived, and the number of the others.
    has_arrived: Vec<bool>,
    missing: usize,
    /// The offset of the new bytes in the new stream.
    new_start: i64,
    bytes: Vec<u8>,
}

impl Replacement {
    /// Records the arrival of a piece. Returns true if it has the last missing bytes.
    fn is_completed_by(&mut self, start: i64, end: i64) -> bool {
        let [from, to] = [start, end].map(|at| (at.clamp(self.start, self.end) - self.start) as usize);
        let piece = &mut self.has_arrived[from..to];
        let new = piece.iter().filter(|has_arrived| !**has_arrived).count();
        piece.fill(true);
        self.missing -= new;
        new > 0 && self.missing == 0
    }

    /// Returns the range of the new bytes without the first and the last one.
    fn middle(&self) -> Range<usize> {
        let len = self.bytes.len();
        len.min(1)..len.saturating_sub(1).max(len.min(1))
    }

    /// Returns the range of the new bytes that go with a piece.
    fn share(&mut self, start: i64, end: i64) -> Range<usize> {
        let mut share = self.middle();
        if !self.is_completed_by(start, end) {
            let place = if end < self.end { share.start } else { share.end };
            share = place..place;
        }
        if start <= self.start {
            share.start = 0;
        }
        if end >= self.end {
            share.end = self.bytes.len();
        }
        share
    }
}

impl Splice {
    /// Replaces `len` bytes. Returns false if there are none, or if they do not follow those of the last call.
    pub(super) fn replace(&mut self, start: i64, len: usize, bytes: &[u8]) -> bool {
        if len == 0 || self.0.last().is_some_and(|last| start < last.end) {
            return false;
        }
        let new_start = self.position(start);
        self.0.push(Replacement {
            start,
            end: start + len as i64,
            has_arrived: vec![false; len],
            missing: len,
            new_start,
            bytes: bytes.into(),
        });
        true
    }

    /// Returns the new offset for an old one. Inside a replaced range, that is the offset after its first new byte.
    pub(super) fn position(&self, offset: i64) -> i64 {
        match self.0[..self.0.partition_point(|one| one.start < offset)].last() {
            Some(one) if offset < one.end => one.new_start + one.middle().start as i64,
            Some(one) => one.new_start + one.bytes.len() as i64 + (offset - one.end),
            None => offset,
        }
    }

    /// Returns the new offset and the new bytes of the piece that begins at `start`.
    pub(super) fn apply(&mut self, start: i64, bytes: &[u8]) -> (i64, Vec<u8>) {
        let end = start + bytes.len() as i64;
        let index = |offset: i64| (offset.clamp(start, end) - start) as usize;
        let first = self.0.partition_point(|one| one.end <= start);
        let mut new_start = self.position(start);
        let mut new = Vec::with_capacity(bytes.len());
        let mut copied = 0;
        for one in self.0[first..].iter_mut().take_while(|one| one.start < end) {
            new.extend_from_slice(&bytes[copied..index(one.start)]);
            copied = index(one.end);
            let share = one.share(start, end);
            if one.start < start {
                new_start = one.new_start + share.start as i64;
            }
            new.extend_from_slice(&one.bytes[share]);
        }
        new.extend_from_slice(&bytes[copied..]);
        (new_start, new)
    }

    /// Returns true if all old bytes have arrived.
    pub(super) fn is_applied(&self) -> bool {
        self.0.iter().all(|one| one.missing == 0)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const OLD: &[u8] = b"..abcd..efgh..";
    const NEW: &[u8] = b"..XYZ..0123456..";

    fn splice() -> Splice {
        let mut splice = Splice::default();
        assert!(splice.replace(2, 4, b"XYZ") && splice.replace(8, 4, b"0123456"));
        splice
    }

    #[test]
    fn refuses_ranges_that_overlap() {
        assert!(!splice().replace(11, 1, b""));
    }

    #[test]
    fn the_first_and_the_last_byte_stay_in_their_pieces() {
        let mut splice = splice();
        assert_eq!(splice.apply(7, b".ef"), (6, b".0".to_vec()));
        assert_eq!(splice.apply(11, b"h."), (13, b"6.".to_vec()));
        assert_eq!(splice.apply(10, b"g"), (8, b"12345".to_vec()));
    }

    #[test]
    fn the_new_stream_is_complete_only_with_the_last_old_piece() {
        for start in 0..OLD.len() {
            for end in start + 1..=OLD.len() {
                let mut splice = splice();
                let mut stream = vec![0; NEW.len()];
                // The piece in the middle is late, and the first one is repeated.
                for piece in [0..start, end..OLD.len(), 0..start, start..end] {
                    assert_ne!(stream, NEW, "{start}..{end}");
                    let (offset, bytes) = splice.apply(piece.start as i64, &OLD[piece]);
                    let range = offset as usize..offset as usize + bytes.len();
                    assert_eq!(bytes, NEW[range.clone()], "{start}..{end}");
                    stream[range].copy_from_slice(&bytes);
                }
                assert_eq!(stream, NEW, "{start}..{end}");
                assert!(splice.is_applied());
            }
        }
    }
}
