//! What a producer learns about a message, and what Fila gets.

use std::pin::pin;
use std::time::Duration;

use bmq_codec::AckStatus;
use bmq_tokio::{Error, NewProperty, PutError};
use fila_codec::ErrorCode;

use crate::held::HeldStore;
use crate::relay::Relay;
use crate::{
    Gateway, URI, assert_stored, assert_waits, connect, limits, options, post, soon, wait_until_read,
};

fn failure<T: std::fmt::Debug>(result: Result<T, Error>) -> PutError {
    match result {
        Err(Error::Put(error)) => error,
        other => panic!("expected a failed message: {other:?}"),
    }
}

#[tokio::test]
async fn a_message_is_converted_and_acknowledged_only_after_the_store_has_confirmed_it() {
    let mut store = HeldStore::start().await;
    let gateway = Gateway::start(store.address, limits()).await;
    let client = options().compress(true).connect(gateway.address).await.unwrap();
    let producer = client.producer(URI).await.unwrap();
    let payload = "order ".repeat(1000);
    let mut receipt =
        pin!(producer.post(&[NewProperty::new("price", 7.into())], payload.clone()).await.unwrap());

    let message = store.next().await;
    assert_eq!(message.queue, "orders");
    assert_eq!(message.payload, payload);
    assert!(message.headers.contains(&("price".into(), "7".into())), "{:?}", message.headers);
    assert_waits(&mut receipt).await;
    message.confirm();
    soon(receipt).await.unwrap();

    // This one is short only while it is compressed.
    let result = soon(producer.send("x".repeat(2 << 20))).await;
    assert_eq!(failure(result), PutError::Refused(AckStatus::STORAGE_FAILURE));
    let (_plain_client, plain) = connect(gateway.address).await;
    let result = soon(plain.send("x".repeat((1 << 20) + 1))).await;
    assert_eq!(failure(result), PutError::Refused(AckStatus::STORAGE_FAILURE));
}

#[tokio::test]
async fn an_error_of_the_store_is_a_refusal_only_if_nothing_is_stored() {
    let mut store = HeldStore::start().await;
    let gateway = Gateway::start(store.address, limits()).await;
    let (_client, producer) = connect(gateway.address).await;
    for (code, expected) in [
        (ErrorCode::QueueNotFound, PutError::Refused(AckStatus::STORAGE_FAILURE)),
        (ErrorCode::NodeNotReady, PutError::Refused(AckStatus::NOT_READY)),
        (ErrorCode::ChannelFull, PutError::Unknown),
        (ErrorCode::InternalError, PutError::Unknown),
    ] {
        let receipt = producer.post(&[], "order").await.unwrap();
        store.next().await.answer(code);
        assert_eq!(failure(soon(receipt).await), expected);
    }
}

#[tokio::test]
async fn a_repetition_gets_the_first_result_and_does_not_reach_the_store() {
    let mut store = HeldStore::start().await;
    let back = Relay::start(store.address, Duration::ZERO).await;
    let gateway = Gateway::start(back.address, limits()).await;
    let front = Relay::start(gateway.address, Duration::ZERO).await;
    let (_client, producer) = connect(front.address).await;
    let (_other_client, other) = connect(gateway.address).await;

    // The producer misses both results: the first message is confirmed, and the second gets no answer.
    let confirmed = post(&producer, 0..1).await;
    let unanswered = producer.post(&[], "1").await.unwrap();
    let first = store.next().await;
    let _second = store.next().await;
    front.go_down();
    first.confirm();
    // Answers keep their order, so this ACK shows that the gateway has the confirmation.
    let later = post(&other, 2..3).await;
    store.next().await.confirm();
    assert_stored(later).await;
    back.cut();

    // The gateway must be connected again, or it could not repeat the message anyway.
    let (_, ()) = tokio::join!(async { while soon(other.send("probe")).await.is_err() {} }, async {
        let probe = store.next().await;
        assert_eq!(probe.payload, "probe");
        probe.confirm();
    });
    front.cut();
    assert_stored(confirmed).await;
    assert_eq!(failure(soon(unanswered).await), PutError::Unknown);
    store.exactly(0).await;
}

#[tokio::test]
async fn messages_wait_while_the_store_refuses_the_login() {
    let mut store = HeldStore::start().await;
    store.refuses_logins.send_replace(true);
    let gateway = Gateway::start(store.address, limits()).await;
    let (client, producer) = connect(gateway.address).await;
    let receipts = post(&producer, 0..5).await;
    wait_until_read(&client).await;

    // This covers further attempts.
    tokio::time::sleep(Duration::from_millis(1500)).await;
    store.refuses_logins.send_replace(false);
    for (number, message) in store.exactly(5).await.into_iter().enumerate() {
        assert_eq!(message.payload, number.to_string());
        message.confirm();
    }
    assert_stored(receipts).await;
}

#[tokio::test]
async fn the_store_starts_no_message_before_its_login() {
    let store = HeldStore::start().await;
    store.refuses_logins.send_replace(true);
    let gateway = Gateway::start(store.address, limits()).await;
    let client = options().compress(true).connect(gateway.address).await.unwrap();
    // This message fails when its turn comes, because it is too long to inflate.
    let mut receipt = client.producer(URI).await.unwrap().post(&[], "x".repeat(2 << 20)).await.unwrap();
    wait_until_read(&client).await;
    assert_waits(&mut receipt).await;
    store.refuses_logins.send_replace(false);
    assert_eq!(failure(soon(receipt).await), PutError::Refused(AckStatus::STORAGE_FAILURE));
}

#[tokio::test]
async fn a_consumer_is_refused_with_the_reason() {
    let store = HeldStore::start().await;
    let gateway = Gateway::start(store.address, limits()).await;
    let client = options().connect(gateway.address).await.unwrap();
    let error = soon(client.consumer(URI)).await.unwrap_err();
    assert!(error.to_string().contains("this gateway only takes messages"), "{error}");
    soon(client.producer(URI)).await.unwrap();
}
