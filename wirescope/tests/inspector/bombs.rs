//! Small inputs that would take much more memory or work than their size suggests.

use crate::library::lines_with;
use bmq_codec::compression::Deflater;
use bmq_codec::{NewProperty, NewPut, PropertyValue, PutBuilder, SchemaId};
use codec_testkit::alloc_count::count;
use serde_json::json;
use wirescope::protocol::Protocol;
use wirescope::stats::Stats;
use wirescope::{Encoder, Line, Options, Session};

const HEARTBEAT: [u8; 8] = [0, 0, 0, 8, 0x4B, 2, 0, 0];

/// The flag for properties, in the first byte of a message.
const HAS_PROPERTIES: u8 = 0x20;

/// The maximum size of all decompressed messages of an event.
const LIMIT: usize = 1 << 20;

/// Returns a PUT event whose messages have a compressed payload of `len` zeros each.
fn compressed(messages: usize, len: usize) -> Vec<u8> {
    event(&compressed_message(&vec![0; len]).repeat(messages))
}

fn compressed_message(inflated: &[u8]) -> Vec<u8> {
    let mut data = Vec::new();
    Deflater::default().deflate(inflated, &mut data);
    let padding = 4 - data.len() % 4;
    data.resize(data.len() + padding, u8::try_from(padding).unwrap());
    let words = u32::try_from(9 + data.len() / 4).unwrap();
    let mut message = words.to_be_bytes().to_vec();
    // No options, zlib, and a header of 9 words.
    message.extend((1u32 << 5 | 9).to_be_bytes());
    message.extend([0; 28]);
    message.extend(data);
    message
}

fn event(messages: &[u8]) -> Vec<u8> {
    let length = u32::try_from(8 + messages.len()).unwrap();
    [&length.to_be_bytes()[..], &[0x42, 2, 0, 0], messages].concat()
}

fn options() -> Options {
    let mut options = Options::default();
    options.max_inflated = LIMIT;
    options.protocol = Some(Protocol::Bmq);
    options.resync = true;
    options
}

fn lines(bytes: &[u8]) -> Vec<Line> {
    lines_with(bytes, &options())
}

#[test]
fn the_messages_of_an_event_share_one_inflation_limit() {
    let bytes = [&HEARTBEAT[..], &compressed(16, LIMIT / 2), &HEARTBEAT].concat();
    let (lines, made) = count(|| lines(&bytes));
    assert_eq!(lines.len(), 3);
    let messages = lines[1].json["message"]["messages"].as_array().unwrap();
    assert_eq!(messages.len(), 16);
    for message in &messages[..2] {
        assert_eq!(message["payload"].as_str().unwrap().len(), LIMIT);
    }
    for message in &messages[2..] {
        assert_eq!(message["error"]["reason"], "too_long");
        assert!(message["error"]["text"].as_str().unwrap().ends_with("at most 1048576"), "{message}");
    }
    assert!(made.peak < 8 * LIMIT as u64, "{made:?}");
}

#[test]
fn each_event_has_its_own_limit() {
    let bytes = compressed(1, LIMIT).repeat(3);
    let lines = lines(&bytes);
    assert!(lines.len() == 3 && lines.iter().all(|line| !line.is_error));
}

#[test]
fn statistics_enforce_the_limit() {
    let bytes = [&compressed(2, LIMIT / 2)[..], &compressed(3, LIMIT / 2)].concat();
    let (mut session, mut stats) = (Session::new(&options()), Stats::new());
    session.count(&bytes, &mut stats, &mut |_| {});
    session.finish_count(&mut stats, &mut |_| {});
    assert_eq!((stats.frames(), stats.errors()), (2, 1));
}

/// Nested headers that share one compressed payload. Each is rejected because of invalid options.
#[test]
fn searching_for_frames_does_not_inflate_payloads() {
    let mut nested = compressed(1, LIMIT).split_off(8 + 36);
    for level in 0..100u32 {
        let words = u32::try_from(9 + nested.len() / 4).unwrap();
        let mut message = words.to_be_bytes().to_vec();
        message.extend(((level * 11) << 8 | 1 << 5 | 9).to_be_bytes());
        message.extend([0; 28]);
        message.extend(nested);
        nested = event(&message);
    }
    let bytes = [&HEARTBEAT[..], &[0xFF; 4], &nested, &HEARTBEAT, &HEARTBEAT].concat();
    let (lines, made) = count(|| lines(&bytes));
    assert!(lines.len() > 2);
    // Only the innermost header is a valid frame, so only its payload is inflated.
    assert!(made.bytes < 16 * LIMIT as u64, "{made:?}");
}

/// Returns events and frames that consist of small items, with about `len` bytes each.
fn small_items(len: usize) -> Vec<(Protocol, Vec<u8>)> {
    let guid = "40000000000000711162E23AD5B4A14A";
    let message = json!({ "queueId": 1, "guid": guid, "flags": [], "payload": "68" });
    let ack = json!({ "status": "SUCCESS", "correlationId": 1, "guid": guid, "queueId": 1 });
    let mut frames = Vec::new();
    for (kind, item, header) in [("PUT", message, 8), ("ACK", ack, 12)] {
        let line = json!({ "protocol": "bmq", "type": kind, "message": { "messages": [item] } });
        let one = Encoder::new().encode(line.as_object().unwrap()).unwrap();
        let items = one[header..].repeat(len / (one.len() - header));
        let length = u32::try_from(header + items.len()).unwrap().to_be_bytes();
        frames.push((Protocol::Bmq, [&length, &one[4..header], &items].concat()));
    }
    let count = u32::try_from(len).unwrap();
    let head = [&(count + 10).to_be_bytes()[..], &[0x18, 0, 0, 0, 0, 7], &count.to_be_bytes()].concat();
    frames.push((Protocol::Fila, [head, vec![0; len]].concat()));
    frames
}

#[test]
fn frames_with_too_many_fields_are_not_shown_as_fields() {
    for (protocol, bytes) in small_items(200_000) {
        let mut options = options();
        (options.protocol, options.max_fields) = (Some(protocol), 10_000);
        let (lines, made) = count(|| lines_with(&bytes, &options));
        assert_eq!(lines.len(), 1);
        assert_eq!(lines[0].json["error"]["reason"], "too_long");
        assert_eq!(Encoder::new().encode(&lines[0].json).unwrap(), bytes);
        assert!(made.peak < 12 * bytes.len() as u64, "{protocol}: {made:?}");
        let ((spans, error), made) = count(|| lines[0].spans(&options));
        assert_eq!((spans.len(), error.unwrap().reason().name()), (1, "too_long"));
        assert!(made.peak < 4 * bytes.len() as u64, "{protocol}: {made:?}");
        options.max_fields = usize::MAX;
        assert!(!lines_with(&bytes, &options)[0].is_error);
    }
}

#[test]
fn compressed_properties_count_as_fields() {
    let names: Vec<String> = (0..200).map(|number| format!("name-{number}")).collect();
    let properties: Vec<_> =
        names.iter().map(|name| NewProperty::new(name, PropertyValue::Bool(true))).collect();
    let mut event = PutBuilder::new(Vec::new());
    let mut deflater = Deflater::default();
    for _ in 0..10 {
        let put = NewPut {
            // Properties in the old style are compressed.
            schema_id: SchemaId(0),
            payload: &[0; 2000],
            properties: &properties,
            ..NewPut::default()
        };
        event.push_compressed(&put, &mut deflater).unwrap();
    }
    let mut options = options();
    options.max_fields = 1000;
    let line = lines_with(event.bytes(), &options).remove(0);
    let messages = line.json["message"]["messages"].as_array().unwrap();
    let errors = messages.iter().filter(|message| message["error"]["field"] == "properties");
    assert_eq!((messages.len(), errors.count()), (10, 5), "{line:?}");
}

#[test]
fn the_fields_after_a_broken_message_count() {
    let good = compressed_message(b"x");
    // Without the flag for zlib, its compressed bytes are taken for properties.
    let mut broken = good.clone();
    broken[0] |= HAS_PROPERTIES;
    broken[7] = 9;
    let mut options = options();
    options.resync = false;
    options.max_fields = 1000;
    let line = |count| lines_with(&event(&[broken.clone(), good.repeat(count)].concat()), &options).remove(0);
    assert_eq!(line(50).json["message"]["messages"].as_array().unwrap().len(), 51);
    assert_eq!(line(100).json["error"]["reason"], "too_long");
}

#[test]
fn the_findings_of_compressed_properties_end_at_the_limit() {
    // 50 properties of the type BOOL with the value 2, their padding, and a payload.
    let mut data = [vec![0x1B, 0, 0, 102, 0, 50], [4, 0, 0, 1, 0, 1].repeat(50)].concat();
    data.extend((b'A'..).take(50).flat_map(|name| [name, 2]));
    data.extend(b"\x02\x02x");
    let mut message = compressed_message(&data);
    message[0] |= HAS_PROPERTIES;
    let findings = |max_fields| {
        let mut options = options();
        options.max_fields = max_fields;
        lines_with(&event(&message.repeat(20)), &options)[0].findings
    };
    // The eleventh message exceeds the lower limit.
    assert_eq!(findings(1000) - findings(500), 9 * 50);
}
