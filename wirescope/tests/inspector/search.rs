//! A search finds what a row shows, in all protocols, and says if the input lacks what an option names.

use crate::messages::{capture, fila, fila_delivery, on};
use crate::partial::{all_on, confirm, push};
use crate::program::run;
use crate::small_scenes::{Scene, bytes_of, jobs, mx_job};
use crate::views::{bmq_client, event};
use codec_testkit::mx::frame;
use serde_json::{Value, json};
use wirescope::hex;

const UUID: &str = "019c8a4e-7b10-7c3d-9f21-5d2e6a7b00ff";

/// Returns a frame for each payload in each protocol, with the path of the payload in a frame.
fn published(payloads: &[&str], headers: &[(&str, &str)]) -> [(Vec<u8>, &'static str); 3] {
    let all = |frame: &dyn Fn(usize, &str) -> Vec<u8>| -> Vec<u8> {
        payloads.iter().enumerate().flat_map(|(number, payload)| frame(number, payload)).collect()
    };
    let bmq = all(&|number, payload| {
        let property = |(name, value): &(&str, &str)| json!({"name": name, "type": "STRING", "value": value});
        let properties: Vec<_> = headers.iter().map(property).collect();
        bytes_of(&event(
            "PUT",
            number,
            json!({"properties": properties, "payload": hex::encode(payload.as_bytes())}),
        ))
    });
    let enqueues = all(&|number, payload| {
        let message = json!({"queue": "q", "headers": headers, "payload": hex::encode(payload.as_bytes())});
        bytes_of(&fila("Enqueue", number as u32, json!({"messages": [message]})))
    });
    let handshake = bytes_of(&fila("Handshake", 99, json!({"protocol_version": 1, "api_key": null})));
    let mx = all(&|number, payload| {
        let headers: Value = headers.iter().copied().collect();
        let message = if payload.starts_with('{') { payload.into() } else { json!(payload).to_string() };
        let payload = format!(r#"{{"exchangeName":"shop","message":{message},"headers":{headers}}}"#);
        let start = r#""version":1,"type":"COMMAND","command":"PUBLISH""#;
        frame(format!(r#"{{{start},"requestId":"{number}","payload":{payload}}}"#).as_bytes())
    });
    [(bmq, "payload"), ([handshake, enqueues].concat(), "payload"), (mx, "payload.message")]
}

/// Returns the positions of the rows that a filter selects. Fila's handshake does not count.
#[track_caller]
fn found(command: &str, filter: &str, input: &[u8]) -> Vec<usize> {
    let all = run(&[command, "--json", "-"], input);
    let done = run(&[command, "--json", "--where", filter, "-"], input);
    assert_eq!(done.status, 0, "{filter}: {}", done.err);
    let all = || all.text().lines().filter(|row| !row.contains("Handshake"));
    done.text().lines().map(|row| all().position(|known| known == row).unwrap()).collect()
}

/// Checks the rest of a condition on `payload`, for messages and frames of all protocols.
#[track_caller]
fn check(payloads: &[&str], table: &[(&str, &[usize])]) {
    for (input, path) in published(payloads, &[]) {
        for (condition, expected) in table {
            for (command, path) in [("messages", "payload"), ("decode", path)] {
                let filter = format!("{path}{condition}");
                assert_eq!(found(command, &filter, &input), *expected, "{command} {filter} in {input:?}");
            }
        }
    }
}

#[test]
fn a_number_equals_text_with_the_same_spelling() {
    let ids =
        ["7", r#""7""#, r#""007""#, r#""7th""#, "7.50", r#""7.50""#, r#""7.5""#, r#"{"a":7}"#, r#""true""#];
    let payloads = ids.map(|id| format!(r#"{{"id":{id}}}"#));
    check(
        &payloads.each_ref().map(String::as_str),
        &[
            (".id = 7", &[0, 1]),
            (r#".id = "7""#, &[0, 1]),
            (".id != 7", &[2, 3, 4, 5, 6, 7, 8]),
            (".id = 007", &[0, 2]),
            (".id = 7.50", &[4, 5]),
            (r#".id = "7.50""#, &[4, 5]),
            (r#".id = "7.5""#, &[6]),
            (".id = true", &[8]),
            (".id < 7.1", &[0, 1, 2]),
            (".id ends with 50", &[4, 5]),
            (".other != 7", &[]),
        ],
    );
}

#[test]
fn ids_of_any_length_are_told_apart() {
    for id in ["1844674407370955161", &"9".repeat(50)] {
        let payloads =
            [format!(r#"{{"id":{id}7}}"#), format!(r#"{{"id":{id}8}}"#), format!(r#"{{"id":"{id}8"}}"#)];
        check(
            &payloads.each_ref().map(String::as_str),
            &[(&format!(".id = {id}8"), &[1, 2]), (&format!(".id < {id}8"), &[0])],
        );
    }
}

#[test]
fn headers_are_found_by_number_and_by_names_with_dots() {
    let inputs = published(&["42"], &[("order", "10"), ("mqtt.topic", "plant/7")]);
    for (input, _) in &inputs {
        for (filter, expected) in [
            ("properties.order = 10 and payload = 42", 1),
            (r#"properties.order > 5 and properties.order > "5""#, 1),
            ("properties.order != 10 or properties.order = 1", 0),
            (r#"properties.mqtt.topic = plant/7 and properties."mqtt.topic" exists"#, 1),
            ("properties.mqtt exists", 0),
        ] {
            assert_eq!(found("messages", filter, input).len(), expected, "{filter}");
        }
    }
    for ((input, _), filter) in
        inputs.iter().zip(["value = 10", "headers = 10", "payload.headers.order = 10"])
    {
        assert_eq!(found("decode", filter, input), [0], "{filter}");
    }
}

#[test]
fn a_search_in_properties_tests_each_name_and_each_value() {
    let with_headers = published(&["body"], &[("trace-id", "tr-95"), ("city", "\"Köln\"\n")]);
    for ((input, _), (without, _)) in with_headers.iter().zip(published(&["body"], &[])) {
        for (condition, is_found) in [
            ("contains r-9", true),
            ("contains ace-i", true),
            ("starts with tr-", true),
            ("ends with -id", true),
            (r#"ends with "ln\"\n""#, true),
            (r#"matches "^tr-\\d+$""#, true),
            (r#"matches "(?i)KÖLN""#, true),
            ("= tr-95", true),
            ("!= tr-9", true),
            ("exists", true),
            ("!= tr-95", false),
            ("starts with r-95", false),
            ("contains body", false),
            // Only the row's JSON has these.
            (r#"contains ":""#, false),
            (r#"contains "\\""#, false),
            (r#"matches "id.*tr""#, false),
        ] {
            let filter = format!("properties {condition}");
            assert_eq!(found("messages", &filter, input).len(), usize::from(is_found), "{filter}");
            assert!(found("messages", &filter, &without).is_empty(), "{filter}");
        }
    }
}

#[test]
fn a_search_in_properties_finds_values_of_each_type() {
    let properties = json!([
        {"name": "n", "type": "INT32", "value": -70000},
        {"name": "b", "type": "BINARY", "value": hex::encode(b"\xFFtr-95")},
    ]);
    let bmq = bytes_of(&event("PUT", 1, json!({"properties": properties, "payload": "00"})));
    let message = json!({"queue": "q", "headers": [["a", "tr-95"], ["a", "-70000"]], "payload": "00"});
    let fila = capture(&[fila("Enqueue", 1, json!({"messages": [message]}))]);
    let mx = mx_publish(r#""headers":{"half":"\ud83d","n":-70000,"span":{"ids":["tr\u002d95"]}}"#);
    for input in [bmq, fila, mx] {
        for (condition, expected) in [("contains tr-95", 1), ("contains 7000", 1), ("contains hex", 0)] {
            let filter = format!("properties {condition}");
            assert_eq!(found("messages", &filter, &input).len(), expected, "{filter} in {input:?}");
        }
    }
}

#[test]
fn a_search_in_properties_finds_no_hidden_credential() {
    let input = mx_publish(r#""password":"s3cret","headers":{"copy":"s3cret"}"#);
    for (options, expected) in [(&[][..], 0), (&["--show-secrets"], 1)] {
        let search = ["messages", "--json", "--where", "properties contains s3c", "-"];
        assert_eq!(run(&[&search, options].concat(), &input).lines().len(), expected, "{options:?}");
    }
}

/// Returns a MessageX PUBLISH whose payload also has these members.
fn mx_publish(members: &str) -> Vec<u8> {
    let start = r#""version":1,"type":"COMMAND","command":"PUBLISH","requestId":"1""#;
    frame(format!(r#"{{{start},"payload":{{"exchangeName":"shop","message":1,{members}}}}}"#).as_bytes())
}

#[test]
fn a_search_sees_json_as_it_was_sent_and_as_it_is_shown() {
    check(
        &[r#"{"to": "K\u00f6ln", "n": 1}"#, r#"{"to":"Köln","n":2}"#, "\u{feff}{\"to\":\"a b\"}", r"C:\new"],
        &[
            (r#" contains "Köln""#, &[0, 1]),
            (r#" contains "K\u00f6ln\",\"n""#, &[0, 1]),
            (r#" contains "\\u00f6""#, &[0]),
            (r#" contains "\"n\":1""#, &[0]),
            (r#" contains "\"n\": 2""#, &[1]),
            (r#" contains "ab""#, &[]),
            (r#" contains "\n""#, &[]),
            (r#" matches "(?i)\\bKÖLN\\b""#, &[0, 1]),
            (r#" matches "K\\wln.,.n.:1""#, &[0]),
            (r#" matches "Koln|KÖLN""#, &[]),
            (r#" starts with "{""#, &[0, 1, 2]),
            (r#" = "{\"to\":\"Köln\",\"n\":1}""#, &[0]),
            (r#" != "{\"to\":\"Köln\",\"n\":1}""#, &[1, 2, 3]),
            (r#".to = "a b""#, &[2]),
            (".to starts with 0x6120", &[2]),
        ],
    );
}

#[test]
fn a_search_resolves_the_escapes_of_a_payload_that_is_one_string() {
    let [bmq, fila, _] = published(&[r#""K\u00f6ln""#, r#""K\u00f6ln"#, r#""Bonn""#], &[]);
    for (input, _) in [bmq, fila] {
        assert_eq!(found("messages", r#"payload contains "Köln""#, &input), [0]);
    }
}

#[test]
fn a_path_enters_one_string_for_each_step() {
    let inner = json!({"id": 7}).to_string();
    let payloads = [json!({"order": inner}), json!({"order": [inner]})].map(|payload| payload.to_string());
    check(&payloads.each_ref().map(String::as_str), &[(".order.id = 7", &[0]), (".order[].id = 7", &[1])]);
}

#[test]
fn the_id_of_a_message_matches_in_any_case_with_or_without_dashes() {
    let payload = hex::encode(format!(r#"{{"message_id":"{UUID}"}}"#).as_bytes());
    let input = capture(&[fila_delivery(UUID, &payload), fila_delivery("a-B", "00")]);
    for id in [UUID.to_uppercase(), UUID.replace('-', "")] {
        for (command, member) in [("messages", "id"), ("decode", "message_id")] {
            assert_eq!(found(command, &format!("{member} = {id}"), &input), [0], "{id}");
            assert_eq!(found(command, &format!("{member} != {id}"), &input), [1], "{id}");
            assert_eq!(found(command, &format!("{member} starts with {}", &id[..11]), &input), [0], "{id}");
            assert!(
                found(command, &format!("payload.message_id = {id} or {member} = ab"), &input).is_empty()
            );
        }
    }
}

#[test]
fn messagex_commands_and_events_are_types() {
    let job = mx_job();
    let input = capture(&[job.start, job.confirmation].concat());
    for (name, expected) in
        [("ack", &[3][..]), ("message_delivered", &[2]), ("command", &[0, 3]), ("publish", &[])]
    {
        assert_eq!(found("decode", &format!("type = {name}"), &input), expected, "{name}");
        assert_eq!(run(&["--type", name, "-"], &input).text().lines().count(), expected.len(), "{name}");
    }
    assert_eq!(found("decode", "type != ack", &input), [0, 1, 2, 4]);
    assert_eq!(found("decode", "type = heartbeat", &[0, 0, 0, 8, 0x4B, 2, 0, 0]), [0]);
}

#[test]
fn a_queue_or_connection_that_the_input_lacks_is_an_error() {
    for (job, queue) in jobs().iter().zip(["jobs", "jobs", "q"]) {
        // The queue is idle.
        let scene = Scene::new(&job.start[..job.start.len() - 1]);
        for command in ["list", "stats", "messages", "clients"] {
            let status = |args: &[&str]| {
                let done = run(&[&[command, "--quiet", "-"], args].concat(), scene.file());
                assert_eq!(done.err.contains(args[0]), done.status == 1, "{command} {args:?}: {}", done.err);
                done.status
            };
            assert_eq!(status(&["--queue", queue, "--conn", "0"]), 0, "{command} {queue}");
            assert_eq!(status(&["--queue", queue, "--queue", "other"]), 1, "{command}");
            assert_eq!(status(&["--queue", &format!("{queue},{queue}")]), 1, "{command}");
            assert_eq!(status(&["--conn", "0,1"]), 1, "{command}");
        }
    }
    let status = |args: &[&str]| run(&[args, &["bmq/broker/flow.pcap"]].concat(), "").status;
    assert_eq!([status(&["--queue-id", "0"]), status(&["--queue-id", "9"])], [0, 1]);
    assert_eq!(status(&["--conn", "0,1", "--limit", "1"]), 0, "the rest is not read");
}

#[test]
fn an_app_id_selects_only_its_application() {
    let consumer = |conn, app: &str| all_on(conn, bmq_client(&format!("bmq://d/two?id={app}"), app, 1));
    let deliveries = vec![push(1), confirm(1), on(1, push(1)), on(1, push(2))];
    let input = capture(&[consumer(0, "foo"), consumer(1, "bar"), deliveries].concat());
    let rows = |command, queue| run(&[command, "--json", "--queue", queue, "-"], &input);
    for (command, foo, all) in [("decode", 5, 10), ("messages", 1, 2), ("clients", 1, 2)] {
        assert_eq!(rows(command, "two?id=foo").lines().len(), foo, "{command}");
        assert_eq!(rows(command, "two").lines().len(), all, "{command}");
        assert_eq!([rows(command, "bmq://d/two?id=bar").status, rows(command, "two?id=baz").status], [0, 1]);
    }
}

#[test]
fn applications_that_share_a_connection_are_told_apart() {
    // Each has 4 control messages. One PUSH goes to both, and only foo confirms it.
    for (queues, controls, pushes, confirms) in [
        (&["--queue=two?id=foo"][..], 4, 1, 1),
        (&["--queue=two?id=bar"], 4, 1, 0),
        (&["--queue=two?id=bar", "--queue=two"], 10, 1, 1),
    ] {
        let rows = run(&[&["decode", "--json", "bmq/broker/two-apps.pcap"], queues].concat(), "").lines();
        let count = |kind| rows.iter().filter(|row| row["type"] == kind).count();
        assert_eq!(["CONTROL", "PUSH", "CONFIRM"].map(count), [controls, pushes, confirms], "{queues:?}");
    }
}

#[test]
fn the_file_and_the_exchange_of_a_row_can_be_searched() {
    let files = ["bmq/cpp/cpp-produce-one.c2b.bin", "bmq/cpp/cpp-props-new.c2b.bin"];
    let rows = run(&["decode", "--json", "--where", "file contains props", files[0], files[1]], "").lines();
    assert!(!rows.is_empty() && rows.iter().all(|row| row["file"] == files[1]));
    let [.., (mx, _)] = published(&["x"], &[]);
    assert_eq!(found("messages", r#"queue = "exchange shop""#, &mx), [0]);
}

#[test]
fn messages_ends_with_the_number_of_each_fate() {
    for (args, expected) in [
        (&[][..], "12 messages: 8 confirmed, 4 unconfirmed\n"),
        (&["--where", "fate = unconfirmed"], ": 4 of 12 messages: 4 unconfirmed\n"),
        (&["--where", "payload = x"], ": 0 of 12 messages\n"),
    ] {
        let done = run(&[&["messages", "bmq/broker/flow.pcap"], args].concat(), "");
        assert!(done.err.ends_with(expected), "{}", done.err);
    }
}

#[test]
fn a_limit_of_zero_does_not_claim_that_nothing_matches() {
    let done = run(&["messages", "--limit", "0", "--where", "status = SUCCESS", "bmq/broker/flow.pcap"], "");
    assert_eq!((done.status, done.err.contains("no message matches")), (0, false), "{}", done.err);
}

#[test]
fn only_the_members_of_a_row_get_the_hints_about_status_and_address() {
    let [.., (mx, _)] = published(&["x"], &[]);
    for (filter, hint, is_expected) in [
        ("status = FAILED", "a status is SUCCESS", true),
        ("payload.status = lost", "a status is SUCCESS", false),
        ("properties.status = lost", "a status is SUCCESS", false),
        ("address = Oslo", "includes its port", true),
        ("deliveries.address = Oslo", "includes its port", true),
        ("payload.address.city = Oslo", "includes its port", false),
    ] {
        let done = run(&["messages", "--where", filter, "-"], &mx);
        assert_eq!((done.status, done.err.contains(hint)), (0, is_expected), "{filter}: {}", done.err);
    }
}

#[test]
fn an_unknown_field_gets_the_path_that_finds_it_in_a_payload() {
    let list = |filter| run(&["--where", filter, "mx/live/example.pcap"], "");
    let refused = list("routingKey = order.paid");
    assert!(refused.status == 2 && refused.err.contains("`payload.routingKey`"), "{}", refused.err);
    assert!(list("payload.routingKey = order.paid").text().contains("PUBLISH"));
}
