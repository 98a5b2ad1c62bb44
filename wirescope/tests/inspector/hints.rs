//! The hints for filters that select nothing.

use crate::program::{Run, run};
use crate::small_scenes::{bytes_of, mx_job};
use codec_testkit::mx::frame;
use serde_json::{Value, json};
use wirescope::hex;

const ORDER: &str = r#"{"orderId":"1234","count":2}"#;

/// Filters for messages that miss, and what finds one message instead.
const NEAR_MISSES: [(&str, &str); 6] = [
    ("payload.orderId = 1234", r#"payload.orderId = "1234""#),
    (r#"payload.count = "2""#, "payload.count = 2"),
    ("payload = 42", r#"payload = "42""#),
    ("properties.order = 1234", r#"properties.order = "1234""#),
    ("size > 0 and properties.retry = true", r#"size > 0 and properties.retry = "true""#),
    ("properties.mqtt.topic = plant/7", r#"properties."mqtt.topic" = plant/7"#),
];

/// An order with headers, and then the payload `42` without any.
const MESSAGES: [(&str, &[(&str, &str)]); 2] =
    [(ORDER, &[("order", "1234"), ("retry", "true"), ("mqtt.topic", "plant/7")]), ("42", &[])];

fn encode(lines: [Value; 2]) -> Vec<u8> {
    let done = run(&["encode", "-"], lines.map(|line| line.to_string()).join("\n"));
    assert_eq!(done.status, 0, "{}", done.err);
    done.out
}

fn bmq() -> Vec<u8> {
    encode(MESSAGES.map(|(payload, headers)| {
        let properties: Vec<_> = headers
            .iter()
            .map(|(name, value)| json!({"name": name, "type": "STRING", "value": value}))
            .collect();
        let message = json!({
            "queueId": 1,
            "correlationId": payload.len(),
            "properties": properties,
            "payload": hex::encode(payload.as_bytes()),
        });
        json!({"protocol": "bmq", "type": "PUT", "message": {"messages": [message]}})
    }))
}

fn fila() -> Vec<u8> {
    encode(MESSAGES.map(|(payload, headers)| {
        let message = json!({"queue": "orders", "headers": headers, "payload": hex::encode(payload.as_bytes())});
        json!({"protocol": "fila", "opcode": "0x10", "flags": 0, "request_id": 1, "message": {"messages": [message]}})
    }))
}

fn mx() -> Vec<u8> {
    let frames = MESSAGES.map(|(payload, headers)| {
        let message = if payload == ORDER { serde_json::from_str(payload).unwrap() } else { json!(payload) };
        let headers: Value = headers.iter().copied().collect();
        let payload = json!({"exchangeName": "shop", "message": message, "headers": headers});
        let command =
            json!({"version": 1, "type": "COMMAND", "command": "PUBLISH", "requestId": "r", "payload": payload});
        frame(command.to_string().as_bytes())
    });
    frames.concat()
}

fn has_hint(done: &Run) -> bool {
    assert_eq!(done.status, 0, "{}", done.err);
    done.err.contains("matches; a number takes no quotes")
}

/// Returns the number of results, and whether there is a hint.
fn search(command: &str, filter: &str, input: &[u8]) -> (usize, bool) {
    let done = run(&[command, "--json", "--where", filter, "-"], input);
    (done.lines().len(), has_hint(&done))
}

#[test]
fn a_search_for_messages_has_a_hint_only_if_it_misses() {
    for input in [bmq(), fila(), mx()] {
        for (miss, hit) in NEAR_MISSES {
            assert_eq!(search("messages", miss, &input), (0, true), "{miss}");
            assert_eq!(search("messages", hit, &input), (1, false), "{hit}");
        }
    }
}

#[test]
fn a_search_for_frames_has_a_hint_only_if_it_misses() {
    let [bmq, fila, mx] = [bmq(), fila(), mx()];
    for (input, miss, hit) in [
        (&bmq, "payload.orderId = 1234", r#"payload.orderId = "1234""#),
        (&bmq, "properties.value = true", r#"properties.value = "true""#),
        (&bmq, "name = order and value = 1234", r#"name = order and value = "1234""#),
        (&fila, "payload = 42", r#"payload = "42""#),
        (&fila, "headers = plant", "headers = plant/7"),
        (&fila, "not payload != 42", r#"not payload != "42""#),
        (&mx, "payload.message.orderId = 1234", r#"payload.message.orderId = "1234""#),
        (&mx, "payload.headers.mqtt.topic exists", r#"payload.headers."mqtt.topic" exists"#),
    ] {
        assert_eq!(search("decode", miss, input), (0, true), "{miss}");
        assert_eq!(search("decode", hit, input), (1, false), "{hit}");
    }
}

#[test]
fn the_hint_changes_only_standard_error() {
    let input = bmq();
    for command in ["messages", "list", "decode", "explain", "stats"] {
        let done = run(&[command, "--where", "payload = 42", "-"], &input);
        let quiet = run(&[command, "--quiet", "--where", "payload = 42", "-"], &input);
        assert!(has_hint(&done), "{command}");
        assert_eq!((quiet.status, quiet.text(), quiet.err.as_str()), (0, done.text(), ""), "{command}");
    }
}

#[test]
fn there_is_no_hint_if_quotes_cannot_be_the_cause() {
    for (protocol, input) in [("bmq", bmq()), ("fila", fila()), ("mx", mx())] {
        for command in ["messages", "decode"] {
            for filter in [r#"payload contains "x7""#, r#"payload matches "x7""#, "queue = payload"] {
                assert_eq!(search(command, filter, &input), (0, false), "{command} {filter}");
            }
            let args = [command, "--protocol", protocol, "--where", "payload = 42", "-"];
            assert!(!has_hint(&run(&args, "")), "{command} without input");
            assert!(!has_hint(&run(&[&args[..], &["--limit", "0"]].concat(), &input)), "{command} --limit 0");
        }
    }
    assert_eq!(search("decode", "crc32c.value = 1", &bmq()), (0, false));
}

#[test]
fn a_limit_of_zero_does_not_claim_that_nothing_matches() {
    let done = run(&["messages", "--limit", "0", "--where", "status = SUCCESS", "bmq/broker/flow.pcap"], "");
    assert_eq!((done.status, done.err.contains("no message matches")), (0, false), "{}", done.err);
}

#[test]
fn the_commands_of_the_hint_lead_to_the_message() {
    for input in [bmq(), fila(), mx()] {
        // In a MessageX frame, quotes alone would not help: the order is in `payload.message`.
        let hint = run(&["--where", "payload.orderId = 1234", "-"], &input).err.replace("FILE", "-");
        let commands: Vec<Vec<_>> = hint
            .split("`wirescope ")
            .skip(1)
            .map(|rest| rest.split('`').next().unwrap().split(' ').collect())
            .collect();
        let [show, search] = &commands[..] else { panic!("{hint}") };
        let shown = run(show, &input);
        for value in [r#""orderId": "1234""#, r#""count": 2"#, r#""retry":"true""#, "2 bytes, text"] {
            assert!(shown.text().contains(value), "{value} in {}", shown.text());
        }
        let found = run(&[&search[..], &[r#"payload.orderId = "1234""#]].concat(), &input);
        assert!(found.text().contains(ORDER), "{}", found.text());
    }
}

#[test]
fn the_hint_warns_that_text_is_not_ordered_like_numbers() {
    for input in [bmq(), fila(), mx()] {
        let done = run(&["messages", "--where", "properties.order > 5", "-"], &input);
        assert!(done.err.contains(r#"by its bytes, so "10" is less than "5""#), "{}", done.err);
        // The order is "1234".
        assert_eq!(search("messages", r#"properties.order < "5""#, &input), (1, false));
    }
}

#[test]
fn only_the_members_of_a_row_get_the_hints_about_status_and_address() {
    for (filter, hint, is_expected) in [
        ("status = FAILED", "a status is SUCCESS", true),
        ("payload.status = lost", "a status is SUCCESS", false),
        ("properties.status = lost", "a status is SUCCESS", false),
        ("address = Oslo", "includes its port", true),
        ("deliveries.address = Oslo", "includes its port", true),
        ("payload.address.city = Oslo", "includes its port", false),
    ] {
        let done = run(&["messages", "--where", filter, "-"], mx());
        assert_eq!((done.status, done.err.contains(hint)), (0, is_expected), "{filter}: {}", done.err);
    }
}

#[test]
fn a_messagex_command_as_a_type_leads_to_its_frames() {
    let job = mx_job();
    let input = [mx(), bytes_of(&job.confirmation[0])].concat();
    for (name, status, frames) in [("ack", 0, 1), ("publish", 2, 2)] {
        let done = run(&["--type", name, "-"], &input);
        assert_eq!((done.status, done.err.contains("did you mean")), (status, false), "{}", done.err);
        let (_, filter) = done.err.split_once("--where '").expect(&done.err);
        assert_eq!(search("decode", filter.split('\'').next().unwrap(), &input), (frames, false), "{name}");
    }
}

#[test]
fn other_types_get_no_advice_about_messagex() {
    for (args, input) in [
        (&["--type", "ack"][..], fila()),
        (&["--type", "put"], mx()),
        (&["--type", "ack,command"], mx()),
        (&["--type", "ack", "--quiet"], mx()),
        (&["--type", "heartbeat"], bmq()),
    ] {
        let done = run(&[args, &["-"]].concat(), input);
        assert!(!done.err.contains("command ="), "{args:?}: {}", done.err);
    }
}
