//! Load, cuts and outages, with mini-broker as the store.

use std::collections::HashSet;
use std::time::Duration;

use bmq_tokio::{Error, PutError};
use mini_broker::MiniBroker;

use crate::consumer::arrived;
use crate::relay::Relay;
use crate::{Gateway, assert_stored, connect, limits, post, soon, wait_until_read};

const DELAY: Duration = Duration::from_millis(2);

#[tokio::test]
async fn a_slow_link_causes_no_refusal() {
    let fila = MiniBroker::start().unwrap();
    let link = Relay::start(fila.fila_address(), 5 * DELAY).await;
    let gateway = Gateway::start(link.address, limits()).await;
    // Together, these producers can have four times as many messages waiting as the store's session takes.
    let mut producers = Vec::new();
    for _ in 0..4 {
        producers.push(connect(gateway.address).await);
    }
    let mut receipts = Vec::new();
    for (index, (_, producer)) in producers.iter().enumerate() {
        receipts.extend(post(producer, index * 3000..(index + 1) * 3000).await);
    }
    assert_stored(receipts).await;

    // A stable sort keeps the order of each producer's messages.
    let mut numbers = arrived(fila.fila_address()).await;
    numbers.sort_by_key(|number| number / 3000);
    assert!(numbers.iter().copied().eq(0..12_000));
}

#[tokio::test]
async fn cuts_of_the_producer_neither_lose_nor_repeat_a_message() {
    let fila = MiniBroker::start().unwrap();
    let back = Relay::start(fila.fila_address(), DELAY).await;
    let gateway = Gateway::start(back.address, limits()).await;
    let front = Relay::start(gateway.address, DELAY).await;
    let (client, producer) = connect(front.address).await;

    for (number, receipt) in post(&producer, 0..6000).await.into_iter().enumerate() {
        soon(receipt).await.unwrap();
        if number % 500 == 0 {
            front.cut();
        }
    }
    assert!(client.counters().reconnects > 0);
    let mut numbers = arrived(fila.fila_address()).await;
    numbers.sort();
    assert!(numbers.iter().copied().eq(0..6000), "{} arrived", numbers.len());
}

#[tokio::test]
async fn after_cuts_on_both_sides_each_acknowledged_message_has_arrived_once() {
    let fila = MiniBroker::start().unwrap();
    let back = Relay::start(fila.fila_address(), DELAY).await;
    let gateway = Gateway::start(back.address, limits()).await;
    let front = Relay::start(gateway.address, DELAY).await;
    let (_client, producer) = connect(front.address).await;

    // Each round has its own posts, so that the cuts meet traffic however late this task runs.
    let mut acknowledged = Vec::new();
    let mut unknown = 0;
    for first in [0, 3000, 6000] {
        for (number, receipt) in (first..).zip(post(&producer, first..first + 3000).await) {
            match soon(receipt).await {
                Ok(_) => acknowledged.push(number),
                Err(Error::Put(PutError::Unknown)) => unknown += 1,
                Err(error) => panic!("message {number}: {error}"),
            }
            if number % 500 == 0 {
                front.cut();
            }
            if number == first {
                back.cut();
            }
        }
    }
    let numbers = arrived(fila.fila_address()).await;
    println!("{} acknowledged, {unknown} unknown, {} arrived", acknowledged.len(), numbers.len());
    let distinct: HashSet<_> = numbers.iter().collect();
    assert_eq!(distinct.len(), numbers.len(), "a message has arrived twice");
    assert!(acknowledged.iter().all(|number| distinct.contains(number)), "an acknowledged message is lost");
    // A cut affects only the requests of one session.
    assert!((1..=3 * 1024).contains(&unknown), "{unknown} results are unknown");
}

#[tokio::test]
async fn messages_arrive_although_their_producer_has_left_during_an_outage() {
    let fila = MiniBroker::start().unwrap();
    let back = Relay::start(fila.fila_address(), DELAY).await;
    back.go_down();
    let gateway = Gateway::start(back.address, limits()).await;

    // One producer closes, and the other loses its link.
    for (numbers, loses_link) in [(0..500, false), (500..1000, true)] {
        let front = Relay::start(gateway.address, DELAY).await;
        let (client, producer) = connect(front.address).await;
        drop(post(&producer, numbers).await);
        wait_until_read(&client).await;
        if loses_link {
            front.go_down();
        }
        assert!(client.close().await.is_err(), "nothing can be acknowledged yet");
    }

    back.cut();
    // The stop waits for these messages too.
    gateway.stop().await.unwrap();
    let numbers = arrived(fila.fila_address()).await;
    assert!(numbers.iter().copied().eq(0..1000), "{} arrived", numbers.len());
}
