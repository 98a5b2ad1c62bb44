//! Recognises captured packets in a dump, which does not name its link layer.

/// The lengths of headers before an IP packet: none, Ethernet, Linux cooked in two versions, Ethernet with a VLAN, loopback.
const LINK_HEADERS: [usize; 6] = [0, 14, 16, 20, 18, 4];

/// Returns true if the bytes begin like a captured packet of IP or ARP.
pub(super) fn is_packet(bytes: &[u8]) -> bool {
    after_link_headers(bytes).any(|rest| is_ip(rest) || matches!(rest, [0, 1, 8, 0, 6, 4, 0, 1 | 2, ..]))
}

/// Returns the IP packet in a captured packet.
pub(super) fn ip_packet(bytes: &[u8]) -> Option<&[u8]> {
    // An Ethernet address can look like the start of IP, but hardly with the right length.
    after_link_headers(bytes)
        .filter(|rest| is_ip(rest))
        .min_by_key(|rest| rest.len().abs_diff(stated_len(rest)))
}

fn after_link_headers(bytes: &[u8]) -> impl Iterator<Item = &[u8]> {
    LINK_HEADERS.iter().filter_map(|len| bytes.get(*len..))
}

/// Returns true for the usual IP headers. The patterns are narrow, because a log can start anywhere in a frame.
fn is_ip(packet: &[u8]) -> bool {
    match *packet {
        // IPv4 with ICMP, IP, TCP, UDP or GRE.
        [0x45, _, _, _, _, _, 0 | 0x20 | 0x40, 0, _, 1 | 4 | 6 | 17 | 47, ..] => true,
        // IPv4 with IGMP or VRRP, to a multicast address.
        [0x45 | 0x46, _, _, _, _, _, 0 | 0x40, 0, _, 2 | 112, ..] => {
            matches!(packet.get(16), Some(224..=239))
        }
        // IPv6 with TCP or UDP.
        [0x60..=0x6F, _, _, _, high, low, 6 | 17, 32..=255, ..] => [high, low] >= [0, 8],
        // IPv6 with ICMP, whose number is a colon in JSON. So its length must start with a byte that text does not have.
        [0x60..=0x6F, _, _, _, high @ 0..=8, low, 58, 32..=255, ..] => [high, low] >= [0, 8],
        // IPv6 with the option header of MLD, or with VRRP, to a multicast address.
        [0x60..=0x6F, _, _, _, _, _, 0 | 112, 1 | 255, ..] => packet.get(24..26) == Some(&[0xFF, 2]),
        _ => false,
    }
}

/// Returns the length of an IP packet according to its header.
fn stated_len(packet: &[u8]) -> usize {
    match *packet {
        [0x60..=0x6F, _, _, _, high, low, ..] => 40 + usize::from(u16::from_be_bytes([high, low])),
        [_, _, high, low, ..] => u16::from_be_bytes([high, low]).into(),
        _ => 0,
    }
}
