//! The formats of inputs.

use super::named;

named! {
    /// The format of an input.
    #[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
    #[non_exhaustive]
    pub enum Format {
        /// The bytes of one direction of a connection.
        Raw = "raw",
        /// A packet capture in the format of libpcap.
        Pcap = "pcap",
        /// A packet capture in the format pcapng.
        PcapNg = "pcapng",
        /// Bytes as text: a hex dump, or what a program or a log prints.
        HexDump = "hexdump",
    }
}
