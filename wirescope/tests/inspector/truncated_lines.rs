//! The line of a truncated frame agrees with that of the whole one, and is selected like it.

use crate::program::run;
use crate::truncated::{encode, framed, shortened};
use codec_testkit::fixtures::{read_testdata, testdata};
use serde_json::{Value, json};
use std::collections::BTreeMap;
use wirescope::filter::{Filter, Selection};
use wirescope::protocol::Protocol;
use wirescope::{Layout, Line, Options, dissect};

/// The number of frames that are chosen for each type, and their maximum length.
const CHOSEN: usize = 6;
const MAX_LEN: usize = 500;

/// Returns true if each member of `part` is that of `whole`. A list may be shorter.
fn is_part(part: &Value, whole: &Value) -> bool {
    match (part, whole) {
        (Value::Object(part), Value::Object(whole)) => {
            part.iter().all(|(name, part)| whole.get(name).is_some_and(|whole| is_part(part, whole)))
        }
        (Value::Array(part), Value::Array(whole)) => {
            part.len() <= whole.len() && part.iter().zip(whole).all(|(part, whole)| is_part(part, whole))
        }
        _ => part == whole,
    }
}

/// Checks the law at each cut of a frame, and returns the member `truncated` of each.
fn cuts(protocol: Protocol, frame: &[u8], options: &Options) -> Vec<Value> {
    let whole = Value::from(shortened(protocol, frame, frame.len(), options).json);
    let check = |len| {
        let line = Value::from(shortened(protocol, frame, len, options).json);
        let partial = &line["partial"];
        assert!(partial.is_null() || partial["type"] == whole["type"], "{line}\n{whole}");
        let mut message = &whole["message"];
        if let Some(complete) = partial["messages"].as_array() {
            assert_eq!(complete[..], message["messages"].as_array().unwrap()[..complete.len()]);
            message = &message["messages"][complete.len()];
        }
        let truncated = &partial["truncated"];
        assert!(truncated.is_null() || is_part(truncated, message), "{len} bytes: {truncated}\n{message}");
        truncated.clone()
    };
    (1..frame.len()).map(check).collect()
}

/// Returns some whole frames of each type in the recordings, which are the same in each run.
fn recorded() -> Vec<Line> {
    let mut by_type: BTreeMap<String, Vec<Line>> = BTreeMap::new();
    for file in [
        "bmq/broker/dedup.pcap",
        "pcap/three-protocols.pcap",
        "pcap/real-consume-new.pcap",
        "released/bmq-0.2.0.bin",
        "released/node-sdk.bin",
        "released/journal.bin",
        "released/fila-0.2.0.bin",
        "released/mx-0.2.0.bin",
        "released/own-client.pcapng",
        "released/two-apps-python.pcap",
        "released/bmq.bin",
        "released/fila.bin",
        "released/mx.bin",
    ] {
        for frame in dissect(&read_testdata(file), &Options::default()).frames {
            let line = frame.line;
            if !line.is_error
                && line.bytes.len() <= MAX_LEN
                && line.json.contains_key("message")
                && !line.json.contains_key("frames")
            {
                let source = if file.ends_with(".bin") { file } else { "" };
                by_type.entry(format!("{source} {}", line.json["type"])).or_default().push(line);
            }
        }
    }
    let choose = |lines: Vec<Line>| {
        let step = lines.len().div_ceil(CHOSEN);
        lines.into_iter().step_by(step)
    };
    by_type.into_values().flat_map(choose).collect()
}

#[test]
fn each_member_of_a_truncated_message_is_that_of_the_whole_one() {
    let mut seen: BTreeMap<String, usize> = BTreeMap::new();
    for (index, line) in recorded().into_iter().enumerate() {
        let protocol = line.protocol().unwrap();
        let mut options = Options::default();
        options.layout =
            Some(if line.json.contains_key("layout") { Layout::DEPLOYED } else { Layout::SPECIFIED });
        options.names = index % 2 == 0;
        options.show_secrets = index % 3 == 0;
        for truncated in cuts(protocol, &line.bytes, &options) {
            for (name, value) in truncated.as_object().into_iter().flatten() {
                *seen.entry(format!("{protocol} {name}")).or_default() += 1;
                // The names below `truncated` are checked like any others.
                if seen[&format!("{protocol} {name}")] == 1 {
                    Filter::checked(&format!("truncated.{name} exists"))
                        .unwrap_or_else(|error| panic!("{error}: {value}"));
                }
            }
        }
    }
    let bmq =
        "queueId guid correlationId flags crc32c compression schemaId options properties status partitionId";
    for (protocol, names) in [
        ("bmq", bmq),
        ("fila", "messages queue error_code"),
        ("mx", "command event requestId success payload"),
    ] {
        for name in names.split(' ') {
            assert!(seen.contains_key(&format!("{protocol} {name}")), "{protocol} {name}");
        }
    }
}

fn data_event(kind: &str, dialect: &str, schema: u16, properties: &Value) -> Vec<u8> {
    let message = json!({
        "queueId": 7, "guid": "40".repeat(16), "schemaId": schema, "dialect": dialect, "properties": properties, "payload": "6161",
    });
    encode(&json!({"protocol": "bmq", "type": kind, "message": {"messages": [message]}}))
}

#[test]
fn a_complete_property_is_shown_whatever_the_padding_and_the_style() {
    let last = |name: &str| json!({"name": name, "type": "INT32", "value": 5});
    for (dialect, schema) in [("official", 0), ("official", 1), ("official", 4), ("node-sdk", 1)] {
        for name in ["n", "nn", "nnn", "nnnn"] {
            let first = json!({"name": "region", "type": "STRING", "value": "north"});
            let properties = json!([first, last("m"), last(name)]);
            let frame = data_event("PUT", dialect, schema, &properties);
            let all = cuts(Protocol::Bmq, &frame, &Options::default());
            let end = frame.windows(5).position(|bytes| bytes == b"north").unwrap() + 5;
            assert_eq!(all[end - 2].get("properties"), None);
            assert_eq!(all[end - 1]["properties"], json!([first]), "{dialect} {schema} {name}");
            assert_eq!(all.last().unwrap()["properties"], properties);
        }
    }
}

#[test]
fn properties_that_only_the_checksum_tells_apart_are_left_out() {
    let text = |name: &str, value: &str| json!({"name": name, "type": "STRING", "value": value});
    for kind in ["PUT", "PUSH"] {
        for dialect in ["official", "node-sdk"] {
            for first in ["", "x"] {
                for len in 0..8 {
                    let properties = json!([text("ab", first), text("cd", &"y".repeat(len))]);
                    cuts(Protocol::Bmq, &data_event(kind, dialect, 1, &properties), &Options::default());
                }
            }
        }
    }
}

#[test]
fn a_later_frame_of_a_fila_operation_has_no_fields() {
    // This part looks like an `Enqueue` with a message for the queue `q`.
    let frame = |flags: u8, id: u8| {
        [&[0, 0, 0, 22, 0x10, flags, 0, 0, 0, id, 0, 0, 0, 1, 0, 1, b'q'][..], &[0; 9]].concat()
    };
    let mut options = Options::default();
    options.protocol = Some(Protocol::Fila);
    options.show_secrets = true;
    for (flags, id, is_first) in [(1, 7, false), (1, 8, true), (0, 7, true)] {
        let stream = [&frame(flags, id)[..], &frame(0, 7)[..20]].concat();
        let partial = &dissect(&stream, &options).frames[1].line.json["partial"];
        assert_eq!(partial["type"], "Enqueue");
        assert_eq!(partial["truncated"]["messages"][0]["queue"] == "q", is_first);
    }
}

/// Returns a capture whose packets have at most `snaplen` bytes.
fn with_snaplen(file: &str, snaplen: usize) -> Vec<u8> {
    let capture = std::fs::read(testdata().join(file)).unwrap();
    let (header, mut rest) = capture.split_at(24);
    let mut short = header.to_vec();
    while let Some((record, after)) = rest.split_first_chunk::<16>() {
        let len = u32::from_le_bytes(record[8..12].try_into().unwrap()) as usize;
        let kept = len.min(snaplen);
        short.extend([&record[..8], &(kept as u32).to_le_bytes(), &record[12..], &after[..kept]].concat());
        rest = &after[len..];
    }
    short
}

#[test]
fn options_and_expressions_select_the_same_truncated_events() {
    let capture = with_snaplen("bmq/broker/dedup.pcap", 110);
    let select = |args: &[&str]| run(&[args, &["--json", "-w", "partial exists", "-"]].concat(), &capture);
    let puts = select(&["--type", "put"]).lines();
    assert_eq!(puts.len(), 6);
    assert_eq!(select(&["-w", "type = put and flags = ACK_REQUESTED"]).lines(), puts);
    assert!(select(&["-w", "type = put and flags != ACK_REQUESTED"]).lines().is_empty());
    let id = puts[0]["partial"]["truncated"]["queueId"].to_string();
    let by_id = select(&["--queue-id", &id]);
    assert!(by_id.lines().len() >= 6 && !by_id.err.contains("no frame"), "{}", by_id.err);
    assert_eq!(by_id.lines(), select(&["-w", &format!("queueId = {id}")]).lines());
    assert!(select(&["--queue-id", "99"]).lines().is_empty());
    assert_eq!(select(&["-w", "truncated.flags = ack_requsted"]).status, 2);
    assert_eq!(select(&["-w", "truncated.messageWords > 0"]).status, 2);
}

#[test]
fn truncated_frames_are_selected_by_their_type_and_queue() {
    let options = Options::default();
    let cut = |protocol, frame: &[u8]| shortened(protocol, frame, frame.len() - 1, &options);
    let handle = json!({"uri": "bmq://domain/orders", "qId": 7, "flags": 4, "readCount": 0, "writeCount": 1, "adminCount": 0});
    let control = json!({"rId": 1, "openQueue": {"handleParameters": handle}});
    let open = encode(
        &json!({"protocol": "bmq", "type": "CONTROL", "message": {"encoding": "BER", "control": control}}),
    );
    let open = shortened(Protocol::Bmq, &open, open.len(), &options);
    let put = data_event("PUT", "official", 4, &json!([{"name": "region", "type": "STRING", "value": "eu"}]));
    let messages = json!([{"queue": "orders", "headers": [], "payload": "6161"}]);
    let enqueue = json!({"protocol": "fila", "layout": "deployed", "opcode": "0x10", "request_id": 7, "message": {"messages": messages}});
    let consume = r#"{"version":1,"type":"COMMAND","command":"CONSUME","requestId":"7","payload":{"queueName":"orders"}}"#;
    for (line, kind) in [
        (cut(Protocol::Bmq, &put), "put"),
        (cut(Protocol::Fila, &encode(&enqueue)), "enqueue"),
        (cut(Protocol::Mx, &framed(consume)), "consume"),
    ] {
        let selects = |choose: &dyn Fn(&mut Selection)| {
            let mut selection = Selection::default();
            choose(&mut selection);
            selection.matches(&open);
            selection.matches(&line)
        };
        let satisfies =
            |text: String| selects(&|selection| selection.filters.push(Filter::checked(&text).unwrap()));
        for (kind, queue, is_selected) in [(kind, "orders", true), ("ack", "jobs", false)] {
            assert_eq!(selects(&|selection| selection.types.push(kind.into())), is_selected, "{kind}");
            assert_eq!(selects(&|selection| selection.queues.push(queue.into())), is_selected, "{kind}");
            assert_eq!(satisfies(format!("type = {kind}")), is_selected, "{kind}");
            assert_eq!(satisfies(format!("type != {kind}")), !is_selected, "{kind}");
            assert_eq!(satisfies(format!("queue = {queue}")), is_selected, "{kind}");
            assert_eq!(Filter::checked(&format!("type != {kind}")).unwrap().matches(&line), !is_selected);
        }
        assert!(!satisfies(".type exists".into()));
    }
}
