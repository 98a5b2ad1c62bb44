//! `MiniBroker::count_messages`.

use std::net::TcpStream;
use std::time::{Duration, Instant};

use bmq_codec::schema::QueueFlags;
use bmq_codec::session::Subscription;
use bmq_codec::session::client::{ClientEvent, Settings, connect};
use mini_broker::MessageCounts;

use crate::common::{Broker, bmq, drive, fila, mx};

const FANOUT: &str = "bmq://bmq.test.mem.fanout/jobs";

fn count(broker: &Broker, queue: &str) -> Option<(usize, usize)> {
    let MessageCounts { waiting, unsettled } = broker.control().count_messages(queue)?;
    Some((waiting, unsettled))
}

/// Returns the connection of a consumer that has one message, and does not confirm it.
fn hold_one(broker: &Broker, uri: &str) -> TcpStream {
    let stream = broker.connect("bmq");
    let (input, mut output) = connect(Settings::new([1; 6]), Duration::ZERO);
    let window = Subscription { max_unconfirmed_messages: 1, ..Subscription::default() };
    output.open(uri, QueueFlags::READ, &[window]).unwrap();
    drive(stream.try_clone().unwrap(), Instant::now(), input, output, |_, event| {
        matches!(event, ClientEvent::Delivered(..)).then_some(())
    });
    stream
}

/// Sends a message, and waits for its ACK, whatever that says.
fn put(broker: &Broker, uri: &str, client_id: u8) {
    let (input, mut output) = connect(Settings::new([client_id; 6]), Duration::ZERO);
    let handle = output.open(uri, QueueFlags::WRITE, &[]).unwrap();
    output.put(handle, &[], b"job").unwrap();
    drive(broker.connect("bmq"), Instant::now(), input, output, |_, event| {
        matches!(event, ClientEvent::Ack(_)).then_some(())
    });
}

#[test]
fn counts_waiting_and_unsettled_messages_of_all_protocols() {
    let broker = Broker::embedded();
    let uri = "bmq://bmq.test.mem.priority/jobs";
    mx::produce(&broker, "jobs", r#""job""#, "{}");
    fila::produce(&broker, "jobs", b"job", &[]);
    bmq::produce(&broker, "jobs", b"job");
    assert_eq!([count(&broker, uri), count(&broker, "jobs")], [Some((3, 0)); 2]);

    let _consumer = hold_one(&broker, uri);
    assert_eq!(count(&broker, uri), Some((2, 1)));
    broker.cut_connections();
    assert_eq!(count(&broker, uri), Some((3, 0)));
}

#[test]
fn a_refused_message_leaves_an_empty_queue_and_a_wrong_name_finds_none() {
    let broker = Broker::embedded();
    broker.control().start_refusals();
    put(&broker, "bmq://domain/jobs", 1);
    assert_eq!(count(&broker, "bmq://domain/jobs"), Some((0, 0)));
    for wrong in ["bmq://domain/job", "bmq://domain/jobs?id=foo", "jobs", ""] {
        assert_eq!(count(&broker, wrong), None, "{wrong}");
    }
}

#[test]
fn a_fan_out_queue_counts_a_message_for_each_application() {
    let broker = Broker::embedded();
    for client_id in 1..=3 {
        put(&broker, FANOUT, client_id);
    }
    assert_eq!(count(&broker, FANOUT), Some((3, 0)));
    let _consumers = ["foo", "bar"].map(|app| hold_one(&broker, &format!("{FANOUT}?id={app}")));
    assert_eq!(count(&broker, &format!("{FANOUT}?id=foo")), Some((2, 1)));
    assert_eq!(count(&broker, FANOUT), Some((4, 2)));
}
