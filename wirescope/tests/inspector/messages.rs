//! `wirescope messages` and `wirescope clients`.

use crate::program::{run, run_in};
use codec_testkit::fixtures::read_testdata;
use fila_codec::Opcode;
use serde_json::{Value, json};
use std::collections::BTreeMap;
use wirescope::messages::Ledger;
use wirescope::{Layout, Options, Session, hex};

fn rows(args: &[&str], input: &[u8]) -> Vec<Value> {
    run(&[&["messages", "--json"], args].concat(), input).lines()
}

/// Returns the number of rows for each fate and number of deliveries, such as `8 confirmed/1`.
fn fates(rows: &[Value]) -> String {
    let mut counts = BTreeMap::<String, usize>::new();
    for row in rows {
        let key =
            format!("{}/{}", row["fate"].as_str().unwrap(), row["deliveries"].as_array().unwrap().len());
        *counts.entry(key).or_default() += 1;
    }
    counts.iter().map(|(key, count)| format!("{count} {key}")).collect::<Vec<_>>().join(", ")
}

/// Returns the header of a little-endian pcap file, and its records.
fn packets(capture: &[u8]) -> (&[u8], Vec<&[u8]>) {
    let (header, mut rest) = capture.split_at(24);
    let mut records = Vec::new();
    while !rest.is_empty() {
        let record;
        (record, rest) = rest.split_at(16 + u32::from_le_bytes(rest[8..12].try_into().unwrap()) as usize);
        records.push(record);
    }
    (header, records)
}

/// Returns a capture of one connection, with a second between its frames.
fn capture(frames: &[(&str, Value)]) -> Vec<u8> {
    let line = |(second, (dir, frame)): (usize, &(&str, Value))| {
        let mut line = frame.clone();
        line["conn"] = 0.into();
        line["dir"] = (*dir).into();
        line["time"] = format!("2026-03-01T12:00:{second:02}.000000000Z").into();
        format!("{line}\n")
    };
    let done = run(&["encode"], frames.iter().enumerate().map(line).collect::<String>());
    assert_eq!(done.status, 0, "{}", done.err);
    done.out
}

#[test]
fn tells_the_fates_in_recordings_of_the_real_broker() {
    for (file, expected) in [
        ("flow", "8 confirmed/1, 4 unconfirmed/1"),
        ("poison", "1 unconfirmed/3"),
        ("full", "2 accepted/0, 1 confirmed/1, 4 refused/0, 4 unconfirmed/1"),
        ("noguid", "2 confirmed/1"),
        ("broadcast", "1 accepted/0, 3 delivered/2"),
        ("dedup", "2 confirmed/1, 1 delivered/2"),
        ("restart", "4 confirmed/1, 2 confirmed/2"),
        ("two-apps", "3 unconfirmed/2"),
        ("two-apps-python", "1 confirmed/2, 1 delivered/1, 2 refused/0, 7 unknown/0"),
    ] {
        assert_eq!(fates(&rows(&[&format!("bmq/broker/{file}.pcap")], b"")), expected, "{file}");
    }
    assert_eq!(fates(&rows(&["fila/own-client.pcapng"], b"")), "1 confirmed/1");
}

#[test]
fn copies_between_brokers_are_not_deliveries() {
    let rows = rows(&["cluster/cluster-legacy.pcap", "--where", "payload = hello"], b"");
    assert_eq!(fates(&rows), "1 confirmed/1");
    assert_eq!([&rows[0]["producer"]["conn"], &rows[0]["deliveries"][0]["conn"]], [6, 7]);
}

#[test]
fn a_lost_packet_leaves_each_fate_as_it_is_or_makes_it_unknown() {
    let read = |capture: &[u8]| {
        let mut session = Session::new(&Options::default());
        let mut ledger = Ledger::new();
        session.record(capture, &mut ledger, &mut drop);
        session.finish_record(&mut ledger, &mut drop);
        let messages = ledger.take_messages();
        let fates =
            messages.iter().map(|message| (ledger.json(message)["id"].to_string(), message.fate().name()));
        fates.collect::<BTreeMap<_, _>>()
    };
    let mut unknown = 0;
    for file in ["flow", "priority", "poison", "two-apps", "broadcast", "full", "restart"] {
        let whole = read_testdata(&format!("bmq/broker/{file}.pcap"));
        let expected = read(&whole);
        let (header, records) = packets(&whole);
        for lost in 0..records.len() {
            for (id, fate) in
                read(&[header, &records[..lost].concat(), &records[lost + 1..].concat()].concat())
            {
                assert!(
                    fate == "unknown" || fate == expected[&id],
                    "{file} without packet {lost}: {id} is {fate}"
                );
                unknown += usize::from(fate == "unknown");
            }
        }
    }
    assert!(unknown > 0);
}

#[test]
fn a_gap_that_cannot_hide_a_settlement_changes_nothing() {
    for file in ["lost-from-broker", "lost-from-client", "snaplen", "sidecar"] {
        assert_eq!(fates(&rows(&[&format!("operators/{file}.pcap")], b"")), "3 confirmed/1", "{file}");
    }
    assert_eq!(fates(&rows(&["operators/received.pcap"], b"")), "3 unknown/1");
    assert_eq!(fates(&rows(&["everyday/nat-twice.pcap"], b"")), fates(&rows(&["everyday/clean.pcap"], b"")));
}

#[test]
fn filters_apply_to_one_message_of_a_batch() {
    let select = |args: &[&str]| fates(&rows(&[&["operators/batch.pcap"], args].concat(), b""));
    assert_eq!(select(&["--queue", "orders", "--where", "status != success"]), "1 refused/0");
    assert_eq!(select(&["--where", "queue = audit"]), "2 refused/0");
    assert_eq!(select(&["--where", "payload.orderId = 1235"]), "1 accepted/0");
    assert_eq!(select(&["--where", "fate = Unconfirmed and payload contains never"]), "1 unconfirmed/1");
    assert_eq!(select(&["--where", "deliveries.latency > 1s"]), "1 confirmed/1");
    assert_eq!(rows(&["bmq/broker/json.pcap", "--where", "properties.i32 = -70000"], b"").len(), 1);
    for wrong in ["fate = lost", "type = PUSH"] {
        assert_eq!(run(&["messages", "operators/batch.pcap", "--where", wrong], b"").status, 2);
    }
}

#[test]
fn the_list_of_frames_describes_each_queue_and_the_message_that_matched() {
    let list = run(&["operators/batch.pcap"], b"");
    assert!(list.text().contains("audit, LIMIT_MESSAGES, and 1 more; orders, SUCCESS"), "{}", list.text());
    assert!(list.text().contains("after 5.100 s"));
    let found =
        run(&["bmq/broker/priority.pcap", "-t", "put", "-w", "guid = 4000020000007B22AB5E5E7EAB1B0FB1"], b"");
    assert!(found.text().contains("\"m2\", and 3 more"), "{}", found.text());
}

fn fila(kind: &str, id: u32, message: Value) -> (&'static str, Value) {
    let is_request = matches!(kind, "Handshake" | "Enqueue" | "Ack" | "Nack" | "Consume");
    let opcode =
        (0..=u8::MAX).find(|code| Layout::DEPLOYED.info(Opcode(*code)).is_some_and(|row| row.name == kind));
    let opcode = format!("{:#04x}", opcode.unwrap());
    let line = json!({"protocol": "fila", "layout": "deployed", "opcode": opcode, "request_id": id, "message": message});
    (if is_request { "c2s" } else { "s2c" }, line)
}

/// Returns a session with four messages: retried, refused, rejected, and acknowledged too late.
fn fila_session(payload: &[u8]) -> Vec<u8> {
    let payload = hex::encode(payload);
    let sent = |queue: &str| json!({"queue": queue, "headers": [["region", "eu"]], "payload": payload});
    let result = |code: u8, id: &str| json!({"error_code": code, "message_id": id});
    let delivery = |id: &str| {
        let message = json!({
            "message_id": id, "queue": "jobs", "headers": [], "payload": payload, "fairness_key": "", "weight": 1,
            "throttle_keys": [], "attempt_count": 0, "enqueued_at": 0, "leased_at": 0,
        });
        fila("Delivery", 2, json!({"messages": [message]}))
    };
    let ack = |id: &str| json!({"queue": "jobs", "message_id": id});
    let nack = |id: &str| json!({"queue": "jobs", "message_id": id, "error": ""});
    capture(&[
        fila("Handshake", 0, json!({"protocol_version": 1, "api_key": null})),
        fila("Enqueue", 1, json!({"messages": [sent("jobs"), sent("none"), sent("jobs"), sent("jobs")]})),
        fila("Consume", 2, json!({"queue": "jobs"})),
        fila("ConsumeOk", 2, json!({"consumer_id": "c"})),
        delivery("a"),
        fila(
            "EnqueueResult",
            1,
            json!({"results": [result(0, "a"), result(1, ""), result(0, "b"), result(0, "c")]}),
        ),
        delivery("b"),
        delivery("c"),
        fila("Nack", 3, json!({"items": [nack("a"), nack("b")]})),
        fila("NackResult", 3, json!({"results": [0, 0]})),
        delivery("a"),
        fila("Ack", 4, json!({"items": [ack("c"), ack("a")]})),
        fila("AckResult", 4, json!({"results": [2, 0]})),
    ])
}

#[test]
fn the_last_settlement_that_fila_accepts_decides() {
    let rows = rows(&["--where", "properties.region = eu", "-"], &fila_session(b"x"));
    assert_eq!(fates(&rows), "1 confirmed/2, 1 refused/0, 1 rejected/1, 1 unconfirmed/1");
    let retried = rows.iter().find(|row| row["id"] == "a").unwrap();
    let outcomes =
        retried["deliveries"].as_array().unwrap().iter().map(|one| json!([one["outcome"], one["latency"]]));
    assert_eq!(outcomes.collect::<Value>(), json!([["rejected", 4.0], ["confirmed", 1.0]]));
    assert_eq!(rows.iter().find(|row| row["fate"] == "refused").unwrap()["queue"], "none");
}

#[test]
fn two_files_without_times_give_the_fates_of_the_capture() {
    let capture = fila_session(b"x");
    let folder = tempfile::tempdir().unwrap();
    for dir in ["c2s", "s2c"] {
        let lines = run(&["decode", "--json", "--dir", dir, "-"], &capture).out;
        std::fs::write(folder.path().join(dir), run(&["encode", "--raw"], lines).out).unwrap();
    }
    let done = run_in(folder.path(), &["messages", "--json", "--c2s", "c2s", "--s2c", "s2c"], b"");
    assert_eq!(fates(&done.lines()), fates(&rows(&["-"], &capture)));
}

#[test]
fn connects_the_copies_of_a_messagex_message_with_its_publish() {
    let frame = |kind: &str, message: Value| json!({"protocol": "mx", "type": kind, "message": message});
    let command = |id: &str, name: &str, payload: Value| {
        ("c2s", frame("COMMAND", json!({"version": 1, "command": name, "requestId": id, "payload": payload})))
    };
    let response = |id: &str, payload: Value| {
        (
            "s2c",
            frame("RESPONSE", json!({"version": 1, "requestId": id, "success": true, "payload": payload})),
        )
    };
    let delivery = |queue: &str, tag: &str| {
        let payload = json!({
            "queueName": queue, "messageId": queue, "deliveryTag": tag, "body": {"b": 2, "a": 1}, "headers": {},
            "routingKey": "k",
        });
        ("s2c", frame("EVENT", json!({"version": 1, "event": "MESSAGE_DELIVERED", "payload": payload})))
    };
    let capture = capture(&[
        command(
            "1",
            "PUBLISH",
            json!({"exchangeName": "sales", "routingKey": "k", "message": {"a": 1, "b": 2}}),
        ),
        delivery("bills", "t1"),
        delivery("audit", "t2"),
        response("1", json!({"routedQueues": 2})),
        command("2", "NACK", json!({"deliveryTag": "t1"})),
        delivery("bills", "t3"),
        response("2", json!({})),
        command("3", "ACK", json!({"deliveryTag": "t3"})),
        response("3", json!({})),
    ]);
    let rows = rows(&["--where", "payload.a = 1 and exchange = sales and status = SUCCESS", "-"], &capture);
    assert_eq!(fates(&rows), "1 confirmed/2, 1 unconfirmed/1");
    assert_eq!(fates(&self::rows(&["-"], &capture)), fates(&rows));
}

#[test]
fn payloads_are_readable_and_unchanged_in_a_pipe() {
    let shown = |payload: &[u8], form: &[&str]| {
        run(&[&["messages", "-n1", "-"], form].concat(), fila_session(payload))
    };
    let hostile = "a\u{1b}[2J\u{9b}b\r";
    assert_eq!(shown(hostile.as_bytes(), &["--payload"]).out, hostile.as_bytes());
    for form in [&[][..], &["-v"], &["--json"]] {
        assert!(!shown(hostile.as_bytes(), form).text().contains(['\u{1b}', '\u{9b}', '\r']), "{form:?}");
    }
    assert!(
        shown(b"{\"a\":[1]}", &["-v"]).text().contains("    {\n      \"a\": [\n        1\n      ]\n    }")
    );
    assert_eq!(shown(b"{\n\t\"a\": 1}", &["--json"]).lines()[0]["payload"], json!({"a": 1}));
    assert_eq!(shown(b"\0\xFF", &["--json"]).lines()[0]["payload"], "00ff");
    let inflated = run(&["decode", "--json", "-t", "put", "bmq/broker/zlib.pcap"], b"").lines();
    let first = run(&["messages", "-n1", "--payload", "bmq/broker/zlib.pcap"], b"").out;
    assert_eq!(hex::encode(&first), inflated[0]["message"]["messages"][0]["payload"]);
}

#[test]
fn the_limit_on_memory_loses_no_message_and_raises_no_false_alarm() {
    let done = run(&["messages", "--json", "--max-memory", "1500", "bmq/broker/priority.pcap"], b"");
    assert!(done.err.contains("--max-memory"), "{}", done.err);
    let limited = done.lines();
    for row in rows(&["bmq/broker/priority.pcap"], b"") {
        assert!(limited.iter().any(|other| other["id"] == row["id"]));
    }
    assert!(
        limited.iter().all(|row| row["fate"] == "confirmed" || row["fate"] == "unknown"),
        "{}",
        fates(&limited)
    );
}

#[test]
fn shows_the_full_window_of_a_slow_consumer_and_how_connections_ended() {
    let clients = run(&["clients", "--json", "bmq/broker/flow.pcap"], b"").lines();
    let consumer = &clients[0]["consumers"][0];
    let numbers =
        ["deliveries", "confirmed", "mostUnconfirmed", "lastUnconfirmed"].map(|name| &consumer[name]);
    assert_eq!(numbers, [12, 8, 5, 4]);
    assert_eq!(consumer["windows"][0], json!({"messages": 5, "bytes": 9999}));
    assert!((3.0..3.1).contains(&consumer["fullWindow"].as_f64().unwrap()));
    let table = run(&["clients", "--conn", "2", "bmq/broker/poison.pcap"], b"");
    assert!(table.text().contains("127.0.0.1:41088  -        closed by client"), "{}", table.text());
    assert!(!table.text().contains("41084"));
}
