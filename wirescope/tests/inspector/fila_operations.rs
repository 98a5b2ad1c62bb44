//! A malformed or refused Fila operation does not affect how the lines of other operations are encoded.

use crate::library::lines_with;
use codec_testkit::mx::frame;
use fila_codec::Opcode;
use proptest::collection::vec;
use proptest::option;
use proptest::prelude::*;
use proptest::sample::{Index, select};
use proptest::test_runner::TestRunner;
use std::cell::RefCell;
use std::collections::{BTreeMap, BTreeSet};
use wirescope::protocol::Protocol;
use wirescope::{Encoder, Format, Layout, Line, Options};

/// The position of the opcode in a frame.
const OPCODE: usize = 4;
/// The position of the flags in a frame.
const FLAGS: usize = 5;

#[derive(Clone, Copy, Debug)]
enum Damage {
    Truncated,
    ReservedFlag,
    OtherOpcode(Opcode),
    Lost,
}

const DAMAGES: &[Damage] = &[
    Damage::Truncated,
    Damage::ReservedFlag,
    Damage::OtherOpcode(Opcode::ACK),
    Damage::OtherOpcode(Opcode::ERROR),
    Damage::OtherOpcode(Opcode(0x70)),
    Damage::Lost,
];

prop_compose! {
    /// Draws the frames of an `Enqueue` in the deployed layout. One of them may be damaged.
    fn operation(request_id: u8)(
        payload in vec(any::<u8>(), 0..16),
        part_len in 6_usize..24,
        damage in option::weighted(0.3, (select(DAMAGES), any::<Index>())),
    ) -> Vec<Vec<u8>> {
        let body = [&b"\0\0\0\x01\0\x04shop\0\0"[..], &frame(&payload)].concat();
        let header = [Opcode::ENQUEUE.0, 1, 0, 0, 0, request_id];
        let mut frames: Vec<_> = body.chunks(part_len).map(|part| frame(&[&header, part].concat())).collect();
        frames.last_mut().unwrap()[FLAGS] = 0;
        if let Some((damage, index)) = damage {
            let damaged = index.get_mut(&mut frames);
            match damage {
                Damage::Truncated => *damaged = frame(&damaged[OPCODE..damaged.len() - 1]),
                Damage::ReservedFlag => damaged[FLAGS] |= 0x40,
                Damage::OtherOpcode(opcode) => damaged[OPCODE] = opcode.0,
                Damage::Lost => damaged.clear(),
            }
        }
        frames
    }
}

prop_compose! {
    /// Draws a stream in which three request ids take turns. Each id is used for several operations.
    fn stream()(
        operations in [1, 2, 3].map(|request_id| vec(operation(request_id), 2..6)),
        turns in vec(0_usize..3, 0..80),
    ) -> Vec<u8> {
        let mut frames = operations.map(|operations| operations.into_iter().flatten());
        turns.into_iter().filter_map(|turn| frames[turn].next()).flatten().collect()
    }
}

prop_compose! {
    fn small_limits()(
        max_message in option::of(20_usize..32),
        max_fragments in option::of(2_usize..5),
        max_buffered in option::of(24_usize..64),
        max_open_streams in option::of(1_usize..4),
    ) -> Options {
        let mut options = Options::default();
        options.format = Some(Format::Raw);
        options.protocol = Some(Protocol::Fila);
        options.layout = Some(Layout::DEPLOYED);
        options.show_secrets = true;
        options.max_message = max_message;
        options.max_fragments = max_fragments;
        options.max_buffered = max_buffered;
        options.max_open_streams = max_open_streams;
        options
    }
}

fn has_split_message(line: &Line) -> bool {
    line.json.contains_key("frames") && line.json.contains_key("message")
}

/// Returns the reasons of the errors after which a valid split operation uses the same request id.
fn reasons_before_reuse(lines: &[Line]) -> Vec<String> {
    let mut failed = BTreeMap::new();
    let mut reasons = Vec::new();
    for line in lines {
        let Some(request_id) = line.json.get("request_id") else { continue };
        if line.is_error {
            failed.insert(request_id.as_u64(), line.json["error"]["reason"].as_str().unwrap().to_owned());
        } else if has_split_message(line) {
            reasons.extend(failed.remove(&request_id.as_u64()));
        }
    }
    reasons
}

/// Calls `check` with random streams and their lines. Fails if they lack the cases that this file is about.
fn with_streams(check: impl Fn(&[u8], &[Line])) {
    let reached = RefCell::new(BTreeSet::new());
    let config = ProptestConfig { cases: 1000, source_file: Some(file!()), ..ProptestConfig::default() };
    let result = TestRunner::new(config).run(&(stream(), small_limits()), |(stream, options)| {
        let lines = lines_with(&stream, &options);
        check(&stream, &lines);
        reached.borrow_mut().extend(reasons_before_reuse(&lines));
        Ok(())
    });
    result.unwrap();
    for reason in [
        "truncated",
        "reserved_flags",
        "continuation_mismatch",
        "message_too_large",
        "too_many_fragments",
        "buffer_full",
        "too_many_streams",
    ] {
        assert!(reached.borrow().contains(reason), "{reason} is not among {reached:?}");
    }
}

#[test]
fn unedited_lines_encode_to_their_bytes() {
    with_streams(|stream, lines| {
        let mut encoder = Encoder::new();
        let encoded: Vec<u8> = lines.iter().flat_map(|line| encoder.encode(&line.json).unwrap()).collect();
        assert_eq!(encoded, stream);
    });
}

#[test]
fn an_edit_of_a_split_message_is_refused() {
    with_streams(|_, lines| {
        let mut encoder = Encoder::new();
        for line in lines {
            if has_split_message(line) {
                let mut edited = line.json.clone();
                edited["message"]["messages"] = serde_json::json!([{ "queue": "other" }]);
                let error = encoder.encode(&edited).unwrap_err().to_string();
                assert_eq!(error, "message: differs from the parts of the operation; edit their `body`");
            } else {
                encoder.encode(&line.json).unwrap();
            }
        }
    });
}
