//! An old IP fragment does not become part of a later packet with the same id.

use crate::program::run;
use codec_testkit::packets::{Capture, Peer};

/// The second in which a packet was captured, and the packet.
type Packet = (u32, Vec<u8>);

/// The length of the first fragment's data: the headers of TCP and of the event.
const FIRST_LEN: usize = 32;

/// Returns the two fragments of a packet with a heartbeat. The second one contains the text.
fn fragments(id: u16, text: &[u8; 8]) -> [Vec<u8>; 2] {
    let mut capture = Capture::new();
    let event = [&[0, 0, 0, 20, 0x4B, 2, 0, 0, 0, 0, 0, 0], &text[..]].concat();
    capture.push(&Peer::client(1, 5), 0, 0, &event);
    // The packet follows the headers of the file and of its record.
    let (header, data) = capture.bytes[24 + 16..].split_at(20);
    let more_follows = 0x2000;
    [(more_follows, &data[..FIRST_LEN]), (FIRST_LEN / 8, &data[FIRST_LEN..])].map(|(place, part)| {
        let words =
            [20 + part.len(), id.into(), place].map(|word| u16::try_from(word).unwrap().to_be_bytes());
        [&header[..2], words.as_flattened(), &header[8..], part].concat()
    })
}

/// Returns packets that have nothing to do with the others.
fn unrelated(count: usize) -> Vec<Packet> {
    let icmp = [&[0x45, 0, 0, 20, 0, 0, 0, 0, 64, 1][..], &[0; 10]].concat();
    vec![(0, icmp); count]
}

/// Checks the text of the only frame, and how many packets the note calls incomplete.
#[track_caller]
fn assert_read(packets: &[Packet], text: &[u8; 8], incomplete: usize) {
    let mut file = Capture::new().bytes;
    for (second, packet) in packets {
        let len = u32::try_from(packet.len()).unwrap();
        file.extend([1_800_000_000 + second, 0, len, len].map(u32::to_le_bytes).as_flattened());
        file.extend(packet);
    }
    let done = run(&["decode", "--json", "--show-secrets", "-"], file);
    let [line] = &done.lines()[..] else { panic!("{}{}", done.text(), done.err) };
    let body = codec_testkit::fixtures::hex(line["message"]["body"].as_str().unwrap());
    assert_eq!(str::from_utf8(&body[4..]), str::from_utf8(text));
    let note = done.err.lines().find_map(|note| note.strip_suffix(" fragmented packets are incomplete"));
    let counted = note.map_or(0, |note| note.rsplit(' ').next().unwrap().parse().unwrap());
    assert_eq!(counted, incomplete, "{}", done.err);
}

const OLD: &[u8; 8] = b"9 tables";
const NEW: &[u8; 8] = b"2 chairs";

#[test]
fn a_fragment_expires_after_60_seconds() {
    let [_, old] = fragments(7, OLD);
    let [first, second] = fragments(7, NEW);
    // Captures that were joined can go back in time.
    for (old_time, new_time) in [(0, 61), (61, 0)] {
        assert_read(
            &[(old_time, old.clone()), (new_time, first.clone()), (new_time, second.clone())],
            NEW,
            1,
        );
    }
}

#[test]
fn a_fragment_expires_after_32768_packets() {
    let [_, old] = fragments(7, OLD);
    let [first, second] = fragments(7, NEW);
    assert_read(&[vec![(0, old)], unrelated(32_768), vec![(0, first), (0, second)]].concat(), NEW, 1);
}

#[test]
fn fragments_within_both_limits_are_joined() {
    let [first, second] = fragments(7, NEW);
    for (early, late) in [(0, 60), (60, 0)] {
        let packets = [vec![(early, second.clone())], unrelated(32_767), vec![(late, first.clone())]];
        assert_read(&packets.concat(), NEW, 0);
    }
}

/// The interfaces of a capture can have different clocks.
#[test]
fn the_time_of_another_packet_expires_no_fragment() {
    let [other, _] = fragments(8, OLD);
    let [first, second] = fragments(7, NEW);
    assert_read(&[(0, first), (600, other), (0, second)], NEW, 1);
}

#[test]
fn a_packet_that_was_captured_with_two_clocks_is_joined() {
    let [first, second] = fragments(7, NEW);
    assert_read(&[(0, first.clone()), (600, first), (0, second.clone()), (600, second)], NEW, 0);
}

#[test]
fn a_fragment_that_fits_two_packets_joins_the_later_one() {
    let [_, old] = fragments(7, OLD);
    let [first, second] = fragments(7, NEW);
    assert_read(&[(0, old), (61, second), (60, first)], NEW, 1);
}
