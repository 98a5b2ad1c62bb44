//! The bridge, with a message of ten headers and 1 KiB.

use std::hint::black_box;

use bridge_codec::*;
use bytes::Bytes;
use fe2o3_amqp_types::messaging::message::__private::{Deserializable, Serializable};
use fe2o3_amqp_types::messaging::{Body, Message};

use crate::Table;
use crate::meter::{work, writing};

/// Message sections in the form of `fe2o3-amqp-types`.
type Peer = Message<Body<serde_amqp::Value>>;

const NOW: Timestamp = Timestamp::from_millis(1_772_366_400_000);

pub fn rows(table: &mut Table) {
    let id = || Identity::new("5f2b9c1e-8a4d-4c36-9b70-2d1e6f3a8c55").unwrap();
    let mut envelope = Envelope::new(id(), vec![b'a'; 1024], NOW);
    envelope.headers =
        (0..10).map(|n| (format!("header-{n}"), HeaderValue::Text(format!("value of {n}")))).collect();
    let envelope = &*Box::leak(Box::new(envelope));

    let to_mqtt = MqttSender { default_topic: Some("plant/7/temp".into()), ..MqttSender::default() };
    let mqtt = move || envelope_to_mqtt(black_box(envelope), &to_mqtt, NOW).unwrap().value;
    let sqs = move || envelope_to_sqs(black_box(envelope), &SqsSender::default()).unwrap().value;
    let amqp = move || envelope_to_amqp(black_box(envelope), &AmqpSender::default(), NOW).unwrap().value;
    for (name, ours) in [
        ("MQTT", work(1, move || mqtt_to_envelope(mqtt(), &MqttReceiver::default(), NOW, id))),
        ("SQS", work(1, move || sqs_to_envelope(sqs(), &SqsReceiver::default(), NOW, id))),
        ("AMQP", work(1, move || amqp_to_envelope(amqp(), &AmqpReceiver::default(), NOW, id))),
    ] {
        table.time(
            &format!("bridge envelope to {name} and back : its clone"),
            ours,
            work(1, move || black_box(envelope).clone()),
        );
    }

    let sections = AmqpSections::from(amqp());
    let bytes = &*sections.encode().unwrap().leak();
    let decode = |bytes: &Bytes| AmqpSections::decode(bytes, &Limits::default()).unwrap();
    let peer = move || serde_amqp::from_slice::<Deserializable<Peer>>(black_box(bytes)).unwrap().0;
    table.time(
        "bridge AMQP decode : fe2o3-amqp-types",
        work(1, move || decode(&black_box(bytes).into())),
        work(1, peer),
    );
    let message = peer();
    let peer = move || serde_amqp::to_vec(&Serializable(black_box(&message))).unwrap();
    assert_eq!(decode(&peer().into()), sections);
    let ours = writing(1, move |out| assert!(black_box(&sections).encode_to(out).is_ok()));
    table.time("bridge AMQP encode : fe2o3-amqp-types", ours, work(1, peer));
}
