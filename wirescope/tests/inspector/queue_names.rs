//! The names by which `messages` and `clients` know a queue.

use crate::blind_spots::late;
use crate::messages::{capture, command, fila, fila_delivery, mx, on, response};
use crate::program::run;
use serde_json::{Value, json};

/// Each name ends or starts like another.
const NAMES: [&str; 5] = ["orders", "eu/orders", "bmq://eu/orders", "job", "job?new"];

type Frames = Vec<(&'static str, Value)>;

fn fila_consumer(queue: &str) -> Frames {
    let mut delivery = fila_delivery(queue, "00");
    delivery.1["message"]["messages"][0]["queue"] = queue.into();
    vec![
        fila("Handshake", 0, json!({"protocol_version": 1, "api_key": null})),
        fila("HandshakeOk", 0, json!({"negotiated_version": 1, "node_id": 0, "max_frame_size": 0})),
        fila("Consume", 2, json!({"queue": queue})),
        fila("ConsumeOk", 2, json!({"consumer_id": "c"})),
        delivery,
    ]
}

fn mx_consumer(queue: &str) -> Frames {
    let payload = json!({"queueName": queue, "messageId": queue, "deliveryTag": "d", "body": 1});
    vec![
        command("1", "CONSUME", json!({"queueName": queue})),
        response("1", json!({})),
        mx("s2c", "EVENT", json!({"version": 1, "event": "MESSAGE_DELIVERED", "payload": payload})),
    ]
}

/// Returns the queues of the selected messages or consumers.
fn selected(args: [&str; 3], capture: &[u8]) -> Vec<Value> {
    let rows = run(&[&args[..], &["--json", "-"]].concat(), capture).lines();
    let items = rows.into_iter().flat_map(|row| row["consumers"].as_array().cloned().unwrap_or(vec![row]));
    let mut queues: Vec<_> = items.map(|item| item["queue"].clone()).collect();
    queues.dedup();
    queues
}

#[test]
fn only_its_whole_name_selects_a_fila_or_messagex_queue() {
    for consumer in [fila_consumer, mx_consumer] {
        let mut frames = Vec::new();
        for (conn, name) in (0..).zip(NAMES) {
            frames.extend(consumer(name).into_iter().map(|frame| on(conn, frame)));
        }
        let capture = capture(&frames);
        for name in NAMES {
            let filter = format!("queue = {name:?}");
            assert_eq!(selected(["messages", "--queue", name], &capture), [name]);
            assert_eq!(selected(["messages", "--where", &filter], &capture), [name]);
            assert_eq!(selected(["clients", "--queue", name], &capture), [name]);
        }
    }
}

#[test]
fn its_short_name_also_selects_a_blazingmq_queue() {
    let capture = codec_testkit::fixtures::read_testdata("bmq/broker/flow.pcap");
    let uri = "bmq://bmq.test.mem.priority/fl";
    for view in ["messages", "clients"] {
        for name in ["fl", uri] {
            assert_eq!(selected([view, "--queue", name], &capture), [uri]);
        }
        assert!(selected([view, "--queue", "l"], &capture).is_empty());
    }
    for name in ["fl", uri] {
        assert_eq!(selected(["messages", "--where", &format!("queue = {name:?}")], &capture), [uri]);
    }
}

#[test]
fn a_note_has_the_whole_name_of_a_fila_queue() {
    let capture = late(&[
        fila("Enqueue", 1, json!({"messages": [{"queue": "eu/orders", "headers": [], "payload": "00"}]})),
        fila("EnqueueResult", 1, json!({"results": [{"error_code": 0, "message_id": "a"}]})),
    ]);
    let notes = run(&["messages", "--port", "5555=fila", "-"], capture).err;
    assert!(notes.contains("1 in eu/orders"), "{notes}");
}
