//! Which consumer gets a message, and when.

use bmq_codec::session::Subscription;
use bmq_codec::{NewProperty, PropertyValue};

use crate::client::Client;
use crate::{BROADCAST, FANOUT, PRIORITY, Queue};

fn filter(id: u32, expression: &str) -> Subscription {
    Subscription { id, expression: expression.into(), ..Subscription::default() }
}

fn window(max_unconfirmed_messages: i64) -> Subscription {
    Subscription { max_unconfirmed_messages, ..Subscription::default() }
}

#[test]
fn consumers_of_the_highest_priority_take_turns() {
    let queue = Queue::new(PRIORITY);
    let consumer = |priority| Client::subscriber(&queue, &[Subscription { priority, ..window(10) }]);
    let [(mut low, _), mut high @ ..] = [1, 5, 5].map(consumer);
    let (mut producer, writer) = Client::producer(&queue);
    producer.store(writer, "m0 m1 m2 m3");
    let mut shares = high.each_mut().map(|(client, _)| client.events(2));
    shares.sort();
    assert_eq!(shares, [["got m0", "got m2"], ["got m1", "got m3"]]);

    for (mut client, reader) in high {
        client.confirm(2);
        client.output.close(reader).unwrap();
        client.expect("closed");
    }
    producer.store(writer, "last");
    low.expect("got last");
    low.finish();
}

#[test]
fn two_applications_on_one_connection_each_get_and_confirm_a_message() {
    let queue = Queue::new(FANOUT);
    let (mut client, writer) = Client::producer(&queue);
    let apps = ["foo", "bar"].map(|app| client.open_app(app));
    client.expect_unordered("foo opened, bar opened");
    // With this window, an application stalls if its confirmation does not arrive.
    for app in apps {
        client.output.configure(app, &[window(1)]).unwrap();
        client.expect("configured");
    }
    for payload in ["m0", "m1", "m2"] {
        client.put(writer, payload);
        client.expect_unordered(&format!("ack {payload}, foo got {payload}, bar got {payload}"));
        client.confirm(2);
    }
    client.finish();
}

#[test]
fn a_broadcast_reaches_all_present_consumers_beyond_their_windows() {
    let queue = Queue::new(BROADCAST);
    let (mut producer, writer) = Client::producer(&queue);
    producer.store(writer, "nobody");
    let consumers = [1, 100].map(|size| Client::subscriber(&queue, &[window(size)]).0);
    producer.store(writer, "m0 m1 m2");
    for mut consumer in consumers {
        consumer.expect("got m0, got m1, got m2");
    }
    // The messages are gone although nobody confirmed them.
    let (mut late, _) = Client::consumer(&queue);
    producer.store(writer, "last");
    late.expect("got last");
    late.finish();
}

#[test]
fn a_limit_of_0_gets_no_broadcast() {
    let no_bytes = Subscription { max_unconfirmed_bytes: 0, ..window(100) };
    for limit in [window(0), no_bytes] {
        let queue = Queue::new(BROADCAST);
        let (mut producer, writer) = Client::producer(&queue);
        let (mut paused, reader) = Client::subscriber(&queue, &[limit]);
        let (mut other, _) = Client::consumer(&queue);
        producer.store(writer, "m0");
        other.expect("got m0");
        paused.output.configure(reader, &[window(1)]).unwrap();
        paused.expect("configured");
        producer.store(writer, "m1");
        paused.expect("got m1");
    }
}

#[test]
fn a_window_of_0_with_a_higher_priority_keeps_broadcasts_from_the_others() {
    let queue = Queue::new(BROADCAST);
    let (mut producer, writer) = Client::producer(&queue);
    let (mut high, reader) = Client::subscriber(&queue, &[Subscription { priority: 5, ..window(0) }]);
    let (mut low, _) = Client::consumer(&queue);
    producer.store(writer, "m0");
    high.output.configure(reader, &[]).unwrap();
    high.expect("configured");
    producer.store(writer, "m1");
    low.expect("got m1");
}

#[test]
fn expressions_select_messages_and_the_others_wait() {
    let queue = Queue::new(PRIORITY);
    let (mut consumer, reader) = Client::subscriber(&queue, &[filter(10, "x < 1"), filter(20, "x > 1")]);
    let (mut producer, writer) = Client::producer(&queue);
    producer.put(writer, "bare");
    for x in 0..3 {
        producer.put_message(writer, &[NewProperty::new("x", PropertyValue::Int32(x))], &format!("m{x}"));
    }
    producer.expect("ack bare, ack m0, ack m1, ack m2");
    consumer.expect("got m0 for 10, got m2 for 20");
    consumer.confirm(2);

    consumer.output.configure(reader, &[filter(30, "x * 2 + 1 == 3")]).unwrap();
    consumer.expect_unordered("configured, got m1 for 30");
    consumer.output.configure(reader, &[filter(40, "")]).unwrap();
    consumer.expect_unordered("configured, got bare for 40");
    consumer.finish();
}

#[test]
fn the_matching_subscription_of_the_highest_priority_gets_a_message() {
    let queue = Queue::new(PRIORITY);
    let urgent = Subscription { priority: 9, ..filter(2, r#"region == "eu" && !paid"#) };
    let (mut consumer, _) = Client::subscriber(&queue, &[filter(1, ""), urgent]);
    let (mut producer, writer) = Client::producer(&queue);
    for (payload, region, paid) in [("m0", b"eu", false), ("m1", b"eu", true), ("m2", b"us", false)] {
        let region = NewProperty::new("region", PropertyValue::String(region));
        producer.put_message(writer, &[region, NewProperty::new("paid", PropertyValue::Bool(paid))], payload);
    }
    producer.expect("ack m0, ack m1, ack m2");
    consumer.expect("got m0 for 2, got m1 for 1, got m2 for 1");
    consumer.finish();
}

#[test]
fn delivery_stops_at_the_window() {
    let queue = Queue::new(PRIORITY);
    let (mut consumer, reader) = Client::subscriber(&queue, &[window(2)]);
    let (mut producer, writer) = Client::producer(&queue);
    producer.store(writer, "m0 m1 m2 m3 m4 m5 m6");
    consumer.expect("got m0, got m1");
    consumer.expect_nothing();
    consumer.confirm(2);
    consumer.expect("got m2, got m3");

    consumer.output.configure(reader, &[]).unwrap();
    consumer.expect("configured");
    consumer.confirm(2);
    consumer.expect_nothing();

    // One message may exceed the limit of bytes.
    consumer.output.configure(reader, &[Subscription { max_unconfirmed_bytes: 1, ..window(100) }]).unwrap();
    consumer.expect_unordered("configured, got m4");
    consumer.expect_nothing();
    consumer.output.configure(reader, &[window(100)]).unwrap();
    consumer.expect_unordered("configured, got m5, got m6");
    consumer.finish();
}

#[test]
fn a_handle_for_writing_gets_no_messages() {
    let queue = Queue::new(PRIORITY);
    let (mut producer, writer) = Client::producer(&queue);
    producer.output.configure(writer, &[Subscription { priority: 9, ..window(10) }]).unwrap();
    producer.expect("configured");
    producer.store(writer, "m0");
    let (mut consumer, _) = Client::consumer(&queue);
    consumer.expect("got m0");
    consumer.finish();
    producer.finish();
}
