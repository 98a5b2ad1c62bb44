//! Changing among the nodes of a cluster.

use std::time::Duration;

use bmq_tokio::*;
use tokio::time::{Instant, sleep, timeout};

use crate::log::Log;
use crate::scripted::{A, B, Fault, NODES, SECOND, Scripted, with_messages};
use crate::{soon, text};

pub const STALL: Duration = Duration::from_secs(30);

pub fn leaving() -> Options {
    Options::new().stall_timeout(STALL)
}

/// Returns options with which a client leaves for any node that accepts its login.
pub fn unproven() -> Options {
    leaving().prove_quorum(false)
}

/// Cuts off the node of the client, and heals all others.
pub fn cut_off(broker: &Scripted) {
    broker.change(|state| state.cut_off = state.connections.last().copied().into_iter().collect());
}

/// Returns a cluster on sockets, with a heartbeat limit of 0.44 seconds.
pub async fn cluster() -> (Scripted, Vec<String>) {
    let broker = Scripted::default();
    broker.change(|state| state.heartbeat_interval = Some(SECOND / 25));
    let mut addresses = Vec::new();
    for node in 0..NODES {
        addresses.push(broker.listen(node).await);
    }
    (broker, addresses)
}

#[tokio::test]
async fn an_address_that_was_down_is_tried_again() {
    let (broker, addresses) = cluster().await;
    let client = unproven().stall_timeout(SECOND / 5).connect_any(addresses).await.unwrap();
    let producer = client.producer(A).await.unwrap();
    broker.change(|state| state.down_node = Some(1));
    broker.change(|state| state.silence_leader(2));
    let receipt = producer.post(&[], "a").await.unwrap();
    while client.counters().reconnects < 2 {
        soon(client.state().changed()).await.unwrap();
    }
    // The client now tries only the address that it has never reached.
    let attempts = broker.state().attempts.len();
    while broker.state().attempts.len() < attempts + 2 {
        sleep(SECOND / 100).await;
    }
    assert_eq!(broker.state().connections, [0, 2, 0]);
    broker.change(|state| (state.down_node, state.cut_off) = (None, [0].into()));
    soon(receipt).await.unwrap();
    assert_eq!(broker.state().connections, [0, 2, 0, 1]);
}

#[tokio::test]
async fn a_broken_connection_leads_to_the_same_node_before_the_others() {
    let broker = Scripted::default();
    let addresses = [broker.listen(0).await, broker.listen(1).await];
    // The other node must not wait for the backoff.
    let client = Options::new().backoff(SECOND * 1000, SECOND * 1000).connect_any(addresses).await.unwrap();
    let producer = client.producer(A).await.unwrap();
    broker.change(|state| state.silence_leader(1));
    let receipt = producer.post(&[], "a").await.unwrap();
    for reconnects in 1..=2 {
        sleep(SECOND * 3 / 2).await;
        broker.change(|state| state.cuts += 1);
        soon(client.state().wait_for(|_| client.counters().reconnects == reconnects)).await.unwrap();
        broker.change(crate::scripted::State::replace_leader);
        broker.change(|state| state.down_node = Some(0));
    }
    soon(receipt).await.unwrap();
    assert_eq!(broker.state().connections, [0, 0, 1]);
    assert_eq!(broker.state().queue(A).payloads(), ["a"]);
}

#[tokio::test]
async fn the_backoff_lies_between_rounds_and_each_counts_as_one_attempt() {
    let (broker, addresses) = cluster().await;
    let client =
        Options::new().backoff(SECOND, SECOND).max_reconnects(2).connect_any(addresses).await.unwrap();
    broker.go_down().await;
    soon(client.state().wait_for(|state| matches!(state, State::Closed(_)))).await.unwrap();
    let attempts = broker.state().attempts.clone();
    let gaps: Vec<_> = attempts.windows(2).map(|pair| pair[1] - pair[0]).collect();
    // On a machine that stalls, the first connection can last a second. It then does not count towards its round.
    let was_stable = gaps[0] >= SECOND && attempts.len() == 3 * NODES + 1;
    let gaps = &gaps[usize::from(was_stable)..];
    assert_eq!(gaps.len() + 1, 3 * NODES, "{gaps:?}");
    assert!(gaps[NODES - 1] >= SECOND / 2 && gaps[2 * NODES - 1] >= SECOND / 2, "{gaps:?}");
}

#[tokio::test(start_paused = true)]
async fn sends_opens_and_reopens_move_on_from_each_node_that_is_cut_off() {
    let log = Log::new();
    let (broker, client, producer, mut consumer) = with_messages(leaving().max_reconnects(0), 0).await;
    for round in 1..=6 {
        cut_off(&broker);
        let start = Instant::now();
        if round % 3 == 0 {
            producer.send("a").await.unwrap();
            assert_eq!(text(&mut consumer).await, "a");
        } else {
            client.shared_producer(&format!("{B}{round}")).await.unwrap();
        }
        assert_eq!(start.elapsed().as_secs(), 30);
        assert_eq!((broker.state().disconnects, log.count("leaving a node")), (round, round));
        sleep(SECOND).await;
    }

    let (broker, _client, _, mut consumer) = with_messages(leaving(), 1).await;
    broker.change(|state| state.cut_off = [1].into());
    broker.go_down().await;
    broker.come_up().await;
    assert_eq!(text(&mut consumer).await, "0");
    assert_eq!(broker.state().connections, [0, 1, 2]);
}

#[tokio::test(start_paused = true)]
async fn rare_sends_with_a_short_timeout_add_up() {
    let (broker, client, producer, _) = with_messages(leaving().send_timeout(SECOND), 0).await;
    for round in 0..3 {
        cut_off(&broker);
        for _ in 0..10 {
            assert_eq!(client.counters().reconnects, round);
            assert!(producer.send("a").await.is_err());
            sleep(SECOND * 100).await;
        }
        producer.send("a").await.unwrap();
    }
}

#[tokio::test(start_paused = true)]
async fn an_idle_client_and_one_on_a_slow_link_stay() {
    let (broker, client, producer, mut consumer) = with_messages(leaving(), 0).await;
    cut_off(&broker);
    sleep(SECOND * 1000).await;
    broker.change(|state| state.cut_off.clear());
    broker.change(|state| state.is_slow = true);
    broker.change(|state| state.writes_slowly = true);
    producer.send(vec![7; 256 * 100]).await.unwrap();
    // This acknowledgement follows the long message.
    producer.send("a").await.unwrap();
    consumer.receive().await.unwrap().confirm();
    assert_eq!(client.counters().reconnects, 0);
}

#[tokio::test(start_paused = true)]
async fn a_client_stays_on_a_node_that_keeps_refusing_a_queue() {
    let (broker, client, producer, _) = with_messages(leaving().stall_timeout(SECOND), 0).await;
    broker.fail(A, Fault::RefusesOpen);
    broker.go_down().await;
    broker.come_up().await;
    assert!(matches!(producer.send("a").await, Err(Error::Put(PutError::NeverSent))));
    assert_eq!(client.counters().reconnects, 1);
}

#[tokio::test(start_paused = true)]
async fn a_stuck_queue_neither_keeps_a_client_wandering_nor_delays_its_neighbour() {
    let (broker, client, producer, _) = with_messages(leaving().send_timeout(SECOND * 50), 0).await;
    let stuck = client.producer(B).await.unwrap();
    broker.fail(B, Fault::Swallows);
    for _ in 0..20 {
        assert!(stuck.send("stuck").await.is_err());
        producer.send("a").await.unwrap();
    }
    assert_eq!(client.counters().reconnects, 1);
    cut_off(&broker);
    producer.send("a").await.unwrap();
}

#[tokio::test(start_paused = true)]
async fn leaving_waits_for_a_message_that_cannot_be_repeated() {
    let broker = Scripted::default();
    broker.change(|state| state.queue(B).deduplication = Some(Duration::ZERO));
    let client = broker.connect(leaving().close_timeout(SECOND * 200)).await.unwrap();
    for uri in [A, B] {
        let producer = client.producer(uri).await.unwrap();
        cut_off(&broker);
        let receipt = producer.post(&[], "a").await.unwrap();
        // The end of a connection fails the messages of a closing queue too.
        assert!(uri == B || crate::now(producer.close()).await.is_none());
        sleep(SECOND * 100).await;
        broker.change(|state| state.cut_off.clear());
        receipt.await.unwrap();
    }

    let producer = client.producer(B).await.unwrap();
    cut_off(&broker);
    for _ in 0..4 {
        drop(producer.post(&[], "expires after 300 seconds").await.unwrap());
        sleep(SECOND * 80).await;
    }
    assert_eq!(client.counters().reconnects, 1);
}

#[tokio::test(start_paused = true)]
async fn a_producer_that_is_dropped_between_two_nodes_keeps_its_messages() {
    let (broker, _client, producer, _) = with_messages(leaving(), 0).await;
    cut_off(&broker);
    let receipt = producer.post(&[], "a").await.unwrap();
    sleep(STALL - SECOND).await;
    // The client waits five seconds for the answer to its disconnect.
    broker.change(|state| state.frozen_node = Some(0));
    sleep(SECOND * 2).await;
    drop(producer);
    assert_eq!(broker.state().connections, [0, 1]);
    receipt.await.unwrap();
}

#[tokio::test(start_paused = true)]
async fn a_message_of_a_dropped_producer_expires_if_the_new_node_ignores_its_queue() {
    let (broker, _client, producer, _) = with_messages(leaving().close_timeout(SECOND * 20), 0).await;
    cut_off(&broker);
    let receipt = producer.post(&[], "a").await.unwrap();
    sleep(STALL - SECOND).await;
    broker.change(|state| state.frozen_node = Some(0));
    broker.fail(A, Fault::IgnoresOpen);
    sleep(SECOND * 2).await;
    drop(producer);
    assert!(matches!(timeout(SECOND * 300, receipt).await, Ok(Err(Error::Put(PutError::Unknown)))));
}

#[tokio::test(start_paused = true)]
async fn a_slow_neighbour_does_not_restart_the_search_for_a_stuck_queue() {
    let (broker, client, producer, _) = with_messages(leaving().send_timeout(SECOND * 200), 0).await;
    let stuck = client.producer(B).await.unwrap();
    broker.fail(B, Fault::Swallows);
    for _ in 0..10 {
        drop(stuck.post(&[], "stuck").await.unwrap());
        sleep(SECOND * 50).await;
        // The node needs four seconds for this message.
        cut_off(&broker);
        let receipt = producer.post(&[], "a").await.unwrap();
        sleep(SECOND * 4).await;
        broker.change(|state| state.cut_off.clear());
        receipt.await.unwrap();
    }
    assert_eq!(client.counters().reconnects, 1);
}

#[tokio::test(start_paused = true)]
async fn a_queue_that_has_reopened_ends_the_search() {
    let (broker, client, _producer, _consumer) = with_messages(leaving(), 0).await;
    for _ in 0..3 {
        broker.change(|state| state.cut_off = [state.connections.len() % NODES].into());
        broker.go_down().await;
        broker.come_up().await;
        assert!(!client.is_ready());
        sleep(STALL).await;
        assert!(client.is_ready());
    }
}

#[tokio::test]
async fn a_stuck_queue_and_a_node_that_is_cut_off_get_one_round_that_ends_on_the_last_node() {
    let (broker, addresses) = cluster().await;
    let client = unproven().stall_timeout(SECOND / 2).connect_any(addresses).await.unwrap();
    let _idle = client.producer(A).await.unwrap();
    let stuck = client.producer(B).await.unwrap();
    broker.fail(B, Fault::Swallows);
    broker.change(|state| state.cut_off = [1].into());
    drop(stuck.post(&[], "stuck").await.unwrap());
    while client.counters().reconnects < 2 {
        soon(client.state().changed()).await.unwrap();
    }
    sleep(SECOND).await;
    assert_eq!(broker.state().connections, [0, 1, 2]);
}

#[tokio::test(start_paused = true)]
async fn an_open_that_all_nodes_ignore_moves_on_only_after_ten_times_as_long() {
    let (broker, client, ..) = with_messages(leaving().request_timeout(Duration::ZERO), 0).await;
    broker.fail(B, Fault::IgnoresOpen);
    assert!(timeout(STALL * 12, client.producer(B)).await.is_err());
    let attempts = broker.state().attempts.clone();
    let waits: Vec<_> = attempts.windows(2).map(|pair| (pair[1] - pair[0]).as_secs()).collect();
    assert_eq!(waits, [30, 300]);
}

fn with_login(options: Options) -> Options {
    options.credentials(|| async { Ok(Credentials { mechanism: "BASIC".into(), data: "secret".into() }) })
}

#[tokio::test(start_paused = true)]
async fn a_client_stays_until_another_node_has_accepted_its_login() {
    type SetTrouble = fn(&mut crate::scripted::State, bool);
    let troubles: [(SetTrouble, &str); 3] = [
        (|state, is_on| state.is_down = is_on, "down"),
        (|state, is_on| state.refuses_login = is_on, "the login was refused: E_REFUSED"),
        (|state, is_on| state.frozen_node = is_on.then_some(1), "took too long"),
    ];
    for (set_trouble, reason) in troubles {
        let log = Log::new();
        let (broker, client, producer, _) = with_messages(with_login(leaving()), 0).await;
        broker.change(|state| state.cut_off = [0].into());
        broker.change(|state| set_trouble(state, true));
        let receipt = producer.post(&[], "a").await.unwrap();
        sleep(STALL + SECOND * 5).await;
        assert!(client.is_ready() && broker.state().disconnects == 0);
        sleep(SECOND * 6).await;
        assert!(log.count("another address fails") > 0);
        assert_eq!((log.count(reason), log.count("not today")), (log.count("another address fails"), 0));
        broker.change(|state| set_trouble(state, false));
        soon(receipt).await.unwrap();
        assert_eq!(broker.state().disconnects as u64, client.counters().reconnects);
    }
}

#[tokio::test(start_paused = true)]
async fn refused_logins_to_another_node_have_a_backoff() {
    let broker = Scripted::default();
    let options = with_login(leaving()).backoff(SECOND * 10, SECOND * 100);
    let client = broker.connect_unchanged(options).await.unwrap();
    let producer = client.producer(A).await.unwrap();
    broker.change(|state| (state.cut_off, state.refuses_login) = ([0].into(), true));
    let _receipt = producer.post(&[], "a").await.unwrap();
    sleep(SECOND * 75).await;
    assert!((3..=5).contains(&broker.state().attempts.len()));
}

#[tokio::test(start_paused = true)]
async fn the_lifetime_of_credentials_counts_from_the_login_before_leaving() {
    let (broker, _client, producer, _) = with_messages(with_login(leaving()), 0).await;
    cut_off(&broker);
    let receipt = producer.post(&[], "a").await.unwrap();
    sleep(STALL - SECOND).await;
    // The client waits five seconds for the answer to its disconnect.
    broker.change(|state| state.frozen_node = Some(0));
    receipt.await.unwrap();
    sleep(SECOND * 100).await;
    let times = broker.state().login_times.clone();
    assert_eq!((times[2] - times[1]).as_secs(), 80);
}

#[tokio::test]
async fn silence_leads_to_the_next_node_at_once() {
    let (broker, addresses) = cluster().await;
    let client = Options::new().connect_timeout(SECOND).connect_any(addresses).await.unwrap();
    sleep(SECOND).await;
    broker.change(|state| state.frozen_node = Some(0));
    soon(client.state().wait_for(|_| client.counters().reconnects == 1)).await.unwrap();
    assert_eq!(broker.state().connections, [0, 1]);
}
