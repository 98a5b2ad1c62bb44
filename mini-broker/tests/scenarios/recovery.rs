//! Lost connections and late answers.

use std::time::Duration;

use bmq_codec::schema::QueueFlags;
use bmq_codec::session::client::{QueueState, Settings, Timeout};
use bmq_codec::session::{Credentials, Subscription};
use bmq_codec::{Event, EventType};

use crate::client::{Client, TIMEOUT, settings};
use crate::{BROADCAST, FANOUT, PRIORITY, Queue};

/// Loses the ACK of a message that has arrived. Asserts its result, and that it does not arrive again.
fn lose_an_ack(domain: &str, settings: Settings, outage: Duration, result: &str) {
    let queue = Queue::new(domain);
    let (mut consumer, _) = Client::consumer(&queue);
    let mut producer = Client::start(&queue, settings);
    let writer = producer.open(QueueFlags::WRITE, &[]);
    producer.expect("connected, opened");
    producer.put(writer, "once");
    producer.flush();
    consumer.expect("got once");
    consumer.confirm(1);

    producer.skip(outage);
    producer.reconnect();
    producer.put(writer, "next");
    producer.expect_unordered(&format!("connected, opened, {result} once, ack next"));
    consumer.expect("got next");
    consumer.finish();
    producer.finish();
}

#[test]
fn the_broker_recognises_a_repeated_message() {
    lose_an_ack(PRIORITY, settings(), Duration::ZERO, "ack");
}

#[test]
fn a_message_is_not_repeated_after_the_deduplication_time() {
    lose_an_ack(PRIORITY, settings(), Duration::from_secs(3600), "unknown");
}

#[test]
fn a_message_without_a_guid_is_not_repeated() {
    lose_an_ack(PRIORITY, Settings { guid_client_id: None, ..settings() }, Duration::ZERO, "unknown");
}

#[test]
fn a_broadcast_is_not_repeated() {
    lose_an_ack(BROADCAST, settings(), Duration::ZERO, "unknown");
}

#[test]
fn an_unconfirmed_message_comes_again_with_a_subscription_from_the_outage() {
    let queue = Queue::new(PRIORITY);
    let (mut consumer, reader) = Client::consumer(&queue);
    let (mut producer, writer) = Client::producer(&queue);
    producer.store(writer, "m0");
    consumer.expect("got m0");
    consumer.reconnect();
    consumer.output.configure(reader, &[Subscription { id: 7, ..Subscription::default() }]).unwrap();
    assert_eq!(consumer.output.queue_state(reader), Some(QueueState::Opening));
    consumer.expect_unordered("connected, opened, configured, got m0 for 7");
    assert_eq!(consumer.output.queue_state(reader), Some(QueueState::Open));
    assert_eq!(consumer.delivered(0).guid(), consumer.delivered(1).guid());
    consumer.finish();
}

#[test]
fn the_old_subscriptions_return_after_a_late_configure() {
    let queue = Queue::new(PRIORITY);
    let (mut consumer, reader) = Client::consumer(&queue);
    let (mut producer, writer) = Client::producer(&queue);
    consumer.output.configure(reader, &[]).unwrap();
    consumer.time_out();
    consumer.expect("not configured E_TIMEOUT");
    consumer.expect_nothing();
    producer.store(writer, "m0 m1");
    consumer.expect("got m0, got m1");
    consumer.finish();
}

#[test]
fn messages_for_the_subscriptions_of_a_late_configure_arrive() {
    let queue = Queue::new(PRIORITY);
    let (mut consumer, reader) = Client::subscriber(&queue, &[]);
    let (mut producer, writer) = Client::producer(&queue);
    producer.store(writer, "m0");
    consumer.output.configure(reader, &[Subscription { id: 7, ..Subscription::default() }]).unwrap();
    consumer.time_out();
    consumer.expect("not configured E_TIMEOUT, got m0 for 7");
    consumer.finish();
}

#[test]
fn a_late_open_does_not_harm_other_handles_or_a_second_attempt() {
    let queue = Queue::new(FANOUT);
    let (mut client, writer) = Client::producer(&queue);
    client.open_app("foo");
    client.expect("foo opened");
    client.open_app("bar");
    client.time_out();
    client.expect("bar not opened E_TIMEOUT");
    client.open_app("bar");
    client.expect("bar opened");
    client.put(writer, "m0");
    client.expect_unordered("ack m0, foo got m0, bar got m0");
    client.finish();
}

#[test]
fn a_queue_opens_again_after_a_late_open_and_a_late_close() {
    let queue = Queue::new(PRIORITY);
    let mut client = Client::start(&queue, settings());
    client.expect("connected");
    client.open(QueueFlags::WRITE, &[]);
    client.time_out();
    client.expect("not opened E_TIMEOUT");
    let writer = client.open(QueueFlags::WRITE, &[]);
    client.put(writer, "m0");
    client.expect("opened, ack m0");

    client.output.close(writer).unwrap();
    client.time_out();
    client.expect("closed");
    client.open(QueueFlags::READ, &[Subscription::default()]);
    client.expect_unordered("opened, got m0");
    client.finish();
}

#[test]
fn a_message_that_is_reported_as_never_sent_does_not_arrive() {
    let queue = Queue::new(PRIORITY);
    let mut client = Client::start(&queue, settings());
    client.expect("connected");
    client.output.set_timeout(Timeout::Open, Duration::from_secs(1));
    let writer = client.open(QueueFlags::WRITE, &[]);
    client.put(writer, "lost");
    client.flush();
    client.skip(Duration::from_secs(1));
    client.expect("not opened E_TIMEOUT, never sent lost");
    assert_eq!(client.output.queue_state(writer), None);

    client.output.set_timeout(Timeout::Open, TIMEOUT);
    let handle = client.open(QueueFlags::READ | QueueFlags::WRITE, &[Subscription::default()]);
    client.put(handle, "next");
    client.expect_unordered("opened, ack next, got next");
    client.finish();
}

#[test]
fn a_reconnect_uses_new_credentials() {
    let queue = Queue::new(BROADCAST);
    let (mut producer, writer) = Client::producer(&queue);
    producer.output.set_credentials(Credentials { mechanism: "ANONYMOUS".into(), data: Vec::new() });
    producer.reconnect();
    assert_eq!(Event::decode(&producer.flush()).unwrap().event_type(), EventType::AUTHENTICATION);
    producer.put(writer, "m0");
    producer.expect("connected, opened, ack m0");
    producer.finish();
}
