//! Each message that a sender returns under the default rules is accepted, and reaches the broker's consumers.

use super::envelopes::{LAST_PAYLOAD, envelopes};
use super::largest::largest;
use super::raw_mqtt::RawMqtt;
use super::{rabbitmq, sqs};
use bridge_codec::sqs::api::{SqsDestination, read_error, read_send_message, send_message};
use bridge_codec::*;
use codec_testkit::fixtures::to_hex;
use codec_testkit::peers::mosquitto;
use codec_testkit::peers::process::{free_port, run, script};
use codec_testkit::unconvertible;
use serde_json::{Value, json};
use std::collections::BTreeMap;
use std::io::Write;
use std::num::NonZeroU16;
use std::time::SystemTime;

const QUEUE_TYPES: [&str; 3] = ["classic", "quorum", "stream"];

/// The headers that RabbitMQ converts to properties of MQTT. As text, they must reach each consumer.
const REQUEST_HEADERS: [(&str, &str); 2] = [("x-correlation-id", "c-1"), ("x-reply-to-topic", "back")];

/// The ports of RabbitMQ.
#[derive(Clone, Copy)]
struct Ports<'p> {
    amqp: &'p str,
    mqtt: &'p str,
}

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

/// Returns the largest messages of a sender, those with values that RabbitMQ may not convert, and those of [`sent`].
fn for_rabbitmq(send: fn(&Envelope, Timestamp) -> Result<Mapped<Value>, MapError>) -> Vec<Value> {
    let now = SystemTime::now().into();
    let mut messages = largest(now, send);
    let cases = [
        unconvertible::for_amqp(),
        unconvertible::for_amqp_alone(),
        unconvertible::for_amqp091(),
        unconvertible::for_amqp091_alone(),
        unconvertible::for_both_amqps(),
    ]
    .concat();
    messages.extend(cases.iter().map(|case| send(&case.envelope, now).unwrap().value));
    let with_id = |id| Envelope::new(Identity::new(id).unwrap(), "p", now);
    for id in unconvertible::RIGHT_IDS {
        let mut envelope = with_id(id);
        envelope.headers =
            ["amqp091.correlation-id", "amqp10.correlation-id"].map(|name| (name, id)).into_iter().collect();
        let mut message = send(&envelope, now).unwrap().value;
        message["expected"]["correlation"] = to_hex(id.as_bytes()).into();
        messages.push(message);
    }
    messages.extend(send(&with_id(unconvertible::FALSE_URN), now).map(|sent| sent.value));
    messages.extend(unconvertible::keys().iter().map(|envelope| send(envelope, now).unwrap().value));
    let mut request = with_id("request");
    request.headers = REQUEST_HEADERS.into_iter().collect();
    let mut message = send(&request, now).unwrap().value;
    message["expected"]["keys"] = REQUEST_HEADERS.into_iter().collect();
    messages.push(message);
    messages.extend(sent(|envelope, now| send(&with_keys(envelope), now)));
    for part in ["ttl", "keys"] {
        let count = messages.iter().filter(|message| !message["expected"][part].is_null()).count();
        assert!(count >= 100, "only {count} messages have {part}");
    }
    messages
}

/// Adds the missing keys to about half of the envelopes, because an untrusted route has removed most.
fn with_keys(envelope: &Envelope) -> Envelope {
    let mut envelope = envelope.clone();
    for name in names::LIFTED {
        if envelope.id().len().is_multiple_of(2) && envelope.headers.get(name).is_none() {
            envelope.headers.insert(name, format!("the {name}"));
        }
    }
    envelope
}

/// Publishes messages to queues of a type, and returns a description of the first that does not reach each consumer.
fn undelivered(ports: Ports<'_>, queue_type: &str, consumers: &str, messages: &[Value]) -> Option<String> {
    let answers =
        run(script("rabbitmq_delivery.py", &[ports.amqp, ports.mqtt, queue_type, consumers]), messages);
    let failed = messages.iter().zip(&answers).find(|(_, answer)| *answer != "delivered");
    assert!(failed.is_some() || answers.len() == messages.len());
    failed.map(|(message, answer)| format!("{queue_type}: {answer} for {:.4000}", message.to_string()))
}

/// Returns the id, the lifetime and the keys that each consumer must get. They come from the envelope, and not from the sender.
fn expected(envelope: &Envelope, id: Option<String>, now: Timestamp) -> Value {
    let lives = |millis: i64| !envelope.is_expired(now.plus_millis(millis));
    // RabbitMQ cannot convert a lifetime of over 32 bits.
    let longest = (0..32)
        .rev()
        .fold(0, |millis, bit| if lives(millis | 1 << bit) { millis | 1 << bit } else { millis });
    let ttl = (!lives(1 << 32)).then_some(longest);
    let keys = names::LIFTED.into_iter().filter_map(|name| Some((name, envelope.headers.text(name)?)));
    let keys: BTreeMap<_, _> = keys.collect();
    let keys = (!keys.is_empty()).then_some(keys);
    json!({ "id": id.unwrap_or_else(|| envelope.id().to_string()), "ttl": ttl, "keys": keys })
}

fn send_amqp091(envelope: &Envelope, now: Timestamp) -> Result<Mapped<Value>, MapError> {
    let sender = Amqp091Sender { address: Some("k".into()), ..Amqp091Sender::default() };
    let Mapped { value: message, report } = envelope_to_amqp091(envelope, &sender, now)?;
    let id = envelope.headers.text("amqp091.message-id").filter(|id| (1..=255).contains(&id.len()));
    let mut value = rabbitmq::show(&message);
    value["expected"] = expected(envelope, id.map(String::from), now);
    // bridge-codec's manual says that this sender leaves out keys that exceed the frame.
    let keys = names::LIFTED.into_iter().filter_map(|name| envelope.headers.text(name));
    if keys.map(str::len).sum::<usize>() > 128_000 {
        value["expected"]["keys"] = Value::Null;
    }
    Ok(Mapped { value, report })
}

fn send_amqp(envelope: &Envelope, now: Timestamp) -> Result<Mapped<Value>, MapError> {
    let Mapped { value: message, report } = envelope_to_amqp(envelope, &AmqpSender::default(), now)?;
    let id = match envelope.headers.get("amqp10.message-id") {
        Some(HeaderValue::Text(id)) if !id.is_empty() => Some(id.clone()),
        Some(HeaderValue::Bytes(id)) => Some(to_hex(id)),
        Some(HeaderValue::Uint(id)) => Some(id.to_string()),
        _ => None,
    };
    let sections = to_hex(&AmqpSections::from(message).encode().unwrap());
    let expected = expected(envelope, id, now);
    let value = json!({ "body": to_hex(&envelope.payload), "sections": sections, "expected": expected });
    Ok(Mapped { value, report })
}

/// Returns the publishes with values that RabbitMQ may not convert from MQTT.
fn for_mqtt_plugin() -> Vec<Value> {
    let sender = MqttSender { address: Some("t".into()), ..MqttSender::default() };
    let show = |case: &unconvertible::Case| {
        let publish = envelope_to_mqtt(&case.envelope, &sender, super::NOW).unwrap().value;
        let user_properties: Value = publish
            .user_properties
            .iter()
            .map(|(name, text)| json!([name.as_str(), text.as_str()]))
            .collect();
        let correlation_data = publish.correlation_data.map(|data| to_hex(&data));
        let mut expected = json!({ "keys": { "mqtt.message-id": case.envelope.id().as_str() } });
        if let Some(data) = &correlation_data {
            expected["correlation"] = data.as_str().into();
        }
        json!({
            "body": to_hex(&publish.payload), "user_properties": user_properties, "content_type": publish.content_type,
            "correlation_data": correlation_data, "expected": expected,
        })
    };
    unconvertible::for_mqtt().iter().map(show).collect()
}

/// Checks that each consumer notices a sender that drops the id, the expiry or a key.
fn notices_losses(ports: Ports<'_>, consumers: &str) {
    let now: Timestamp = SystemTime::now().into();
    let mut envelope = Envelope::new(Identity::new("m").unwrap(), "p", now);
    envelope.expires_at = Some(now.plus_seconds(3600));
    envelope.headers.insert(names::ORDERING_KEY, "g");
    for (part, place) in
        [("id", "/properties/message_id"), ("ttl", "/properties/expiration"), ("keys", "/headers")]
    {
        let mut message = send_amqp091(&envelope, now).unwrap().value;
        *message.pointer_mut(place).unwrap() = if part == "keys" { json!({}) } else { Value::Null };
        // RabbitMQ gives a consumer of MQTT no id and no exact expiry.
        for consumer in consumers.split(',').filter(|consumer| *consumer != "mqtt" || part == "keys") {
            let failure = undelivered(ports, "classic", consumer, &[message.clone()]);
            assert!(
                failure.is_some_and(|text| text.contains(&format!("wrong {part}"))),
                "{consumer}: {part}"
            );
        }
    }
}

#[test]
#[ignore = "needs RabbitMQ, pika, Qpid Proton and Paho: cargo xtask test --only peers"]
fn by_rabbitmq() {
    let mqtt_port = free_port();
    let failures = rabbitmq::with_listeners(Some(mqtt_port), |port| {
        let ports = Ports { amqp: port, mqtt: &mqtt_port.to_string() };
        let has_all_protocols = rabbitmq::major_version(port) >= 4;
        if !has_all_protocols {
            // The test harness would hide the text of `eprintln`.
            let note = "RabbitMQ 3 is checked only with AMQP 0.9.1, because its AMQP 1.0 is a plugin, and 3.10 has no MQTT 5";
            writeln!(std::io::stderr(), "{note}").unwrap();
        }
        let consumers = |queue_type| match queue_type {
            _ if !has_all_protocols => "0.9.1",
            // RabbitMQ gives a subscriber of MQTT a classic queue, so the other rounds would only repeat this one.
            "classic" => "0.9.1,1.0,mqtt",
            _ => "0.9.1,1.0",
        };
        notices_losses(ports, consumers("classic"));
        let amqp091 = for_rabbitmq(send_amqp091);
        let amqp = for_rabbitmq(send_amqp);
        let mqtt = for_mqtt_plugin();
        let mut failures = Vec::new();
        for queue_type in QUEUE_TYPES {
            let consumers = consumers(queue_type);
            failures.extend(undelivered(ports, queue_type, consumers, &amqp091));
            if has_all_protocols {
                failures.extend(undelivered(ports, queue_type, consumers, &amqp));
                failures.extend(undelivered(ports, queue_type, consumers, &mqtt));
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
fn by_mosquitto_for_topics_that_start_with_a_dollar() {
    const PUBACK: u8 = 0x40;
    const NO_SUBSCRIBERS: u8 = 0x10;
    let broker = mosquitto::broker();
    let mut client = RawMqtt::connect(broker.port);
    for topic in
        ["$SYS", "$SYS/a", "$SYSTEM/a", "$sys/a", "$share", "$shared/a", "$share/g/a", "$aws/a", "a/$SYS"]
    {
        let publish = MqttPublish { topic: topic.into(), qos: 1, ..MqttPublish::default() };
        client.send(&MqttPacket { packet_id: NonZeroU16::new(1), ..publish.into() }.encode().unwrap());
        let is_accepted = matches!(client.packet()[..], [PUBACK, _, 0, 1, NO_SUBSCRIBERS, ..]);
        let sender = MqttSender { address: Some(topic.into()), ..MqttSender::default() };
        assert_eq!(envelope_to_mqtt(&super::envelope(), &sender, super::NOW).is_ok(), is_accepted, "{topic}");
    }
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
