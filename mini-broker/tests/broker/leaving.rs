//! The messages of workers whose connections end.

use std::net::TcpStream;

use bmq_codec::compression::Inflater;
use bmq_codec::schema::QueueFlags;
use bmq_codec::session::Subscription;
use bmq_codec::session::client as bmq_client;
use fila_codec::message::Consume;
use fila_codec::session::client as fila_client;
use serde_json::{Value, json};

use crate::common::{Broker, PROTOCOLS, bmq, fila, mx};
use crate::messagex::Client;

/// Connects a worker of the queue `q` that settles nothing.
fn worker(broker: &Broker, protocol: &str) -> TcpStream {
    match protocol {
        "bmq" => crate::bmq_wire::worker(broker),
        "fila" => crate::fila::worker(broker),
        _ => crate::messagex::worker(broker),
    }
}

/// Connects a worker for each protocol in the list, and cuts their connections. The first one gets the waiting jobs.
fn cut_workers(broker: &Broker, protocols: &[&str]) {
    let _workers: Vec<_> = protocols.iter().map(|protocol| worker(broker, protocol)).collect();
    broker.cut_connections();
}

/// Returns a broker with one job in the MessageX queue `q`, which allows five deliveries.
fn with_one_job() -> Broker {
    let broker = Broker::embedded();
    mx::produce(&broker, "q", "0", "{}");
    broker
}

/// Fills the queue `q` with more than a socket can hold. The bytes of each message are its number.
fn produce_200_long_messages(broker: &Broker) {
    for number in 0..200 {
        fila::produce(broker, "q", &vec![number; 100_000], &[]);
    }
}

/// Subscribes to a MessageX queue. Returns the count of its first job, or `None` if it has no job.
fn delivery_count(client: &mut Client, queue: &str) -> Option<u64> {
    client.call("CONSUME", json!({"queueName": queue}))[0].get("deliveryCount").and_then(Value::as_u64)
}

/// Returns the count with which the job arrives after these workers were cut.
fn count_after_a_cut(protocols: &[&str]) -> Option<u64> {
    let broker = with_one_job();
    cut_workers(&broker, protocols);
    delivery_count(&mut Client::logged_in(&broker), "q")
}

/// Returns the first byte and the `attempt_count` of each message that a new Fila worker gets.
fn fila_deliveries(broker: &Broker, count: usize) -> Vec<(u8, u32)> {
    let consume = Consume { queue: "q".into(), credit: 1000, ..Consume::default() };
    let mut deliveries = Vec::new();
    let start = |output: &mut fila_client::Output| _ = output.send(&consume).unwrap();
    fila::run(broker, start, |_, event| {
        let fila_client::ClientEvent::Delivered(_, message) = event else { return None };
        deliveries.push((message.payload.as_bytes()[0], message.attempt_count));
        (deliveries.len() == count).then_some(())
    });
    deliveries
}

#[test]
fn a_cut_of_five_messagex_workers_costs_one_delivery() {
    assert_eq!(count_after_a_cut(&["mx"; 5]), Some(2));
}

#[test]
fn a_cut_of_eight_blazingmq_workers_costs_one_delivery() {
    assert_eq!(count_after_a_cut(&["bmq"; 8]), Some(2));
}

#[test]
fn a_cut_of_workers_of_all_protocols_costs_one_delivery() {
    assert_eq!(count_after_a_cut(&PROTOCOLS.repeat(3)), Some(2));
}

#[test]
fn a_cut_of_eight_fila_workers_costs_one_attempt() {
    let broker = Broker::embedded();
    fila::produce(&broker, "q", &[7], &[]);
    cut_workers(&broker, &["fila"; 8]);
    assert_eq!(fila_deliveries(&broker, 1), [(7, 2)]);
}

#[test]
fn a_cut_costs_the_unsent_end_of_a_backlog_no_attempt() {
    let broker = Broker::embedded();
    produce_200_long_messages(&broker);
    cut_workers(&broker, &["bmq"]);
    let deliveries = fila_deliveries(&broker, 200);
    assert_eq!([deliveries[0], deliveries[199]], [(0, 2), (199, 1)]);
}

#[test]
fn a_job_that_a_worker_really_gets_ends_after_five_cuts() {
    for protocol in PROTOCOLS {
        for (cuts, count) in [(4, Some(5)), (5, None)] {
            let broker = with_one_job();
            for _ in 0..cuts {
                cut_workers(&broker, &[protocol]);
            }
            assert_eq!(delivery_count(&mut Client::logged_in(&broker), "q"), count, "{protocol}");
        }
    }
}

#[test]
fn a_dead_letter_is_not_delivered_to_the_connection_that_lost_it() {
    for queues in [["q", "dead"], ["dead", "q"]] {
        let broker = Broker::embedded();
        let mut client = Client::logged_in(&broker);
        client.call("QUEUE_DECLARE", json!({"name": "dead"}));
        client.call("QUEUE_DECLARE", json!({"name": "q", "maxDeliveryCount": 1, "deadLetterQueue": "dead"}));
        bmq::produce(&broker, "q", b"job");
        for queue in queues {
            assert_eq!(delivery_count(&mut client, queue), (queue == "q").then_some(1));
        }
        broker.cut_connections();
        assert_eq!(delivery_count(&mut Client::logged_in(&broker), "dead"), Some(1));
    }
}

#[test]
fn the_backlog_of_a_fila_worker_that_does_not_read_keeps_its_order() {
    let broker = Broker::start();
    produce_200_long_messages(&broker);
    let mut leaving = Some(worker(&broker, "fila"));
    let consume = Consume { queue: "q".into(), credit: 1000, ..Consume::default() };
    let mut numbers = Vec::new();
    let start = |output: &mut fila_client::Output| _ = output.send(&consume).unwrap();
    fila::run(&broker, start, |_, event| {
        match event {
            // This worker is subscribed now, so it gets each message as soon as that is free.
            fila_client::ClientEvent::Response(..) => drop(leaving.take()),
            fila_client::ClientEvent::Delivered(_, message) => numbers.push(message.payload.as_bytes()[0]),
            _ => {}
        }
        (numbers.len() == 200).then_some(())
    });
    assert_eq!(numbers, Vec::from_iter(0..200));
}

#[test]
fn a_standby_gets_the_backlog_of_a_messagex_worker_in_its_order() {
    let broker = Broker::start();
    for number in 0..10 {
        bmq::produce(&broker, "q", &[b'0' + number]);
    }
    let mut leaving = Some(worker(&broker, "mx"));
    let standby = [Subscription { priority: -1, ..Subscription::default() }];
    let mut payloads = Vec::new();
    let start = |output: &mut bmq_client::Output, handle| output.configure(handle, &standby).unwrap();
    bmq::run(&broker, "q", QueueFlags::READ, start, |_, event| {
        match event {
            bmq_client::ClientEvent::Configured(..) => drop(leaving.take()),
            bmq_client::ClientEvent::Delivered(_, message) => {
                payloads.extend_from_slice(message.contents(&mut Inflater::new(), 1000).unwrap().payload);
            }
            _ => {}
        }
        (payloads.len() == 10).then_some(())
    });
    assert_eq!(payloads, b"0123456789");
}
