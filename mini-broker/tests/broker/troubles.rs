//! Outages, refusals and cuts at a chosen byte.

use std::io::{Read, Write};
use std::net::{Shutdown, TcpStream};
use std::time::Duration;

use bmq_codec::AckStatus;
use bmq_codec::schema::QueueFlags;
use bmq_codec::session::client as bmq_client;
use fila_codec::ErrorCode;
use fila_codec::message::{Enqueue, EnqueueMessage};
use fila_codec::session::client as fila_client;
use mx_codec::json::{Object, Raw};
use mx_codec::payload::Publish;
use mx_codec::session::client as mx_client;

use crate::common::{Broker, PROTOCOLS, bmq, drive, fila, hello, mx};

/// Returns all that the broker sends on a connection whose client only says hello.
fn answer(mut stream: TcpStream, protocol: &str) -> Vec<u8> {
    let mut answer = Vec::new();
    // Each of these fails after a reset.
    _ = stream.write_all(&hello(protocol));
    _ = stream.shutdown(Shutdown::Write);
    _ = stream.read_to_end(&mut answer);
    answer
}

fn is_served(broker: &Broker, protocol: &str) -> bool {
    TcpStream::connect(broker.address(protocol)).is_ok_and(|stream| !answer(stream, protocol).is_empty())
}

#[test]
fn an_outage_breaks_old_and_new_connections_and_keeps_the_messages() {
    let broker = Broker::embedded();
    bmq::produce(&broker, "bmq", b"kept");
    fila::produce(&broker, "fila", b"kept", &[]);
    mx::produce(&broker, "mx", r#""kept""#, "{}");
    let old = PROTOCOLS.map(|protocol| (broker.connect(protocol), protocol));

    broker.control().start_outage();
    for (stream, protocol) in old {
        assert_eq!(answer(stream, protocol), b"", "{protocol}");
        assert!(!is_served(&broker, protocol), "{protocol}");
    }
    broker.cut_connections();
    assert!(!is_served(&broker, "bmq"), "a cut ends no outage");

    broker.control().end_outage();
    assert_eq!(bmq::consume(&broker, "bmq").payload, b"kept");
    assert_eq!(fila::consume(&broker, "fila").payload, b"kept");
    assert_eq!(mx::consume(&broker, "mx")["body"], "kept");
}

#[test]
fn the_end_of_an_outage_that_has_not_started_breaks_nothing() {
    let broker = Broker::embedded();
    let stream = broker.connect("fila");
    broker.control().end_outage();
    assert_ne!(answer(stream, "fila"), b"");
}

/// Sends a message whose GUID depends only on `id`.
fn put(broker: &Broker, uri: &str, id: u8) -> Option<AckStatus> {
    let (input, mut output) = bmq_client::connect(bmq_client::Settings::new([id; 6]), Duration::ZERO);
    let handle = output.open(uri, QueueFlags::WRITE, &[]).unwrap();
    output.put(handle, &[], &[id]).unwrap();
    drive(broker.connect("bmq"), std::time::Instant::now(), input, output, |_, event| match event {
        bmq_client::ClientEvent::Ack(ack) => Some(ack.status),
        _ => None,
    })
}

#[test]
fn blazingmq_refuses_new_messages_and_still_recognises_a_repetition() {
    let broker = Broker::embedded();
    let uri = "bmq://bmq.test.mem.priority/jobs";
    assert_eq!(put(&broker, uri, 1), Some(AckStatus::SUCCESS));

    broker.control().start_refusals();
    assert_eq!(put(&broker, uri, 2), Some(AckStatus::LIMIT_MESSAGES));
    assert_eq!(put(&broker, uri, 3), Some(AckStatus::LIMIT_MESSAGES));
    assert_eq!(put(&broker, "bmq://bmq.test.mem.broadcast/news", 4), Some(AckStatus::LIMIT_MESSAGES));
    assert_eq!(put(&broker, uri, 1), Some(AckStatus::SUCCESS), "the first copy is stored");
    assert_eq!(bmq::consume(&broker, "jobs").payload, [1]);

    broker.control().end_refusals();
    assert_eq!(put(&broker, uri, 3), Some(AckStatus::SUCCESS));
    // The first message returns if the broker has missed its confirmation.
    let next = std::iter::repeat_with(|| bmq::consume(&broker, "jobs").payload).find(|next| next != &[1]);
    assert_eq!(next.unwrap(), [3]);
}

#[test]
fn fila_refuses_new_messages_with_a_storage_error() {
    let broker = Broker::embedded();
    broker.control().start_refusals();
    let message = EnqueueMessage { queue: "jobs".into(), payload: b"refused".into(), ..Default::default() };
    let start =
        |output: &mut fila_client::Output| _ = output.send(&Enqueue { messages: [message][..].into() });
    let code = fila::run(&broker, start, |_, event| match event {
        fila_client::ClientEvent::Response(_, result) => Some(result.err().map(|error| error.error_code)),
        _ => None,
    });
    assert_eq!(code, Some(ErrorCode::StorageError));

    broker.control().end_refusals();
    fila::produce(&broker, "jobs", b"stored", &[]);
    assert_eq!(fila::consume(&broker, "jobs").payload, b"stored");
}

#[test]
fn messagex_refuses_new_messages_as_after_a_failure_of_its_database() {
    let broker = Broker::embedded();
    mx::produce(&broker, "jobs", "1", "{}");
    broker.control().start_refusals();
    let publish = Publish {
        exchange_name: "sales".into(),
        routing_key: "created".into(),
        message: Raw::new("2").unwrap(),
        headers: Object::EMPTY,
    };
    let start = |output: &mut mx_client::Output| _ = output.send(&publish);
    let result = mx::run(&broker, start, |_, event| match event {
        mx_client::ClientEvent::Response(_, result) => Some(format!("{result:?}")),
        _ => None,
    });
    assert!(result.contains("ERR_PUBLISH_FAILED"), "{result}");
    assert_eq!(mx::consume(&broker, "jobs")["body"], 1);

    broker.control().end_refusals();
    mx::produce(&broker, "jobs", "3", "{}");
    assert_eq!(mx::consume(&broker, "jobs")["body"], 3);
}

#[test]
fn a_cut_lets_exactly_its_bytes_pass_in_both_directions() {
    let broker = Broker::embedded();
    for protocol in PROTOCOLS {
        let request_len = hello(protocol).len();
        let answer_len = answer(broker.connect(protocol), protocol).len();
        let end = request_len + answer_len;
        for byte in [0, 1, request_len - 1, request_len, request_len + 1, end - 1, end, end + 1] {
            let cut = broker.control().cut_next_connection_at(byte);
            assert!(!cut.has_happened());
            let len = answer(broker.connect(protocol), protocol).len();
            assert_eq!(len, byte.saturating_sub(request_len).min(answer_len), "{protocol} at {byte}");
            assert_eq!(cut.has_happened(), byte < end, "{protocol} at {byte}");
        }
    }
}

#[test]
fn a_cut_is_only_for_the_next_connection_that_is_served() {
    let broker = Broker::embedded();
    // The broker may not have accepted this one yet.
    for _ in 0..20 {
        let earlier = broker.connect("fila");
        let cut = broker.control().cut_next_connection_at(0);
        // Another system may finish a connection only after `connect` has returned, and that one is then the next.
        if answer(earlier, "fila").is_empty() && !cfg!(target_os = "linux") {
            continue;
        }
        assert!(!cut.has_happened());

        broker.control().start_outage();
        assert!(!is_served(&broker, "fila") && !cut.has_happened());
        broker.control().end_outage();
        assert!(!is_served(&broker, "fila") && cut.has_happened());
        assert!(is_served(&broker, "fila"));
    }
}
