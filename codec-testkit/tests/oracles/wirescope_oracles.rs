//! Runs the oracles of the inspector with inputs that their seeds lack.
#![cfg(feature = "inspector")]

use codec_testkit::packets::{Capture, Peer};
use codec_testkit::{oracle, seeds};
use std::fs;

#[test]
fn streams_pass_in_every_format_and_with_every_option() {
    for path in seeds::fixtures("bmq").into_iter().take(20) {
        let bytes = fs::read(&path).unwrap();
        let bytes = &bytes[..bytes.len().min(2000)];
        for choice in 0..40 {
            println!("{} {choice}", path.display());
            oracle::wirescope_capture(&[&[choice, 9], bytes].concat());
        }
    }
}

#[test]
fn statistics_agree_next_to_a_peer_that_sends_no_frames() {
    let request = [0, 0, 0, 8, 0x4B, 2, 0, 0];
    let response = [0, 0, 0, 8, 0x4C, 2, 0, 0];
    let mut capture = Capture::new();
    // The first server answers one of two heartbeats, and the second only acknowledges the packet.
    for (number, answer) in [(1, &response[..]), (2, &[])] {
        capture.push(&Peer::client(number, 0), 0, 0, &request.repeat(2));
        capture.push(&Peer::server(number, 0), 0, 0, answer);
    }
    oracle::wirescope_stats(&[&[0, 99], &capture.bytes[..]].concat());
}
