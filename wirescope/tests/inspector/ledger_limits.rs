//! What `--max-memory` counts, and what the rows of messages do not keep.

use crate::messages::{capture, command, fates, fila, mx, response, rows};
use crate::partial::push;
use crate::program::{Run, run};
use crate::views::{Frame, bmq_client, event};
use codec_testkit::alloc_count::{count, owned_by};
use serde_json::{Value, json};
use wirescope::messages::Ledger;
use wirescope::{Options, Session, hex};

fn with_limit(limit: &str, frames: impl IntoIterator<Item = Frame>) -> Run {
    run(&["messages", "--json", "--max-memory", limit, "-"], capture(&Vec::from_iter(frames)))
}

fn is_limited(done: &Run) -> bool {
    assert_eq!(done.status, i32::from(done.err.contains("with an early row")), "{}", done.err);
    done.err.contains("limit on memory reached")
}

fn ledger_of(capture: &[u8]) -> Ledger {
    let mut session = Session::new(&Options::default());
    let mut ledger = Ledger::new();
    session.record(capture, &mut ledger, &mut drop);
    session.finish_record(&mut ledger, &mut drop);
    ledger
}

fn ask(name: &str, payload: Value) -> Vec<Frame> {
    // This member refuses only a PUBLISH.
    vec![command("r", name, payload), response("r", json!({"routedQueues": 0}))]
}

/// Declares an exchange, and binds queues whose names are numbers.
pub fn fan_out(exchange: &str, queues: usize) -> Vec<Frame> {
    let mut frames = ask("EXCHANGE_DECLARE", json!({"name": exchange, "type": "fanout"}));
    for queue in 0..queues {
        frames.extend(ask("BIND", json!({"exchangeName": exchange, "queueName": queue.to_string()})));
    }
    frames
}

pub fn publish(exchange: &str, body: &str, queues: usize) -> Vec<Frame> {
    let publish = command("r", "PUBLISH", json!({"exchangeName": exchange, "message": body}));
    vec![publish, response("r", json!({"routedQueues": queues}))]
}

pub fn delivery(queue: &str, id: &str, body: &str) -> Frame {
    let payload = json!({"queueName": queue, "messageId": id, "deliveryTag": "t", "body": body});
    mx("s2c", "EVENT", json!({"version": 1, "event": "MESSAGE_DELIVERED", "payload": payload}))
}

#[test]
fn text_ids_count() {
    let kinds: [fn(String) -> Frame; 3] = [
        |id| delivery("q", &id, "x"),
        |id| fila("Ack", 1, json!({"items": [{"queue": "q", "message_id": id}]})),
        |id| fila("EnqueueResult", 1, json!({"results": [{"error_code": 0, "message_id": id}]})),
    ];
    for (kind, frame) in kinds.into_iter().enumerate() {
        for len in [36, 10_000] {
            let hello = fila("Handshake", 0, json!({"protocol_version": 1, "api_key": null}));
            let frames = (0..10).map(|number| frame(format!("{number:0len$}")));
            let done = with_limit("50K", (kind > 0).then_some(hello).into_iter().chain(frames));
            assert_eq!(is_limited(&done), len > 36, "kind {kind}");
        }
    }
}

#[test]
fn the_copies_of_a_publish_take_no_memory_in_the_ledger() {
    let bytes = capture(&[fan_out("e", 50), publish("e", &"x".repeat(10_000), 50)].concat());
    assert!(owned_by(ledger_of(&bytes)) < 100_000);
    assert_eq!(fates(&rows(&["--max-memory", "300K", "-"], &bytes)), "50 accepted/0");
}

#[test]
fn a_publish_that_waits_for_its_deliveries_counts_once() {
    let bodies: Vec<_> = (0..5).map(|number| number.to_string().repeat(1000)).collect();
    let mut frames = fan_out("e", 10);
    frames.extend(bodies.iter().flat_map(|body| publish("e", body, 10)));
    assert!(!is_limited(&with_limit("20K", frames.clone())));
    for (number, body) in bodies.iter().enumerate() {
        frames.extend((0..10).map(|queue| delivery(&queue.to_string(), &format!("{number}-{queue}"), body)));
    }
    let done = with_limit("120K", frames);
    assert_eq!((is_limited(&done), &*fates(&done.lines())), (false, "50 unconfirmed/1"));
}

#[test]
fn a_repeated_declaration_counts_once() {
    assert_eq!(with_limit("100K", (0..100).flat_map(|_| fan_out("e", 1))).status, 0);
    assert_eq!(with_limit("100K", (0..100).flat_map(|number| fan_out(&number.to_string(), 1))).status, 2);
}

#[test]
fn rows_truncate_only_very_long_names() {
    for (len, kept) in [(255, 255), (2000, 1024)] {
        let name = "队".repeat(len);
        let rows =
            rows(&["-"], &capture(&[publish(&name, "x", 1), vec![delivery(&name, "m", "x")]].concat()));
        assert_eq!([&rows[0]["queue"], &rows[0]["exchange"]], [&"队".repeat(kept); 2]);
    }
}

#[test]
fn the_list_keeps_only_the_start_of_a_long_name() {
    let frames = [bmq_client(&format!("bmq://d/{}", "q".repeat(300)), "", 1), vec![push(1)]].concat();
    let done = run(&["list", "--type", "push", "-"], capture(&frames));
    assert!(done.text().contains(&format!(" {},", "q".repeat(256))), "{}", done.text());
}

#[test]
fn a_surrogate_pair_needs_no_tree_of_the_payload() {
    let payload = format!(r#"["\ud83d\ude00"{}]"#, ",0".repeat(10_000));
    let bytes = capture(&[event("PUSH", 1, json!({"payload": hex::encode(payload.as_bytes())}))]);
    let message = ledger_of(&bytes).take_messages().remove(0);
    let (text, made) = count(|| message.readable_payload().unwrap());
    assert!(text.starts_with("[\n") && made.peak < 15 * payload.len() as u64, "{made:?}");
}

#[test]
fn deliveries_copy_neither_the_exchange_nor_the_queues_of_their_publish() {
    let exchange = "😀".repeat(1000);
    let mut frames = [fan_out(&exchange, 200), publish(&exchange, "x", 200)].concat();
    frames.extend((0..200).map(|queue| delivery(&queue.to_string(), &queue.to_string(), "x")));
    let bytes = capture(&frames);
    let size = owned_by(ledger_of(&bytes).take_messages());
    assert!(size < 200 * 1000, "{size}");
    assert!(rows(&["-"], &bytes).iter().all(|row| row["exchange"] == *exchange));
}
