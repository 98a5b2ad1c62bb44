//! Writes TCP connections as a pcapng capture.

use crate::Direction;
use crate::input::capture::{RAW_IP, Segment};
use crate::input::stream::Part;
use crate::model::{Origin, Protocol};
use crate::time::Time;
use std::collections::HashMap;
use std::io::{self, Write};
use std::net::{IpAddr, SocketAddr};

/// The maximum payload of a segment. With its headers it must fit the length field of IP.
const LONGEST: usize = 65_535 - 40;

/// The maximum length of a made-up gap. A reader skips bytes that are more than 1 GiB from those before them.
const LONGEST_GAP: u64 = 1 << 28;

/// The maximum gap in connection numbers that is filled with empty connections, so that the connections after it keep
/// their numbers.
const MOST_OPENED: u64 = 1024;

/// Writes packets to a file.
pub(crate) struct CaptureWriter<W> {
    pub(super) out: W,
}

impl<W: Write> CaptureWriter<W> {
    /// Starts a file.
    pub(crate) fn new(mut out: W) -> io::Result<Self> {
        // Byte order, version 1.0, unknown length of the section.
        let section = [&0x1A2B_3C4D_u32.to_le_bytes()[..], &[1, 0, 0, 0], &[0xFF; 8]].concat();
        block(&mut out, 0x0A0D_0D0A, &section)?;
        // The packet length is unlimited. The option `if_tsresol` sets the time unit to nanoseconds.
        let options = [9, 0, 1, 0, 9, 0, 0, 0, 0, 0, 0, 0];
        let interface = [&RAW_IP.to_le_bytes()[..], &[0; 6], &options].concat();
        block(&mut out, 1, &interface)?;
        Ok(Self { out })
    }

    /// Writes a segment, in several packets if it is too long for one.
    pub(crate) fn segment(&mut self, segment: &Segment<'_>, time: Option<Time>) -> io::Result<()> {
        let mut rest = *segment;
        while rest.payload.len().saturating_add(rest.cut) > LONGEST {
            let (payload, after) = rest.payload.split_at(rest.payload.len().min(LONGEST));
            let cut = LONGEST - payload.len();
            self.packet(&Segment { payload, cut, fin: false, ..rest }, time)?;
            let seq = rest.seq.wrapping_add(LONGEST as u32 + u32::from(rest.syn));
            rest = Segment { seq, syn: false, payload: after, cut: rest.cut - cut, ..rest };
        }
        self.packet(&rest, time)
    }

    fn packet(&mut self, segment: &Segment<'_>, time: Option<Time>) -> io::Result<()> {
        let packet = packet(segment);
        let [captured, sent] =
            [packet.len(), packet.len() + segment.cut].map(|len| (len as u32).to_le_bytes());
        match time {
            Some(Time(nanos)) => {
                let [a, b, c, d, high @ ..] = nanos.to_le_bytes();
                let head = [[0; 4], high, [a, b, c, d], captured, sent].concat();
                block(&mut self.out, 6, &[head, packet].concat())
            }
            // This block has only one length. The header of IP still shows that bytes are missing.
            None => block(&mut self.out, 3, &[&captured[..], &packet].concat()),
        }
    }

    /// Writes all buffered output.
    #[cfg(feature = "cli")]
    pub(crate) fn flush(&mut self) -> io::Result<()> {
        self.out.flush()
    }
}

/// Writes a block: type, length, contents with padding, and the length again. It is written in one call, so that the
/// file stays readable if the program is stopped.
fn block(out: &mut impl Write, kind: u32, contents: &[u8]) -> io::Result<()> {
    let padded = contents.len().next_multiple_of(4);
    let length = u32::try_from(padded + 12).unwrap_or(u32::MAX).to_le_bytes();
    let mut block = Vec::with_capacity(padded + 12);
    block.extend(kind.to_le_bytes());
    block.extend(length);
    block.extend_from_slice(contents);
    block.resize(padded + 8, 0);
    block.extend(length);
    out.write_all(&block)
}

/// Returns an IP packet with the segment. Its checksums are 0, which readers accept because network cards compute
/// checksums after packets are captured.
fn packet(segment: &Segment<'_>) -> Vec<u8> {
    let Segment { from, to, seq, ack, syn, fin, rst, header, payload, cut } = segment;
    let (fixed, options) = header.split_first_chunk().unwrap_or((&[0; 20], &[]));
    let window = if header.is_empty() { &[0xFF; 2] } else { &fixed[14..16] };
    // The options of a SYN scale the windows. Later ones can have sequence numbers, which an edit moves.
    let options = if *syn && payload.len() + cut == 0 { options } else { &[] };
    let length = u16::try_from(20 + options.len() + payload.len() + cut).unwrap_or(u16::MAX);
    let mut packet = match (from.ip(), to.ip()) {
        (IpAddr::V4(from), IpAddr::V4(to)) => {
            let [high, low] = length.saturating_add(20).to_be_bytes();
            [&[0x45, 0, high, low, 0, 0, 0x40, 0, 64, 6, 0, 0][..], &from.octets(), &to.octets()].concat()
        }
        (from, to) => {
            let [high, low] = length.to_be_bytes();
            let octets = |address: IpAddr| match address {
                IpAddr::V4(address) => address.to_ipv6_mapped().octets(),
                IpAddr::V6(address) => address.octets(),
            };
            [&[0x60, 0, 0, 0, high, low, 6, 64][..], &octets(from), &octets(to)].concat()
        }
    };
    let flags = u8::from(*fin) | u8::from(*syn) << 1 | u8::from(*rst) << 2 | u8::from(ack.is_some()) << 4;
    packet.extend(from.port().to_be_bytes());
    packet.extend(to.port().to_be_bytes());
    packet.extend(seq.to_be_bytes());
    packet.extend(ack.unwrap_or(0).to_be_bytes());
    packet.extend([(5 + options.len() as u8 / 4) << 4 | fixed[12] & 0x0F, flags | fixed[13] & !0x17]);
    for part in [window, &[0; 2], &fixed[18..], options, payload] {
        packet.extend_from_slice(part);
    }
    packet
}

/// A TCP connection that is built from the bytes it carries.
#[derive(Debug)]
pub(crate) struct Conversation {
    client: SocketAddr,
    server: SocketAddr,
    /// The next sequence numbers of client and server.
    next: [u32; 2],
}

/// Receives segments.
pub(crate) type Send<'s> = &'s mut dyn FnMut(&Segment<'_>);

impl Conversation {
    /// Opens a connection. Only its `first` sequence number tells it from an earlier one between the same addresses.
    pub(crate) fn open(client: SocketAddr, server: SocketAddr, first: u32, send: Send<'_>) -> Self {
        let mut this = Self { client, server, next: [first; 2] };
        send(&Segment { syn: true, ack: None, ..this.segment(Direction::ClientToServer, &[]) });
        this.next[0] = first.wrapping_add(1);
        send(&Segment { syn: true, ..this.segment(Direction::ServerToClient, &[]) });
        this.next[1] = first.wrapping_add(1);
        send(&this.segment(Direction::ClientToServer, &[]));
        this
    }

    /// Sends bytes.
    pub(crate) fn data(&mut self, direction: Direction, bytes: &[u8], send: Send<'_>) {
        self.send(direction, bytes, 0, send);
    }

    /// Sends bytes, and `cut` more that were not captured.
    fn send(&mut self, direction: Direction, bytes: &[u8], cut: usize, send: Send<'_>) {
        send(&Segment { cut, ..self.segment(direction, bytes) });
        let next = &mut self.next[usize::from(direction == Direction::ServerToClient)];
        *next = next.wrapping_add((bytes.len() + cut) as u32);
    }

    fn segment<'a>(&self, direction: Direction, payload: &'a [u8]) -> Segment<'a> {
        let [client, server] = self.next;
        let (from, to, seq, ack) = match direction {
            Direction::ClientToServer => (self.client, self.server, client, server),
            Direction::ServerToClient => (self.server, self.client, server, client),
        };
        Segment { seq, ack: Some(ack), payload, ..empty(from, to) }
    }
}

/// Returns a segment without flags or data.
pub(super) const fn empty(from: SocketAddr, to: SocketAddr) -> Segment<'static> {
    let (syn, fin, rst) = (false, false, false);
    Segment { from, to, seq: 0, ack: None, syn, fin, rst, header: &[], payload: &[], cut: 0 }
}

/// The steps that only the proxy records.
#[cfg(feature = "cli")]
impl Conversation {
    /// Returns the addresses of client and server.
    pub(crate) const fn ends(&self) -> [SocketAddr; 2] {
        [self.client, self.server]
    }

    /// Sends a segment without data.
    pub(crate) fn acknowledge(&self, send: Send<'_>) {
        send(&self.segment(Direction::ClientToServer, &[]));
    }

    /// Finishes a side.
    pub(crate) fn close(&mut self, direction: Direction, send: Send<'_>) {
        send(&Segment { fin: true, ..self.segment(direction, &[]) });
        let side = usize::from(direction == Direction::ServerToClient);
        self.next[side] = self.next[side].wrapping_add(1);
    }

    /// Resets the connection.
    pub(crate) fn reset(&self, direction: Direction, send: Send<'_>) {
        send(&Segment { rst: true, ..self.segment(direction, &[]) });
    }
}

/// Connections whose addresses are unknown, as those of lines and dumps are. They keep their numbers.
#[derive(Default)]
pub(crate) struct MadeUp {
    connections: HashMap<u64, Conversation>,
    /// The number after the highest one that is open.
    opened: u64,
}

/// How a connection begins.
pub(crate) struct Start {
    pub(crate) protocol: Protocol,
    /// For client and server: false if its stream begins inside a frame, so that a reader must search for the next one.
    pub(crate) has_syn: [bool; 2],
}

impl MadeUp {
    /// Writes the next part of a stream. Its connection is opened first, after all those with lower numbers.
    pub(crate) fn write<W: Write>(
        &mut self,
        writer: &mut CaptureWriter<W>,
        Origin { conn, dir, time }: Origin,
        part: Part<'_>,
        start_of: &dyn Fn(u64) -> Start,
    ) -> io::Result<()> {
        let number = conn.unwrap_or(0);
        let direction = dir.unwrap_or(Direction::ClientToServer);
        let mut result = Ok(());
        let mut send = |segment: &Segment<'_>| {
            if result.is_ok() {
                result = writer.segment(segment, time);
            }
        };
        let is_near = number.checked_sub(self.opened).is_some_and(|gap| gap < MOST_OPENED);
        for number in if is_near { self.opened } else { number }..=number {
            let index = self.connections.len() as u64;
            self.connections.entry(number).or_insert_with(|| {
                let Start { protocol, has_syn } = start_of(number);
                let (client, server) = addresses(index, protocol);
                Conversation::open(client, server, 0, &mut |segment| {
                    let syn = segment.syn && has_syn[usize::from(segment.from == server)];
                    send(&Segment { syn, ..*segment });
                })
            });
        }
        self.opened = self.opened.max(number.saturating_add(1));
        match (self.connections.get_mut(&number), part) {
            (Some(connection), Part::Bytes(bytes @ [_, ..])) => connection.data(direction, bytes, &mut send),
            (Some(connection), Part::Gap(len)) => {
                connection.send(direction, &[], len.min(LONGEST_GAP) as usize, &mut send);
                // Without an acknowledgement, a reader would wait for these bytes, and the next gaps would add up.
                connection.send(direction.other(), &[], 0, &mut send);
            }
            _ => {}
        }
        result
    }
}

/// Returns the addresses of a connection. Each connection has a different client address. Wireshark chooses its dissector by the port.
fn addresses(number: u64, protocol: Protocol) -> (SocketAddr, SocketAddr) {
    let [.., a, b, c] = number.to_be_bytes();
    (SocketAddr::from(([10, a, b, c], 49_152)), SocketAddr::from(([192, 0, 2, 1], protocol.port())))
}
