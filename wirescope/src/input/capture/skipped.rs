//! Names and counts the packets in which no TCP segment was found. They may still contain one, in a tunnel that is
//! not supported, so the note says what was found.

use std::fmt;

/// The maximum number of kinds in the note.
const NAMED: usize = 8;

/// The UDP port of TZSP, with which routers mirror their traffic.
const TZSP: u16 = 37008;

/// The innermost header that was read.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(super) enum Skipped {
    /// The type of an Ethernet frame.
    Ethernet(u16),
    /// An Ethernet frame that has a length instead of a type.
    Llc,
    /// MPLS labels that no IP packet follows.
    Mpls,
    /// The protocol in a PPPoE session.
    Ppp(u16),
    /// The protocol of an IP packet.
    Ip(u8),
    /// The port of a UDP service.
    Udp(u16),
    /// A table of a dump, which does not name its link layer.
    Unknown,
}

impl Skipped {
    pub(super) fn udp(from: u16, to: u16) -> Self {
        // The service usually has the lower port, but that of TZSP is among those of clients.
        Self::Udp(if to == TZSP { to } else { from.min(to) })
    }
}

impl fmt::Display for Skipped {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match *self {
            Self::Ethernet(0x0806) => f.write_str("ARP"),
            Self::Llc => f.write_str("IEEE 802.2 LLC"),
            Self::Ethernet(kind) => write!(f, "Ethernet type {kind:#06x}"),
            Self::Mpls => f.write_str("MPLS without IP"),
            Self::Ppp(protocol) => write!(f, "PPP protocol {protocol:#06x}"),
            Self::Ip(1) => f.write_str("ICMP"),
            Self::Ip(50) => f.write_str("IPsec ESP"),
            Self::Ip(58) => f.write_str("ICMPv6"),
            Self::Ip(protocol) => write!(f, "IP protocol {protocol}"),
            Self::Udp(TZSP) => f.write_str("TZSP"),
            Self::Udp(port) => write!(f, "UDP port {port}"),
            Self::Unknown => f.write_str("other contents"),
        }
    }
}

/// The number of skipped packets, and of those of the first few kinds.
#[derive(Debug, Default)]
pub(super) struct Tally {
    pub(super) total: u64,
    named: Vec<(Skipped, u64)>,
}

impl Tally {
    pub(super) fn add(&mut self, skipped: Skipped) {
        self.total += 1;
        if let Some((_, count)) = self.named.iter_mut().find(|(known, _)| *known == skipped) {
            *count += 1;
        } else if self.named.len() < NAMED {
            self.named.push((skipped, 1));
        }
    }
}

impl fmt::Display for Tally {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let mut others = self.total;
        for (skipped, count) in &self.named {
            let separator = if others == self.total { "" } else { ", " };
            write!(f, "{separator}{count} with {skipped}")?;
            others -= count;
        }
        if others > 0 { write!(f, ", and {others} more") } else { Ok(()) }
    }
}
