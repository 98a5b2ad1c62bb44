//! The end of the gateway.

use std::time::Duration;

use gateway::Limits;
use mini_broker::MiniBroker;

use crate::consumer::arrived;
use crate::held::HeldStore;
use crate::relay::Relay;
use crate::{Gateway, connect, limits, listen, post, results, soon};

#[tokio::test]
async fn a_stop_under_load_acknowledges_exactly_what_it_has_stored() {
    let fila = MiniBroker::start().unwrap();
    let back = Relay::start(fila.fila_address(), Duration::from_millis(2)).await;
    let gateway = Gateway::start(back.address, limits()).await;
    let front = Relay::start(gateway.address, Duration::ZERO).await;
    let (client, producer) = connect(front.address).await;
    let mut receipts = post(&producer, 0..20_000).await;
    soon(receipts.remove(0)).await.unwrap();

    front.refuse_new();
    gateway.stop().await.unwrap();
    _ = client.close().await;
    let results = results(receipts).await;
    let mut acknowledged = vec![0];
    acknowledged.extend((1..).zip(results).filter(|(_, result)| result.is_ok()).map(|(number, _)| number));
    let numbers = arrived(fila.fila_address()).await;
    println!("{} acknowledged, {} arrived", acknowledged.len(), numbers.len());
    assert!(acknowledged == numbers);
}

#[tokio::test]
async fn a_stop_fails_if_a_message_is_left() {
    let mut store = HeldStore::start().await;
    let gateway =
        Gateway::start(store.address, Limits { stop_time: Duration::from_millis(200), ..limits() }).await;
    let front = Relay::start(gateway.address, Duration::ZERO).await;
    let (client, producer) = connect(front.address).await;
    drop(post(&producer, 0..1).await);
    let _unanswered = store.next().await;
    front.go_down();
    assert!(client.close().await.is_err());

    let error = gateway.stop().await.unwrap_err();
    assert!(error.to_string().starts_with("messages may be left"), "{error}");
}

#[tokio::test]
async fn a_stop_without_messages_needs_no_store() {
    let (_silent, address) = listen().await;
    Gateway::start(address, limits()).await.stop().await.unwrap();
}

#[tokio::test]
async fn a_stop_does_not_wait_for_a_connection_that_has_not_logged_in() {
    let store = HeldStore::start().await;
    let gateway =
        Gateway::start(store.address, Limits { stop_time: Duration::from_secs(20), ..limits() }).await;
    let _silent = tokio::net::TcpStream::connect(gateway.address).await.unwrap();
    // The gateway accepts its connections in order.
    let (client, _producer) = connect(gateway.address).await;
    _ = client.close().await;
    gateway.stop().await.unwrap();
}

#[tokio::test]
async fn a_stop_waits_for_a_slow_result_of_a_producer_that_has_logged_in() {
    let mut store = HeldStore::start().await;
    let gateway = Gateway::start(store.address, limits()).await;
    let front = Relay::start(gateway.address, Duration::ZERO).await;
    let (_client, producer) = connect(front.address).await;
    let receipts = post(&producer, 0..1).await;
    let message = store.next().await;

    front.refuse_new();
    let stopped = gateway.stop();
    store.exactly(0).await;
    message.confirm();
    crate::assert_stored(receipts).await;
    stopped.await.unwrap();
}
