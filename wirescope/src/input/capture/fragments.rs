//! Reassembles IP packets from fragments.

use super::packet::{Fragment, FragmentId};
use super::pieces::Pieces;
use crate::time::Time;

/// The maximum number of incomplete packets. If there are more, the oldest one is dropped.
const MAX_OPEN: usize = 64;

/// The maximum length of a packet's payload.
const LONGEST: u64 = 65_535;

/// The maximum distance between the fragments of a packet, in captured packets. A sender that increments its IPv4 id
/// reuses an id after 65,536 packets. This limit is half of that, so an old fragment expires before its id returns.
const MAX_DISTANCE_PACKETS: u64 = 32_768;

/// The maximum time between the fragments of a packet: the 60 seconds for which a receiver of IPv6 waits.
const MAX_DISTANCE_NANOS: u64 = 60_000_000_000;

/// The place of a fragment in the capture.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Arrival {
    /// The number of its packet.
    pub(super) packet: u64,
    pub(super) time: Option<Time>,
}

impl Arrival {
    /// Returns true if two fragments with the same id are close enough to belong to one packet.
    fn is_near(self, other: Self) -> bool {
        let nanos = self.time.zip(other.time).map_or(0, |(time, other)| time.0.abs_diff(other.0));
        self.packet.abs_diff(other.packet) <= MAX_DISTANCE_PACKETS && nanos <= MAX_DISTANCE_NANOS
    }
}

/// Incomplete packets.
#[derive(Debug, Default)]
pub(super) struct Fragments {
    /// The incomplete packets, the oldest first.
    open: Vec<(FragmentId, Open)>,
    /// The number of packets that were dropped.
    lost: u64,
}

#[derive(Debug, Default)]
struct Open {
    pieces: Pieces,
    /// The length of the payload, if the last fragment has arrived.
    end: Option<u64>,
    /// The arrival of the fragment that was captured first.
    first: Arrival,
}

impl Fragments {
    /// Adds a fragment. Returns the payload if the packet is complete.
    pub(super) fn push(&mut self, fragment: &Fragment<'_>, arrival: Arrival) -> Option<Vec<u8>> {
        let (start, end) = (fragment.offset as u64, (fragment.offset + fragment.payload.len()) as u64);
        if end > LONGEST {
            self.lost += 1;
            return None;
        }
        // A packet that is too far away stays open, because it may come from an interface with another clock.
        // If two packets are near, the later one is the likelier.
        let known =
            self.open.iter().rposition(|(id, open)| *id == fragment.id && open.first.is_near(arrival));
        let index = known.unwrap_or_else(|| {
            if self.open.len() >= MAX_OPEN {
                self.open.remove(0);
                self.lost += 1;
            }
            self.open.push((fragment.id, Open { first: arrival, ..Open::default() }));
            self.open.len() - 1
        });
        let (_, open) = self.open.get_mut(index)?;
        open.pieces.insert(start, fragment.payload, None, 0);
        if !fragment.more {
            open.end = Some(end);
        }
        let whole = open.end.filter(|end| open.pieces.reach() >= *end)?;
        let mut pieces = self.open.remove(index).1.pieces;
        let mut payload = Vec::new();
        while let Some(piece) = pieces.take(payload.len() as u64) {
            payload.extend(piece.bytes);
        }
        payload.truncate(usize::try_from(whole).unwrap_or(usize::MAX));
        Some(payload)
    }

    /// Returns the number of packets that stayed incomplete.
    pub(super) fn lost(&self) -> u64 {
        self.lost + self.open.len() as u64
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::net::{IpAddr, Ipv6Addr};

    const NOW: Arrival = Arrival { packet: 0, time: None };

    fn fragment(id: u32, offset: usize, more: bool, payload: &[u8]) -> Fragment<'_> {
        let address = IpAddr::V6(Ipv6Addr::LOCALHOST);
        Fragment { id: (address, address, id, 6), offset, more, payload }
    }

    #[test]
    fn returns_a_packet_when_its_last_fragment_arrives() {
        let mut fragments = Fragments::default();
        assert_eq!(fragments.push(&fragment(1, 16, false, b"end"), NOW), None);
        assert_eq!(fragments.push(&fragment(1, 0, true, b"01234567"), NOW), None);
        // A fragment of another packet.
        assert_eq!(fragments.push(&fragment(2, 8, true, b"xxxxxxxx"), NOW), None);
        assert_eq!(fragments.push(&fragment(1, 0, true, b"yyyyyyyy"), NOW), None);
        assert_eq!(
            fragments.push(&fragment(1, 8, true, b"89abcdef"), NOW),
            Some(b"0123456789abcdefend".to_vec())
        );
        assert_eq!(fragments.lost(), 1);
    }

    #[test]
    fn drops_the_oldest_incomplete_packet() {
        let mut fragments = Fragments::default();
        for id in 0..1000 {
            assert_eq!(fragments.push(&fragment(id, 0, true, b"01234567"), NOW), None);
        }
        assert_eq!((fragments.open.len(), fragments.lost()), (MAX_OPEN, 1000));
        assert_eq!(fragments.push(&fragment(0, 65_528, false, b"01234567"), NOW), None);
        assert_eq!(fragments.lost(), 1001);
        assert_eq!(fragments.push(&fragment(999, 8, false, b""), NOW), Some(b"01234567".to_vec()));
    }
}
