//! Reads the packets of pcap and pcapng files.

use super::link::ETHERNET;
use crate::Format;
use crate::time::Time;
use pcap_parser::nom;
use pcap_parser::pcapng::Block;
use pcap_parser::traits::PcapNGPacketBlock;
use pcap_parser::{InterfaceDescriptionBlock, OptionCode, PcapHeader};

/// The maximum length of a record or block with a packet, in bytes. This is much more than a packet can have.
const LONGEST: usize = 16 << 20;

/// The maximum number of interfaces in a section.
const MAX_INTERFACES: usize = 4096;

/// A captured packet.
#[derive(Debug)]
pub(super) struct Packet<'a> {
    /// The time, if the capture contains it.
    pub(super) time: Option<Time>,
    /// The number of its link layer type.
    pub(super) link: i32,
    /// The captured bytes.
    pub(super) data: &'a [u8],
    /// True if the packet was truncated.
    pub(super) is_cut: bool,
}

/// The next part of a file.
pub(super) enum Step<'a> {
    NeedMore,
    /// A packet, with the length of its record or block.
    Packet(usize, Packet<'a>),
    /// The length of the header of a file or a section, which may not have been read yet.
    Header(u64),
    /// The length of a part without a packet, which may not have been read yet.
    Skip(u64),
    /// The rest of the file cannot be read.
    Unreadable(String),
}

/// Reads a file part by part.
pub(super) enum Reader {
    Pcap(Option<PcapHeader>),
    PcapNg(PcapNg),
}

impl Reader {
    pub(super) fn new(format: Format) -> Self {
        if format == Format::PcapNg { Self::PcapNg(PcapNg::default()) } else { Self::Pcap(None) }
    }

    /// Returns the name of the part that is read next.
    pub(super) const fn unit(&self) -> &'static str {
        match self {
            Self::Pcap(None) => "its header",
            Self::Pcap(Some(_)) => "a packet record",
            Self::PcapNg(_) => "a block",
        }
    }

    /// Returns the next part. `bytes` start where the last part ended.
    pub(super) fn step<'a>(&mut self, bytes: &'a [u8]) -> Step<'a> {
        match self {
            // Files that were joined with `cat` have a header each.
            Self::Pcap(Some(header)) if !is_header(bytes) => record(header, bytes),
            Self::Pcap(header) => match pcap_parser::parse_pcap_header(bytes) {
                Ok((rest, found)) => {
                    *header = Some(found);
                    Step::Header((bytes.len() - rest.len()) as u64)
                }
                Err(nom::Err::Incomplete(_)) => Step::NeedMore,
                Err(_) => Step::Unreadable("not a pcap file: invalid header".into()),
            },
            Self::PcapNg(reader) => reader.step(bytes),
        }
    }
}

/// Returns true if the bytes begin with the magic number and the version of a pcap file.
fn is_header(bytes: &[u8]) -> bool {
    matches!(bytes, [_, _, 0xB2, 0xA1, 2, 0, 4, 0, ..] | [0xA1, 0xB2, _, _, 0, 2, 0, 4, ..])
}

/// Returns the time of the first packet in the start of a capture, or 1970 if it has none. Returns `None` for
/// other files.
#[cfg(feature = "cli")]
pub(crate) fn first_time(mut bytes: &[u8]) -> Option<Time> {
    let mut reader = Reader::new(crate::input::format::capture(bytes)?);
    loop {
        bytes = match reader.step(bytes) {
            Step::Packet(_, packet) => return packet.time.or(Some(Time(0))),
            Step::Header(len) | Step::Skip(len) => {
                bytes.get(usize::try_from(len).ok()?..).unwrap_or_default()
            }
            Step::NeedMore | Step::Unreadable(_) => return Some(Time(0)),
        };
    }
}

/// Reads a packet record of a pcap file.
fn record<'a>(header: &PcapHeader, bytes: &'a [u8]) -> Step<'a> {
    let Some(length) = word(bytes, 8, header.is_bigendian()) else { return Step::NeedMore };
    if length as usize > LONGEST {
        return Step::Unreadable(format!(
            "invalid packet record of {length} bytes; the rest of the file is skipped"
        ));
    }
    let parsed = if header.is_modified_format() {
        pcap_parser::parse_pcap_frame_modified(bytes)
    } else if header.is_bigendian() {
        pcap_parser::parse_pcap_frame_be(bytes)
    } else {
        pcap_parser::parse_pcap_frame(bytes)
    };
    let Ok((rest, block)) = parsed else { return Step::NeedMore };
    let unit = if header.is_nanosecond_precision() { 1 } else { 1000 };
    let nanos = u64::from(block.ts_sec) * 1_000_000_000 + u64::from(block.ts_usec) * unit;
    let packet = Packet {
        time: Some(Time(nanos)),
        // The upper bits describe checksums at the end of packets.
        link: header.network.0 & 0x03FF_FFFF,
        data: block.data,
        is_cut: block.origlen > block.caplen,
    };
    Step::Packet(bytes.len() - rest.len(), packet)
}

/// A packet of an undeclared interface. It is counted as unreadable.
const UNDECLARED: Packet<'_> = Packet { time: None, link: ETHERNET, data: &[], is_cut: false };

/// Returns the word at `at`.
fn word(bytes: &[u8], at: usize, big_endian: bool) -> Option<u32> {
    let bytes = bytes.get(at..)?.first_chunk()?;
    Some(if big_endian { u32::from_be_bytes(*bytes) } else { u32::from_le_bytes(*bytes) })
}

/// The state of a pcapng file: a section and its interfaces.
#[derive(Default)]
pub(super) struct PcapNg {
    big_endian: bool,
    begun: bool,
    interfaces: Vec<Interface>,
}

struct Interface {
    link: i32,
    snaplen: u32,
    /// The unit of time is 10 to the power of -n seconds, or with the highest bit 2 to that power.
    resolution: u8,
    /// The seconds that are added to each time.
    offset: i64,
}

impl Interface {
    fn new(block: &InterfaceDescriptionBlock<'_>, big_endian: bool) -> Self {
        let value = |code: OptionCode| block.options.iter().find(|o| o.code == code).map(|o| &*o.value);
        let resolution = value(OptionCode::IfTsresol).and_then(|value| value.first().copied()).unwrap_or(6);
        let offset = value(OptionCode::IfTsoffset).and_then(|value| value.first_chunk());
        let offset = offset.map_or(0, |bytes| {
            if big_endian { i64::from_be_bytes(*bytes) } else { i64::from_le_bytes(*bytes) }
        });
        Self { link: block.linktype.0, snaplen: block.snaplen, resolution, offset }
    }

    /// Converts ticks to a time. Returns `None` for times outside 1970 to 2554.
    fn time(&self, ticks: u64) -> Option<Time> {
        let offset = self.offset.checked_mul(1_000_000_000)?;
        let nanos = match u32::from(self.resolution) {
            power @ 0..=9 => ticks.checked_mul(10_u64.pow(9 - power))?,
            // If the divisor overflows, the time is less than a nanosecond.
            power @ 10..0x80 => 10_u64.checked_pow(power - 9).map_or(0, |units| ticks / units),
            power => u64::try_from((u128::from(ticks) * 1_000_000_000) >> (power & 0x7F)).ok()?,
        };
        nanos.checked_add_signed(offset).map(Time)
    }
}

const SECTION: u32 = 0x0A0D_0D0A;
const INTERFACE: u32 = 1;
const OBSOLETE_PACKET: u32 = 2;
const SIMPLE_PACKET: u32 = 3;
const ENHANCED_PACKET: u32 = 6;

const MALFORMED: &str = "malformed block; the rest of the file is skipped";

impl PcapNg {
    fn step<'a>(&mut self, bytes: &'a [u8]) -> Step<'a> {
        // Every block has at least 12 bytes.
        let Some(head) = bytes.first_chunk::<12>() else { return Step::NeedMore };
        let number = |at: usize, big_endian: bool| word(head, at, big_endian).unwrap_or(0);
        // The type of a section header is the same in both byte orders.
        if number(0, false) == SECTION {
            match number(8, false) {
                0x1A2B_3C4D => self.big_endian = false,
                0x4D3C_2B1A => self.big_endian = true,
                _ => return Step::Unreadable("invalid section header: unknown byte order".into()),
            }
            self.begun = true;
            self.interfaces.clear();
        } else if !self.begun {
            return Step::Unreadable("not a pcapng file: it does not start with a section".into());
        }
        let (kind, length) = (number(0, self.big_endian), number(4, self.big_endian));
        if length < 12 || !length.is_multiple_of(4) {
            let text = format!("invalid block of {length} bytes; the rest of the file is skipped");
            return Step::Unreadable(text);
        }
        if !matches!(kind, INTERFACE | OBSOLETE_PACKET | SIMPLE_PACKET | ENHANCED_PACKET) {
            return if kind == SECTION { Step::Header(length.into()) } else { Step::Skip(length.into()) };
        }
        let length = length as usize;
        if length > LONGEST {
            let text = format!("invalid packet block of {length} bytes; the rest of the file is skipped");
            return Step::Unreadable(text);
        }
        let Some(block) = bytes.get(..length) else { return Step::NeedMore };
        let parsed = if self.big_endian {
            pcap_parser::pcapng::parse_block_be(block)
        } else {
            pcap_parser::pcapng::parse_block_le(block)
        };
        match parsed {
            Ok((_, Block::InterfaceDescription(block))) => {
                if self.interfaces.len() < MAX_INTERFACES {
                    self.interfaces.push(Interface::new(&block, self.big_endian));
                }
                Step::Skip(length as u64)
            }
            Ok((_, Block::EnhancedPacket(packet))) => {
                let ticks = u64::from(packet.ts_high) << 32 | u64::from(packet.ts_low);
                let data = packet.data.get(..packet.caplen as usize).unwrap_or(packet.data);
                Step::Packet(length, self.packet(packet.if_id, ticks, data, packet.origlen > packet.caplen))
            }
            Ok((_, Block::SimplePacket(packet))) => {
                let Some(interface) = self.interfaces.first() else {
                    return Step::Packet(length, UNDECLARED);
                };
                let whole = packet.orig_len() as usize;
                let snaplen = if interface.snaplen == 0 { usize::MAX } else { interface.snaplen as usize };
                let captured = whole.min(snaplen).min(packet.data.len());
                let data = packet.data.get(..captured).unwrap_or_default();
                Step::Packet(
                    length,
                    Packet { time: None, link: interface.link, data, is_cut: captured < whole },
                )
            }
            Ok(_) if kind == OBSOLETE_PACKET => match self.obsolete_packet(block) {
                Some(packet) => Step::Packet(length, packet),
                None => Step::Unreadable(MALFORMED.into()),
            },
            Ok(_) => Step::Skip(length as u64),
            Err(_) => Step::Unreadable(MALFORMED.into()),
        }
    }

    /// Reads an obsolete packet block, which `pcap_parser` does not know. Returns `None` if it is too short.
    fn obsolete_packet<'a>(&self, block: &'a [u8]) -> Option<Packet<'a>> {
        // The type and the length precede the body, and the length follows it again.
        let body = block.get(8..block.len() - 4)?;
        let (header, rest) = body.split_first_chunk::<20>()?;
        let number = |at: usize| word(&header[4..], at, self.big_endian);
        let ticks = u64::from(number(0)?) << 32 | u64::from(number(4)?);
        let captured = number(8)?;
        let is_cut = number(12)? > captured;
        let data = rest.get(..captured as usize)?;
        // Unlike in an enhanced block, the interface has 16 bits. A count of dropped packets follows it.
        let id = [header[0], header[1]];
        let id = if self.big_endian { u16::from_be_bytes(id) } else { u16::from_le_bytes(id) };
        Some(self.packet(id.into(), ticks, data, is_cut))
    }

    fn packet<'a>(&self, interface: u32, ticks: u64, data: &'a [u8], is_cut: bool) -> Packet<'a> {
        let Some(interface) = self.interfaces.get(interface as usize) else { return UNDECLARED };
        Packet { time: interface.time(ticks), link: interface.link, data, is_cut }
    }
}
