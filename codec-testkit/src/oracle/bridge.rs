//! Oracles for `bridge-codec`.

use super::{show, show_error};
use crate::alloc_count;
use crate::generate::bridge::{self as generate, Received};
use arbitrary::Unstructured;
use bmq_codec::compression::Inflater;
use bmq_codec::{NewPut, PutBuilder, PutMessage};
use bridge_codec::amqp::sections::MAX_DEPTH;
use bridge_codec::sqs::api::{SqsDestination, attributes_md5, send_message};
use bridge_codec::{
    Amqp091Sender, AmqpBody, AmqpMessage, AmqpReceiver, AmqpSections, AmqpSender, AmqpValue, AsbReceiver,
    AsbSender, BmqMessage, BmqSender, Code, ContentHash, Envelope, FilaSender, Identity, Limits, MapError,
    Mapped, MqttPacket, MqttPacketError, MqttProtocol, MqttReceiver, MqttSender, MxSender, Payload, Poison,
    Report, Route, Rules, SqsReceiver, SqsSender, Timestamp, amqp_to_envelope, bmq_to_envelope,
    envelope_to_amqp, envelope_to_amqp091, envelope_to_asb, envelope_to_bmq, envelope_to_fila,
    envelope_to_mqtt, envelope_to_mx, envelope_to_sqs, fila_to_envelope, mqtt, mqtt_to_envelope,
    mx_to_envelope, names,
};
use bytes::Bytes;
use fila_codec::message::{DeliveredMessage, EnqueueMessage};
use mx_codec::json::Object;
use serde_json::Value;
use std::num::NonZeroU16;

pub(super) const NOW: Timestamp = Timestamp::from_millis(1_772_366_400_000);

/// Returns the memory that decoding may use. A value of one byte takes up to 40 bytes, up to the limit on
/// items.
fn bound(len: usize) -> usize {
    32 * len + 64 * len.min(Limits::default().max_items()) + (64 << 10)
}

pub(super) fn new_id() -> Identity {
    Identity::new("fresh").expect("not empty")
}

/// Sends a generated message through a generated route to every transport. Checks that the payload arrives
/// unchanged or not at all, that nothing private is sent, and that the sent message can be written and read
/// again.
///
/// # Panics
/// Panics if a check fails.
pub fn bridge_map_any(data: &[u8]) {
    let mut u = Unstructured::new(data);
    let (Ok(route), Ok(received)) = (generate::route(&mut u), generate::received(&mut u)) else { return };
    for rules in [Rules::Preserve, Rules::Gobridge] {
        if let Some(envelope) = receive(received.clone(), rules, data.len().is_multiple_of(4)) {
            carries(&route, envelope);
        }
    }
}

fn carries(route: &Route, envelope: Envelope) {
    let payload = envelope.payload.clone();
    let carried = match route.carry(envelope, NOW, new_id) {
        Ok(carried) => carried.envelope,
        Err(error) => return fails(&error),
    };
    assert_eq!(carried.payload, payload);
    sends(&carried);
}

/// Sends an envelope to every transport.
pub(super) fn sends(envelope: &Envelope) {
    sends_sqs(envelope, &SqsSender::default());
    sends_sqs(
        envelope,
        &SqsSender { fifo: true, message_group_id: Some("group".into()), ..SqsSender::default() },
    );
    sends_mqtt(envelope);
    sends_amqp(envelope);
    sends_amqp091(envelope);
    sends_asb(envelope);
    sends_fila(envelope);
    sends_bmq(envelope);
    sends_mx(envelope);
}

fn receive(received: Received, rules: Rules, is_old_mqtt: bool) -> Option<Envelope> {
    let dropped = |poison: Poison| show_error(&poison);
    match received {
        Received::Sqs(message) => {
            Some(rules.sqs_to_envelope(message, &SqsReceiver { sns_unwrap: true }, NOW, new_id).value)
        }
        Received::Mqtt(publish) => {
            let mut receiver = MqttReceiver::default();
            if is_old_mqtt {
                receiver.protocol = MqttProtocol::V311;
                receiver.content_hash = ContentHash::new("client", &["tcp://broker"]).ok();
            }
            let got = rules.mqtt_to_envelope(publish, &receiver, NOW, new_id);
            got.map_err(dropped).ok().map(|got| got.value)
        }
        Received::Amqp(message) => {
            let got = rules.amqp_to_envelope(message, &AmqpReceiver::default(), NOW, new_id);
            got.map_err(dropped).ok().map(|got| got.value)
        }
        Received::Amqp091(message) => Some(rules.amqp091_to_envelope(message, NOW, new_id).value),
        Received::Asb(message) => {
            Some(rules.asb_to_envelope(message, &AsbReceiver::default(), NOW, new_id).value)
        }
        Received::Envelope(envelope) => Some(envelope.with_rules(rules)),
    }
}

/// Checks that the error is not temporary: the result of a pure mapping never changes.
fn fails(error: &MapError) {
    show_error(error);
    assert!(!error.code().retry(), "{error}");
}

/// Checks that the name is not private, in any case.
fn public(name: &str) {
    assert!(!names::is_internal_only(name), "{name} is private");
}

fn sends_sqs(envelope: &Envelope, sender: &SqsSender) {
    let sent = match envelope_to_sqs(envelope, sender) {
        Ok(sent) => sent.value,
        Err(error) => return fails(&error),
    };
    assert_eq!(sent.body.as_bytes(), &*envelope.payload);
    assert!(sent.attributes.len() <= bridge_codec::sqs::MAX_ATTRIBUTES);
    sent.attributes.iter().for_each(|(name, _)| public(name));
    let request = send_message(&sent, &SqsDestination::default());
    let value: Value = serde_json::from_str(&request).expect("JSON");
    assert_eq!(value["MessageBody"], sent.body);
    assert_eq!(value["MessageDeduplicationId"].is_string(), sender.fifo);
    assert!(sent.size() <= bridge_codec::sqs::MAX_MESSAGE_BYTES);
    for (name, attribute) in &sent.attributes {
        let shown = &value["MessageAttributes"][name];
        assert_eq!(shown["DataType"], attribute.data_type);
        assert_eq!(shown.get("StringValue").and_then(Value::as_str), attribute.as_text());
    }
    assert_eq!(attributes_md5(&sent.attributes).len(), 32);
}

fn sends_mqtt(envelope: &Envelope) {
    let old =
        MqttSender { protocol: MqttProtocol::V311, default_topic: Some("t".into()), ..MqttSender::default() };
    let sent = envelope_to_mqtt(envelope, &old, NOW).map(|sent| sent.value);
    assert!(sent.iter().all(|sent| sent.user_properties.is_empty()), "MQTT 3.1.1 has no properties");
    same_payload(sent.map(|sent| sent.payload), envelope);
    for qos in 0..=2 {
        let sender = MqttSender { default_topic: Some("t".into()), qos, ..MqttSender::default() };
        let sent = match envelope_to_mqtt(envelope, &sender, NOW) {
            Ok(sent) => sent.value,
            Err(error) => return fails(&error),
        };
        assert_eq!(sent.payload, envelope.payload);
        sent.user_properties.iter().filter_map(|(key, _)| key.as_str()).for_each(public);
        let len = mqtt::packet_len(&sent);
        let packet = MqttPacket { packet_id: NonZeroU16::new(u16::from(qos)), ..sent.into() };
        match packet.encode() {
            Ok(bytes) => {
                assert_eq!(bytes.len(), len);
                match MqttPacket::decode(&bytes.into()) {
                    Ok(read) => assert_eq!(read, packet),
                    // Senders allow more properties than receivers accept.
                    Err(error) => assert!(matches!(error, MqttPacketError::Poison { .. }), "{error}"),
                }
            }
            Err(error) => panic!("{error}"),
        }
    }
}

fn sends_amqp(envelope: &Envelope) {
    let sent = match envelope_to_amqp(envelope, &AmqpSender::default(), NOW) {
        Ok(sent) => sent.value,
        Err(error) => return fails(&error),
    };
    assert_eq!(sent.body, Some(AmqpBody::Data(vec![envelope.payload.clone()])));
    sent.application_properties.iter().flatten().for_each(|(name, _)| public(name));
    reads_back(&AmqpSections::from(sent).encode().expect("what is sent can be written").into());
}

fn sends_amqp091(envelope: &Envelope) {
    let sender = Amqp091Sender { routing_key: Some("key".into()), ..Amqp091Sender::default() };
    let sent = envelope_to_amqp091(envelope, &sender, NOW).map(|sent| sent.value);
    sent.iter().flat_map(|sent| &sent.headers).for_each(|(name, _)| public(name));
    same_payload(sent.map(|sent| sent.body), envelope);
}

fn sends_asb(envelope: &Envelope) {
    let sent = envelope_to_asb(envelope, &AsbSender::default(), NOW).map(|sent| sent.value);
    sent.iter().flat_map(|sent| &sent.application_properties).for_each(|(name, _)| public(name));
    same_payload(sent.map(|sent| sent.body), envelope);
}

fn sends_fila(envelope: &Envelope) {
    let sender = FilaSender { default_queue: Some("queue".into()), ..FilaSender::default() };
    let Mapped { value: sent, report } = match envelope_to_fila(envelope, &sender) {
        Ok(sent) => sent,
        Err(error) => return fails(&error),
    };
    let delivery = sent.with_view(|EnqueueMessage { queue, headers, payload, .. }| {
        DeliveredMessage { queue, headers, payload, ..DeliveredMessage::default() }.into()
    });
    comes_back(fila_to_envelope(delivery).value, envelope, &report);
}

fn sends_bmq(envelope: &Envelope) {
    let sender = BmqSender { default_queue: Some("bmq://d/q".into()), ..BmqSender::default() };
    let Mapped { value: sent, report } = match envelope_to_bmq(envelope, &sender) {
        Ok(sent) => sent,
        Err(error) => return fails(&error),
    };
    let mut event = PutBuilder::new(Vec::new());
    let properties = sent.new_properties();
    let put = NewPut { properties: properties[..].into(), payload: &sent.payload, ..NewPut::default() };
    event.push(&put).expect("what is sent can be written");
    let message = PutMessage::decode(&event.bytes()[8..]).expect("what is written can be read");
    let mut inflater = Inflater::new();
    let contents = message.contents(&mut inflater, usize::MAX).expect("what is written can be read");
    let received = BmqMessage::received(message.guid(), contents.properties, contents.payload);
    comes_back(bmq_to_envelope(received, NOW, new_id).value, envelope, &report);
}

fn sends_mx(envelope: &Envelope) {
    let sender = MxSender { exchange: "exchange".into(), ..MxSender::default() };
    let Mapped { value: sent, report } = match envelope_to_mx(envelope, &sender) {
        Ok(sent) => sent,
        Err(error) => return fails(&error),
    };
    let publish = Object::new(sent.as_raw().as_str()).expect("a JSON object");
    let [body, headers] = ["message", "headers"].map(|name| publish.get(name).expect("a member").as_str());
    let delivered = format!(r#"{{"body":{body},"headers":{headers}}}"#);
    comes_back(
        mx_to_envelope(Object::new(&delivered).expect("a JSON object"), NOW, new_id).value,
        envelope,
        &report,
    );
}

/// Checks a message that has passed through a broker of one of our protocols. Only the report excuses a loss.
fn comes_back(received: Envelope, sent: &Envelope, report: &Report) {
    let is_reported = |name: &str| report.lost().iter().any(|lost| lost.name == name);
    let text = report.to_string();
    assert!(report.lost().iter().all(|lost| text.contains(lost.why.name())), "{text} hides a loss");
    assert_eq!(received.payload, sent.payload);
    assert!(received.id() == sent.id() || is_reported("gobridge.message-id"), "{report}");
    assert!(received.subject() == sent.subject() || is_reported("gobridge.subject"), "{report}");
}

fn same_payload(sent: Result<Payload, MapError>, envelope: &Envelope) {
    match sent {
        Ok(payload) => assert_eq!(payload, envelope.payload),
        Err(error) => fails(&error),
    }
}

/// Checks that decoding any bytes returns sections or an error, within the memory limit. Decoded sections
/// must survive writing and reading.
///
/// # Panics
/// Panics if a check fails.
pub fn bridge_amqp_sections(data: &[u8]) {
    let bytes = Bytes::copy_from_slice(data);
    let read = alloc_count::at_most("reading sections", bound(data.len()), || {
        AmqpSections::decode(&bytes, &Limits::default())
    });
    match read {
        Ok(sections) => {
            show(&sections);
            let again = sections.encode().expect("what is read can be written");
            reads_back(&again.into());
            if let Ok(got) = amqp_to_envelope(sections.into(), &AmqpReceiver::default(), NOW, new_id) {
                sends_amqp(&got.value);
            }
        }
        Err(error) => {
            show_error(&error);
            assert!(error.offset() <= data.len(), "{error}");
        }
    }
    keeps_max_items(&bytes);
    // Also check a message that is generated from the bytes.
    if let Ok(Received::Amqp(message)) = generate::received(&mut Unstructured::new(data)) {
        built(message);
    }
}

/// Checks that `max_items` bounds the number of values inside the sections, however long the input is.
fn keeps_max_items(bytes: &Bytes) {
    const MAX_ITEMS: usize = 8;
    let Ok(sections) = AmqpSections::decode(bytes, &Limits::new().with_max_items(MAX_ITEMS)) else { return };
    let mut values = match sections.message.body {
        Some(AmqpBody::Value(value)) => vec![value],
        Some(AmqpBody::Sequence(lists)) => lists.concat(),
        _ => Vec::new(),
    };
    values.extend(sections.message.application_properties.into_iter().flatten().map(|(_, value)| value));
    let annotations = [sections.delivery_annotations, sections.message_annotations, sections.footer];
    values.extend(annotations.into_iter().flatten().map(AmqpValue::Map));
    let mut count = 0;
    while let Some(value) = values.pop() {
        count += 1;
        match value {
            AmqpValue::Described(pair) => values.extend([pair.0, pair.1]),
            AmqpValue::List(items) => values.extend(items),
            AmqpValue::Map(pairs) => values.extend(pairs.into_iter().flat_map(<[_; 2]>::from)),
            AmqpValue::Array(array) => values.extend([array.descriptors, array.items].concat()),
            _ => {}
        }
    }
    // Four sections are values themselves, and each descriptor adds two values.
    assert!(count <= 4 + MAX_ITEMS + 2 * (MAX_ITEMS + MAX_DEPTH), "{count} values");
}

/// Checks that written bytes decode, and encode to the same bytes. Values are not compared, as NaN is not
/// equal to itself.
fn reads_back(bytes: &Bytes) {
    let read = AmqpSections::decode(bytes, &Limits::default()).expect("what is written can be read");
    assert_eq!(read.encode().expect("what is read can be written"), **bytes);
}

fn built(message: AmqpMessage) {
    let mut out = vec![7];
    match AmqpSections::from(message).encode_to(&mut out) {
        Ok(()) => reads_back(&out.split_off(1).into()),
        Err(error) => {
            show_error(&error);
            assert_eq!(out, [7], "the output is as it was");
        }
    }
}

/// Checks that decoding any bytes returns a packet or an error, within the memory limit. A packet must
/// survive writing and reading. The first byte is also read as a reason code.
///
/// # Panics
/// Panics if a check fails.
pub fn bridge_mqtt_publish(data: &[u8]) {
    if let [reason @ 0x80..=0xFF, ..] = *data {
        assert!(
            mqtt::publish_reason(reason).is_err() && mqtt::subscribe_reason(reason).is_err(),
            "an error passes"
        );
    }
    let bytes = Bytes::copy_from_slice(data);
    let read = alloc_count::at_most("reading a packet", bound(data.len()), || MqttPacket::decode(&bytes));
    match read {
        Ok(mut packet) => {
            show(&packet);
            let got = mqtt_to_envelope(packet.publish.clone(), &MqttReceiver::default(), NOW, new_id);
            sends_mqtt(&got.expect("the default has no limits").value);
            // Brokers pass such a topic on, so we read it. But MQTT forbids sending it, so writing must fail for that reason.
            let topic = packet.publish.response_topic.as_deref();
            if topic.is_some_and(|topic| topic.is_empty() || topic.contains(['+', '#'])) {
                let error = packet.encode().expect_err("a forbidden Response Topic is written");
                assert_eq!((error.code(), error.part()), (Code::InvalidTopic, "Response Topic"));
                packet.publish.response_topic = None;
            }
            let again: Bytes = packet.encode().expect("what is read can be written").into();
            assert!(again.len() <= data.len(), "the shortest form is no longer");
            assert_eq!(MqttPacket::decode(&again).as_ref(), Ok(&packet));
        }
        Err(error) => {
            show_error(&error);
            if let MqttPacketError::Malformed { offset, .. } = error {
                assert!(offset <= data.len(), "{error}");
            }
        }
    }
}
