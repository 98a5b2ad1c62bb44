//! Recorded connections of a real server, its command line and its SDKs. They speak the deployed layout.
#![cfg(feature = "serde")]
#![allow(clippy::indexing_slicing, clippy::unwrap_used, reason = "tests")]

use codec_testkit::fila::vectors::{recorded, recording};
use fila_codec::connection::{Phase, Role, Rules};
use fila_codec::deployed::Message;
use fila_codec::{FrameDecoder, FrameEncoder, LIMITS, Layout, Opcode, Operation, Reassembler, Validate as _};

/// Passes every operation of a stream to `check`. Returns the first error, if any.
fn operations(stream: &[u8], mut check: impl FnMut(&Operation<'_>)) -> Result<(), String> {
    let (mut decoder, mut reassembler) = (FrameDecoder::new(LIMITS), Reassembler::new(LIMITS));
    reassembler.set_layout(Layout::DEPLOYED);
    let mut frames = decoder.frames(stream);
    while let Some(frame) = frames.next().map_err(|error| error.to_string())? {
        if let Some(operation) = reassembler.push(frame).map_err(|error| error.to_string())? {
            Message::of(&operation).map_err(|error| error.to_string())?;
            check(&operation);
        }
    }
    drop(frames);
    reassembler.finish().map_err(|error| error.to_string())?;
    decoder.finish().map_err(|error| error.to_string())
}

#[test]
fn recorded_streams_decode_and_encode_to_the_same_bytes() {
    let mut count = 0;
    for (name, stream) in recorded() {
        // These were made for this project, with errors.
        if name.ends_with(".c2s") && (name.starts_with("probe-edges") || name.starts_with("raw-")) {
            continue;
        }
        let (mut encoded, mut phase) = (Vec::new(), Phase::Handshaking);
        let role = if name.ends_with(".s2c") { Role::Client } else { Role::Server };
        if role == Role::Server {
            phase = Phase::New;
        }
        let result = operations(&stream, |operation| {
            let (message, trailing) = Message::of(operation).unwrap();
            assert!(
                trailing.is_empty() && !matches!(message, Message::Unknown { .. }),
                "{name}: {message:?}"
            );
            assert_eq!(message.validate(), Ok(()), "{name}: {message:?}");
            let rules = Rules::new(role, phase).with_layout(Layout::DEPLOYED);
            assert_eq!(rules.check(operation), Ok(()), "{name}: {message:?}");
            let encoder = FrameEncoder::default().with_any_request_id();
            encoder.encode(&message, operation.request_id(), &mut encoded).unwrap();
            phase = Phase::Ready;
            count += 1;
        });
        // The server refuses some connections with an `Error` as its first frame.
        assert_eq!(result, Ok(()), "{name}");
        assert!(encoded == stream, "{name}");
    }
    assert!(count > 100, "{count}");
}

#[test]
fn deliberate_errors_are_found() {
    for (name, expected) in [
        ("probe-edges.08.c2s", "fila Handshake.api_key at byte 12: presence byte is 2, must be 0 or 1"),
        ("probe-edges.09.c2s", "fila Handshake.protocol_version at byte 10: needs 2 more bytes, 1 left"),
        ("probe-edges.30.c2s", "fila Enqueue.messages at byte 10: count 2, at most 1 can follow"),
        ("probe-edges.32.c2s", "fila EnqueueMessage.queue at byte 16: not UTF-8"),
        ("probe-edges.45.c2s", "fila CreateApiKey.is_superadmin at byte 21: bool byte is 2, must be 0 or 1"),
    ] {
        assert_eq!(operations(&recording(name), |_| {}), Err(expected.to_owned()), "{name}");
    }
}

#[test]
fn fields_have_the_values_that_the_programs_sent() {
    for (name, opcode, expected) in [
        ("cli-list.c2s", 0x01, r#"{"protocol_version":1,"api_key":null}"#),
        ("cli-list.s2c", 0x02, r#"{"negotiated_version":1,"node_id":0,"max_frame_size":16777216}"#),
        ("cluster-list.s2c", 0x02, r#"{"negotiated_version":1,"node_id":1,"max_frame_size":16777216}"#),
        (
            "sdk-errors.c2s",
            0x10,
            r#"{"messages":[{"queue":"nowhere","headers":[["tenant","acme"]],"payload":"78"}]}"#,
        ),
        ("sdk-errors.s2c", 0x11, r#"{"results":[{"error_code":1,"message_id":""}]}"#),
        ("sdk-errors.c2s", 0x12, r#"{"queue":"nowhere"}"#),
        (
            "sdk-fairness-dlq.s2c",
            0x14,
            r#"{"messages":[{"message_id":"01a282ce-9f5e-7342-ad19-f4ce5151de8c","queue":"fair","headers":[["trace","00-abc-01"],["tenant","acme"]],"payload":"00ff800a","fairness_key":"acme","weight":3,"throttle_keys":["t1","t2"],"attempt_count":0,"enqueued_at":0,"leased_at":0}]}"#,
        ),
        ("sdk-errors.c2s", 0x15, "{}"),
        (
            "sdk-errors.c2s",
            0x16,
            r#"{"items":[{"queue":"orders","message_id":"01890000-0000-7000-8000-000000000000"}]}"#,
        ),
        ("sdk-errors.s2c", 0x17, r#"{"results":[2]}"#),
        (
            "sdk-errors.c2s",
            0x18,
            r#"{"items":[{"queue":"orders","message_id":"01890000-0000-7000-8000-000000000000","error":"e"}]}"#,
        ),
        ("sdk-errors.s2c", 0x19, r#"{"results":[2]}"#),
        (
            "cli-create.c2s",
            0xFD,
            r#"{"name":"orders","on_enqueue_script":null,"on_failure_script":null,"visibility_timeout_ms":0}"#,
        ),
        ("cli-create.s2c", 0xFC, r#"{"error_code":0,"queue_id":"orders"}"#),
        ("cli-delete-unknown.s2c", 0xFA, r#"{"error_code":1}"#),
        (
            "cli-inspect.s2c",
            0xF8,
            r#"{"error_code":0,"depth":2,"in_flight":2,"active_fairness_keys":0,"active_consumers":0,"quantum":1000,"leader_node_id":0,"replication_count":0,"per_key_stats":[],"per_throttle_stats":[{"key":"t1","tokens":100.0,"rate_per_second":10.0,"burst":100.0}]}"#,
        ),
        ("cli-config-get-unset.s2c", 0xF2, r#"{"error_code":0,"value":""}"#),
        (
            "cli-config-list.s2c",
            0xF0,
            r#"{"error_code":0,"entries":[{"key":"throttle.t1","value":"10,100"}]}"#,
        ),
        ("cli-redrive-not-dlq.c2s", 0xEF, r#"{"dlq_queue":"orders","count":0}"#),
        (
            "cluster-raw-n1.s2c",
            0xFE,
            r#"{"error_code":12,"message":"not the leader for this queue","metadata":[["leader_addr","127.0.0.1:15702"]]}"#,
        ),
        ("auth-wrong-key.c2s", 0x01, r#"{"protocol_version":1,"api_key":{"redacted":5}}"#),
    ] {
        let mut found = None;
        let result = operations(&recording(name), |operation| {
            if operation.opcode() == Opcode(opcode) && found.is_none() {
                found = Some(serde_json::to_string(&Message::of(operation).unwrap().0).unwrap());
            }
        });
        assert_eq!((result, found.as_deref()), (Ok(()), Some(expected)), "{name}");
    }
}
