//! The fields of frames whose end a log or a capture lacks.

use crate::program::run;
use serde_json::{Value, json};
use wirescope::generate::{Generator, Wanted};
use wirescope::protocol::Protocol;
use wirescope::spans::Span;
use wirescope::{Encoder, Format, Layout, Line, Options};

/// Returns the line of a frame of which a dump has only the first bytes.
pub fn shortened(protocol: Protocol, frame: &[u8], len: usize, options: &Options) -> Line {
    let row = |(at, bytes): (usize, &[u8])| {
        let groups: Vec<_> = bytes.chunks(2).map(wirescope::hex::encode).collect();
        format!("{:08x}: {}\n", 16 * at, groups.join(" "))
    };
    let mut dump: String = frame[..len].chunks(16).enumerate().map(row).collect();
    if len < frame.len() {
        dump += &format!("+ {} more bytes\n", frame.len() - len);
    }
    let mut options = options.clone();
    options.protocol = Some(protocol);
    options.format = Some(Format::HexDump);
    wirescope::dissect(dump.as_bytes(), &options).frames.remove(0).line
}

pub fn encode(line: &Value) -> Vec<u8> {
    Encoder::new().encode(line.as_object().unwrap()).unwrap()
}

/// Returns the first 256 bytes of a frame as BlazingMQ logs them.
fn logged(frame: &[u8]) -> String {
    let word = |bytes: &[u8]| wirescope::hex::encode(bytes).to_uppercase();
    let row = |(at, bytes): (usize, &[u8])| {
        format!(
            "{:6}:   {}     |................|\n",
            16 * at,
            bytes.chunks(4).map(word).collect::<Vec<_>>().join(" ")
        )
    };
    let rows: String = frame[..256].chunks(16).enumerate().map(row).collect();
    format!("{rows}\t+ {} more bytes. ({} total)\n", frame.len() - 256, frame.len())
}

fn put(payload_lens: &[usize]) -> Vec<u8> {
    let properties = json!([{"name": "region", "type": "STRING", "value": "eu"}]);
    let message = |len: &usize| json!({"queueId": 7, "guid": "40".repeat(16), "properties": properties, "payload": "61".repeat(*len)});
    let messages: Vec<_> = payload_lens.iter().map(message).collect();
    encode(&json!({"protocol": "bmq", "type": "PUT", "message": {"messages": messages}}))
}

fn enqueue(count: usize, len: usize) -> Vec<u8> {
    let messages =
        vec![json!({"queue": "orders", "headers": [["region", "eu"]], "payload": "61".repeat(len)}); count];
    encode(
        &json!({"protocol": "fila", "layout": "deployed", "opcode": "0x10", "request_id": 7, "message": {"messages": messages}}),
    )
}

pub fn framed(text: &str) -> Vec<u8> {
    [&(text.len() as u32).to_be_bytes(), text.as_bytes()].concat()
}

#[test]
fn a_shortened_frame_shows_its_captured_fields_with_their_bytes() {
    let payload = "a".repeat(1000);
    let publish = format!(
        r#"{{"version":1,"type":"COMMAND","command":"PUBLISH","requestId":"7","payload":{{"message":"{payload}"}}}}"#
    );
    let huge = put(&[1 << 20]);
    let words = wirescope::dissect(logged(&huge).as_bytes(), &Options::default()).frames.remove(0).spans;
    let words = words.iter().find(|span| span.name == "messageWords").unwrap();
    assert_eq!(words.value, ((huge.len() - 8) / 4).to_string());
    for (frame, path, value, bytes) in [
        (put(&[4, 1000]), "messages/0/queueId", json!(7), &[0, 0, 0, 7][..]),
        (put(&[4, 1000]), "truncated/queueId", json!(7), &[0, 0, 0, 7]),
        (put(&[1000]), "truncated/properties/0/value", json!("eu"), b"eu"),
        (huge, "truncated/queueId", json!(7), &[0, 0, 0, 7]),
        (enqueue(1, 1 << 20), "truncated/messages/0/queue", json!("orders"), b"\0\x06orders"),
        (enqueue(500, 4), "truncated/messages/2/headers/0/1", json!("eu"), b"\0\x02eu"),
        (framed(&publish), "truncated/command", json!("PUBLISH"), b"\"PUBLISH\""),
    ] {
        let (path, log) = (format!("/partial/{path}"), logged(&frame));
        let found = wirescope::dissect(log.as_bytes(), &Options::default()).frames.remove(0);
        assert_eq!(Value::from(found.line.json).pointer(&path), Some(&value), "{path}");
        let span = found.spans.iter().find(|span| span.path == path).unwrap();
        assert_eq!(&frame[span.range.clone()], bytes, "{path}");
        let shown = run(&["explain"], log).text().to_owned();
        assert!(shown.contains(&format!(" {} {}\n", span.name, span.value)), "{shown}");
    }
}

#[test]
fn every_start_of_a_frame_has_only_fields_of_the_whole_one() {
    let options = Options::default();
    for (protocol, kind) in [
        (Protocol::Bmq, "PUT"),
        (Protocol::Bmq, "PUSH"),
        (Protocol::Bmq, "ACK"),
        (Protocol::Bmq, "STORAGE"),
        (Protocol::Fila, "Enqueue"),
        (Protocol::Fila, "Delivery"),
    ] {
        let mut generator = Generator::new(protocol, kind, 1, &Wanted::default()).unwrap();
        let mut compared = 0;
        for _ in 0..4 {
            let frame = generator.frame().unwrap();
            let whole = shortened(protocol, &frame, frame.len(), &options).spans(&options).0;
            for len in (1..frame.len().min(400)).step_by(3) {
                let spans = shortened(protocol, &frame, len, &options).spans(&options).0;
                assert_eq!(spans.iter().map(|span| span.range.end).max(), Some(len));
                // The last field may lack its end.
                for span in spans.iter().filter(|span| !span.value.is_empty() && span.range.end < len) {
                    let is_same = |one: &Span| {
                        (&one.name, &one.range, &one.value) == (&span.name, &span.range, &span.value)
                    };
                    assert!(whole.iter().any(is_same), "{len} bytes of {kind}: {span:?}");
                    compared += 1;
                }
            }
        }
        assert!(compared > 100, "{kind}: {compared}");
    }
}

#[test]
fn a_truncated_fila_frame_has_the_layout_of_its_stream() {
    for (layout, other) in [(Layout::SPECIFIED, Layout::DEPLOYED), (Layout::DEPLOYED, Layout::SPECIFIED)] {
        let mut wanted = Wanted::default();
        wanted.layout = layout;
        let frame = Generator::new(Protocol::Fila, "Ack", 1, &wanted).unwrap().frame().unwrap();
        for (chosen, is_ack) in [(layout, true), (other, false)] {
            let mut options = Options::default();
            options.layout = Some(chosen);
            let line = shortened(Protocol::Fila, &frame, 12, &options);
            assert_eq!(line.json["partial"]["type"] == "Ack", is_ack);
            assert_eq!(line.spans(&options).0[1].value.starts_with("Ack ("), is_ack);
        }
    }
}

#[test]
fn a_shortened_frame_shows_no_credential() {
    let secret = "mellon".repeat(100);
    let auth = format!(
        r#"{{"version":1,"type":"COMMAND","command":"AUTH","requestId":"1","payload":{{"password":"{secret}"}}}}"#
    );
    let hello = json!({"protocol_version": 1, "api_key": secret});
    let request = json!({"authenticationRequest": {"mechanism": "BASIC", "data": wirescope::hex::encode(secret.as_bytes())}});
    for frame in [
        framed(&auth),
        // Only the missing end shows that this is a misspelt password.
        framed(&format!(r#"{{"type":"COMMAND","payload":{{"pwd":"{secret}"}},"command":"AUTH"}}"#)),
        encode(
            &json!({"protocol": "fila", "layout": "deployed", "opcode": "0x01", "request_id": 0, "message": hello}),
        ),
        encode(
            &json!({"protocol": "bmq", "type": "AUTHENTICATION", "message": {"encoding": "BER", "control": request}}),
        ),
    ] {
        for args in [&["explain"][..], &["decode", "--json"]] {
            let shown = run(args, logged(&frame)).text().to_owned();
            assert!(
                shown.contains("redacted") && !shown.contains("mellon") && !shown.contains("6d656c6c"),
                "{shown}"
            );
        }
    }
}

#[test]
fn filters_test_the_fields_of_a_truncated_message() {
    let mut frame = put(&[1000]);
    frame[20..36].fill(0xAB);
    let put = logged(&frame);
    let enqueue = logged(&enqueue(1, 1000));
    for (log, filter, expected) in [
        (&put, format!("guid = {}", "AB".repeat(16)), 1),
        (&put, format!("guid = {}", "AC".repeat(16)), 0),
        (&put, "partial.truncated.compression = none and partial.truncated.crc32c.value > 0".into(), 1),
        (&put, "partial.truncated.compression = zlib".into(), 0),
        (&enqueue, "truncated exists and partial.truncated.messages.queue = orders".into(), 1),
    ] {
        let done = run(&["--json", "--where", &filter, "-"], log.as_bytes());
        assert_eq!((done.lines().len(), done.status), (expected, 1), "{filter}: {}", done.err);
    }
}

#[test]
fn the_start_of_a_fila_stream_is_no_frame_to_show_without_a_gap() {
    // The stream may begin inside a key, whose bytes then pass for a header.
    let mut options = Options::default();
    options.protocol = Some(Protocol::Fila);
    let found = wirescope::dissect(&enqueue(1, 1000)[..100], &options).frames.remove(0);
    assert!(!found.line.json.contains_key("partial") && found.spans.iter().all(|span| span.is_hidden));
}

#[test]
fn text_after_a_complete_fila_message_is_hidden_in_a_shortened_frame_too() {
    // A wrong length lets a `Ping` take in the frames after it.
    let ping = [&[0, 0, 1, 0, 3, 0, 0, 0, 0, 5][..], &b"mellon".repeat(42)[..250]].concat();
    let options = Options::default();
    let line = shortened(Protocol::Fila, &ping, 100, &options);
    assert_eq!(line.json["partial"]["type"], "Ping");
    assert_eq!(line.shown_bytes(&options)[10..], [b'*'; 90]);
}

#[test]
fn a_shortened_frame_hides_the_text_that_the_whole_one_hides() {
    let text = b"mellon".repeat(50);
    let codes = [&[0, 0, 1, 54, 0x17, 0, 0, 0, 0, 1, 0, 0, 1, 44][..], &text].concat();
    // The name of the queue is not UTF-8, and the message is longer than its event.
    let mut bad_name = enqueue(1, 1000);
    bad_name[16] = 0xFF;
    let mut bad_length = put(&[1000]);
    bad_length[8..16].fill(0x0F);
    for (protocol, mut frame) in
        [(Protocol::Fila, codes), (Protocol::Fila, bad_name), (Protocol::Bmq, bad_length)]
    {
        frame[100..160].copy_from_slice(&text[..60]);
        let mut options = Options::default();
        options.layout = Some(Layout::DEPLOYED);
        for len in [frame.len(), 200] {
            let shown = shortened(protocol, &frame, len, &options).shown_bytes(&options);
            assert_eq!(shown[100..160], [b'*'; 60], "{len} bytes of {:?}", &frame[..8]);
        }
    }
}

#[test]
fn no_start_of_an_undamaged_frame_has_hidden_bytes() {
    let text = "значение 日本語 🌍 without-spaces";
    let put = |value: String| {
        let properties = json!([{"name": "region", "type": "STRING", "value": value}, {"name": "n", "type": "INT32", "value": 5}]);
        let message = json!({"queueId": 7, "guid": "40".repeat(16), "schemaId": 1, "properties": properties, "payload": "61".repeat(99)});
        (
            Protocol::Bmq,
            encode(&json!({"protocol": "bmq", "type": "PUT", "message": {"messages": [message]}})),
        )
    };
    let messages = json!([{"queue": text, "headers": [[text, text]], "payload": "61".repeat(99)}]);
    let enqueue = json!({"protocol": "fila", "layout": "deployed", "opcode": "0x10", "request_id": 7, "message": {"messages": messages}});
    // The values give each length of padding, and properties that are longer than the filler.
    let values = ["a", "aa", "aaa", "aaaa", &"a".repeat(1 << 17)].map(|end| format!("{text}{end}"));
    let options = Options::default();
    for (protocol, frame) in values.map(put).into_iter().chain([(Protocol::Fila, encode(&enqueue))]) {
        for len in 48..200 {
            let shown = shortened(protocol, &frame, len, &options).shown_bytes(&options);
            assert_eq!(shown, frame[..len], "{len} of {} bytes", frame.len());
        }
    }
}

#[test]
fn a_shortened_frame_shows_the_start_of_a_payload_of_any_length() {
    let options = Options::default();
    for len in [1000, 1 << 20] {
        for (protocol, frame) in [(Protocol::Fila, enqueue(1, len)), (Protocol::Bmq, put(&[len]))] {
            assert_eq!(shortened(protocol, &frame, 200, &options).shown_bytes(&options), frame[..200]);
        }
    }
}
