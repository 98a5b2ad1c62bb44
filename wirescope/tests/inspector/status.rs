//! The status is 0 only if all of the input was read.

use crate::program::run;
use crate::small_scenes::jobs;
use codec_testkit::packets::{Capture, Peer, SYN};

const COMMANDS: [&str; 6] = ["list", "decode", "explain", "stats", "messages", "clients"];
const HEARTBEAT: [u8; 8] = [0, 0, 0, 8, 0x4B, 2, 0, 0];

#[track_caller]
fn assert_status(status: i32, file: &[u8]) {
    for command in COMMANDS {
        let done = run(&[command, "-"], file);
        assert_eq!(done.status, status, "{command}: {}", done.err);
    }
}

/// Appends a record with an Ethernet frame of this type.
fn with_packet(mut capture: Capture, kind_and_rest: &[u8]) -> Vec<u8> {
    let len = (12 + kind_and_rest.len() as u32).to_le_bytes();
    capture.bytes.extend([&[0; 8][..], &len, &len, &[2; 12], kind_and_rest].concat());
    capture.bytes
}

fn ethernet() -> Capture {
    Capture::of_link(1, &[&[2; 12][..], &[8, 0]].concat())
}

#[test]
fn other_protocols_alone_are_no_success() {
    for other in
        [&b"GET / HTTP/1.1\r\nHost: example.com\r\n\r\n"[..], b"\x16\x03\x01\0\x40\x01\0\0\x3c\x03\x03"]
    {
        let mut capture = Capture::new();
        capture.connection(other);
        assert_status(1, &capture.bytes);
        capture.connection(&HEARTBEAT);
        assert_status(0, &capture.bytes);
        assert_eq!(run(&["-", "--protocol", "mx"], &capture.bytes).status, 1);
    }
    assert_status(1, &with_packet(ethernet(), &[8, 6]));
}

#[test]
fn an_idle_capture_is_a_success() {
    let mut capture = ethernet();
    assert_status(0, &capture.bytes);
    capture.acknowledge(&Peer::client(0, 1000), &Peer::server(0, 5000), 0);
    assert_status(0, &with_packet(capture, &[8, 6]));
}

#[test]
fn an_unreadable_packet_is_no_success() {
    let mut capture = ethernet();
    capture.connection(&HEARTBEAT);
    assert_status(0, &capture.bytes);
    assert_status(1, &with_packet(capture, &[8, 0, 0x45, 0]));
}

#[test]
fn a_whole_frame_in_a_gap_is_no_success_but_a_late_start_is() {
    for job in jobs() {
        let frame = crate::small_scenes::bytes_of(&job.confirmation[0]);
        for (has_start, places, status) in
            [(true, [0, 1, 2, 3], 0), (true, [0, 2, 3, 4], 1), (false, [5, 6, 7, 8], 0)]
        {
            let mut capture = Capture::new();
            let mut client = Peer::client(0, 1000);
            if has_start {
                capture.push(&client, 0, SYN, &[]);
                client.begin();
            }
            places.into_iter().for_each(|place| capture.push(&client, place * frame.len(), 0, &frame));
            assert_status(status, &capture.bytes);
        }
    }
}
