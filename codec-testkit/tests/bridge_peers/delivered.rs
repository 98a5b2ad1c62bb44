//! Each message that a sender returns under the default rules is accepted, and reaches the broker's consumers.

use super::envelopes::{LAST_PAYLOAD, envelopes};
use super::largest::largest;
use super::raw_mqtt::RawMqtt;
use super::{rabbitmq, sqs};
use bridge_codec::sqs::api::{SqsDestination, read_error, read_send_message, send_message};
use bridge_codec::*;
use codec_testkit::fixtures::to_hex;
use codec_testkit::peers::mosquitto;
use codec_testkit::peers::process::{run, script};
use serde_json::{Value, json};
use std::collections::BTreeMap;
use std::io::Write;
use std::num::NonZeroU16;
use std::time::SystemTime;

const QUEUE_TYPES: [&str; 3] = ["classic", "quorum", "stream"];

/// Returns the messages that a sender makes of the envelopes.
fn sent<M>(send: impl Fn(&Envelope, Timestamp) -> Result<Mapped<M>, MapError>) -> Vec<M> {
    let now = SystemTime::now().into();
    let envelopes = envelopes(now);
    let last = envelopes.last().unwrap();
    assert!(*last.payload == *LAST_PAYLOAD.as_bytes() && send(last, now).is_ok());
    let messages: Vec<_> = envelopes.iter().filter_map(|made| Some(send(made, now).ok()?.value)).collect();
    assert!(messages.len() > envelopes.len() / 2, "the sender refuses too much");
    messages
}

/// Returns the largest messages of a sender, and then those of [`sent`].
fn largest_and_sent<M>(send: impl Fn(&Envelope, Timestamp) -> Result<Mapped<M>, MapError>) -> Vec<M> {
    let mut messages = largest(SystemTime::now().into(), &send);
    messages.extend(sent(send));
    messages
}

/// Publishes messages to queues of a type, and returns a description of the first that does not reach each consumer.
fn undelivered(port: &str, queue_type: &str, consumers: &str, messages: &[Value]) -> Option<String> {
    let answers = run(script("rabbitmq_delivery.py", &[port, queue_type, consumers]), messages);
    let failed = messages.iter().zip(&answers).find(|(_, answer)| *answer != "delivered");
    assert!(failed.is_some() || answers.len() == messages.len());
    failed.map(|(message, answer)| format!("{queue_type}: {answer} for {:.4000}", message.to_string()))
}

/// Returns the messages of AMQP 0.9.1 for a type of queue.
fn amqp091_messages(queue_type: &str) -> Vec<Value> {
    let sender = Amqp091Sender { address: Some("k".into()), ..Amqp091Sender::default() };
    let mut messages = largest_and_sent(|envelope, now| envelope_to_amqp091(envelope, &sender, now));
    for message in messages.iter_mut().filter(|_| queue_type == "stream") {
        // An exception that the README lists.
        message.headers.retain(|(name, value)| !(name.starts_with("x-") && *value == AmqpValue::Null));
    }
    messages.iter().map(rabbitmq::show).collect()
}

fn amqp_messages() -> Vec<Value> {
    let show = |mut message: AmqpMessage| {
        let properties = message.properties.as_mut().unwrap();
        // An exception that the README lists.
        properties.content_type.take_if(|text| text.len() > 255);
        properties.content_encoding.take_if(|text| text.len() > 255);
        let Some(AmqpBody::Data(sections)) = &message.body else { panic!("{message:?}") };
        let body = to_hex(&sections[0]);
        json!({ "body": body, "sections": to_hex(&AmqpSections::from(message).encode().unwrap()) })
    };
    largest_and_sent(|envelope, now| envelope_to_amqp(envelope, &AmqpSender::default(), now))
        .into_iter()
        .map(show)
        .collect()
}

#[test]
#[ignore = "needs RabbitMQ, pika and Qpid Proton: cargo xtask test --only peers"]
fn by_rabbitmq() {
    let failures = rabbitmq::with_broker(|port| {
        let has_amqp = rabbitmq::major_version(port) >= 4;
        if !has_amqp {
            // The test harness would hide the text of `eprintln`.
            let note = "RabbitMQ 3 has AMQP 1.0 only as a plugin, so its deliveries are checked only with AMQP 0.9.1";
            writeln!(std::io::stderr(), "{note}").unwrap();
        }
        let consumers = if has_amqp { "0.9.1,1.0" } else { "0.9.1" };
        let amqp = amqp_messages();
        let mut failures = Vec::new();
        for queue_type in QUEUE_TYPES {
            failures.extend(undelivered(port, queue_type, consumers, &amqp091_messages(queue_type)));
            if has_amqp {
                failures.extend(undelivered(port, queue_type, consumers, &amqp));
            }
        }
        failures
    });
    assert!(failures.is_empty(), "{}", failures.join("\n"));
}

fn publishes(protocol: MqttProtocol) -> Vec<MqttPublish> {
    let sender = MqttSender { protocol, address: Some("out".into()), ..MqttSender::default() };
    sent(|envelope, now| envelope_to_mqtt(envelope, &sender, now))
}

#[test]
#[ignore = "needs Mosquitto: cargo xtask test --only peers"]
fn by_mosquitto() {
    const PUBACK: u8 = 0x40;
    let broker = mosquitto::broker();
    let mut client = RawMqtt::connect(broker.port);
    client.subscribe("out");
    for publish in publishes(MqttProtocol::V5) {
        let packet = MqttPacket { packet_id: NonZeroU16::new(1), ..publish.into() };
        client.send(&packet.encode().unwrap());
        let mut answers = [client.packet(), client.packet()];
        answers.sort();
        let [delivery, acknowledgement] = answers;
        assert_eq!(acknowledgement[..], [PUBACK, 2, 0, 1], "{packet:?}");
        let delivery = MqttPacket::decode(&delivery).unwrap();
        client.send(&[[PUBACK, 2], delivery.packet_id.unwrap().get().to_be_bytes()].concat());
        // The broker subtracts the time that the message has waited.
        let message_expiry_interval = packet.publish.message_expiry_interval;
        assert_eq!(MqttPublish { message_expiry_interval, ..delivery.publish }, packet.publish);
    }
}

#[test]
#[ignore = "needs Mosquitto and Paho: cargo xtask test --only peers"]
fn by_mosquitto_with_mqtt_3_1_1() {
    let broker = mosquitto::broker();
    // The broker queues at most 1,000 messages for a client.
    for part in publishes(MqttProtocol::V311).chunks(500) {
        let input: Vec<_> = part.iter().map(|sent| json!([sent.topic, to_hex(&sent.payload)])).collect();
        assert_eq!(run(script("mqtt_peer.py", &["echo", &broker.port.to_string()]), &input), input);
    }
}

#[test]
#[ignore = "needs moto and boto3: cargo xtask test --only peers"]
fn by_moto() {
    let server = sqs::server();
    for (queue_url, fifo) in [(&server.plain, false), (&server.fifo, true)] {
        let sender = SqsSender { fifo, message_group_id: fifo.then(|| "g".into()), ..SqsSender::default() };
        let to = SqsDestination { queue_url, ..SqsDestination::default() };
        // The script receives at most 200 messages.
        for part in sent(|envelope, _| envelope_to_sqs(envelope, &sender)).chunks(150) {
            let mut bodies = BTreeMap::new();
            for message in part {
                let response = server.post("SendMessage", &send_message(message, &to));
                assert_eq!(read_error(&response), None, "{message:?}");
                bodies.insert(read_send_message(&response).unwrap().message_id, &message.body);
            }
            for got in server.boto3("receive", &[queue_url, &part.len().to_string()], &[]) {
                assert_eq!(got["Body"], **bodies.remove(got["MessageId"].as_str().unwrap()).unwrap());
            }
            assert!(bodies.is_empty(), "{bodies:?}");
        }
    }
}
