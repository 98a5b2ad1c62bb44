//! Encodings, properties, compression and acknowledgements.

use super::client::{Client, settings};
use super::window;
use bmq_codec::schema::QueueFlags;
use bmq_codec::session::Subscription;
use bmq_codec::session::client::Settings;
use bmq_codec::{EncodingType, PushFlags};
use std::collections::HashSet;

#[test]
fn produces_and_consumes_in_ber_in_json_and_without_guids() {
    let json = Settings { encoding: EncodingType::JSON, ..settings() };
    for (name, settings, events) in [
        ("ber", settings(), "got hello, got props, ack 0, ack 1"),
        ("json", json, "got hello, ack 0, got props, ack 1"),
        ("noguid", Settings { guid_client_id: None, ..settings() }, "got hello, got props, ack 0, ack 1"),
    ] {
        let mut client = Client::start(name, 0, settings);
        client.expect("connected");
        let queue = client.both(&format!("mem.priority/{name}"));
        client.put(queue, "hello props");
        client.expect(&format!("opened {name}, {events}"));
        client.output.close(queue).unwrap();
        client.expect(&format!("closed {name}"));
        client.disconnect();

        let properties = client.delivered().last().unwrap().app().unwrap().properties().unwrap();
        let types: HashSet<_> = properties.iter().map(|it| std::mem::discriminant(&it.value())).collect();
        assert_eq!((properties.len(), types.len()), (8, 7));
    }
}

#[test]
fn reads_messages_whether_or_not_the_broker_inflates_them() {
    let compressing = Settings { compresses: true, ..settings() };
    let mut client = Client::start("zlib", 0, compressing.clone());
    let queue = client.both("mem.priority/z");
    client.put(queue, "3000*x 3001*x early");
    client.expect("connected, opened z, got 3000*x, ack 0, got 3001*x, got early, ack 1, ack 2");
    client.put(queue, "3002*x 3003*x");
    client.finish("got 3002*x, got 3003*x, ack 3, ack 4");
    let compressed: Vec<_> = client.delivered().map(|it| it.app().unwrap().is_compressed()).collect();
    assert_eq!(compressed, [false, true, false, true, true]);

    let mut client = Client::start("zlib", 1, compressing);
    let filter = Subscription { expression: "x == 1".into(), ..window(10, 99_999) };
    let queue = client.open("mem.priority/z2", QueueFlags::READ | QueueFlags::WRITE, &[filter]);
    client.put(queue, "3000*x early 3002*x");
    client.finish("connected, opened z2, got 3000*x, ack 0, got early, ack 1, got 3002*x, ack 2");
}

#[test]
fn exchanges_messages_with_the_official_python_client() {
    let mut client = Client::connected("python", 0);
    let queue = client.writer("mem.priority/topy");
    client.put(queue, "3000*x early 3002*x plain props other");
    client.expect("opened topy, ack 0, ack 1, ack 2, ack 3, ack 4, ack 5");
    client.reader("mem.priority/frompy");
    client.finish("opened frompy, got one, got two, got 3000*y, got other, got noack");
    assert_eq!(client.delivered().map(|it| it.schema_id().0).collect::<Vec<_>>(), [3, 2, 2, 5, 0]);

    let mut python = Client::connected("python", 1);
    python.reader("mem.priority/topy");
    python.expect("opened topy, got 3000*x, got early, got 3002*x, got plain, got props, got other");
    let queue = python.writer("mem.priority/frompy");
    python.put(queue, "one two 3000*y other");
    python.put_without_ack(queue, "noack");
    python.expect("opened frompy, ack 0, ack 1, ack 2, ack 3");
    python.disconnect();
}

#[test]
fn reports_each_message_that_a_full_queue_refuses() {
    let mut client = Client::connected("full", 0);
    let few = client.writer("tiny/n");
    client.put(few, "m0 m1 m2 m3 m4 m5");
    client.expect("opened n, ack 0, ack 1, ack 2, ack 3, LIMIT_MESSAGES 4, LIMIT_MESSAGES 5");
    let small = client.writer("tiny/b");
    client.put(small, "900*x 900*x 900*x");
    client.expect("opened b, ack 6, ack 7, LIMIT_BYTES 8");
    client.put(few, "room");
    client.finish("ack 9");

    let mut other = Client::start("full", 1, Settings { guid_client_id: None, ..settings() });
    let queue = other.writer("tiny/n");
    other.put(queue, "x");
    other.finish("connected, opened n, LIMIT_MESSAGES 0");

    let mut consumer = Client::connected("full", 2);
    consumer.reader("tiny/n");
    consumer.finish("opened n, got m0, got m1, got m2, got m3, got room");
}

#[test]
fn gets_a_poison_message_three_times() {
    let mut producer = Client::connected("poison", 0);
    let queue = producer.writer("poison/p");
    producer.put(queue, "bad");
    producer.finish("opened p, ack 0");
    for attempt in 1..=4 {
        let mut consumer = Client::connected("poison", attempt);
        consumer.reader("poison/p");
        consumer.finish(if attempt <= 3 { "opened p, got bad" } else { "opened p" });
        for message in consumer.delivered() {
            assert_eq!(message.flags().contains(PushFlags::OUT_OF_ORDER), attempt > 1);
        }
    }
}
