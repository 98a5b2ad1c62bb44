//! Detects the format of an input by its first bytes.

use super::hexdump;
use crate::{Direction, Format};

/// A format, and the text of the note about it.
pub(super) struct Detected {
    pub(super) format: Format,
    pub(super) why: Option<&'static str>,
}

impl Detected {
    /// A raw stream, which needs no note.
    pub(super) const RAW: Self = Self { format: Format::Raw, why: None };
}

const PCAPNG: [u8; 4] = [0x0A, 0x0D, 0x0D, 0x0A];

/// The first bytes of a pcap file in both byte orders: for microseconds, for nanoseconds, and for a variant
/// with longer records.
const PCAP: [u32; 3] = [0xA1B2_C3D4, 0xA1B2_3C4D, 0xA1B2_CD34];

/// Detects the format of an input that starts with `head`. Returns `None` if more bytes are needed. With
/// `end`, there are no more.
pub(super) fn detect(
    head: &[u8],
    chosen: Option<Format>,
    direction: Option<Direction>,
    end: bool,
) -> Option<Detected> {
    if let Some(format) = chosen {
        return Some(Detected { format, why: None });
    }
    let found = |format, why| Some(Detected { format, why: Some(why) });
    if direction.is_none() {
        let Some(magic) = head.first_chunk::<4>() else {
            return end.then(|| dump_or_raw(hexdump::recognise(head, true)));
        };
        if *magic == PCAPNG {
            return found(Format::PcapNg, "a capture of packets (pcapng)");
        }
        if PCAP.contains(&u32::from_be_bytes(*magic)) || PCAP.contains(&u32::from_le_bytes(*magic)) {
            return found(Format::Pcap, "a capture of packets (pcap)");
        }
    }
    let dump = hexdump::recognise(head, end)?;
    Some(dump_or_raw(Some(dump)))
}

fn dump_or_raw(dump: Option<bool>) -> Detected {
    match dump {
        Some(true) => Detected { format: Format::HexDump, why: Some("a hex dump") },
        _ => Detected::RAW,
    }
}
