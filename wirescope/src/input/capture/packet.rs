//! Finds TCP segments in packets: link layer, IP, tunnels, TCP.
//!
//! Supported are version 4 with options and version 6 with extension headers. Fragments are reassembled, for up to 64
//! packets at a time. Senders reuse IP ids, so a fragment joins a packet only if it is within 60 seconds and 32,768
//! captured packets of that packet's first captured fragment. An id that is reused within both limits can still mix up
//! the fragments of two packets. A note counts the incomplete packets. Checksums are ignored, because they are never
//! right on loopback.

use super::file::Packet;
use super::link::{self, Layer, Network};
use super::skipped::Skipped;
use super::tunnel;
use std::net::{IpAddr, SocketAddr};

/// A TCP segment.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Segment<'a> {
    pub(crate) from: SocketAddr,
    pub(crate) to: SocketAddr,
    pub(crate) seq: u32,
    pub(crate) ack: Option<u32>,
    pub(crate) syn: bool,
    pub(crate) fin: bool,
    pub(crate) rst: bool,
    /// The TCP header with its options, for the fields that only a copy needs. Empty in a segment that is made up.
    pub(crate) header: &'a [u8],
    /// The captured bytes of the payload.
    pub(crate) payload: &'a [u8],
    /// The number of payload bytes that follow and were not captured.
    pub(crate) cut: usize,
}

impl Segment<'_> {
    /// Returns both ends of its connection, the lower address first.
    pub(crate) fn ends(&self) -> (SocketAddr, SocketAddr) {
        (self.from.min(self.to), self.from.max(self.to))
    }
}

/// A fragment of an IP packet.
#[derive(Debug)]
pub(super) struct Fragment<'a> {
    /// Identifies the packet. All its fragments have the same value.
    pub(super) id: FragmentId,
    /// The offset in the payload of the packet.
    pub(super) offset: usize,
    pub(super) more: bool,
    pub(super) payload: &'a [u8],
}

/// Source address, destination address, identification and protocol.
pub(super) type FragmentId = (IpAddr, IpAddr, u32, u8);

/// The contents of a packet.
#[derive(Debug)]
pub(super) enum Content<'a> {
    Segment(Segment<'a>),
    Fragment(Fragment<'a>),
    /// Another protocol, or a tunnel that is not supported.
    Other(Skipped),
    /// Malformed or truncated TCP or IP.
    Unreadable,
    /// An unknown link layer type.
    UnknownLink,
    /// More than [`MAX_TUNNELS`] tunnels inside each other.
    TooDeep,
}

/// The maximum number of tunnels around a segment.
pub(super) const MAX_TUNNELS: usize = 8;

/// Values of the protocol field of IP.
mod protocol {
    pub(super) const TCP: u8 = 6;
    pub(super) const HOP_BY_HOP: u8 = 0;
    pub(super) const ROUTING: u8 = 43;
    pub(super) const FRAGMENT: u8 = 44;
    pub(super) const AUTHENTICATION: u8 = 51;
    pub(super) const OPTIONS: u8 = 60;
}

/// Finds the TCP segment in a packet.
pub(super) fn parse<'a>(packet: &Packet<'a>) -> Content<'a> {
    parse_in(packet, &mut Network::default())
}

/// Like [`parse`], and also finds the network of the segment.
pub(super) fn parse_in<'a>(packet: &Packet<'a>, network: &mut Network) -> Content<'a> {
    inside(link::payload(packet.link, packet.data, network), 0, network).unwrap_or(Content::Unreadable)
}

/// Finds the TCP segment in the payload of a reassembled packet.
pub(super) fn reassembled<'a>(
    (from, to, _, protocol): FragmentId,
    payload: &'a [u8],
    network: &mut Network,
) -> Content<'a> {
    transport([from, to], protocol, payload, 0, 0, network).unwrap_or(Content::Unreadable)
}

/// Parses the payload of a link layer or a tunnel. `depth` is the number of tunnels around it.
fn inside<'a>(layer: Option<Layer<'a>>, depth: usize, network: &mut Network) -> Option<Content<'a>> {
    match layer? {
        Layer::Ip(_) if depth > MAX_TUNNELS => Some(Content::TooDeep),
        Layer::Ip(packet) => internet(packet, depth, network),
        Layer::Other(skipped) => Some(Content::Other(skipped)),
        Layer::UnknownLink => Some(Content::UnknownLink),
    }
}

/// Parses an IP packet. Returns `None` if it is malformed.
fn internet<'a>(bytes: &'a [u8], depth: usize, network: &mut Network) -> Option<Content<'a>> {
    let (from, to, mut next, header_len, len, mut part) = match bytes.first()? >> 4 {
        4 => {
            let header = bytes.first_chunk::<20>()?;
            let address = |at: usize| header[at..].first_chunk::<4>().map(|address| IpAddr::from(*address));
            let place = u16_at(header, 6);
            let part = (u32::from(u16_at(header, 4)), usize::from(place & 0x1FFF) * 8, place & 0x2000 != 0);
            let header_len = usize::from(header[0] & 0x0F) * 4;
            (address(12)?, address(16)?, header[9], header_len.max(20), usize::from(u16_at(header, 2)), part)
        }
        6 => {
            let header = bytes.first_chunk::<40>()?;
            let address = |at: usize| header[at..].first_chunk::<16>().map(|address| IpAddr::from(*address));
            let len = usize::from(u16_at(header, 4));
            (address(8)?, address(24)?, header[6], 40, if len == 0 { 0 } else { 40 + len }, (0, 0, false))
        }
        _ => return None,
    };
    // If the packet is too large for the length field, the length is 0. Bytes after the packet are padding.
    let end = if len < header_len { bytes.len() } else { len.min(bytes.len()) };
    let cut = len.saturating_sub(bytes.len());
    let mut payload = bytes.get(header_len..end)?;
    let is_fragment = |(_, offset, more): (u32, usize, bool)| offset > 0 || more;
    while !is_fragment(part) {
        let word = |at: usize| payload.get(at).copied();
        let header_len = match next {
            protocol::HOP_BY_HOP | protocol::ROUTING | protocol::OPTIONS => usize::from(word(1)?) * 8 + 8,
            protocol::AUTHENTICATION => usize::from(word(1)?) * 4 + 8,
            protocol::FRAGMENT => {
                let header = payload.first_chunk::<8>()?;
                let place = u16_at(header, 2);
                let id = u32::from_be_bytes([header[4], header[5], header[6], header[7]]);
                part = (id, usize::from(place & !7), place & 1 != 0);
                8
            }
            _ => break,
        };
        next = word(0)?;
        payload = payload.get(header_len..)?;
    }
    if next != protocol::TCP && !tunnel::PROTOCOLS.contains(&next) {
        return Some(Content::Other(Skipped::Ip(next)));
    }
    if is_fragment(part) {
        let (id, offset, more) = part;
        let fragment = Fragment { id: (from, to, id, next), offset, more, payload };
        return (cut == 0).then_some(Content::Fragment(fragment));
    }
    match transport([from, to], next, payload, cut, depth, network)? {
        // The rest of the segment was captured, but lies beyond the length that its tunnel states.
        Content::Segment(segment) if (1..=bytes.len() - end).contains(&segment.cut) => None,
        content => Some(content),
    }
}

fn transport<'a>(
    [from, to]: [IpAddr; 2],
    protocol: u8,
    payload: &'a [u8],
    cut: usize,
    depth: usize,
    network: &mut Network,
) -> Option<Content<'a>> {
    match protocol {
        protocol::TCP => segment(from, to, payload, cut).map(Content::Segment),
        _ => inside(tunnel::payload(protocol, payload, network), depth + 1, network),
    }
}

/// Parses a TCP segment. `cut` bytes after `bytes` were not captured.
fn segment(from: IpAddr, to: IpAddr, bytes: &[u8], cut: usize) -> Option<Segment<'_>> {
    let header = bytes.first_chunk::<20>()?;
    let number = |at: usize| u32::from(u16_at(header, at)) << 16 | u32::from(u16_at(header, at + 2));
    let header_len = usize::from(header[12] >> 4) * 4;
    let has = |flag: u8| header[13] & flag != 0;
    let payload = bytes.get(header_len..).unwrap_or_default();
    // Missing bytes of the TCP options are not payload.
    let cut = cut.checked_sub(header_len.saturating_sub(bytes.len()))?;
    // Some firewalls explain a reset with a text, which the receiver does not pass to the application.
    let rst = has(4);
    (header_len >= header.len()).then_some(Segment {
        from: SocketAddr::new(from, u16_at(header, 0)),
        to: SocketAddr::new(to, u16_at(header, 2)),
        seq: number(4),
        ack: has(0x10).then(|| number(8)),
        syn: has(2),
        fin: has(1),
        rst,
        header: bytes.get(..header_len).unwrap_or(header),
        payload: if rst { &[] } else { payload },
        cut: if rst { 0 } else { cut },
    })
}

/// Returns the big-endian number at `at`. Callers have checked the length of the header.
fn u16_at(header: &[u8], at: usize) -> u16 {
    link::number(header, at).unwrap_or(0)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn parse_ip(data: &[u8]) -> Content<'_> {
        parse(&Packet { link: 101, time: None, data, is_cut: false })
    }

    /// Returns an IPv6 packet with these extension headers, each with its number, and a segment with the payload
    /// `data`.
    fn packet(extensions: &[(u8, &[u8])]) -> Vec<u8> {
        let numbers: Vec<_> = extensions.iter().map(|(number, _)| *number).chain([protocol::TCP]).collect();
        let mut body = Vec::new();
        for ((_, header), next) in extensions.iter().zip(&numbers[1..]) {
            body.push(*next);
            body.extend(*header);
        }
        body.extend([0x9C, 0x40, 0x75, 0xA2, 0, 0, 0, 1, 0, 0, 0, 0, 0x50, 0x18, 0, 0, 0, 0, 0, 0]);
        body.extend(b"data");
        let len = u8::try_from(body.len()).unwrap();
        [&[0x60, 0, 0, 0, 0, len, numbers[0], 64][..], &[0x20; 32], &body].concat()
    }

    #[test]
    fn follows_tunnels_up_to_the_limit() {
        let ethernet = [&[0; 12][..], &[0x86, 0xDD]].concat();
        let udp = |port: u16| [&[0, 1][..], &port.to_be_bytes(), &[0; 4]].concat();
        for (protocol, header) in [
            (41, Vec::new()),
            // VXLAN, and Geneve with an option.
            (17, [&udp(8472)[..], &[8, 0, 0, 0, 0, 0, 1, 0], &ethernet].concat()),
            (17, [&udp(6081)[..], &[2, 0, 0x65, 0x58], &[0; 12], &ethernet].concat()),
            // GRE with checksum, key and sequence number; ERSPAN I, and III with a subheader.
            (47, [&[0xB0, 0, 0x86, 0xDD][..], &[0; 12]].concat()),
            (47, [&[0, 0, 0x88, 0xBE][..], &ethernet].concat()),
            (47, [&[0x10, 0, 0x22, 0xEB][..], &[0; 15], &[1], &[0; 8], &ethernet].concat()),
        ] {
            let mut bytes = packet(&[]);
            for _ in 0..=MAX_TUNNELS {
                assert!(
                    matches!(parse_ip(&bytes), Content::Segment(Segment { payload: b"data", .. })),
                    "{header:?}"
                );
                bytes = [&[0x45, 0, 0, 0, 0, 0, 0, 0, 64, protocol][..], &[0; 10], &header, &bytes].concat();
            }
            assert!(matches!(parse_ip(&bytes), Content::TooDeep));
        }
    }

    #[test]
    fn a_tunnel_that_states_too_short_a_length_is_unreadable() {
        let inner = packet(&[]);
        let length = u8::try_from(20 + inner.len() - 2).unwrap();
        let bytes = [&[0x45, 0, 0, length, 0, 0, 0, 0, 64, 41][..], &[0; 10], &inner].concat();
        assert!(matches!(parse_ip(&bytes), Content::Unreadable));
        // A switch can truncate the packets that it mirrors.
        let truncated = parse_ip(&bytes[..length.into()]);
        assert!(matches!(truncated, Content::Segment(Segment { payload: b"da", cut: 2, .. })));
    }

    #[test]
    fn finds_segments_after_extension_headers() {
        let options = (protocol::OPTIONS, &[0; 7][..]);
        let authentication = (protocol::AUTHENTICATION, &[&[4][..], &[0; 22]].concat()[..]);
        let routing = (protocol::ROUTING, &[&[1][..], &[0; 14]].concat()[..]);
        let whole = (protocol::FRAGMENT, &[0; 7][..]);
        for extensions in [&[][..], &[options], &[routing, authentication], &[options, whole, options]] {
            let bytes = packet(extensions);
            let Content::Segment(segment) = parse_ip(&bytes) else { panic!("{:?}", parse_ip(&bytes)) };
            assert_eq!((segment.payload, segment.cut, segment.to.port()), (&b"data"[..], 0, 30114));
            // Every truncated packet has the right number of missing bytes or is unreadable.
            for len in 0..bytes.len() {
                match parse_ip(&bytes[..len]) {
                    Content::Segment(segment) => assert_eq!(segment.payload.len() + segment.cut, 4),
                    content => assert!(matches!(content, Content::Unreadable) && len < bytes.len() - 4),
                }
            }
        }
        let part = (protocol::FRAGMENT, &[0, 0, 9, 0, 0, 0, 7][..]);
        let bytes = packet(&[part]);
        let Content::Fragment(fragment) = parse_ip(&bytes) else { panic!() };
        assert_eq!((fragment.id.2, fragment.offset, fragment.more), (7, 8, true));
    }
}
