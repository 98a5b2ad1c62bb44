//! Runs the oracles of the Fila fuzz targets with test vectors and random messages.

use arbitrary::Unstructured;
use codec_testkit::fila::vectors::{hex, lines, opcode};
use codec_testkit::oracle::{self, fila::frame};
use codec_testkit::seeds;
use fila_codec::{Layout, Opcode};
use proptest::prelude::*;

/// Returns bodies of every message: the test vectors, and some random ones.
fn bodies() -> Vec<(Opcode, Vec<u8>)> {
    let vectors = lines("good.jsonl");
    let mut bodies: Vec<_> = vectors
        .iter()
        .filter_map(|vector| {
            Some((Opcode(opcode(&vector["opcode"])), hex(vector["frame"].as_str()?)[10..].to_vec()))
        })
        .collect();
    let mut state = 1u64;
    for row in Layout::ALL.iter().flat_map(|layout| layout.opcodes()) {
        for _ in 0..8 {
            let noise: Vec<u8> = (0..400).map(|_| next(&mut state)).collect();
            let mut body = Vec::new();
            row.shape.generate(&mut Unstructured::new(&noise), &mut body).unwrap();
            bodies.push((row.opcode, body));
        }
    }
    bodies
}

/// Returns the next byte of a fixed pseudorandom sequence.
fn next(state: &mut u64) -> u8 {
    *state ^= *state << 13;
    *state ^= *state >> 7;
    *state ^= *state << 17;
    state.to_be_bytes()[0]
}

#[test]
fn every_message_passes() {
    for (opcode, body) in bodies() {
        oracle::fila_inspect(&frame(opcode, &body));
        oracle::fila_roundtrip(&frame(opcode, &body));
    }
}

#[test]
#[ignore = "slow: cargo xtask test --only long"]
fn slow_every_message_with_a_changed_byte_passes() {
    for (opcode, body) in bodies().into_iter().filter(|(_, body)| body.len() <= 300) {
        let mut data = frame(opcode, &body);
        for index in 10..data.len() {
            let good = data[index];
            for bad in [good ^ 1, good ^ 0x80, 0, 2, 0xFF] {
                data[index] = bad;
                oracle::fila_inspect(&data);
            }
            oracle::fila_roundtrip(&data);
            data[index] = good;
        }
    }
}

#[test]
fn every_opcode_has_a_seed() {
    let seeds = seeds::of_protocol("fila").unwrap();
    for row in Opcode::ALL {
        assert!(
            seeds.iter().any(|(_, bytes)| bytes.get(4) == Some(&row.opcode.0)),
            "{} has no seed",
            row.name
        );
    }
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 2_000, ..ProptestConfig::default() })]

    #[test]
    fn random_bodies_pass(code in any::<u8>(), body in proptest::collection::vec(any::<u8>(), 0..200)) {
        oracle::fila_inspect(&frame(Opcode(code), &body));
        oracle::fila_roundtrip(&frame(Opcode(code), &body));
    }

    #[test]
    fn random_messages_pass(data in proptest::collection::vec(any::<u8>(), 0..700)) {
        oracle::fila_structured(&data);
    }

    #[test]
    fn streams_of_frames_pass(
        frames in proptest::collection::vec((0u8..4, any::<bool>(), 0u32..4, 0usize..80), 0..20),
        cuts in any::<[u8; 16]>(),
        cut in 0usize..2_000,
    ) {
        let mut data = Vec::new();
        for (opcode, more, id, len) in frames {
            data.extend_from_slice(&(len as u32 + 6).to_be_bytes());
            data.extend_from_slice(&[[0x10, 0x17, 0x42, 0xFE][usize::from(opcode)], u8::from(more)]);
            data.extend_from_slice(&id.to_be_bytes());
            data.resize(data.len() + len, 0);
        }
        data.truncate(data.len().saturating_sub(cut % 50));
        data.extend_from_slice(&cuts);
        oracle::fila_stream(&data);
    }

    #[test]
    fn random_streams_pass(data in proptest::collection::vec(any::<u8>(), 0..300)) {
        oracle::fila_stream(&data);
    }
}
