//! Generates packet captures with TCP connections, for tests.

/// The TCP flag of the last segment.
pub const FIN: u8 = 1;
/// The TCP flag of the first segment.
pub const SYN: u8 = 2;
/// The TCP flag of a reset.
pub const RST: u8 = 4;
const ACK: u8 = 16;

/// One end of a connection, with the start of its stream.
#[derive(Debug)]
pub struct Peer {
    from: ([u8; 4], u16),
    to: ([u8; 4], u16),
    /// The sequence number of offset 0, or of the SYN.
    seq: u32,
}

const SERVER: ([u8; 4], u16) = ([192, 0, 2, 200], 30114);

impl Peer {
    /// Returns the client of a connection. `first` is the sequence number of its SYN.
    #[must_use]
    pub fn client(number: u16, first: u32) -> Self {
        Self { from: ([192, 0, 2, 1], 40_000 + number), to: SERVER, seq: first }
    }

    /// Returns the server of a connection.
    #[must_use]
    pub fn server(number: u16, first: u32) -> Self {
        Self { from: SERVER, to: ([192, 0, 2, 1], 40_000 + number), seq: first }
    }

    /// Makes offsets count from the byte after the SYN.
    pub fn begin(&mut self) {
        self.seq = self.seq.wrapping_add(1);
    }
}

/// A pcap file.
#[derive(Debug)]
pub struct Capture {
    /// The bytes of the file.
    pub bytes: Vec<u8>,
    packets: u32,
    connections: u16,
    /// The link-layer header before each IP packet.
    link: Vec<u8>,
}

impl Capture {
    /// Creates a capture of IP packets without a link layer.
    #[must_use]
    pub fn new() -> Self {
        Self::of_link(101, &[])
    }

    /// Creates a capture with this link-layer type and header.
    #[must_use]
    pub fn of_link(kind: u32, link: &[u8]) -> Self {
        let words: [u32; 6] = [0xA1B2_C3D4, 0x0004_0002, 0, 0, 65_535, kind];
        let bytes = words.iter().flat_map(|word| word.to_le_bytes()).collect();
        Self { bytes, packets: 0, connections: 0, link: link.to_vec() }
    }

    /// Adds a segment with the bytes at `offset` of the sender's stream.
    ///
    /// # Panics
    /// Panics if the segment does not fit a packet.
    pub fn push(&mut self, peer: &Peer, offset: usize, flags: u8, payload: &[u8]) {
        self.segment(
            peer,
            peer.seq.wrapping_add(u32::try_from(offset).expect("is short")),
            0,
            flags,
            payload,
        );
    }

    /// Adds an acknowledgement of the first `offset` bytes of the other stream.
    ///
    /// # Panics
    /// Panics if the segment does not fit a packet.
    pub fn acknowledge(&mut self, peer: &Peer, other: &Peer, offset: usize) {
        self.segment(
            peer,
            peer.seq,
            other.seq.wrapping_add(u32::try_from(offset).expect("is short")),
            ACK,
            &[],
        );
    }

    /// Adds a connection whose client sends `stream`. Wireshark assigns no protocol to its ports.
    pub fn connection(&mut self, stream: &[u8]) {
        const SEGMENT: usize = 1400;
        self.connections += 1;
        let client =
            Peer { from: ([192, 0, 2, 1], 52_000 + self.connections), to: (SERVER.0, 40_001), seq: 1 };
        self.push(&client, 0, SYN, &[]);
        for (index, part) in stream.chunks(SEGMENT).enumerate() {
            self.push(&client, 1 + index * SEGMENT, ACK, part);
        }
    }

    fn segment(&mut self, peer: &Peer, seq: u32, ack: u32, flags: u8, payload: &[u8]) {
        let len = u32::try_from(40 + payload.len()).expect("is short");
        self.packets += 1;
        let captured = len + u32::try_from(self.link.len()).expect("is short");
        for word in [1_767_225_600 + self.packets / 1_000_000, self.packets % 1_000_000, captured, captured] {
            self.bytes.extend(word.to_le_bytes());
        }
        self.bytes.extend(&self.link);
        self.bytes.extend([0x45, 0]);
        self.bytes.extend(u16::try_from(len).expect("is short").to_be_bytes());
        self.bytes.extend([0, 0, 0, 0, 64, 6, 0, 0]);
        self.bytes.extend(peer.from.0);
        self.bytes.extend(peer.to.0);
        self.bytes.extend(peer.from.1.to_be_bytes());
        self.bytes.extend(peer.to.1.to_be_bytes());
        self.bytes.extend(seq.to_be_bytes());
        self.bytes.extend(ack.to_be_bytes());
        self.bytes.extend([0x50, flags, 0xFF, 0xFF, 0, 0, 0, 0]);
        self.bytes.extend(payload);
    }
}

impl Default for Capture {
    fn default() -> Self {
        Self::new()
    }
}
