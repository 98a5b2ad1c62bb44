//! Writes TCP connections as a pcapng capture.

use crate::Direction;
use crate::input::capture::{RAW_IP, Segment};
use crate::input::stream::Part;
use crate::model::{Origin, Protocol};
use crate::time::Time;
use std::collections::hash_map::{Entry, HashMap};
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
    pub(crate) out: W,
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
}

/// Writes a block: type, length, contents with padding, and the length again. It is written in one call, so that the
/// file stays readable if the program is stopped.
fn block(out: &mut impl Write, kind: u32, contents: &[u8]) -> io::Result<()> {
    let padding = &[0; 3][..contents.len().next_multiple_of(4) - contents.len()];
    let length = u32::try_from(contents.len() + padding.len() + 12).unwrap_or(u32::MAX).to_le_bytes();
    out.write_all(&[&kind.to_le_bytes()[..], &length, contents, padding, &length].concat())
}

/// Returns an IP packet with the segment. Its checksums are 0, which readers accept because network cards compute
/// checksums after packets are captured.
fn packet(segment: &Segment<'_>) -> Vec<u8> {
    let Segment { from, to, seq, ack, syn, fin, rst, header, payload, cut } = segment;
    let (fixed, options) = header.split_first_chunk().unwrap_or((&[0; 20], &[]));
    let window = if header.is_empty() { &[0xFF; 2] } else { &fixed[14..16] };
    let options = &if *syn && payload.len() + cut == 0 { window_options(options) } else { Vec::new() };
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
    packet.extend([from, to].map(|end| end.port().to_be_bytes()).concat());
    packet.extend([*seq, ack.unwrap_or(0)].map(u32::to_be_bytes).concat());
    packet.extend([(5 + options.len() as u8 / 4) << 4 | fixed[12] & 0x0F, flags | fixed[13] & !0x17]);
    [&packet[..], window, &[0; 2], &fixed[18..], options, payload].concat()
}

/// Returns the options of a SYN, of which the segment size, the window scale and SACK stay. The others become padding,
/// because they can have addresses, keys and cookies that no line shows.
fn window_options(mut rest: &[u8]) -> Vec<u8> {
    let mut kept = Vec::new();
    while let [kind, tail @ ..] = rest {
        let len = tail.first().filter(|_| *kind > 1).map_or(1, |len| usize::from(*len).clamp(1, rest.len()));
        let is_kept = matches!(rest[..len], [2, 4, _, _] | [3, 3, _] | [4, 2]);
        kept.extend(rest[..len].iter().map(|byte| if is_kept { *byte } else { 1 }));
        rest = &rest[len..];
    }
    kept
}

/// A TCP connection that is built from the bytes it carries.
#[derive(Debug)]
pub(crate) struct Conversation {
    /// Client and server.
    pub(crate) ends: [SocketAddr; 2],
    /// The next sequence numbers of client and server.
    next: [u32; 2],
}

impl Conversation {
    /// Opens a connection, and returns its handshake. Only its `first` sequence number tells it from an earlier one between
    /// the same addresses.
    pub(crate) fn open(ends: [SocketAddr; 2], first: u32) -> (Self, [Segment<'static>; 3]) {
        let mut this = Self { ends, next: [first; 2] };
        let [syn, answer] = Direction::ALL.map(|direction| Segment { syn: true, ..this.flag(direction) });
        let last = this.send(Direction::ClientToServer, &[], 0);
        (this, [Segment { ack: None, ..syn }, answer, last])
    }

    /// Returns the next segment of a side, with these bytes, and `cut` more that were not captured.
    pub(crate) fn send<'a>(&mut self, direction: Direction, payload: &'a [u8], cut: usize) -> Segment<'a> {
        let [from, to] = [direction as usize, direction.other() as usize];
        let seq = self.next[from];
        self.next[from] = seq.wrapping_add((payload.len() + cut) as u32);
        Segment { seq, ack: Some(self.next[to]), payload, cut, ..empty(self.ends[from], self.ends[to]) }
    }

    /// Returns a segment for a SYN or a FIN, which takes one sequence number.
    pub(crate) fn flag(&mut self, direction: Direction) -> Segment<'static> {
        Segment { cut: 0, ..self.send(direction, &[], 1) }
    }
}

/// Returns a segment without flags or data.
pub(super) const fn empty(from: SocketAddr, to: SocketAddr) -> Segment<'static> {
    let (syn, fin, rst) = (false, false, false);
    Segment { from, to, seq: 0, ack: None, syn, fin, rst, header: &[], payload: &[], cut: 0 }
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
        let is_near = number.checked_sub(self.opened).is_some_and(|gap| gap < MOST_OPENED);
        for number in if is_near { self.opened } else { number }..=number {
            let index = self.connections.len() as u64;
            if let Entry::Vacant(entry) = self.connections.entry(number) {
                let Start { protocol, has_syn } = start_of(number);
                let (connection, mut handshake) = Conversation::open(addresses(index, protocol), 0);
                entry.insert(connection);
                [handshake[0].syn, handshake[1].syn] = has_syn;
                handshake.iter().try_for_each(|segment| writer.segment(segment, time))?;
            }
        }
        self.opened = self.opened.max(number.saturating_add(1));
        match (self.connections.get_mut(&number), part) {
            (Some(open), Part::Bytes(bytes @ [_, ..])) => {
                writer.segment(&open.send(direction, bytes, 0), time)
            }
            (Some(open), Part::Gap(len)) => {
                writer.segment(&open.send(direction, &[], len.min(LONGEST_GAP) as usize), time)?;
                // Without an acknowledgement, a reader would wait for these bytes, and the next gaps would add up.
                writer.segment(&open.send(direction.other(), &[], 0), time)
            }
            _ => Ok(()),
        }
    }
}

/// Returns the addresses of a connection. Each connection has a different client address. Wireshark chooses its dissector by the port.
fn addresses(number: u64, protocol: Protocol) -> [SocketAddr; 2] {
    let [.., a, b, c] = number.to_be_bytes();
    [SocketAddr::from(([10, a, b, c], 49_152)), SocketAddr::from(([192, 0, 2, 1], protocol.port()))]
}
