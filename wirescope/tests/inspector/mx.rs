//! MessageX: lines contain everything in a stream, and can be edited.

use crate::program;
use assert_cmd::Command;
use codec_testkit::mx::captures;
use codec_testkit::mx::{SAMPLES, frame};
use serde_json::{Map, Value, json};
use wirescope::filter::Selection;
use wirescope::{Encoder, Line, Options, Stream, protocol::Protocol};

fn lines(bytes: &[u8], chunk: usize) -> Vec<Line> {
    let mut lines = Vec::new();
    let mut options = Options::default();
    // Bytes outside of frames are text, which may contain a password.
    options.show_secrets = true;
    let mut stream = Stream::new(Protocol::Mx, &options);
    bytes.chunks(chunk).for_each(|chunk| stream.feed(chunk, &mut |line| lines.push(line)));
    stream.finish(&mut |line| lines.push(line));
    lines
}

/// Returns the line of a text.
fn line(text: &str) -> Map<String, Value> {
    let mut lines = lines(&frame(text.as_bytes()), 1 << 20);
    assert_eq!(lines.len(), 1);
    lines.remove(0).json
}

/// Encodes a line after converting it to text, as between two programs.
fn encode(line: &Map<String, Value>) -> Result<Vec<u8>, String> {
    let text = serde_json::to_string(line).unwrap();
    Encoder::new().encode(&serde_json::from_str(&text).unwrap()).map_err(|error| error.to_string())
}

#[test]
fn lines_use_the_names_of_the_messagex_documentation() {
    let expected = json!({
        "offset": 0, "length": 130, "protocol": "mx", "type": "COMMAND",
        "message": {
            "version": 1, "command": "QUEUE_DECLARE", "requestId": "request-uuid",
            "payload": { "name": "orders", "durable": true },
        },
    });
    assert_eq!(Value::Object(line(SAMPLES[0])).to_string(), expected.to_string());
}

#[test]
fn every_capture_encodes_to_the_same_bytes() {
    for (name, bytes) in captures::all() {
        for chunk in [7, 1 << 21] {
            let lines = lines(&bytes, chunk);
            let encoded: Vec<_> = lines.iter().flat_map(|line| encode(&line.json).unwrap()).collect();
            assert!(encoded == bytes, "{name}");
        }
    }
}

#[test]
fn canonical_frames_have_no_raw_and_invalid_ones_have_an_error() {
    for case in captures::good() {
        let line = lines(&case.frame, 1 << 21).remove(0);
        assert!(!line.is_error, "{}", case.name);
        assert!(!case.canonical || !line.json.contains_key("raw"), "{}", case.name);
    }
    for case in captures::bad() {
        if let Some(reason) = case.reason {
            let line = lines(&case.bytes, 1 << 21).remove(0);
            // This case has a limit on nesting that the inspector does not set.
            if reason == "too_deep" {
                assert!(!line.is_error, "{}", case.name);
                continue;
            }
            assert!(line.is_error, "{}", case.name);
            let error = &line.json["error"];
            assert_eq!(
                (&error["fatal"], &error["layer"]),
                (&json!(false), &json!("message")),
                "{}",
                case.name
            );
            assert_eq!(error["reason"], reason, "{}", case.name);
        }
    }
}

#[test]
fn payloads_that_a_json_parser_would_change_are_text() {
    for (payload, as_text) in [
        (r#"{"a":9007199254740993}"#, false),
        (r#"{"a":18446744073709551615,"b":"å\n"}"#, false),
        (r#"{"a":18446744073709551616}"#, true),
        (r#"{"a":1.0}"#, false),
        (r#"{"a":1e2}"#, true),
        (r#"{"a":-0}"#, true),
        (r#"{"a":1,"a":2}"#, true),
        (r#"{ "a":1}"#, true),
        (r#"{"a":"\u00e5"}"#, true),
        (r#"{"a":"\ud800"}"#, true),
        (r#"{"a":{"$serde_json::private::RawValue":"7"}}"#, true),
        (r#"{"$serde_json::private::RawValue":"{}"}"#, true),
        (r#"{"$serde_json::private::RawValue":7}"#, true),
        (r#"{"a":{"$serde_json::private::Number":"7"}}"#, true),
        (r#"{"a":"$serde_json::private::RawValue","$serde_json":1}"#, false),
    ] {
        let text = with_payload(payload);
        let line = line(&text);
        assert_eq!(line["message"].get("payloadText").is_some(), as_text, "{payload}");
        assert!(!line.contains_key("raw"), "{payload}");
        assert_eq!(encode(&line).unwrap(), frame(text.as_bytes()));
    }
    let deep = format!("{{\"a\":{}{}}}", "[".repeat(120), "]".repeat(120));
    assert!(line(&with_payload(&deep))["message"].get("payloadText").is_some());
}

fn with_payload(payload: &str) -> String {
    format!(r#"{{"version":1,"type":"COMMAND","command":"C","requestId":"r","payload":{payload}}}"#)
}

#[test]
fn unknown_members_are_shown_and_survive_an_edit() {
    let text =
        r#"{"version":1,"type":"RESPONSE","requestId":"r","success":true,"error":null,"x":1e2,"x":[]}"#;
    let mut line = line(text);
    let members =
        json!([{"name":"error","value":null},{"name":"x","valueText":"1e2"},{"name":"x","value":[]}]);
    assert_eq!(line["message"]["members"], members);
    assert!(!line.contains_key("raw"));
    line["message"]["requestId"] = "another".into();
    let edited = text.replace("\"r\"", "\"another\"");
    assert_eq!(encode(&line).unwrap(), frame(edited.as_bytes()));
}

#[test]
fn encodes_raw_only_if_it_matches_the_fields() {
    let text = format!(" {}", SAMPLES[2]);
    let mut line = line(&text);
    assert!(line.contains_key("raw"));
    assert_eq!(encode(&line).unwrap(), frame(text.as_bytes()));
    line["message"]["event"] = "E".into();
    assert_eq!(encode(&line).unwrap(), frame(SAMPLES[2].replace("MESSAGE_DELIVERED", "E").as_bytes()));
}

#[test]
fn encoding_errors_name_the_invalid_member() {
    for (path, value, text) in [
        ("type", json!("PING"), "type: must be COMMAND, RESPONSE or EVENT"),
        ("version", json!(2), "message.version: must be 1"),
        ("command", json!(7), "message.command: must be text"),
        ("payload", json!([]), "message.payload: must be an object"),
        (
            "payload",
            json!({"a": "x".repeat(1 << 20)}),
            "message: mx COMMAND: 1048678 bytes, at most 1048576 can be written",
        ),
        ("members", json!([{"name": "a"}]), "message.members[0].value: is missing"),
    ] {
        let mut line = line(SAMPLES[0]);
        let place = if path == "type" { &mut line } else { line["message"].as_object_mut().unwrap() };
        place.insert(path.into(), value);
        assert_eq!(encode(&line).unwrap_err(), text);
    }
}

#[test]
fn detects_a_messagex_stream() {
    let recognised = |bytes: &[u8]| Protocol::detect(bytes).map(|(protocol, _)| protocol);
    for case in captures::good() {
        assert_eq!(recognised(&case.frame[..case.frame.len().min(64)]), Some(Protocol::Mx), "{}", case.name);
    }
    assert_eq!(recognised(b"\0\0\0\x02[]"), None);
    assert_eq!(recognised(b"\0\x20\0\0{\"a\":1}"), None);
    assert_eq!(recognised(&[0, 0, 0, 8, 0x4B, 2, 0, 0]), Some(Protocol::Bmq));
}

#[test]
fn the_program_decodes_explains_and_encodes() {
    let folder = tempfile::tempdir().unwrap();
    let path = folder.path().join("stream.bin");
    let stream: Vec<u8> = SAMPLES.iter().flat_map(|text| frame(text.as_bytes())).collect();
    std::fs::write(&path, &stream).unwrap();
    let run = |args: &[&str]| {
        let output = Command::cargo_bin("wirescope").unwrap().args(args).arg(&path).output().unwrap();
        assert_eq!(output.status.code(), Some(0), "{}", String::from_utf8_lossy(&output.stderr));
        output.stdout
    };
    let tree = String::from_utf8(run(&["decode", "--protocol", "mx"])).unwrap();
    assert!(tree.starts_with("COMMAND at 0, 130 bytes\n  version 1\n  command QUEUE_DECLARE\n"), "{tree}");
    assert!(tree.contains("  payload {\"name\":\"orders\",\"durable\":true}\n"), "{tree}");
    let explained = String::from_utf8(run(&["explain"])).unwrap();
    assert!(explained.contains("requestId"), "{explained}");
    let json = run(&["decode", "--json"]);
    let encoded = Command::cargo_bin("wirescope").unwrap().arg("encode").write_stdin(json).output().unwrap();
    assert_eq!(encoded.stdout, stream);
}

#[test]
fn private_names_of_serde_json_survive_decode_and_encode() {
    let private = r#"{"$serde_json::private::RawValue":"7"}"#;
    // With an escape, the inspector asks the parser.
    for exchange in ["jobs", r"\/"] {
        let payload = format!(r#"{{"exchangeName":"{exchange}","message":{private}}}"#);
        // An unknown command would be a finding, whose line keeps the bytes in `raw`.
        let frame = frame(with_payload(&payload).replace("\"C\"", "\"PUBLISH\"").as_bytes());
        let lines = program::run(&["decode", "--json", "-"], &frame).out;
        assert!(program::run(&["encode"], lines).out == frame, "{payload}");
    }
}

#[test]
fn selects_frames_about_a_queue() {
    let command = |name: &str, payload: &str| {
        format!(r#"{{"version":1,"type":"COMMAND","command":"{name}","requestId":"r","payload":{payload}}}"#)
    };
    let answer = |payload: &str| {
        format!(r#"{{"version":1,"type":"RESPONSE","requestId":"r","success":true,"payload":{payload}}}"#)
    };
    let deep = "[".repeat(200) + &"]".repeat(200);
    let delivery = format!(r#"{{"queueName":"bills","body":{deep}}}"#);
    let mut selection = Selection::default();
    selection.queues.push("bills".into());
    for (text, expected) in [
        (command("QUEUE_DECLARE", r#"{"name":"bills"}"#), true),
        (answer(r#"{"queue":{"id":"1","name":"bills"}}"#), true),
        (command("BIND", r#"{"exchangeName":"sales","queueName":"bills"}"#), true),
        (answer(r#"{"binding":{"queueName":"bills"}}"#), true),
        (answer(r#"{"sourceQueue":"bills","destinationQueue":null}"#), true),
        (answer(r#"{"sourceQueue":"other","destinationQueue":"bills"}"#), true),
        (format!(r#"{{"version":1,"type":"EVENT","event":"MESSAGE_DELIVERED","payload":{delivery}}}"#), true),
        (command("CONSUME", r#"{"queueName":"other"}"#), false),
        (command("EXCHANGE_DECLARE", r#"{"name":"bills","type":"topic"}"#), false),
        (
            command("PUBLISH", r#"{"exchangeName":"sales","message":{"queue":"bills","queueName":"bills"}}"#),
            false,
        ),
    ] {
        let line = lines(&frame(text.as_bytes()), 1 << 20).remove(0);
        assert_eq!(selection.matches(&line), expected, "{text}");
    }
}

#[test]
fn summarises_commands_and_deliveries() {
    let command = |name: &str, payload: &str| {
        format!(r#"{{"version":1,"type":"COMMAND","command":"{name}","requestId":"r","payload":{payload}}}"#)
    };
    let delivery = r#"{"queueName":"bills","body":[],"routingKey":"paid"}"#;
    let frames = [
        (command("CONNECT", r#"{"clientName":"billing"}"#), "CONNECT as billing"),
        (command("AUTH", r#"{"username":"ada","password":"mellon"}"#), "AUTH as ada"),
        (command("QUEUE_DECLARE", r#"{"name":"bills"}"#), "QUEUE_DECLARE bills"),
        (command("EXCHANGE_DECLARE", r#"{"name":"orders","type":"topic"}"#), "EXCHANGE_DECLARE orders of type topic"),
        (command("BIND", r#"{"exchangeName":"orders","queueName":"bills","routingKey":""}"#), "BIND bills to orders"),
        (command("PUBLISH", r#"{"exchangeName":"orders","routingKey":"","message":1}"#), "PUBLISH to orders"),
        (command("PUBLISH", r#"{"exchangeName":"orders","routingKey":"paid","message":1e9}"#), "PUBLISH to orders with key paid"),
        (command("CONSUME", r#"{"queueName":"bills"}"#), "CONSUME from bills"),
        (format!(r#"{{"version":1,"type":"EVENT","event":"MESSAGE_DELIVERED","payload":{delivery}}}"#), "MESSAGE_DELIVERED from bills"),
        (
            r#"{"version":1,"type":"RESPONSE","requestId":"r","success":false,"error":{"code":"ERR_X","message":"why"}}"#.into(),
            "ERR_X: why",
        ),
    ];
    let folder = tempfile::tempdir().unwrap();
    let path = folder.path().join("stream.bin");
    std::fs::write(&path, frames.iter().flat_map(|(text, _)| frame(text.as_bytes())).collect::<Vec<_>>())
        .unwrap();
    let output = Command::cargo_bin("wirescope").unwrap().arg("-q").arg(&path).output().unwrap();
    let list = String::from_utf8(output.stdout).unwrap();
    assert_eq!(list.lines().count(), frames.len(), "{list}");
    for (line, (_, expected)) in list.lines().zip(frames) {
        assert!(line.trim_end().ends_with(expected), "{line:?} does not end with {expected:?}");
    }
}

#[test]
fn a_frame_that_makes_the_broker_close_the_connection_has_a_finding() {
    let text = r#"{"version":1,"type":"COMMAND","command":"QUEUE_PURGE","requestId":"r","payload":{}}"#;
    let line = lines(&frame(text.as_bytes()), 1 << 20).remove(0);
    assert_eq!((line.is_error, line.findings), (false, 1));
    assert_eq!(line.json["findings"][0]["reason"], "bad_value");
    assert_eq!(encode(&line.json).unwrap(), frame(text.as_bytes()));
}
