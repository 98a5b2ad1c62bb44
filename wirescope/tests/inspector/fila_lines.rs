//! Converts the test vectors of Fila to lines and back.

use codec_testkit::fila::vectors::{expand, hex, lines};
use serde_json::{Map, Value, json};
use wirescope::protocol::{Protocol, inspect};
use wirescope::{Encoder, Layout, Line, Options, Stream};

fn options(vector: &Value, show_secrets: bool) -> Options {
    let limit = |name: &str| vector["limits"][name].as_u64().map(|limit| usize::try_from(limit).unwrap());
    let mut options = Options::default();
    options.show_secrets = show_secrets;
    // Without a handshake, some invalid frames are valid in the other layout.
    options.layout = Some(Layout::SPECIFIED);
    (options.max_frame, options.max_message) = (limit("max_frame"), limit("max_message"));
    options.max_fragments = limit("max_fragments");
    options.max_open_streams = limit("max_open_streams");
    options.max_buffered = limit("max_buffered");
    options
}

/// Returns the lines of a stream that is read in chunks of this length.
fn read(bytes: &[u8], options: &Options, chunk: usize) -> Vec<Line> {
    let mut lines = Vec::new();
    let mut stream = Stream::new(Protocol::Fila, options);
    bytes.chunks(chunk).for_each(|chunk| stream.feed(chunk, &mut |line| lines.push(line)));
    stream.finish(&mut |line| lines.push(line));
    lines
}

fn encode(lines: &[Line]) -> Vec<u8> {
    let mut encoder = Encoder::new();
    lines.iter().flat_map(|line| encoder.encode(&line.json).unwrap()).collect()
}

/// Returns the vectors of a file that contain their bytes. Large vectors do not.
fn with_bytes(file: &str, member: &str) -> impl Iterator<Item = (String, Vec<u8>, Value)> {
    lines(file).into_iter().filter_map(move |vector| {
        let bytes = hex(vector[member].as_str()?);
        Some((vector["name"].as_str()?.to_owned(), bytes, vector))
    })
}

#[test]
fn valid_frames_become_lines_with_their_fields_and_back() {
    for (name, frame, vector) in with_bytes("good.jsonl", "frame") {
        let lines = read(&frame, &options(&vector, true), usize::MAX);
        let [line] = &lines[..] else { panic!("{name}: {lines:?}") };
        let mut expected = json!({
            "offset": 0,
            "length": frame.len(),
            "protocol": "fila",
            "type": vector["opcode_name"],
            "opcode": vector["opcode"],
            "flags": 0,
            "request_id": vector["request_id"],
            "message": expand(&vector["fields"]),
        });
        if let Some(trailing) = vector.get("trailing") {
            expected["trailing"] = trailing.clone();
        }
        // Rules of the specification that the decoder does not enforce.
        let kinds = "kind must be produce, consume or admin";
        let rules = match (name.as_str(), vector["violates"].as_array()) {
            ("SetAcl/extreme", None) => {
                vec![format!("permissions[0].{kinds}"), format!("permissions[1].{kinds}")]
            }
            (_, rules) => rules.into_iter().flatten().map(|rule| rule.as_str().unwrap().to_owned()).collect(),
        };
        if !rules.is_empty() {
            let kind = vector["opcode_name"].as_str().unwrap();
            let text = |rule: String| format!("fila {kind}: {rule}");
            let finding = |rule| json!({ "reason": "bad_value", "offset": 10, "text": text(rule) });
            expected["findings"] = rules.into_iter().map(finding).collect();
        }
        assert_eq!(Value::Object(line.json.clone()).to_string(), expected.to_string(), "{name}");
        assert_eq!(encode(&lines), frame, "{name}");

        // Check the line after conversion to text, as in a file.
        let again: Map<String, Value> = serde_json::from_str(&expected.to_string()).unwrap();
        assert_eq!(Encoder::new().encode(&again).unwrap(), frame, "{name}");
    }
}

#[test]
fn secrets_are_redacted_and_cannot_be_encoded() {
    let mut redacted = 0;
    for (name, frame, vector) in with_bytes("good.jsonl", "frame") {
        let lines = read(&frame, &options(&vector, false), usize::MAX);
        let line = &lines[0].json;
        let message = &line["message"];
        let Some(secret) = ["api_key", "key"].into_iter().find(|name| message[*name].is_object()) else {
            // Bytes after a Handshake may be a key too.
            if line.get("trailing").is_none_or(Value::is_string) {
                assert_eq!(encode(&lines), frame, "{name}");
            }
            continue;
        };
        redacted += 1;
        let fields = expand(&vector["fields"]);
        let text = fields[secret].as_str().unwrap();
        assert_eq!(message[secret], json!({ "redacted": text.len() }), "{name}");
        assert!(!line.contains_key("raw") && !line.contains_key("bytes"), "{name}");
        let error = Encoder::new().encode(line).unwrap_err().to_string();
        assert!(error.starts_with(&format!("message.{secret}: is redacted")), "{error}");
    }
    assert!(redacted >= 4);
    // A malformed frame does not show them either.
    let lines = read(&hex("0000000d01000000000000010700000001"), &Options::default(), usize::MAX);
    assert_eq!(lines[0].json["bytes"], json!({ "redacted": 17 }));
}

#[test]
fn every_frame_is_a_line_and_the_last_one_has_the_whole_operation() {
    for (name, bytes, vector) in with_bytes("stream.jsonl", "bytes") {
        let frames = vector["frames"].as_array().unwrap();
        for chunk in [usize::MAX, 7] {
            let lines = read(&bytes, &options(&vector, true), chunk);
            assert_eq!(lines.len(), frames.len(), "{name}");
            for (line, frame) in lines.iter().zip(frames) {
                let shown =
                    ["offset", "length", "opcode", "flags", "request_id"].map(|name| &line.json[name]);
                assert!(shown.into_iter().eq(frame.as_array().unwrap()), "{name}: {line:?}");
                assert!(!line.is_error, "{name}: {line:?}");
            }
            let messages = vector["messages"].as_array().unwrap();
            let mut ends = lines.iter().filter(|line| line.json.contains_key("message"));
            // Operations with an unknown opcode have no message.
            for message in messages.iter().filter(|message| !message["body"].is_null()) {
                let line = &ends.next().unwrap().json;
                assert_eq!(line["request_id"], message["request_id"], "{name}");
                match message["fields"].is_null() {
                    true => assert_eq!(line["message"]["body"], message["body"], "{name}"),
                    false => assert_eq!(line["message"], expand(&message["fields"]), "{name}"),
                }
            }
            assert_eq!(ends.next(), None, "{name}");
            assert_eq!(encode(&lines), bytes, "{name}");
        }
    }
}

#[test]
fn invalid_frames_become_lines_with_an_error_and_back() {
    for (name, bytes, vector) in with_bytes("bad.jsonl", "bytes") {
        let expected = &vector["expect"];
        let lines = read(&bytes, &options(&vector, true), usize::MAX);
        assert_eq!(encode(&lines), bytes, "{name}");
        if expected["layer"] == "connection" {
            // This error depends on the direction, which is not known here.
            assert!(lines.iter().all(|line| !line.is_error), "{name}");
            continue;
        }
        let error =
            &lines.iter().find(|line| line.is_error).unwrap_or_else(|| panic!("{name}")).json["error"];
        let accepted = expected["accept"].as_array().into_iter().flatten().chain([&expected["reason"]]);
        assert!(accepted.into_iter().any(|reason| *reason == error["reason"]), "{name}: {error}");
        assert_eq!((&error["layer"], &error["fatal"]), (&expected["layer"], &expected["fatal"]), "{name}");
    }
}

#[test]
fn encodes_an_edited_field() {
    let (_, frame, vector) =
        with_bytes("good.jsonl", "frame").find(|(name, ..)| name == "Enqueue/typical-batch").unwrap();
    let mut line = read(&frame, &options(&vector, true), usize::MAX).remove(0).json;
    line["message"]["messages"][0]["queue"] = "other".into();
    line["request_id"] = 99.into();
    line.insert("trailing".into(), "00ff".into());
    let edited = Encoder::new().encode(&line).unwrap();
    let again = read(&edited, &options(&vector, true), usize::MAX).remove(0).json;
    assert_eq!(again["message"], line["message"]);
    assert_eq!((&again["request_id"], &again["trailing"]), (&json!(99), &json!("00ff")));

    for (name, value, expected) in [
        ("weight", json!("heavy"), ".weight: invalid type: string \"heavy\", expected an integer"),
        (
            "headers",
            json!([["a", "b"], ["c", 5]]),
            ".headers[1][1]: invalid type: integer `5`, expected text",
        ),
        ("queue", Value::Null, ".queue: invalid type: null, expected text"),
        ("wait", json!(1), ": unknown field `wait`"),
    ] {
        let mut line = line.clone();
        line["message"]["messages"][0][name] = value;
        let error = Encoder::new().encode(&line).unwrap_err().to_string();
        assert_eq!(error, format!("message.messages[0]{expected}"));
    }
}

#[test]
fn encodes_enums_from_numbers_and_names() {
    let name = "Error/typical-not-leader";
    let (_, frame, vector) = with_bytes("good.jsonl", "frame").find(|(found, ..)| found == name).unwrap();
    let mut options = options(&vector, true);
    options.names = true;
    let lines = read(&frame, &options, usize::MAX);
    assert_eq!(lines[0].json["message"]["error_code"], "NotLeader");
    assert_eq!(encode(&lines), frame);
}

#[test]
fn reports_an_incomplete_operation_at_the_end() {
    let (_, bytes, vector) =
        with_bytes("stream.jsonl", "bytes").find(|(name, ..)| name == "split-2-middle").unwrap();
    let first = &bytes[..51];
    let lines = read(first, &options(&vector, true), usize::MAX);
    assert_eq!(lines.len(), 2);
    let error = &lines[1].json;
    assert_eq!((&error["offset"], &error["error"]["reason"]), (&json!(51), &json!("eof_in_continuation")));
    assert_eq!(encode(&lines), first);
}

#[test]
fn rejects_edits_of_a_continued_message_outside_its_parts() {
    let (_, bytes, vector) =
        with_bytes("stream.jsonl", "bytes").find(|(name, ..)| name == "split-2-middle").unwrap();
    let mut lines = read(&bytes, &options(&vector, true), usize::MAX);
    assert_eq!(lines[1].json["frames"], 2);
    lines[1].json["message"]["messages"][0]["weight"] = 8765.into();
    let mut encoder = Encoder::new();
    encoder.encode(&lines[0].json).unwrap();
    let error = encoder.encode(&lines[1].json).unwrap_err().to_string();
    assert_eq!(error, "message: differs from the parts of the operation; edit their `body`");
}

#[test]
fn an_invalid_body_before_the_last_line_does_not_end_the_operation() {
    // An empty Ack in three frames.
    let bytes = hex(concat!("000000081701000000070000", "0000000717010000000700", "0000000717000000000700"));
    let lines = read(&bytes, &Options::default(), usize::MAX);
    assert_eq!(lines[2].json["frames"], 3);
    let mut invalid = lines[1].json.clone();
    invalid["body"] = "no digits".into();
    let mut encoder = Encoder::new();
    encoder.encode(&lines[0].json).unwrap();
    encoder.encode(&invalid).unwrap_err();
    for line in &lines[1..] {
        assert_eq!(encoder.encode(&line.json).unwrap(), line.bytes);
    }
}

#[test]
fn visits_the_frames_of_a_continued_operation_as_parts() {
    let (mut parts, mut completed) = (0, 0);
    for (name, bytes, vector) in with_bytes("stream.jsonl", "bytes") {
        let options = options(&vector, true);
        for line in read(&bytes, &options, usize::MAX) {
            let (spans, error) = line.spans(&options);
            let Some(body) = line.json.get("body") else { continue };
            let last = spans.last().unwrap();
            assert_eq!((&*last.name, last.range.clone()), ("body", 10..line.bytes.len()), "{name}");
            assert_eq!((spans.len(), error), (6, None), "{name}");
            assert_eq!(body.as_str().unwrap().len(), 2 * last.range.len(), "{name}");
            parts += 1;
            completed += usize::from(line.json.contains_key("message"));
        }
    }
    assert!(parts > 10 && completed > 3, "{parts} {completed}");
}

#[test]
fn an_operation_with_an_invalid_frame_has_no_message() {
    let frame = |flags: u8, body: &[u8]| {
        [&[0, 0, 0, 6 + u8::try_from(body.len()).unwrap(), 0x17, flags, 0, 0, 0, 7], body].concat()
    };
    for refused in 0..3 {
        let mut frames = [frame(1, &[0, 0]), frame(1, &[0]), frame(0, &[0])];
        frames[refused][5] |= 0x40;
        let bytes = [frames.concat(), frame(0, &[0; 4])].concat();
        let lines = read(&bytes, &Options::default(), usize::MAX);
        let messages: Vec<_> = lines.iter().map(|line| line.json.contains_key("message")).collect();
        assert_eq!(messages, [false, false, false, true], "{refused}");
        let errors: Vec<_> = lines.iter().map(|line| line.is_error).collect();
        assert_eq!(errors.iter().filter(|error| **error).count(), 1);
        assert_eq!(lines[refused].json["error"]["reason"], "reserved_flags");
        assert_eq!(encode(&lines), bytes);
    }
}

#[test]
fn fields_of_malformed_frames_are_inside_their_groups() {
    for (name, bytes, vector) in with_bytes("bad.jsonl", "bytes") {
        let options = options(&vector, true);
        for line in read(&bytes, &options, usize::MAX) {
            let mut groups: Vec<std::ops::Range<usize>> = Vec::new();
            for span in line.spans(&options).0 {
                groups.truncate(span.depth);
                if let Some(group) = groups.last() {
                    assert!(
                        group.start <= span.range.start && span.range.end <= group.end,
                        "{name}: {span:?}"
                    );
                }
                groups.push(span.range);
            }
        }
    }
}

#[test]
fn the_fields_cover_all_bytes_of_a_frame() {
    #[derive(Default)]
    struct Leaves(Vec<std::ops::Range<usize>>);
    impl codec_common::inspect::Visitor for Leaves {
        fn value(
            &mut self,
            _: codec_common::FieldRef,
            span: std::ops::Range<usize>,
            _: codec_common::inspect::Value<'_>,
        ) {
            self.0.push(span);
        }
    }
    for (name, frame, vector) in with_bytes("good.jsonl", "frame") {
        let mut leaves = Leaves::default();
        inspect(Protocol::Fila, &frame, &options(&vector, false), &mut leaves).unwrap();
        let trailing = vector["trailing"].as_str().map_or(0, |hex| hex.len() / 2);
        let end = leaves.0.iter().map(|span| span.end).max().unwrap();
        assert!(end <= frame.len() - trailing, "{name}");
        // The opcode is also the type.
        leaves.0.dedup();
        assert!(leaves.0.windows(2).all(|pair| pair[0].end <= pair[1].start), "{name}");
    }
}

#[test]
fn the_reason_for_a_detection_depends_only_on_the_header() {
    for (opcode, names) in [(0x15, "Credit or CancelConsume"), (0x10, "Enqueue")] {
        let frame = [0, 0, 0, 9, opcode, 0, 0, 0, 0, 7, 0, 0, 0];
        let reason = format!("begins with a frame header: {names} with a body of 3 bytes");
        for len in 10..=frame.len() {
            assert_eq!(
                Protocol::detect(&frame[..len]),
                Some((Protocol::Fila, reason.clone())),
                "{len} bytes"
            );
        }
    }
}

#[test]
fn detects_the_protocol() {
    let (mut found, mut other) = (0, 0);
    for (name, frame, vector) in with_bytes("good.jsonl", "frame") {
        match Protocol::detect(&frame) {
            Some((Protocol::Fila, why)) => {
                found += 1;
                assert!(why.contains(vector["opcode_name"].as_str().unwrap()), "{name}: {why}");
            }
            // For example, a handshake with a request ID other than 0.
            None => other += 1,
            Some((protocol, why)) => panic!("{name}: {protocol}: {why}"),
        }
    }
    assert!(found > 20 * other, "{found} {other}");
}
