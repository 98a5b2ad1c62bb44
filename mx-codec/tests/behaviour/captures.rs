//! The cases in `testdata/mx`, whose README explains their notation.

use codec_testkit::fixtures::to_hex;
use codec_testkit::mx::captures::{cases, generated, stream, whole_frame};
use mx_codec::{
    Command, Encode, Envelope, Event, Failure, FrameDecoder, FrameError, FrameReason, LIMITS, Limits,
    Message, Outcome, Response, Unchecked, json::Raw,
};
use serde_json::{Value, json};
use sha2::{Digest, Sha256};

use crate::{chunks, payload};

fn text(value: &Value) -> &str {
    value.as_str().unwrap()
}

fn limits(case: &Value) -> Limits {
    let depth = case["limits"]["max_depth"].as_u64();
    depth.map_or(LIMITS, |depth| LIMITS.with_max_depth(usize::try_from(depth).unwrap()))
}

fn sha256(bytes: &[u8]) -> String {
    to_hex(&Sha256::digest(bytes))
}

/// The members of a message, without the payload.
fn members(message: &Message<'_>) -> Value {
    let mut members = json!({ "version": 1, "type": message.kind().name() });
    match message {
        Message::Command(command) => {
            members["command"] = json!(command.command.to_cow());
            members["requestId"] = json!(command.request_id.to_cow());
        }
        Message::Response(response) => {
            members["requestId"] = json!(response.request_id.to_cow());
            members["success"] = json!(response.is_success());
            if let Outcome::Failure(Failure { code, message }) = response.outcome {
                members["error"] = json!({ "code": code.to_cow(), "message": message.to_cow() });
            }
        }
        Message::Event(event) => members["event"] = json!(event.event.to_cow()),
    }
    members
}

/// Builds the message with these members.
fn message<'a>(members: &'a Value, payload: Option<&'a str>) -> Unchecked<Message<'a>> {
    let payload = payload.map(|text| Raw::new(text).unwrap());
    let text = |name: &str| text(&members[name]);
    Unchecked(match members["type"].as_str() {
        Some("COMMAND") => {
            let payload = payload.and_then(|payload| payload.as_object()).unwrap();
            Command::new(text("command"), text("requestId"), payload).into()
        }
        Some("RESPONSE") if members["success"] == true => {
            Response { request_id: text("requestId").into(), outcome: Outcome::Success { payload } }.into()
        }
        Some("RESPONSE") => {
            let part = |name: &str| members["error"][name].as_str().unwrap();
            Response::failure(text("requestId"), part("code"), part("message")).into()
        }
        Some("EVENT") => Event { event: text("event").into(), payload }.into(),
        other => panic!("unknown type {other:?}"),
    })
}

#[test]
fn valid_frames_decode_and_encode() {
    let cases = cases("good.jsonl");
    assert_eq!(cases.len(), 18);
    for case in cases {
        let (name, bytes, limits) = (text(&case["name"]), whole_frame(&case), limits(&case));
        assert_eq!(sha256(&bytes), case["sha256"], "{name}");
        let envelope = Envelope::decode(&bytes, &limits).unwrap_or_else(|error| panic!("{name}: {error}"));
        assert_eq!(members(envelope.message()), case["envelope"], "{name}");
        let expected = Some(&case["payload"]).filter(|payload| !payload.is_null()).map(generated);
        assert_eq!(payload(envelope.message()), expected.as_deref(), "{name}");
        let unknown: Vec<_> = envelope.unknown_members().map(|member| member.name.to_string()).collect();
        assert_eq!(json!(unknown), case["unknown_members"], "{name}");

        let mut again = Vec::new();
        envelope.encode(&mut again, &limits).unwrap();
        assert_eq!(again, bytes, "{name}");
        let mut built = Vec::new();
        message(&case["envelope"], expected.as_deref()).encode(&mut built, &limits).unwrap();
        assert_eq!(built == bytes, case["canonical"], "{name}");
    }
}

#[test]
fn every_truncation_of_a_valid_text_is_an_error() {
    for case in cases("good.jsonl") {
        let bytes = whole_frame(&case);
        let text = bytes[4..].trim_ascii();
        for len in (0..text.len()).take(2000) {
            let error = Envelope::from_text(&text[..len], &LIMITS).unwrap_err();
            let name = error.reason().name();
            assert!(["invalid_json", "invalid_utf8"].contains(&name), "{} {len}: {error}", case["name"]);
            assert!(error.offset() <= len);
        }
    }
}

/// The name of a frame error in the cases.
fn frame_reason(error: &FrameError) -> &'static str {
    match error.reason() {
        FrameReason::LengthTooSmall { .. } => "zero_length",
        FrameReason::FrameTooLarge { .. } => "too_large",
        FrameReason::EofInFrame { .. } => "truncated",
        _ => error.name(),
    }
}

/// Decodes a stream, and returns its frames and its end in the notation of the cases.
fn run(chunks: &[&[u8]], limits: &Limits) -> (Vec<Value>, Value) {
    let mut decoder = FrameDecoder::new(*limits);
    let mut events = Vec::new();
    for chunk in chunks {
        let mut frames = decoder.frames(chunk);
        loop {
            match frames.next() {
                Ok(Some(frame)) => events.push(event(frame.bytes(), limits)),
                Ok(None) => break,
                Err(error) => {
                    let error = json!({ "layer": "frame", "reason": frame_reason(&error), "fatal": error.is_fatal() });
                    events.push(json!({ "error": error }));
                    return (events, json!("dead"));
                }
            }
        }
    }
    let end = match decoder.finish().map_err(|error| error.reason()) {
        Ok(()) => json!("clean"),
        Err(FrameReason::EofInFrame { have, need }) => json!({ "have": have, "need": need }),
        Err(reason) => panic!("{reason:?} at the end"),
    };
    (events, end)
}

fn event(frame: &[u8], limits: &Limits) -> Value {
    let text = &frame[4..];
    let mut event = json!({ "length": text.len(), "sha256": sha256(text) });
    match Envelope::decode(frame, limits) {
        Ok(envelope) => {
            let mut members = members(envelope.message());
            let object = members.as_object_mut().unwrap();
            object.remove("version");
            object.remove("error");
            event["message"] = members;
        }
        Err(error) => {
            event["error"] = json!({ "layer": "envelope", "reason": error.reason().name(), "fatal": false });
            if !error.field().is_empty() {
                event["error"]["field"] = error.field().into();
            }
        }
    }
    event
}

#[test]
fn invalid_input_is_refused() {
    let cases = cases("bad.jsonl");
    assert_eq!(cases.len(), 33);
    for case in cases {
        let (name, expect, limits) = (text(&case["name"]), &case["expect"], limits(&case));
        if case["direction"] == "encode" {
            assert_eq!(expect["reason"], "too_large");
            let payload = generated(&case["payload"]);
            let mut out = vec![7];
            let error = message(&case["envelope"], Some(&payload)).encode(&mut out, &LIMITS).unwrap_err();
            assert_eq!((error.reason().name(), &out[..]), ("too_long", &[7][..]), "{name}");
        } else if expect["layer"] == "envelope" {
            let (events, end) = run(&[&whole_frame(&case)], &limits);
            let [event] = &events[..] else { panic!("{name}: {events:?}") };
            let mut reasons = expect["reason_any"].as_array().into_iter().flatten();
            if !reasons.any(|reason| *reason == event["error"]["reason"]) {
                assert_eq!((&event["error"], end), (expect, json!("clean")), "{name}");
            }
        } else if case["at_end"] == true {
            let (events, end) = run(&[&stream(&case["bytes"])], &limits);
            let counts = json!({ "have": expect["have"], "need": expect["need"] });
            assert_eq!((events.len(), end), (0, counts), "{name}");
        } else {
            let (events, end) = run(&[&stream(&case["bytes"])[..4]], &limits);
            assert_eq!((events, end), (vec![json!({ "error": expect })], json!("dead")), "{name}");
        }
    }
}

#[test]
fn the_result_does_not_depend_on_the_chunks() {
    let cases = cases("stream.jsonl");
    assert_eq!(cases.len(), 9);
    for case in cases {
        let bytes = stream(&case["bytes"]);
        let expected: Vec<_> =
            case["expect"]["events"].as_array().unwrap().iter().flat_map(repeated).collect();
        for chunking in case["chunkings"].as_array().unwrap() {
            chunks::cut(&bytes, chunking, |chunks| {
                let (events, end) = run(chunks, &LIMITS);
                assert_eq!(events, expected, "{} {chunking}", case["name"]);
                assert_eq!(end, case["expect"]["end"], "{} {chunking}", case["name"]);
            });
        }
    }
}

/// An expected frame, as often as it occurs.
fn repeated(event: &Value) -> impl Iterator<Item = Value> + use<> {
    let mut event = event.clone();
    let times = event.as_object_mut().unwrap().remove("times").and_then(|times| times.as_u64()).unwrap_or(1);
    std::iter::repeat_n(event, usize::try_from(times).unwrap())
}
