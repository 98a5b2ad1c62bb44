//! Messages that a server keeps.

use fila_codec::message::EnqueueMessage;
use fila_codec::{StoredMessage, Uuid};

#[test]
fn a_stored_message_keeps_every_field_and_hides_its_payload() {
    let headers = [("tenant".into(), "café".into()), ("tenant".into(), "".into())];
    let message = EnqueueMessage {
        queue: "orders".into(),
        headers: headers[..].into(),
        payload: b"secret"[..].into(),
        fairness_key: Some("key".into()),
        weight: Some(3),
        delay_ms: Some(4),
        idempotency_key: Some("once".into()),
    };
    let stored = StoredMessage::new(&message).unwrap();
    assert_eq!(stored.message(), message);
    assert!(!format!("{stored:?}").contains("secret"));
    let delivered = stored.message().delivered(Uuid::from_u128(7), 2);
    assert_eq!((delivered.headers, delivered.payload), (message.headers, message.payload));
    assert_eq!((delivered.fairness_key.as_str(), delivered.weight, delivered.attempt_count), ("key", 3, 2));
}

#[test]
fn a_message_that_cannot_be_encoded_is_not_stored() {
    let queue = "q".repeat(1 << 16);
    StoredMessage::new(&EnqueueMessage { queue: queue.as_str().into(), ..Default::default() }).unwrap_err();
}
