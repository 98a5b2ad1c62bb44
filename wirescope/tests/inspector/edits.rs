//! `encode` warns if an edit or a filter loses a part of a message, and still writes the frame.

use crate::program::run;
use codec_testkit::fila::vectors;
use codec_testkit::mx::frame;
use serde_json::{Value, json};

fn decode(stream: &[u8], flags: &[&str]) -> Vec<Value> {
    run(&[&["decode", "--json", "-"], flags].concat(), stream).lines()
}

/// Returns the bytes and the warnings for lines that `encode` must not refuse.
#[track_caller]
fn encode(lines: &[Value]) -> (Vec<u8>, String) {
    let text: Vec<_> = lines.iter().map(Value::to_string).collect();
    let done = run(&["encode"], text.join("\n"));
    assert_eq!(done.status, 0, "{}", done.err);
    (done.out, done.err.replace("wirescope: ", ""))
}

/// Returns a MessageX frame that ends with these members.
fn publish(members: &str) -> Vec<u8> {
    let envelope = r#""version":1,"type":"COMMAND","command":"PUBLISH","requestId":"r""#;
    frame(format!("{{{envelope},{members}}}").as_bytes())
}

/// Because of the space and the exponent, the line has `payloadText` and `valueText`.
const TEXTS: &str = r#""payload":{"routingKey": "a","message":"chairs"},"n":1e2"#;

#[test]
fn warns_that_payload_replaces_payload_text() {
    let unedited = decode(&publish(TEXTS), &[]).remove(0);
    let mut edited = unedited.clone();
    edited["message"]["payload"]["routingKey"] = "b".into();
    let (bytes, warnings) = encode(&[unedited, edited]);
    assert_eq!(bytes, [publish(TEXTS), publish(r#""payload":{"routingKey":"b"},"n":1e2"#)].concat());
    assert_eq!(warnings, "line 2: warning: message.payloadText is ignored: `payload` replaces all of it\n");
}

#[test]
fn warns_that_value_replaces_value_text() {
    for value in [json!(7), Value::Null] {
        let mut lines = decode(&publish(TEXTS), &[]);
        lines[0]["message"]["members"][0]["value"] = value.clone();
        let (bytes, warnings) = encode(&lines);
        assert_eq!(bytes, publish(&TEXTS.replace("1e2", &value.to_string())));
        let warning = "line 1: warning: message.members.valueText is ignored: `value` replaces all of it\n";
        assert_eq!(warnings, warning);
    }
}

#[test]
fn one_form_of_a_payload_gives_no_warning() {
    for (mut message, payload) in [
        (json!({ "payload": { "a": 1 } }), r#"{"a":1}"#),
        (json!({ "payloadText": r#"{"a":1}"# }), r#"{"a":1}"#),
        (json!({ "payload": {}, "payloadText": null }), "{}"),
        // These names belong to the application.
        (json!({ "payload": { "value": 1, "valueText": "1" } }), r#"{"value":1,"valueText":"1"}"#),
    ] {
        message["version"] = 1.into();
        message["command"] = "PUBLISH".into();
        message["requestId"] = "r".into();
        let line = json!({ "protocol": "mx", "type": "COMMAND", "message": message });
        assert_eq!(encode(&[line]), (publish(&format!(r#""payload":{payload}"#)), String::new()));
    }
}

/// The body of an `Enqueue` for the queue `shop`, in the deployed layout.
const ENQUEUE: &[u8] = b"\0\0\0\x01\0\x04shop\0\0\0\0\0\x0atwo chairs";
const DEPLOYED: &[&str] = &["--protocol", "fila", "--layout", "deployed", "--show-secrets"];
const PARTS_MISSING: &str =
    "warning: no earlier line has a part of this Fila operation, so only this frame is written\n";

/// Returns the frames of an `Enqueue` with these parts.
fn operation(parts: &[&[u8]]) -> Vec<u8> {
    let frames = parts.iter().enumerate().map(|(index, part)| {
        let continues = u8::from(index + 1 < parts.len());
        frame(&[&[0x10, continues, 0, 0, 0, 1], *part].concat())
    });
    frames.flatten().collect()
}

fn in_three_frames() -> Vec<u8> {
    operation(&[&ENQUEUE[..8], &ENQUEUE[8..16], &ENQUEUE[16..]])
}

#[test]
fn warns_about_the_last_line_of_a_fila_operation_alone() {
    let last = operation(&[&ENQUEUE[16..]]);
    let selected = decode(&in_three_frames(), &[DEPLOYED, &["--queue", "shop"]].concat());
    assert_eq!(encode(&selected), (last, format!("line 1: {PARTS_MISSING}")));

    // An earlier operation with the same request id has ended, so its lines do not count.
    let lines = [decode(&in_three_frames(), DEPLOYED), selected].concat();
    assert_eq!(encode(&lines).1, format!("line 4: {PARTS_MISSING}"));
}

#[test]
fn warns_about_the_last_line_of_a_malformed_fila_operation_alone() {
    let truncated = operation(&[&ENQUEUE[..8], &ENQUEUE[8..16]]);
    let selected = decode(&truncated, &[DEPLOYED, &["--errors"]].concat());
    assert_eq!(encode(&selected).1, format!("line 1: {PARTS_MISSING}"));
    assert_eq!(encode(&decode(&truncated, DEPLOYED)), (truncated, String::new()));
}

#[test]
fn a_whole_fila_operation_gives_no_warning() {
    let twice = in_three_frames().repeat(2);
    assert_eq!(encode(&decode(&twice, DEPLOYED)), (twice, String::new()));

    // `frames` still says 3, but nothing is lost.
    let mut lines = decode(&in_three_frames(), DEPLOYED);
    let first = lines.remove(0);
    lines[0]["body"] = [&first, &lines[0]].map(|line| line["body"].as_str().unwrap()).concat().into();
    assert_eq!(encode(&lines), (operation(&[&ENQUEUE[..16], &ENQUEUE[16..]]), String::new()));
}

#[test]
fn the_streams_of_the_fila_vectors_give_no_warning() {
    let mut joined = 0;
    for vector in vectors::lines("stream.jsonl") {
        let Some(stream) = vector["bytes"].as_str().map(vectors::hex) else { continue };
        let lines = decode(&stream, &["--protocol", "fila", "--show-secrets"]);
        joined += lines.iter().filter(|line| line["frames"].is_number()).count();
        assert_eq!(encode(&lines), (stream, String::new()), "{}", vector["name"]);
    }
    assert!(joined > 0);
}

#[test]
fn a_last_line_without_body_is_built_from_its_whole_message() {
    let mut last = decode(&in_three_frames(), DEPLOYED).remove(2);
    last.as_object_mut().unwrap().remove("body");
    let (bytes, warnings) = encode(&[last]);
    assert_eq!(bytes, operation(&[ENQUEUE]));
    assert!(!warnings.contains(PARTS_MISSING), "{warnings}");
}
