//! Compares TCP segments that have the same addresses and ports, by their sequence numbers.

use crate::input::capture::packet::Segment;

/// The largest distance in bytes between neighbours in a run. A capture can lose this much, but both numbers of a new
/// connection are rarely this close to the old ones.
const MAX_GAP_BYTES: u32 = 1 << 24;

/// The largest distance in bytes if one of the neighbours has no acknowledgement. A single number is close by chance
/// more often, so it must be closer.
const MAX_GAP_BYTES_WITHOUT_ACK: u32 = 1 << 16;

/// The place of a segment in its connection.
#[derive(Clone, Copy)]
pub(super) struct Position {
    /// The number of its packet. The packets of all files are numbered in the order of their times.
    pub(super) packet: u64,
    /// The number of the first packet of its [run](super::overlap).
    pub(super) run: u64,
    pub(super) file: usize,
    /// The direction: true if the sender has the lower address and port.
    pub(super) is_from_lower: bool,
    is_syn: bool,
    seq: u32,
    pub(super) ack: Option<u32>,
    /// The number of sequence numbers that it takes, which is 0 for a mere acknowledgement.
    pub(super) length: u32,
}

impl Position {
    /// Returns the position of a segment, in a run of its own.
    pub(super) fn new(packet: u64, file: usize, segment: &Segment<'_>) -> Self {
        Self {
            packet,
            run: packet,
            file,
            is_from_lower: segment.from < segment.to,
            is_syn: segment.syn,
            seq: segment.seq,
            ack: segment.ack,
            length: (segment.payload.len() + segment.cut) as u32 + u32::from(segment.syn || segment.fin),
        }
    }

    /// Returns true if it is the next segment after another one.
    pub(super) fn continues(&self, other: &Self) -> bool {
        self.is_from_lower == other.is_from_lower && self.seq == other.seq.wrapping_add(other.length)
    }

    /// Returns by how many bytes its sequence number and its acknowledgement are ahead of another segment.
    pub(super) fn after(&self, other: &Self) -> [Option<i32>; 2] {
        let mut others = [Some(other.seq), other.ack];
        if self.is_from_lower != other.is_from_lower {
            others.reverse();
        }
        let distance = |own: Option<u32>, other: Option<u32>| Some(own?.wrapping_sub(other?).cast_signed());
        [distance(Some(self.seq), others[0]), distance(self.ack, others[1])]
    }

    /// Returns true if it belongs to the run of the previous segment of its file.
    pub(super) fn joins(&self, previous: &Self) -> bool {
        let [seq_gap, ack_gap] = self.after(previous).map(|distance| distance.map(i32::unsigned_abs));
        let max_gap = if self.is_syn {
            // A SYN starts a new connection, unless it is repeated or answers a SYN, which takes one sequence number.
            1
        } else if seq_gap.is_some() && ack_gap.is_some() {
            MAX_GAP_BYTES
        } else {
            MAX_GAP_BYTES_WITHOUT_ACK
        };
        seq_gap.max(ack_gap).is_some_and(|gap| gap <= max_gap)
    }

    /// Returns true if it starts within the bytes from `first` to `last`, or directly after them.
    pub(super) fn touches(&self, first: &Self, last: &Self) -> bool {
        first.precedes(self) && self.after(last)[0] <= Some(last.length.cast_signed())
    }

    /// Returns true if it was sent before another segment, or is the same one.
    pub(super) fn precedes(&self, other: &Self) -> bool {
        match self.after(other) {
            // Bytes at the same number are either a copy of the other segment, or were sent after it.
            [Some(0), _] if self.length > 0 => other.length > 0 && self.is_from_lower == other.is_from_lower,
            // Mere acknowledgements keep their sequence number, so only the other number orders them.
            [Some(0), ack] => ack <= Some(0),
            [seq, _] => seq.is_some_and(|seq| seq < 0),
        }
    }
}
