//! Tells connections apart that have the same addresses and ports at the same time, in different VLANs, or networks of VXLAN
//! or Geneve.
//!
//! The network alone cannot decide: a router passes the same packet through two VLANs, and each direction can have its
//! own. So the sequence numbers decide first, and packets that pass through two networks count once.

use super::link::Network;
use super::packet::Segment;
use super::seen::Seen;
use super::tracker::Ends;
use std::net::{IpAddr, SocketAddr, SocketAddrV6};

/// The maximum number of connections with the same ends. It bounds the time for each packet.
const MAX_ALIKE: u32 = 64;

/// The largest jump of the sequence numbers at which a segment still fits a connection.
const NEAR_BYTES: i64 = 1 << 24;

#[derive(Default)]
pub(super) struct Networks {
    first: Option<Network>,
    /// The most connections that have had the same ends, or 0 while all packets are from one network.
    alike: u32,
}

impl Networks {
    /// Returns the key of a segment's connection. `open` returns an open connection, with the network of its first packet.
    pub(super) fn key<'t>(
        &mut self,
        segment: &Segment<'_>,
        network: Network,
        open: impl Fn(&Ends) -> Option<(&'t Seen, Network)>,
    ) -> Ends {
        let ends = segment.ends();
        if *self.first.get_or_insert(network) == network && self.alike == 0 {
            return ends;
        }
        self.alike = self.alike.max(1);
        let fits = |key: Ends| {
            let (seen, first) = open(&key)?;
            let fit = (seen.distance(segment) <= NEAR_BYTES, first == network);
            (fit != (false, false)).then_some((fit, key))
        };
        if let Some((_, key)) = (0..self.alike).filter_map(|place| fits(nth(ends, place))).max() {
            return key;
        }
        let free = (0..MAX_ALIKE).find(|place| open(&nth(ends, *place)).is_none()).unwrap_or(0);
        self.alike = self.alike.max(free + 1);
        nth(ends, free)
    }
}

/// Returns the key of one of the connections with these ends. All but the first have their place as the zone of an address.
fn nth(ends @ (lower, higher): Ends, place: u32) -> Ends {
    let address = match lower.ip() {
        _ if place == 0 => return ends,
        IpAddr::V4(address) => address.to_ipv6_mapped(),
        IpAddr::V6(address) => address,
    };
    (SocketAddr::V6(SocketAddrV6::new(address, lower.port(), 0, place)), higher)
}
