//! What leaving a node does to messages, and which answers of a node keep the client there.

use std::time::Duration;

use bmq_tokio::*;
use tokio::time::{Instant, sleep, timeout};

use crate::nodes::{STALL, cluster, cut_off, leaving, unproven};
use crate::scripted::{A, B, Fault, SECOND, Scripted, State, with_messages};
use crate::soon;

async fn post_three(producer: &Producer) -> Vec<Receipt> {
    let mut receipts = Vec::new();
    for payload in ["0", "1", "2"] {
        receipts.push(producer.post(&[], payload).await.unwrap());
    }
    receipts
}

#[tokio::test]
async fn by_default_a_client_does_not_move_to_a_leader_that_acknowledges_everything() {
    for options in [Options::new(), leaving().stall_timeout(Duration::ZERO)] {
        let (broker, addresses) = cluster().await;
        let client = options.connect_any(addresses).await.unwrap();
        let producer = client.producer(A).await.unwrap();
        broker.change(|state| state.is_eventual = true);
        broker.change(|state| state.silence_leader(1));
        let mut receipt = producer.post(&[], "a").await.unwrap();
        assert!(timeout(SECOND * 3 / 2, &mut receipt).await.is_err());
        assert_eq!(broker.state().disconnects, 0);
        broker.change(State::replace_leader);
        soon(receipt).await.unwrap();
        assert_eq!(broker.state().queue(A).payloads(), ["a"]);
    }
}

#[tokio::test(start_paused = true)]
async fn a_leader_without_a_quorum_gets_no_message_that_it_would_acknowledge() {
    // The client starts on a replica, or on that leader, for which it has a second address.
    for leader in [1, 0] {
        let (broker, client, producer, _) = with_messages(unproven(), 0).await;
        broker.change(|state| state.only_node = Some(leader));
        broker.change(|state| state.silence_leader(leader));
        let receipts = post_three(&producer).await;
        sleep(STALL + SECOND * 5).await;
        // An ordinary reconnect does not end the danger.
        broker.go_down().await;
        broker.come_up().await;
        assert_eq!((client.counters().reconnects, client.counters().acknowledged), (2, 0));
        broker.change(State::replace_leader);
        let mut guids = Vec::new();
        for receipt in receipts {
            guids.push(receipt.await.unwrap());
        }
        let mut state = broker.state();
        assert_eq!(state.queue(A).payloads(), ["0", "1", "2"]);
        assert!(state.queue(A).stored.iter().map(|(guid, _)| *guid).eq(guids));
    }
}

/// Returns a client that has left a node which had stored three messages without acknowledging them. `fault` follows.
async fn leave_with_stored_messages(options: Options, fault: Fault) -> (Scripted, Producer, Vec<Receipt>) {
    let (broker, client, producer, _) = with_messages(options, 0).await;
    broker.fail(A, Fault::Swallows);
    let receipts = post_three(&producer).await;
    sleep(SECOND).await;
    broker.fail(A, fault);
    sleep(STALL).await;
    assert_eq!(client.counters().reconnects, 1);
    (broker, producer, receipts)
}

#[tokio::test(start_paused = true)]
async fn a_move_stores_only_the_oldest_message_twice_and_later_reconnects_none() {
    let (broker, producer, receipts) = leave_with_stored_messages(leaving(), Fault::None).await;
    for receipt in receipts {
        receipt.await.unwrap();
    }
    broker.fail(A, Fault::Swallows);
    let receipt = producer.post(&[], "3").await.unwrap();
    sleep(SECOND).await;
    broker.fail(A, Fault::None);
    broker.go_down().await;
    broker.come_up().await;
    receipt.await.unwrap();
    assert_eq!(broker.state().queue(A).payloads(), ["0", "1", "2", "0", "3"]);
}

#[tokio::test(start_paused = true)]
async fn the_refusal_of_a_second_copy_does_not_say_that_the_first_is_not_stored() {
    let (broker, _producer, receipts) = leave_with_stored_messages(leaving(), Fault::IsFull).await;
    for receipt in receipts {
        assert!(matches!(receipt.await, Err(Error::Put(PutError::Unknown))));
    }
    assert_eq!(broker.state().queue(A).payloads(), ["0", "1", "2"]);
}

#[tokio::test(start_paused = true)]
async fn new_messages_wait_for_the_proof_only_while_repetitions_do() {
    let options = leaving().send_timeout(STALL * 2);
    let (broker, producer, receipts) = leave_with_stored_messages(options, Fault::Swallows).await;
    broker.fail(A, Fault::None);
    let start = Instant::now();
    producer.send("3").await.unwrap();
    assert_eq!(start.elapsed().as_secs(), STALL.as_secs() - 1);
    for receipt in receipts {
        assert!(matches!(receipt.await, Err(Error::Put(PutError::Unknown))));
    }
    assert_eq!(broker.state().queue(A).payloads(), ["0", "1", "2", "0", "3"]);
}

#[tokio::test(start_paused = true)]
async fn only_progress_keeps_a_client_on_its_node() {
    for answer in ["broadcast", "long broadcast", "expiry", "configure"] {
        let broker = Scripted::default();
        broker.change(|state| state.queue(B).is_broadcast = true);
        broker.change(|state| state.queue(A).deduplication = (answer == "expiry").then_some(SECOND * 10));
        let client = broker.connect(unproven()).await.unwrap();
        let (producer, consumer) = client.open_with(A, &[Subscription::default()]).await.unwrap();
        let (broadcast, _listener) = client.open(B).await.unwrap();
        // Only a leader also delivers broadcasts. A long one arrives in pieces.
        broker.change(|state| state.silence_leader(usize::from(answer != "long broadcast")));
        for _ in 0..8 {
            drop(producer.post(&[], "waits").await.unwrap());
            match answer {
                "broadcast" => drop(broadcast.post(&[], "b").await.unwrap()),
                "long broadcast" => drop(broadcast.post(&[], "b".repeat(1000)).await.unwrap()),
                "configure" => consumer.configure(&[Subscription::default()]).await.unwrap(),
                _ => {}
            }
            sleep(SECOND * 5).await;
        }
        assert_eq!(client.counters().reconnects, 1, "{answer}");
    }
}

#[tokio::test(start_paused = true)]
async fn a_client_that_only_broadcasts_stays_on_a_healthy_node() {
    let broker = Scripted::default();
    broker.change(|state| state.queue(B).is_broadcast = true);
    let client = broker.connect(leaving().stall_timeout(SECOND * 23)).await.unwrap();
    let producer = client.producer(B).await.unwrap();
    // Each acknowledgement takes a second, so most checks find a message in flight.
    broker.change(|state| state.writes_slowly = true);
    for _ in 0..300 {
        producer.send("b").await.unwrap();
    }
    assert_eq!(broker.state().connections, [0]);
}

#[tokio::test(start_paused = true)]
async fn a_drain_leaves_a_node_that_is_cut_off() {
    let (broker, client, producer, _consumer) = with_messages(leaving(), 0).await;
    cut_off(&broker);
    let _receipts = post_three(&producer).await;
    sleep(STALL - SECOND * 5).await;
    let start = Instant::now();
    client.drain().await.unwrap();
    assert_eq!((start.elapsed().as_secs(), broker.state().queue(A).stored.len()), (5, 3));
}
