//! The contents of messages, and the ways to send them.

use bmq_codec::compression::Inflater;
use bmq_codec::schema::QueueFlags;
use bmq_codec::session::client::{PutOptions, Settings};
use bmq_codec::session::{Error, Fill, Subscription};
use bmq_codec::{EncodingType, NewProperty, PropertyValue, PushMessage};

use crate::client::{Client, settings};
use crate::{BROADCAST, PRIORITY, Queue};

const PROPERTIES: [NewProperty<'_>; 7] = [
    NewProperty::new("bool", PropertyValue::Bool(true)),
    NewProperty::new("char", PropertyValue::Char(200)),
    NewProperty::new("short", PropertyValue::Short(i16::MIN)),
    NewProperty::new("int32", PropertyValue::Int32(-7)),
    NewProperty::new("int64", PropertyValue::Int64(i64::MAX)),
    NewProperty::new("string", PropertyValue::String("Zürich".as_bytes())),
    NewProperty::new("binary", PropertyValue::Binary(&[0, 255, 0])),
];

#[track_caller]
fn assert_contents(message: PushMessage<'_>, payload: &str) {
    let mut inflater = Inflater::new();
    let contents = message.contents(&mut inflater, 1 << 20).unwrap();
    assert_eq!(contents.payload, payload.as_bytes());
    let properties = contents.properties.unwrap();
    assert_eq!(properties.len(), PROPERTIES.len());
    for property in PROPERTIES {
        assert_eq!(properties.get(property.name), Some(property.value));
    }
}

/// Sends a message before the negotiation, when the style of properties is unknown, and one after it.
fn round_trip(settings: Settings) {
    let queue = Queue::new(PRIORITY);
    let mut client = Client::start(&queue, settings);
    let handle = client.open(QueueFlags::READ | QueueFlags::WRITE, &[Subscription::default()]);
    let [early, late] = ["early ", "late "].map(|word| word.repeat(1000));
    client.put_message(handle, &PROPERTIES, &early);
    client.expect_unordered("connected, opened, ack early, got early");
    client.put_message(handle, &PROPERTIES, &late);
    client.expect_unordered("ack late, got late");
    assert_contents(client.delivered(0), &early);
    assert_contents(client.delivered(1), &late);
    client.finish();
}

#[test]
fn properties_of_all_types_arrive() {
    round_trip(settings());
}

#[test]
fn compressed_messages_arrive() {
    round_trip(Settings { compresses: true, ..settings() });
}

#[test]
fn a_client_can_use_json() {
    round_trip(Settings { encoding: EncodingType::JSON, ..settings() });
}

#[test]
fn a_client_can_use_correlation_ids() {
    round_trip(Settings { guid_client_id: None, ..settings() });
}

#[test]
fn compression_can_be_chosen_for_one_message() {
    let queue = Queue::new(PRIORITY);
    let (mut producer, writer) = Client::producer(&queue);
    for (word, compresses) in [("packed", true), ("plain", false)] {
        producer.put_with(writer, &format!("{word:2000}"), PutOptions::default().compress(compresses));
        assert_eq!(producer.output.fill().unsent_bytes < 2000, compresses);
        producer.expect(&format!("ack {word}"));
    }
    let (mut consumer, _) = Client::consumer(&queue);
    consumer.expect("got packed, got plain");
    consumer.finish();
}

#[test]
fn a_message_without_an_ack_arrives_and_is_not_kept() {
    for settings in [settings(), Settings { guid_client_id: None, ..settings() }] {
        let queue = Queue::new(PRIORITY);
        let mut client = Client::start(&queue, settings);
        let handle = client.open(QueueFlags::READ | QueueFlags::WRITE, &[Subscription::default()]);
        client.output.put_with(handle, &[], b"quiet", PutOptions::default().without_ack()).unwrap();
        client.put(handle, "loud");
        client.expect_unordered("connected, opened, got quiet, got loud, ack loud");
        assert_eq!(client.output.fill().pending, 0);
        client.finish();
    }
}

#[test]
fn acks_make_room_in_a_full_session() {
    let queue = Queue::new(BROADCAST);
    let mut producer = Client::start(&queue, Settings { max_unacknowledged_bytes: 120, ..settings() });
    let writer = producer.open(QueueFlags::WRITE, &[]);
    producer.put(writer, "m0 m1");
    assert_eq!(producer.output.put(writer, &[], b"m2"), Err(Error::Full));
    assert_eq!(producer.output.fill().pending, 2);
    producer.expect("connected, opened, ack m0, ack m1");
    producer.flush();
    assert_eq!(producer.output.fill(), Fill::default());
    producer.store(writer, "m2");
    producer.finish();
}
