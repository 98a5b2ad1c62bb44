//! Finds the IP packet in a tunnel. All functions return `None` for a truncated header.
//!
//! `docs/inspector/captures.md` lists the supported ones.

use super::link::{self, Layer, Network, number};
use super::skipped::Skipped;

/// The protocols of IP that can be tunnels.
pub(super) const PROTOCOLS: [u8; 4] = [IPV4, IPV6, UDP, GRE];
const IPV4: u8 = 4;
const IPV6: u8 = 41;
const UDP: u8 = 17;
const GRE: u8 = 47;

/// UDP ports. Linux has its own for VXLAN.
const VXLAN: u16 = 4789;
const LINUX_VXLAN: u16 = 8472;
const GENEVE: u16 = 6081;

/// Types of payloads, in addition to those of Ethernet.
const ETHERNET: u16 = 0x6558;
const ERSPAN: u16 = 0x88BE;
const ERSPAN_III: u16 = 0x22EB;

/// Reads the payload of an IP packet with this protocol.
pub(super) fn payload<'a>(protocol: u8, bytes: &'a [u8], network: &mut Network) -> Option<Layer<'a>> {
    let port_or_kind = number(bytes, 2)?;
    if protocol == UDP && [VXLAN, LINUX_VXLAN, GENEVE].contains(&port_or_kind) {
        network.enter(u32::from_be_bytes(*bytes.get(12..)?.first_chunk()?) >> 8);
    }
    match (protocol, port_or_kind) {
        (IPV4 | IPV6, _) => Some(Layer::Ip(bytes)),
        (UDP, VXLAN | LINUX_VXLAN) => link::ethernet(bytes.get(16..)?, network),
        (UDP, GENEVE) => {
            let options = usize::from(bytes.get(8)? & 0x3F) * 4;
            by_type(number(bytes, 10)?, bytes.get(16 + options..)?, network)
        }
        (GRE, kind) => gre(kind, bytes, network),
        (UDP, port) => Some(Layer::Other(Skipped::udp(number(bytes, 0)?, port))),
        _ => Some(Layer::Other(Skipped::Ip(protocol))),
    }
}

fn gre<'a>(kind: u16, bytes: &'a [u8], network: &mut Network) -> Option<Layer<'a>> {
    // The flags for a checksum, a key and a sequence number add a word each.
    let flags = *bytes.first()?;
    let rest = bytes.get(4 + 4 * (flags & 0xB0).count_ones() as usize..)?;
    let mirror_header = match kind {
        // Type I has neither a sequence number nor a header.
        ERSPAN if flags & 0x10 == 0 => 0,
        ERSPAN => 8,
        ERSPAN_III => 12 + 8 * usize::from(rest.get(11)? & 1),
        _ => return by_type(kind, rest, network),
    };
    link::ethernet(rest.get(mirror_header..)?, network)
}

fn by_type<'a>(kind: u16, payload: &'a [u8], network: &mut Network) -> Option<Layer<'a>> {
    if kind == ETHERNET { link::ethernet(payload, network) } else { link::by_type(kind, payload, network) }
}
