//! The two layouts of Fila, the deployed and the specified one, and their detection.

use codec_testkit::fila::vectors::{hex, lines};
use fila_codec::{FrameEncoder, RequestId, deployed, message, types::Secret};
use serde_json::Value;
use wirescope::protocol::Protocol;
use wirescope::{Encoder, Layout, Line, Options, Stream, spans::explain_line};

fn read(bytes: &[u8], options: &Options) -> Vec<Line> {
    let mut lines = Vec::new();
    let mut stream = Stream::new(Protocol::Fila, options);
    stream.feed(bytes, &mut |line| lines.push(line));
    stream.finish(&mut |line| lines.push(line));
    lines
}

fn encode(lines: &[Line]) -> Vec<u8> {
    let mut encoder = Encoder::new();
    lines.iter().flat_map(|line| encoder.encode(&line.json).unwrap()).collect()
}

fn frame<'a>(message: &impl fila_codec::message::MessageType<'a>, id: u32) -> Vec<u8> {
    let mut out = Vec::new();
    FrameEncoder::default().with_any_request_id().encode(message, RequestId(id), &mut out).unwrap();
    out
}

/// Returns a member of each line.
fn all<'l>(lines: &'l [Line], name: &str) -> Vec<&'l Value> {
    lines.iter().map(|line| line.json.get(name).unwrap_or(&Value::Null)).collect()
}

fn ack() -> Vec<u8> {
    let items = [deployed::AckItem { queue: "orders".into(), message_id: "not-a-uuid".into() }];
    frame(&deployed::Ack { items: items[..].into() }, 2)
}

#[test]
fn recorded_streams_decode_and_encode_to_the_same_bytes() {
    let mut options = Options::default();
    options.show_secrets = true;
    for vector in lines("deployed.jsonl") {
        let (name, bytes) = (vector["name"].as_str().unwrap(), hex(vector["bytes"].as_str().unwrap()));
        assert!(
            Protocol::detect(&bytes).is_some_and(|(found, _)| found == Protocol::Fila)
                || name.starts_with("probe"),
            "{name}"
        );
        let decoded = read(&bytes, &options);
        assert!(encode(&decoded) == bytes, "{name}");
        if name.ends_with(".c2s") && (name.starts_with("probe-edges") || name.starts_with("raw-")) {
            continue;
        }
        for line in &decoded {
            assert!(!line.is_error && line.findings == 0, "{name}: {:?}", line.json);
            let (_, error) = explain_line(Protocol::Fila, &line.json, &line.bytes, &options);
            assert_eq!(error, None, "{name}");
        }
    }
}

#[test]
fn detects_the_layout_from_the_handshake() {
    let hello = deployed::Handshake { protocol_version: 1, api_key: Some(Secret("s3cret".into())) };
    let bytes = [frame(&hello, 1), ack()].concat();
    let lines = read(&bytes, &Options::default());
    assert_eq!(all(&lines, "type"), ["Handshake", "Ack"]);
    assert_eq!(all(&lines, "layout"), ["deployed", "deployed"]);
    assert_eq!(lines[0].json["message"]["api_key"]["redacted"], 6);
    assert_eq!(lines[1].json["message"]["items"][0]["message_id"], "not-a-uuid");

    let specified =
        message::Handshake { protocol_version: 1, api_key: None, client_capabilities: Default::default() };
    let lines =
        read(&[frame(&specified, 0), frame(&message::CancelConsume {}, 2)].concat(), &Options::default());
    assert_eq!(all(&lines, "type"), ["Handshake", "CancelConsume"]);
    assert_eq!(all(&lines, "layout"), [&Value::Null; 2]);
}

#[test]
fn detects_the_layout_from_the_first_message_that_fits_only_one() {
    let results = [fila_codec::ErrorCode::Ok];
    let result = frame(&deployed::AckResult { results: results[..].into() }, 2);
    let lines = read(&[frame(&message::Ping {}, 1), ack(), result.clone()].concat(), &Options::default());
    assert_eq!(all(&lines, "type"), ["Ping", "Ack", "AckResult"]);
    assert_eq!(encode(&lines), [frame(&message::Ping {}, 1), ack(), result].concat());
}

#[test]
fn assumes_the_deployed_layout_but_a_stored_line_keeps_its_meaning() {
    let empty = frame(&deployed::AckResult { results: [fila_codec::ErrorCode::Ok; 0][..].into() }, 2);
    let lines = read(&empty, &Options::default());
    assert_eq!([all(&lines, "type"), all(&lines, "layout")], [["AckResult"], ["deployed"]]);
    let stored = serde_json::json!({"protocol": "fila", "type": "Ack", "opcode": "0x17", "request_id": 2, "message": {"items": []}});
    assert_eq!(Encoder::new().encode(stored.as_object().unwrap()).unwrap(), empty);
}

#[test]
fn a_client_with_the_specified_handshake_continues_in_the_layout_of_its_server() {
    let capture = codec_testkit::fixtures::read_testdata("fila/own-client.pcapng");
    let lines: Vec<_> = wirescope::dissect(&capture, &Options::default())
        .frames
        .into_iter()
        .map(|frame| frame.line)
        .collect();
    assert!(
        lines[1..].iter().all(|line| !line.is_error && line.json.get("layout") == Some(&"deployed".into()))
    );

    let sent: Vec<_> = lines.into_iter().filter(|line| line.json["dir"] == "c2s").collect();
    let types = ["Handshake", "ListQueues", "CreateQueue", "Enqueue", "Consume", "Ack", "Disconnect"];
    assert_eq!(all(&sent, "type"), types);
    let alone = read(&encode(&sent), &Options::default());
    assert_eq!(all(&alone, "message"), all(&sent, "message"));
}

#[test]
fn an_option_overrides_the_layout() {
    let mut options = Options::default();
    options.layout = Some(Layout::SPECIFIED);
    let lines = read(&ack(), &options);
    assert_eq!(all(&lines, "type"), ["CancelConsume"]);
    options.layout = Some(Layout::DEPLOYED);
    assert_eq!(all(&read(&frame(&message::CancelConsume {}, 1), &options), "type"), ["Ack"]);
}

#[test]
fn rejects_a_line_with_an_unknown_layout() {
    let mut line = read(&ack(), &Options::default()).remove(0).json;
    line.insert("layout".into(), "other".into());
    let error = Encoder::new().encode(&line).unwrap_err().to_string();
    assert!(error.contains("layout") && error.contains("deployed or specified"), "{error}");
}
