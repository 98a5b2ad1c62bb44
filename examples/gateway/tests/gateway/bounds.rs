//! The limits on memory. Each makes producers wait, and refuses nothing.

use std::pin::pin;
use std::process::Command;
use std::time::Duration;

use gateway::Limits;
use tokio::net::TcpStream;

use crate::held::{Held, HeldStore};
use crate::relay::Relay;
use crate::{Gateway, URI, assert_stored, assert_waits, connect, limits, options, post};

#[tokio::test]
async fn a_connection_stops_reading_at_its_limit_of_messages() {
    let mut store = HeldStore::start().await;
    let gateway = Gateway::start(store.address, Limits { waiting_messages: 10, ..limits() }).await;
    let (_client, producer) = connect(gateway.address).await;
    let receipts = post(&producer, 0..20).await;
    for _ in 0..2 {
        store.exactly(10).await.into_iter().for_each(Held::confirm);
    }
    assert_stored(receipts).await;
}

#[tokio::test]
async fn a_connection_stops_reading_at_its_limit_of_bytes() {
    let mut store = HeldStore::start().await;
    let gateway = Gateway::start(store.address, Limits { waiting_bytes: 25_000, ..limits() }).await;
    let (_client, producer) = connect(gateway.address).await;
    let mut receipts = Vec::new();
    for _ in 0..6 {
        receipts.push(producer.post(&[], "x".repeat(10_000)).await.unwrap());
    }
    for _ in 0..2 {
        store.exactly(3).await.into_iter().for_each(Held::confirm);
    }
    assert_stored(receipts).await;
}

#[tokio::test]
async fn the_store_keeps_few_requests_open_so_that_none_expires_in_line() {
    let mut store = HeldStore::start().await;
    let gateway = Gateway::start(store.address, limits()).await;
    let (_client, producer) = connect(gateway.address).await;
    let receipts = post(&producer, 0..128).await;
    for _ in 0..2 {
        store.exactly(64).await.into_iter().for_each(Held::confirm);
    }
    assert_stored(receipts).await;
}

#[tokio::test]
async fn a_connection_that_never_logs_in_soon_gives_up_its_place() {
    let mut store = HeldStore::start().await;
    let login_time = Duration::from_millis(500);
    let gateway = Gateway::start(store.address, Limits { connections: 1, login_time, ..limits() }).await;
    let _silent = TcpStream::connect(gateway.address).await.unwrap();
    // On a slow machine, the producer's own login can miss the limit too.
    let client = options().retry_first_connection(true).connect(gateway.address);
    // A producer's connection would get 30 seconds to close.
    let client = tokio::time::timeout(Duration::from_secs(25), client).await.unwrap().unwrap();

    // The limit ends with the login.
    let receipts = post(&client.producer(URI).await.unwrap(), 0..1).await;
    let message = store.next().await;
    tokio::time::sleep(login_time).await;
    message.confirm();
    assert_stored(receipts).await;
}

#[tokio::test]
async fn a_closing_connection_keeps_its_limit_and_finishes_what_it_has_read() {
    let mut store = HeldStore::start().await;
    let gateway = Gateway::start(store.address, Limits { waiting_messages: 10, ..limits() }).await;
    let front = Relay::start(gateway.address, Duration::ZERO).await;
    let (_client, producer) = connect(front.address).await;
    // After a reconnect, the producer sends its backlog in one piece, so the gateway reads all of it at once.
    front.go_down();
    let receipts = post(&producer, 0..30).await;
    front.cut();
    let mut messages = store.exactly(10).await;

    front.refuse_new();
    // The close ends the pause, which lets one more message in.
    let stopped = gateway.stop();
    messages.extend(store.exactly(1).await);
    messages.into_iter().for_each(Held::confirm);
    for _ in 11..30 {
        store.next().await.confirm();
    }
    assert_stored(receipts).await;
    stopped.await.unwrap();
}

#[tokio::test]
async fn a_producer_that_has_left_counts_until_its_messages_have_results() {
    let mut store = HeldStore::start().await;
    let gateway = Gateway::start(store.address, Limits { connections: 1, ..limits() }).await;
    let front = Relay::start(gateway.address, Duration::ZERO).await;
    let (client, producer) = connect(front.address).await;
    drop(post(&producer, 0..1).await);
    let message = store.next().await;

    let mut second = pin!(connect(gateway.address));
    assert_waits(&mut second).await;
    front.go_down();
    assert!(client.close().await.is_err());
    assert_waits(&mut second).await;
    message.confirm();
    second.await;
}

#[tokio::test]
async fn a_full_table_delays_new_messages_and_still_recognises_repetitions() {
    let mut store = HeldStore::start().await;
    let gateway = Gateway::start(store.address, Limits { guids: 5, ..limits() }).await;
    let front = Relay::start(gateway.address, Duration::ZERO).await;
    let (client, producer) = connect(front.address).await;
    let receipts = post(&producer, 0..5).await;
    drop(post(&producer, 5..6).await);
    let messages = store.exactly(5).await;

    front.go_down();
    messages.into_iter().for_each(Held::confirm);
    store.exactly(0).await;
    front.cut();
    assert_stored(receipts).await;
    store.exactly(0).await;
    assert!(client.close().await.is_err(), "the sixth message still waits");
}

#[tokio::test]
async fn a_full_table_has_room_again_after_the_announced_time() {
    let mut store = HeldStore::start().await;
    let deduplication_time = Duration::from_secs(1);
    let gateway = Gateway::start(store.address, Limits { guids: 5, deduplication_time, ..limits() }).await;
    let (client, producer) = connect(gateway.address).await;
    // The producer gives up after that time too, so only the store can show the result.
    drop(post(&producer, 0..10).await);
    for number in 0..10 {
        let message = store.next().await;
        assert_eq!(message.payload, number.to_string());
        message.confirm();
    }
    _ = client.close().await;
}

/// The gateway logs to the standard error of its process, so other tests run as processes here.
#[test]
fn a_full_table_is_logged_once() {
    for (test, lines) in [
        ("bounds::a_full_table_delays_new_messages_and_still_recognises_repetitions", 1),
        ("bounds::a_connection_stops_reading_at_its_limit_of_bytes", 0),
    ] {
        let output = Command::new(std::env::current_exe().unwrap()).args(["--exact", test]).output().unwrap();
        let log = String::from_utf8_lossy(&output.stderr);
        assert!(log.contains("connected to Fila"), "{output:?}");
        assert_eq!(log.matches("the table of GUIDs is full").count(), lines, "{log}");
    }
}
