//! The formats of inputs.

/// The format of an input.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
#[non_exhaustive]
pub enum Format {
    /// The bytes of one direction of a connection.
    Raw,
    /// A packet capture in the format of libpcap.
    Pcap,
    /// A packet capture in the format pcapng.
    PcapNg,
    /// Bytes as text: a hex dump, or what a program or a log prints.
    HexDump,
}

impl Format {
    /// All formats.
    pub const ALL: [Self; 4] = [Self::Raw, Self::Pcap, Self::PcapNg, Self::HexDump];

    /// Returns the name, as in the option `--format`.
    #[must_use]
    pub const fn name(self) -> &'static str {
        match self {
            Self::Raw => "raw",
            Self::Pcap => "pcap",
            Self::PcapNg => "pcapng",
            Self::HexDump => "hexdump",
        }
    }

    /// Returns the format with this name.
    #[must_use]
    pub fn from_name(name: &str) -> Option<Self> {
        Self::ALL.into_iter().find(|format| format.name() == name)
    }
}
