//! The adapters, which convert messages to bytes and bytes to messages.
#![allow(
    clippy::arithmetic_side_effects,
    clippy::as_conversions,
    clippy::indexing_slicing,
    clippy::panic,
    clippy::unwrap_used,
    reason = "tests"
)]

#[cfg(feature = "amqp")]
mod amqp;
#[cfg(feature = "amqp")]
mod amqp_hostile;
#[cfg(feature = "amqp")]
mod amqp_values;
#[cfg(feature = "mqtt")]
mod mqtt;
#[cfg(feature = "sqs")]
mod sqs;

#[test]
fn debug_shows_no_payload() {
    use bridge_codec::sqs::Notification;
    use bridge_codec::{AmqpBody, AmqpValue, Payload, SqsMessage};
    let payload = Payload::from("hunter22");
    let value = AmqpValue::String("hunter22".into());
    let bodies = [
        AmqpBody::Data(vec![payload.clone()]),
        AmqpBody::Value(value.clone()),
        AmqpBody::Sequence(vec![vec![value]]),
    ];
    let message = SqsMessage { body: "hunter22".into(), ..SqsMessage::default() };
    let notification =
        Notification { topic_arn: String::new(), subject: String::new(), message: "hunter22".into() };
    let text = format!("{payload:?} {bodies:?} {message:?} {notification:?}");
    assert!(text.contains("<8 bytes>") && !text.contains("hunter"), "{text}");
}
