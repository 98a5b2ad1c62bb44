//! If a sender returns a message, the broker accepts it. The brokers' rules are written here a second time, without
//! the crate's constants.

use super::{NOW, awkward_envelope as envelope};
use bridge_codec::*;
use codec_testkit::awkward::text;
use proptest::prelude::*;

fn is_mqtt_text(text: &str) -> bool {
    let is_non_character = |code: u32| (0xFDD0..=0xFDEF).contains(&code) || code % 0x1_0000 > 0xFFFD;
    text.len() <= 65_535 && !text.chars().any(|c| c.is_control() || is_non_character(c.into()))
}

fn is_simple(value: &AmqpValue) -> bool {
    !matches!(value, AmqpValue::List(_) | AmqpValue::Map(_) | AmqpValue::Array(_))
}

/// Checks a named value of an AMQP 0.9.1 table, and returns the length of its texts.
fn check_field(name: &str, value: &AmqpValue) -> usize {
    assert!(name.len() <= 255);
    assert!(!matches!(value, AmqpValue::Timestamp(time) if time.as_millis() < 0));
    let entry = |(name, value): &(AmqpValue, AmqpValue)| match name {
        AmqpValue::String(name) => check_field(name, value),
        other => panic!("{other:?} as a name"),
    };
    name.len()
        + match value {
            AmqpValue::String(text) => text.len(),
            AmqpValue::List(items) => items.iter().map(|item| check_field("", item)).sum(),
            AmqpValue::Map(entries) => entries.iter().map(entry).sum(),
            _ => 0,
        }
}

/// Returns the message. A refusal checks nothing, so it does not count as a case.
fn accepted<T>(result: Result<Mapped<T>, impl ToString>) -> Result<T, TestCaseError> {
    result.map(|mapped| mapped.value).map_err(|error| TestCaseError::reject(error.to_string()))
}

/// Fails a law unless its sender accepts at least a third of the messages.
fn config() -> ProptestConfig {
    let config = ProptestConfig::default();
    ProptestConfig { max_global_rejects: 2 * config.cases, ..config }
}

proptest! {
    #![proptest_config(config())]

    #[test]
    fn by_sqs(made in envelope(), fifo: bool) {
        let sender = SqsSender { fifo, message_group_id: Some("g".into()), ..SqsSender::default() };
        let sent = accepted(envelope_to_sqs(&made, &sender))?;
        assert_eq!(sent.message_deduplication_id.is_some(), fifo);
        for id in sent.message_deduplication_id.into_iter().chain([sent.message_group_id.unwrap()]) {
            assert!((1..=128).contains(&id.len()) && id.chars().all(|c| ('!'..='~').contains(&c)));
        }
        assert!(!sent.body.is_empty() && sent.attributes.len() <= 10);
        for (name, attribute) in &sent.attributes {
            let text = attribute.as_text().unwrap_or_default();
            assert!(name.len() <= 256 && !attribute.value.is_empty() && !text.contains(['\0', '\u{FFFF}']));
            assert!(attribute.data_type != "Number" || text.parse::<f64>().unwrap().abs() <= 1e126);
        }
    }

    #[test]
    fn by_mqtt(made in envelope(), topic in text()) {
        let sender = MqttSender { address: Some(topic), ..MqttSender::default() };
        let sent = accepted(envelope_to_mqtt(&made, &sender, NOW))?;
        for topic in sent.response_topic.iter().chain([&sent.topic]) {
            assert!(is_mqtt_text(topic) && !topic.is_empty() && !topic.contains(['+', '#']));
        }
        let user = sent.user_properties.iter().flat_map(|(key, value)| [key, value]);
        assert!(user.map(|text| text.as_str().unwrap()).chain(sent.content_type.as_deref()).all(is_mqtt_text));
    }

    #[test]
    fn by_amqp(made in envelope()) {
        let result = envelope_to_amqp(&made, &AmqpSender::default(), NOW);
        // Only long ids and keys are refused.
        let ids = names::LIFTED.into_iter().chain(["amqp10.message-id", "amqp10.correlation-id"]);
        let ids = ids.filter_map(|name| made.headers.text(name)).chain([made.id().as_str()]);
        assert!(result.is_ok() || ids.map(str::len).sum::<usize>() > 128_000);
        let sent = accepted(result)?;
        assert!(sent.application_properties.iter().flatten().all(|(_, value)| is_simple(value)));
        assert!(sent.properties.unwrap().content_type.is_none_or(|symbol| symbol.is_ascii()));
    }

    #[test]
    fn by_rabbitmq(made in envelope(), key in text(), exchange in text()) {
        let sender = Amqp091Sender { address: Some(key), exchange, ..Amqp091Sender::default() };
        let sent = accepted(envelope_to_amqp091(&made, &sender, NOW))?;
        assert!(made.expires_at.is_none() || sent.expiration.is_some());
        assert!(sent.expiration.is_none_or(|text| text.parse::<u64>().unwrap() <= 315_360_000_000));
        let texts = [Some(sent.exchange), Some(sent.routing_key), sent.message_id, sent.reply_to, sent.kind];
        assert!(texts.iter().flatten().all(|text| text.len() <= 255));
        assert!(sent.headers.iter().map(|(name, value)| check_field(name, value)).sum::<usize>() < 131_064);
        for (name, value) in &sent.headers {
            assert!(!matches!(&**name, "CC" | "BCC") || matches!(value, AmqpValue::List(_)));
        }
    }

    #[test]
    fn by_service_bus(made in envelope(), session_id in proptest::option::of(text())) {
        let sender = AsbSender { session_id, ..AsbSender::default() };
        let sent = accepted(envelope_to_asb(&made, &sender, NOW))?;
        assert!(sent.application_properties.iter().all(|(_, value)| !matches!(value, AmqpValue::Binary(_))));
        let ids = [&sent.message_id, &sent.session_id, &sent.partition_key];
        assert!(ids.into_iter().flatten().all(|id| id.chars().count() <= 128));
        assert!(sent.session_id.zip(sent.partition_key).is_none_or(|(session, key)| session == key));
        let mut lengths: Vec<_> = [sent.subject, sent.to].iter().flatten().map(String::len).collect();
        for (name, value) in &sent.application_properties {
            assert!(is_simple(value));
            lengths.push(name.len() + if let AmqpValue::String(text) = value { text.len() } else { 0 });
        }
        assert!(lengths.iter().all(|len| *len <= 32_768) && lengths.iter().sum::<usize>() <= 65_536);
    }

    #[test]
    fn by_fila(made in envelope(), queue in text()) {
        let sender = FilaSender { address: Some(queue), default_queue: None };
        let sent = accepted(envelope_to_fila(&made, &sender))?;
        let texts = sent.headers.iter().flat_map(|(name, text)| [name, text]);
        assert!(texts.chain([&sent.queue]).all(|text| text.len() <= 65_535));
        let sent = accepted(envelope_to_fila(&made.with_rules(Rules::default()), &sender))?;
        assert_eq!((sent.fairness_key, sent.weight, sent.delay_ms, sent.idempotency_key), (None, None, None, None));
    }

    #[cfg(feature = "bmq")]
    #[test]
    fn by_blazingmq(made in envelope()) {
        use bmq_codec::{EventBuilder, NewPut, Put};
        let sender = BmqSender { address: Some("bmq://d/q".into()), default_queue: None };
        let sent = accepted(envelope_to_bmq(&made, &sender))?;
        assert!(!sent.payload.is_empty());
        let put = NewPut { properties: &sent.new_properties(), payload: &sent.payload, ..NewPut::default() };
        EventBuilder::<_, Put>::new(Vec::new()).push(&put).unwrap();
    }

    #[test]
    fn by_messagex(made in envelope(), key in text(), exchange in text()) {
        let sender = MxSender { address: Some(key), exchange, routing_key: None };
        let sent = accepted(envelope_to_mx(&made, &sender))?;
        let member = |name| sent.as_object().unwrap().get(name).unwrap();
        for name in ["exchangeName", "routingKey"] {
            let text = member(name).as_text().unwrap().to_cow();
            assert!(text.encode_utf16().count() <= 255 && !text.contains('\0'));
        }
        assert!(!member("headers").as_str().contains("\\u0000") && sent.as_raw().as_str().len() < 1 << 20);
    }
}
