//! Reads the recordings: IPv4 on loopback, without lost or repeated segments.

use bmq_codec::{FrameDecoder, limits};
use codec_testkit::fixtures::read_testdata;

const ETHERNET_HEADER: usize = 14;
const SYN: u8 = 2;

pub(crate) enum Frame {
    Client(Vec<u8>),
    Broker(Vec<u8>),
}

/// Returns the frames of a connection. Connections are numbered from 0, in the order of their start.
pub(crate) fn connection(name: &str, number: usize) -> Vec<Frame> {
    let file = read_testdata(&format!("bmq/broker/{name}.pcap"));
    let (_, capture) = pcap_parser::parse_pcap(&file).unwrap();
    let segments = capture.blocks.iter().map(|packet| Segment::new(packet.data));
    // Attempts that found no broker do not count.
    let is_used = |port| segments.clone().any(|it| it.source == port && !it.data.is_empty());
    let mut starts = segments.clone().filter(|it| it.flags == SYN && is_used(it.source));
    let client = starts.nth(number).unwrap().source;

    let [mut sent, mut received] = [limits::broker(), limits::client()].map(FrameDecoder::new);
    let mut frames = Vec::new();
    for segment in segments {
        if segment.source == client {
            frames.extend(split(&mut sent, segment.data).into_iter().map(Frame::Client));
        } else if segment.destination == client {
            frames.extend(split(&mut received, segment.data).into_iter().map(Frame::Broker));
        }
    }
    frames
}

/// Returns the frames that these bytes complete.
pub(crate) fn split(decoder: &mut FrameDecoder, bytes: &[u8]) -> Vec<Vec<u8>> {
    let mut frames = decoder.frames(bytes);
    std::iter::from_fn(|| frames.next().unwrap().map(|frame| frame.bytes().to_vec())).collect()
}

struct Segment<'a> {
    source: u16,
    destination: u16,
    flags: u8,
    data: &'a [u8],
}

impl<'a> Segment<'a> {
    fn new(packet: &'a [u8]) -> Self {
        let ip = &packet[ETHERNET_HEADER..];
        let tcp = &ip[usize::from(ip[0] & 0xF) * 4..];
        Self {
            source: u16::from_be_bytes([tcp[0], tcp[1]]),
            destination: u16::from_be_bytes([tcp[2], tcp[3]]),
            flags: tcp[13],
            data: &tcp[usize::from(tcp[12] >> 4) * 4..],
        }
    }
}
