//! A message that is produced over one protocol is consumed over another.

use crate::common::{Broker, bmq, fila, mx};
use serde_json::json;
use uuid::Uuid;

#[test]
fn from_blazingmq_to_messagex() {
    let broker = Broker::start();
    let guid = bmq::produce(&broker, "orders", b"{\"order\":42}");
    let message = mx::consume(&broker, "orders");
    assert_eq!(message["body"], "{\"order\":42}");
    assert_eq!(
        message["headers"],
        json!({
            "gobridge.message-id": guid,
            "bmq.guid": guid,
            "region": "eu",
            "number": 7,
            "is-paid": true,
        })
    );
    assert_eq!(message["messageId"], Uuid::parse_str(&guid).unwrap().to_string());
    assert_eq!((&message["routingKey"], &message["deliveryCount"]), (&json!(""), &json!(1)));
}

#[test]
fn from_messagex_to_blazingmq() {
    let broker = Broker::start();
    mx::produce(&broker, "orders", r#"{"order":42}"#, r#"{"region":"eu","number":7,"is-paid":true}"#);
    let message = bmq::consume(&broker, "orders");
    assert_eq!(message.payload, b"{\"order\":42}");
    let id = format!("STRING {}", Uuid::parse_str(&message.id).unwrap());
    assert_eq!(
        texts(&message.properties),
        [
            ("gobridge.message-id", &id[..]),
            ("is-paid", "BOOL true"),
            ("mx.delivery-count", "INT64 1"),
            ("mx.message-id", &id[..]),
            ("mx.routing-key", "STRING created"),
            ("number", "INT64 7"),
            ("region", "STRING eu"),
        ]
    );
}

#[test]
fn from_blazingmq_to_fila() {
    let broker = Broker::start();
    let guid = bmq::produce(&broker, "orders", b"{\"order\":42}");
    let message = fila::consume(&broker, "orders");
    assert_eq!(message.payload, b"{\"order\":42}");
    assert_eq!(message.id, Uuid::parse_str(&guid).unwrap().to_string());
    assert_eq!(
        texts(&message.headers),
        [
            ("bmq.guid", &guid[..]),
            ("gobridge.message-id", &guid[..]),
            ("is-paid", "true"),
            ("number", "7"),
            ("region", "eu"),
        ]
    );
}

#[test]
fn from_fila_to_blazingmq() {
    let broker = Broker::start();
    let id = fila::produce(&broker, "orders", b"\x00\xFF", &[("region", "eu")]);
    let mut message = bmq::consume(&broker, "orders");
    assert_eq!(message.payload, b"\x00\xFF");
    assert_eq!(Uuid::parse_str(&message.id).unwrap().to_string(), id);
    message.properties.retain(|(name, _)| name != "fila.enqueued-at");
    let id = format!("STRING {id}");
    assert_eq!(
        texts(&message.properties),
        [
            ("fila.attempt-count", "INT64 1"),
            ("fila.message-id", &id[..]),
            ("fila.queue", "STRING orders"),
            ("fila.redrive-count", "INT64 0"),
            ("fila.weight", "INT64 1"),
            ("gobridge.message-id", &id[..]),
            ("region", "STRING eu"),
        ]
    );
}

#[test]
fn from_messagex_to_fila() {
    let broker = Broker::start();
    mx::produce(&broker, "orders", r#"{"order":42}"#, r#"{"region":"eu","number":7,"is-paid":true}"#);
    let message = fila::consume(&broker, "orders");
    assert_eq!(message.payload, b"{\"order\":42}");
    assert_eq!(
        texts(&message.headers),
        [
            ("gobridge.message-id", &message.id[..]),
            ("is-paid", "true"),
            ("mx.delivery-count", "1"),
            ("mx.message-id", &message.id[..]),
            ("mx.routing-key", "created"),
            ("number", "7"),
            ("region", "eu"),
        ]
    );
}

#[test]
fn from_fila_to_messagex() {
    let broker = Broker::start();
    let id = fila::produce(&broker, "orders", b"{\"order\":42}", &[("region", "eu")]);
    let mut message = mx::consume(&broker, "orders");
    assert_eq!((&message["body"], &message["messageId"]), (&json!("{\"order\":42}"), &json!(id)));
    message["headers"].as_object_mut().unwrap().remove("fila.enqueued-at");
    assert_eq!(
        message["headers"],
        json!({
            "fila.attempt-count": 1,
            "fila.message-id": id,
            "fila.queue": "orders",
            "fila.redrive-count": 0,
            "fila.weight": 1,
            "gobridge.message-id": id,
            "region": "eu",
        })
    );
}

fn texts(pairs: &[(String, String)]) -> Vec<(&str, &str)> {
    pairs.iter().map(|(name, value)| (&name[..], &value[..])).collect()
}
