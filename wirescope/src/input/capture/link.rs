//! Finds the IP packet in a link layer. All functions return `None` for a truncated header.

/// The payload of a link layer or a tunnel.
pub(super) enum Layer<'a> {
    Ip(&'a [u8]),
    Other,
    UnknownLink,
}

const NULL: i32 = 0;
const ETHERNET: i32 = 1;
/// Raw IP has several numbers.
const RAW: [i32; 5] = [12, 14, 101, 228, 229];
const LOOP: i32 = 108;
const LINUX_SLL: i32 = 113;
const LINUX_SLL2: i32 = 276;
const NFLOG: i32 = 239;
/// macOS uses the first number, and libpcap the second.
const PKTAP: [i32; 2] = [149, 258];

/// Values of the type field of Ethernet.
const IP: [u16; 2] = [0x0800, 0x86DD];
/// VLAN tags, which precede the type field.
const TAGS: [u16; 3] = [0x8100, 0x88A8, 0x9100];

pub(super) fn payload(mut link: i32, mut data: &[u8]) -> Option<Layer<'_>> {
    if PKTAP.contains(&link) {
        // The length of the header, the type of the record, and the link layer that follows.
        let [len, _, inner] = *data.as_chunks().0.first_chunk()?;
        (link, data) = (i32::from_le_bytes(inner), data.get(u32::from_le_bytes(len) as usize..)?);
    }
    match link {
        ETHERNET => ethernet(data),
        // IP follows the address family, which can have either byte order.
        NULL | LOOP => data.get(4..).map(Layer::Ip),
        _ if RAW.contains(&link) => Some(Layer::Ip(data)),
        LINUX_SLL => by_type(number(data, 14)?, data.get(16..)?),
        LINUX_SLL2 => by_type(number(data, 0)?, data.get(20..)?),
        NFLOG => nflog(data.get(4..)?),
        _ => Some(Layer::UnknownLink),
    }
}

pub(super) fn ethernet(frame: &[u8]) -> Option<Layer<'_>> {
    by_type(number(frame, 12)?, frame.get(14..)?)
}

/// Reads a payload that has a type of Ethernet.
pub(super) fn by_type(mut kind: u16, mut rest: &[u8]) -> Option<Layer<'_>> {
    while TAGS.contains(&kind) {
        (kind, rest) = (number(rest, 2)?, rest.get(4..)?);
    }
    Some(if IP.contains(&kind) { Layer::Ip(rest) } else { Layer::Other })
}

/// Reads attributes: a length, a type and a value. They have the byte order of the host, which the small type shows.
fn nflog(mut rest: &[u8]) -> Option<Layer<'_>> {
    const PAYLOAD: u16 = 9;
    let order = if *rest.get(2)? == 0 { u16::from_be_bytes } else { u16::from_le_bytes };
    loop {
        let [len, kind] = rest.as_chunks().0.first_chunk()?.map(order);
        if kind == PAYLOAD {
            return rest.get(4..rest.len().min(len.into())).map(Layer::Ip);
        }
        rest = rest.get(usize::from(len).max(4).next_multiple_of(4)..)?;
    }
}

/// Returns the big-endian number at `at`.
pub(super) fn number(header: &[u8], at: usize) -> Option<u16> {
    Some(u16::from_be_bytes(*header.get(at..)?.first_chunk()?))
}
