//! Notices connections that were captured twice, before and after address translation.

use super::packet::Segment;
use std::collections::VecDeque;

/// The number of connections that are remembered. A copy follows its original at once.
const RECENT: usize = 16;

/// The sequence number, the acknowledgement and the checksum of a segment, which translation does not change.
type Fingerprint = (u32, Option<u32>, u32);

/// The first segment with data of each recent connection.
#[derive(Default)]
pub(super) struct Copies(VecDeque<(Fingerprint, u64)>);

impl Copies {
    /// Adds the first segment with data of a connection. Returns the number of a connection that began with the same one.
    pub(super) fn original(&mut self, number: u64, segment: &Segment<'_>) -> Option<u64> {
        let print = (segment.seq, segment.ack, bmq_codec::crc32c(segment.payload));
        // Captures that a program makes up start all connections with the same small number.
        let original =
            self.0.iter().find(|(known, other)| *known == print && *other != number && segment.seq > 2);
        let original = original.map(|(_, other)| *other);
        self.0.truncate(RECENT);
        self.0.push_front((print, number));
        original
    }
}
