//! The vectors of `testdata/fila`: frames with their fields, invalid bytes, and streams.
#![cfg(feature = "serde")]
#![allow(
    clippy::arithmetic_side_effects,
    clippy::as_conversions,
    clippy::indexing_slicing,
    clippy::panic,
    clippy::unwrap_used,
    missing_docs,
    reason = "tests"
)]

mod drive;

use codec_testkit::fila::vectors::{self, expand, hex, lines, text, to_hex};
use drive::{Event, Failure, Feed, fields, receive};
use fila_codec::connection::{Phase, Role, Rules};
use fila_codec::message::{Consume, Enqueue, EnqueueMessage, GetThrottleBucket, Message, Nack, NackItem};
use fila_codec::types::{BucketKind, Str, Throttle, WhenThrottleKeyMissing};
use fila_codec::{
    Direction, ErrorCode, FrameEncoder, LIMITS, Limits, MaxFrame, Opcode, Operation, RequestId, Split, Uuid,
    Validate, split_frame,
};
use serde_json::Value;
use sha2::{Digest, Sha256};
use std::collections::BTreeSet;
use std::ops::Range;

const NEVER: usize = usize::MAX;

fn opcode(value: &Value) -> Opcode {
    Opcode(vectors::opcode(value))
}

fn body_of(opcode: Opcode, fields: &Value) -> Vec<u8> {
    let mut body = Vec::new();
    opcode.shape().read_json(fields, &mut body).unwrap();
    body
}

/// Returns the operation of a complete frame.
fn whole(frame: &[u8]) -> Operation<'_> {
    match split_frame(frame, &LIMITS.with_max_frame(usize::MAX)) {
        Ok(Split::Frame { frame, rest: [] }) => frame.operation(),
        other => panic!("not one frame: {other:?}"),
    }
}

fn sha256(bytes: &[u8]) -> String {
    to_hex(&Sha256::digest(bytes))
}

fn request_id(vector: &Value) -> RequestId {
    RequestId(vector["request_id"].as_u64().unwrap().try_into().unwrap())
}

/// Returns the frame of a vector.
fn frame_of(vector: &Value, body: &[u8]) -> Vec<u8> {
    let length = u32::try_from(body.len() + 6).unwrap().to_be_bytes();
    [&length[..], &[opcode(&vector["opcode"]).0, 0], &request_id(vector).0.to_be_bytes(), body].concat()
}

#[test]
fn good_frames_decode_to_their_fields_and_encode_to_their_bytes() {
    let opcodes = check_good_frames(0..100_000);
    assert_eq!(opcodes.len(), 61);
    assert!(Opcode::ALL.iter().all(|row| opcodes.contains(&row.opcode)));
}

#[test]
#[ignore = "slow: cargo xtask test --only long"]
fn slow_long_good_frames_decode_to_their_fields_and_encode_to_their_bytes() {
    assert!(!check_good_frames(100_000..u64::MAX).is_empty());
}

/// Checks the frames of these lengths, and returns their opcodes. Only a long frame states its length.
fn check_good_frames(lengths: Range<u64>) -> BTreeSet<Opcode> {
    let mut opcodes = BTreeSet::new();
    for vector in lines("good.jsonl") {
        if !lengths.contains(&vector["frame_len"].as_u64().unwrap_or(0)) {
            continue;
        }
        let name = vector["name"].as_str().unwrap();
        let code = opcode(&vector["opcode"]);
        opcodes.insert(code);
        let expected = expand(&vector["fields"]);
        let built = frame_of(&vector, &body_of(code, &expected));
        let frame = vector["frame"].as_str().map_or_else(|| built.clone(), hex);
        if let Some(digest) = vector["frame_sha256"].as_str() {
            assert_eq!(frame.len() as u64, vector["frame_len"].as_u64().unwrap(), "{name}");
            assert_eq!(to_hex(&frame[..32]), vector["frame_head"].as_str().unwrap(), "{name}");
            assert_eq!(sha256(&frame), digest, "{name}");
        }

        let operation = whole(&frame);
        assert_eq!(operation.opcode().name(), vector["opcode_name"].as_str(), "{name}");
        assert_eq!(operation.request_id(), request_id(&vector), "{name}");
        let (message, trailing) = operation.decode().unwrap();
        assert_eq!(fields(&operation), expected, "{name}");
        assert_eq!(to_hex(trailing), vector["trailing"].as_str().unwrap_or_default(), "{name}");

        let mut again = Vec::new();
        let encoder = FrameEncoder::new(MaxFrame::advertised(u32::MAX).unwrap()).with_any_request_id();
        encoder.encode(&message, operation.request_id(), &mut again).unwrap();
        again.extend_from_slice(trailing);
        let length = u32::try_from(again.len() - 4).unwrap();
        again[..4].copy_from_slice(&length.to_be_bytes());
        assert!(again == frame, "{name}: the view encodes to other bytes");
        if vector["canonical"] == true {
            assert!(built == frame, "{name}: the fields encode to other bytes");
        }

        let mut problems = Vec::new();
        message.problems(&mut |problem| problems.push(problem.to_string()));
        for violated in vector["violates"].as_array().into_iter().flatten() {
            assert!(problems.iter().any(|problem| violated == problem), "{name}: {problems:?}");
        }
    }
    opcodes
}

#[test]
fn the_figures_of_the_overhead_analysis_hold() {
    let len = |name: &str| {
        let vector = lines("good.jsonl").into_iter().find(|vector| vector["name"] == name).unwrap();
        frame_of(&vector, &body_of(opcode(&vector["opcode"]), &expand(&vector["fields"]))).len()
    };
    assert_eq!(len("Enqueue/spec-1056"), 1_056);
    assert_eq!(len("Enqueue/spec-104214"), 104_214);
    assert_eq!(len("Ack/spec-24014"), 14 + 1_000 * 24);
}

fn limits_of(vector: &Value) -> Limits {
    let mut limits = LIMITS;
    for (name, value) in vector["limits"].as_object().into_iter().flatten() {
        let value = usize::try_from(value.as_u64().unwrap()).unwrap();
        limits = match name.as_str() {
            "max_frame" => limits.with_max_frame(value),
            "max_message" => limits.with_max_message(value),
            "max_fragments" => limits.with_max_fragments(value),
            "max_open_streams" => limits.with_max_open_streams(value),
            "max_buffered" => limits.with_max_buffered(value),
            other => panic!("an unknown limit: {other}"),
        };
    }
    limits
}

/// Checks that an event is the message of a vector.
fn check_message(name: &str, event: &Event, expected: &Value) {
    let Event::Message { opcode: code, request_id, body, fields, trailing } = event else {
        panic!("{name}: {event:?} instead of {expected}")
    };
    assert_eq!(
        (*code, u64::from(*request_id)),
        (opcode(&expected["opcode"]), expected["request_id"].as_u64().unwrap()),
        "{name}"
    );
    assert_eq!(*fields, expand(&expected["fields"]), "{name}");
    assert_eq!(trailing, expected["trailing"].as_str().unwrap_or_default(), "{name}");
    if let Some(expected) = expected["body"].as_str() {
        assert_eq!(body.as_deref().map(to_hex).as_deref(), Some(expected), "{name}");
    }
}

fn check_failure(name: &str, failure: &Failure, expected: &Value) {
    let reason_accepted = expected["reason"] == failure.reason
        || expected["accept"]
            .as_array()
            .is_some_and(|accept| accept.iter().any(|reason| reason == failure.reason));
    assert!(reason_accepted, "{name}: {failure:?}, expected {expected}");
    assert_eq!(expected["fatal"], failure.fatal, "{name}");
    assert_eq!(expected["layer"], failure.layer, "{name}");
    if let Some(path) = expected["field"].as_str()
        && expected["reason"] == failure.reason
    {
        // An entry of a map or list is known by the list's name.
        let found = path.split(['.', '[', ']']).any(|step| step == failure.field);
        assert!(found, "{name}: {failure:?}, expected {path}");
    }
    if !expected["opcode"].is_null() {
        let header = failure.header.unwrap_or_else(|| panic!("{name}: the frame is not named"));
        assert_eq!(header.opcode, opcode(&expected["opcode"]), "{name}");
        assert_eq!(u64::from(header.request_id.0), expected["request_id"], "{name}");
    }
    for (key, number) in &failure.numbers {
        if !expected[key].is_null() {
            assert_eq!(expected[key], *number, "{name}: {key}");
        }
    }
}

#[test]
fn bad_bytes_are_refused_as_the_vectors_say() {
    for vector in lines("bad.jsonl") {
        let name = vector["name"].as_str().unwrap();
        let expected = &vector["expect"];
        if matches!(expected["layer"].as_str().unwrap(), "connection" | "encode") {
            continue;
        }
        let bytes = hex(vector["bytes"].as_str().unwrap());
        let empty = Vec::new();
        let before = vector["before"].as_array().unwrap_or(&empty);
        let then = vector["then"].as_array().unwrap_or(&empty);
        for (feed, pieces) in [(Feed::Chunks, NEVER), (Feed::Chunks, 1), (Feed::Buffer, 1), (Feed::Buffer, 7)]
        {
            let events = receive(&bytes, limits_of(&vector), feed, &[pieces]);
            assert_eq!(events.len(), before.len() + 1 + then.len(), "{name}: {events:?}");
            let (deployed, late) = events.split_at(before.len());
            deployed.iter().zip(before).for_each(|(event, expected)| check_message(name, event, expected));
            late[1..].iter().zip(then).for_each(|(event, expected)| check_message(name, event, expected));
            let Event::Error(failure) = &late[0] else { panic!("{name}: {:?}", late[0]) };
            let mut expected = expected.clone();
            if failure.reason == "frame_too_large" && pieces != NEVER {
                // The error came with the fourth byte, before the header arrived.
                expected["opcode"] = Value::Null;
            }
            check_failure(name, failure, &expected);
        }
    }
}

#[test]
fn connection_rules_refuse_frames_that_decode() {
    let mut checked = 0;
    for vector in lines("bad.jsonl").iter().filter(|vector| vector["expect"]["layer"] == "connection") {
        let name = vector["name"].as_str().unwrap();
        let bytes = hex(vector["bytes"].as_str().unwrap());
        let events = receive(&bytes, LIMITS, Feed::Chunks, &[NEVER]);
        let [event] = &events[..] else { panic!("{name}: {events:?}") };
        match &vector["decodes"] {
            Value::Array(messages) => check_message(name, event, &messages[0]),
            message => check_message(name, event, message),
        }
        let role = if vector["role"] == "server" { Role::Server } else { Role::Client };
        let phase = match vector["state"].as_str().unwrap() {
            "new" => Phase::New,
            "handshaking" => Phase::Handshaking,
            _ => Phase::Ready,
        };
        let violation = Rules::new(role, phase)
            .with_layout(fila_codec::Layout::SPECIFIED)
            .check(&whole(&bytes))
            .unwrap_err();
        assert_eq!(vector["expect"]["reason"], violation.reason().name(), "{name}");
        assert_eq!(vector["expect"]["fatal"], violation.is_fatal(), "{name}");
        checked += 1;
    }
    assert_eq!(checked, 9);
}

#[test]
fn an_encoding_error_names_the_field_and_leaves_the_output_unchanged() {
    let long = "s".repeat(65_536);
    let message = EnqueueMessage {
        queue: "orders".into(),
        headers: Default::default(),
        payload: Default::default(),
        fairness_key: None,
        weight: None,
        delay_ms: None,
        idempotency_key: None,
    };
    let headers = [(Str::new("k"), Str::new(&long))];
    let messages = [message, EnqueueMessage { headers: headers[..].into(), ..message }];
    let items = [NackItem {
        queue: "q".into(),
        message_id: Uuid::nil(),
        error: Str::new(&long),
        retry_after_ms: None,
    }];
    let throttle = Throttle {
        name: "t".into(),
        limits: Default::default(),
        key: Default::default(),
        when_key_missing: WhenThrottleKeyMissing::SharedBucket,
    };
    let throttles = vec![throttle; 65_536];
    let values = vec![Str::new(""); 65_536];
    for vector in lines("bad.jsonl").iter().filter(|vector| vector["expect"]["layer"] == "encode") {
        let expected = &vector["expect"];
        match vector["name"].as_str().unwrap() {
            "encode/header-value-65536" => refused(Enqueue { messages: messages[..].into() }, expected),
            "encode/nack-error-65536" => refused(Nack { items: items[..].into() }, expected),
            "encode/throttles-65536" => {
                refused(Consume { queue: "q".into(), credit: 0, throttles: throttles[..].into() }, expected);
            }
            "encode/bucket-values-65536" => {
                let (name, bucket_kind) = ("t".into(), BucketKind::Keyed);
                refused(GetThrottleBucket { name, bucket_kind, values: values[..].into() }, expected);
            }
            other => panic!("an unknown vector: {other}"),
        }
        let shape = opcode(&vector["opcode"]).shape();
        let error = shape.read_json(&expand(&vector["fields"]), &mut Vec::new()).unwrap_err();
        assert!(error.to_string().contains("65536 "), "{error}");
    }
}

fn refused<'a>(message: impl Into<Message<'a>>, expected: &Value) {
    let mut out = vec![1, 2, 3];
    let error = FrameEncoder::default().encode(&message.into(), RequestId(1), &mut out).unwrap_err();
    assert_eq!(out, [1, 2, 3]);
    assert_eq!(expected["reason"], error.reason().name());
    assert!(
        expected["field"].as_str().unwrap().split(['.', '[']).any(|step| step == error.field()),
        "{error}"
    );
    assert!(error.to_string().contains("65536 ") && error.to_string().contains("65535 "), "{error}");
}

#[test]
fn streams_decode_to_their_messages_in_pieces_of_any_size() {
    for vector in lines("stream.jsonl") {
        let name = vector["name"].as_str().unwrap();
        let messages = vector["messages"].as_array().unwrap();
        let bytes = hex(vector["bytes"].as_str().unwrap());
        let limits = limits_of(&vector);
        for feed in [Feed::Chunks, Feed::Buffer] {
            for pieces in [&[NEVER][..], &[1], &[2], &[3, 11], &[64], &[1000, 1, 17]] {
                let events = receive(&bytes, limits, feed, pieces);
                assert_eq!(events.len(), messages.len(), "{name}: {events:?}");
                events
                    .iter()
                    .zip(messages)
                    .for_each(|(event, expected)| check_message(name, event, expected));
            }
        }
        if vector["split"].is_object() {
            assert!(
                split(&vector, &messages[0]) == bytes,
                "{name}: the encoder splits the message differently"
            );
        }
    }
}

/// Encodes a message in frames of the length that the vector gives.
fn split(vector: &Value, message: &Value) -> Vec<u8> {
    let max = vector["split"]["max_frame"].as_u64().unwrap().try_into().unwrap();
    let opcode = opcode(&message["opcode"]);
    let body = body_of(opcode, &expand(&message["fields"]));
    let mut out = Vec::new();
    let encoder = FrameEncoder::new(MaxFrame::advertised(max).unwrap());
    encoder.encode(&Message::decode(opcode, &body).unwrap().0, request_id(message), &mut out).unwrap();
    out
}

#[test]
fn opcodes_and_error_codes_match_the_specification() {
    let table = text("opcodes.tsv");
    let table = table.lines().filter(|line| !line.starts_with('#'));
    let rows = Opcode::ALL.iter().map(|row| {
        let direction = match row.direction {
            Direction::ClientToServer => "c2s",
            Direction::ServerToClient => "s2c",
            Direction::Either => "either",
        };
        format!("0x{:02X}\t{}\t{direction}", row.opcode.0, row.name)
    });
    assert!(rows.eq(table));
    for opcode in (0..=255).map(Opcode) {
        assert_eq!(opcode.is_known(), opcode.info().is_some(), "{opcode}");
    }

    let table = text("error-codes.tsv");
    let table = table.lines().filter(|line| !line.starts_with('#'));
    let codes = ErrorCode::ALL.iter().map(|code| format!("0x{:02X}\t{code}", code.0));
    assert!(codes.eq(table));
}
