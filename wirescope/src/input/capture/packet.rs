//! Finds TCP segments in packets: link layer, IP, TCP.

use super::file::Packet;
use std::net::{IpAddr, SocketAddr};

/// A TCP segment.
#[derive(Debug)]
pub(crate) struct Segment<'a> {
    pub(super) from: SocketAddr,
    pub(super) to: SocketAddr,
    pub(super) seq: u32,
    pub(super) ack: Option<u32>,
    pub(super) syn: bool,
    pub(super) fin: bool,
    pub(super) rst: bool,
    /// The captured bytes of the payload.
    pub(super) payload: &'a [u8],
    /// The number of payload bytes that follow and were not captured.
    pub(super) cut: usize,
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

/// Source address, destination address and identification.
pub(super) type FragmentId = (IpAddr, IpAddr, u32);

/// The contents of a packet.
#[derive(Debug)]
pub(super) enum Content<'a> {
    Segment(Segment<'a>),
    Fragment(Fragment<'a>),
    /// Not TCP over IP.
    Other,
    /// Malformed or truncated TCP or IP.
    Unreadable,
    /// An unknown link layer type.
    UnknownLink,
}

/// The supported link layer types.
mod link {
    pub(super) const NULL: i32 = 0;
    pub(super) const ETHERNET: i32 = 1;
    /// Raw IP has several numbers.
    pub(super) const RAW: [i32; 5] = [12, 14, 101, 228, 229];
    pub(super) const LOOP: i32 = 108;
    pub(super) const LINUX_SLL: i32 = 113;
    pub(super) const LINUX_SLL2: i32 = 276;
}

/// Values of the type field of Ethernet.
mod ether {
    pub(super) const IP: [u16; 2] = [0x0800, 0x86DD];
    /// VLAN tags, which precede the type field.
    pub(super) const TAGS: [u16; 3] = [0x8100, 0x88A8, 0x9100];
}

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
    let data = packet.data;
    let content = match packet.link {
        link::ETHERNET => ethernet(data.get(12..14), data.get(14..)),
        // IP follows the address family, which can have either byte order.
        link::NULL | link::LOOP => data.get(4..).and_then(internet),
        kind if link::RAW.contains(&kind) => internet(data),
        link::LINUX_SLL => ethernet(data.get(14..16), data.get(16..)),
        link::LINUX_SLL2 => ethernet(data.get(..2), data.get(20..)),
        _ => return Content::UnknownLink,
    };
    content.unwrap_or(Content::Unreadable)
}

/// Parses the payload of an Ethernet frame. Returns `None` if it is malformed.
fn ethernet<'a>(kind: Option<&[u8]>, rest: Option<&'a [u8]>) -> Option<Content<'a>> {
    let (mut kind, mut rest) = (u16_at(kind?, 0), rest?);
    while ether::TAGS.contains(&kind) {
        kind = u16_at(rest.get(..4)?, 2);
        rest = &rest[4..];
    }
    if ether::IP.contains(&kind) { internet(rest) } else { Some(Content::Other) }
}

/// Parses an IP packet. Returns `None` if it is malformed.
fn internet(bytes: &[u8]) -> Option<Content<'_>> {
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
    if next != protocol::TCP {
        return Some(Content::Other);
    }
    if is_fragment(part) {
        let (id, offset, more) = part;
        let fragment = Fragment { id: (from, to, id), offset, more, payload };
        return (cut == 0).then_some(Content::Fragment(fragment));
    }
    segment(from, to, payload, cut).map(Content::Segment)
}

/// Parses the TCP segment in a complete IP payload.
pub(super) fn in_payload(from: IpAddr, to: IpAddr, payload: &[u8]) -> Option<Segment<'_>> {
    segment(from, to, payload, 0)
}

/// Parses a TCP segment. `cut` bytes after `bytes` were not captured.
fn segment(from: IpAddr, to: IpAddr, bytes: &[u8], cut: usize) -> Option<Segment<'_>> {
    let header = bytes.first_chunk::<20>()?;
    let number = |at: usize| u32::from(u16_at(header, at)) << 16 | u32::from(u16_at(header, at + 2));
    let header_len = usize::from(header[12] >> 4) * 4;
    let has = |flag: u8| header[13] & flag != 0;
    (header_len >= header.len()).then_some(Segment {
        from: SocketAddr::new(from, u16_at(header, 0)),
        to: SocketAddr::new(to, u16_at(header, 2)),
        seq: number(4),
        ack: has(0x10).then(|| number(8)),
        syn: has(2),
        fin: has(1),
        rst: has(4),
        payload: bytes.get(header_len..).unwrap_or_default(),
        // Missing bytes of the TCP options are not payload.
        cut: cut.checked_sub(header_len.saturating_sub(bytes.len()))?,
    })
}

/// Returns the big-endian number at `at`. Callers have checked the length of the header.
fn u16_at(header: &[u8], at: usize) -> u16 {
    header.get(at..).and_then(<[u8]>::first_chunk).map_or(0, |bytes| u16::from_be_bytes(*bytes))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn parse_ip(data: &[u8]) -> Content<'_> {
        parse(&Packet { link: link::RAW[2], time: None, data, is_cut: false })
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
