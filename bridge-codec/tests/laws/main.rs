//! Property tests: rules that hold for every message and every mapping.
#![allow(
    clippy::arithmetic_side_effects,
    clippy::indexing_slicing,
    clippy::panic,
    clippy::unwrap_used,
    reason = "tests"
)]

mod accepted;
mod preserved;
mod reported;
#[cfg(all(feature = "amqp", feature = "mqtt"))]
mod unchanged;

use bridge_codec::{
    Amqp091Sender, AmqpBody, AmqpId, AmqpSender, AmqpValue, AsbReceiver, AsbSender, Code, DeliveryMode,
    Envelope, FilaSender, HeaderValue, Headers, Identity, MqttReceiver, MqttSender, Rules, SqsSender,
    SqsValue, Timestamp, amqp_to_envelope, amqp091_to_envelope, asb_to_envelope, envelope_to_amqp,
    envelope_to_amqp091, envelope_to_asb, envelope_to_fila, envelope_to_mqtt, envelope_to_sqs, mqtt,
    mqtt_to_envelope, names, sqs, sqs_to_envelope,
};
use codec_testkit::awkward::{NOW, generated};
use codec_testkit::generate::bridge as generate;
use proptest::prelude::*;

fn new_id() -> Identity {
    Identity::new("fresh").unwrap()
}

/// Returns envelopes whose identity all brokers accept. The other modules try the limits.
fn envelope() -> impl Strategy<Value = Envelope> {
    let is_plain = |made: &Envelope| made.id().len() <= 128 && mqtt::is_safe(made.id());
    generated(generate::envelope).prop_filter("an awkward identity", is_plain)
}

fn rules() -> impl Strategy<Value = Rules> {
    prop_oneof![Just(Rules::Preserve), Just(Rules::Gobridge)]
}

/// Returns envelopes at and beyond the limits of brokers, with either rules.
fn awkward_envelope() -> impl Strategy<Value = Envelope> {
    (codec_testkit::awkward::envelope(), rules()).prop_map(|(made, rules)| made.with_rules(rules))
}

/// Returns the names of headers that are in `after` but not in `before`.
fn new_names(before: &Headers, after: &Headers) -> Vec<String> {
    after.iter().map(|(name, _)| name).filter(|name| before.get(name).is_none()).map(String::from).collect()
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(200))]

    #[test]
    fn sqs_messages_stay_within_the_limits(made in envelope(), max in 1_usize..3000, fill in 0_usize..30) {
        let mut made = made;
        for number in 0..fill {
            made.headers.insert(format!("h{number}"), "value");
        }
        let sender = SqsSender { max_message_bytes: max, ..SqsSender::default() };
        match envelope_to_sqs(&made, &sender) {
            Err(error) => prop_assert_eq!(error.code(), Code::InvalidPayload),
            Ok(sent) => {
                let message = sent.value;
                prop_assert_eq!(message.body.as_bytes(), &*made.payload);
                prop_assert!(message.body.chars().all(sqs::is_allowed));
                prop_assert!(message.attributes.len() <= sqs::MAX_ATTRIBUTES);
                let mut size = message.body.len();
                for (name, attribute) in &message.attributes {
                    prop_assert!(sqs::is_attribute_name(name) && !attribute.value.is_empty());
                    prop_assert!(attribute.as_text().is_none_or(|text| text.chars().all(sqs::is_allowed)));
                    prop_assert!(!names::is_internal_only(name) && !name.starts_with("sqs."));
                    size += name.len() + attribute.data_type.len() + attribute.value.len();
                    // No header is made up.
                    if name != "Subject" {
                        prop_assert!(made.headers.get(name).is_some());
                    }
                }
                let unavoidable = made.payload.len() + made.subject().map_or(0, |subject| 13 + subject.len());
                prop_assert!(size <= max.max(unavoidable));
                // Every header is either sent or in the report.
                let skipped = usize::from(message.attribute("Subject").is_none() && made.subject().is_some());
                let subject = usize::from(message.attribute("Subject").is_some() && made.subject().is_some());
                let expiry = usize::from(made.expires_at.is_some());
                prop_assert_eq!(
                    made.headers.len() + skipped + expiry, message.attributes.len() - subject + sent.report.lost().len()
                );
            }
        }
    }

    #[test]
    fn mqtt_publishes_stay_within_the_limits(made in envelope(), rules in rules(), max in 20_usize..2000) {
        let made = made.with_rules(rules);
        let sender = MqttSender {
            default_topic: Some("t".into()), max_packet_size: Some(max), ..MqttSender::default()
        };
        match envelope_to_mqtt(&made, &sender, NOW) {
            Err(error) => prop_assert!(matches!(error.code(), Code::PayloadTooLarge | Code::InvalidPayload)),
            Ok(sent) => {
                let publish = sent.value;
                prop_assert_eq!(&publish.payload, &made.payload);
                prop_assert!(mqtt::packet_len(&publish) <= max);
                prop_assert_eq!(publish.message_expiry_interval.is_some(), made.expires_at.is_some());
                prop_assert!(publish.message_expiry_interval != Some(0));
                prop_assert_eq!(publish.user_properties[0].0.as_str(), Some("mqtt.message-id"));
                prop_assert_eq!(publish.user_properties[0].1.as_str(), Some(&**made.id()));
                for (key, value) in &publish.user_properties[1..] {
                    let (key, value) = (key.as_str().unwrap(), value.as_str().unwrap());
                    let known = if key == "gobridge.subject" { made.subject() } else { made.headers.text(key) };
                    let became_text = rules == Rules::Preserve && known.is_none() && made.headers.get(key).is_some();
                    prop_assert!(known == Some(value) || became_text);
                    prop_assert!(!names::is_internal_only(key));
                }
            }
        }
    }

    #[test]
    fn amqp_sends_every_message(made in envelope()) {
        let sent = envelope_to_amqp(&made, &AmqpSender::default(), NOW).unwrap();
        prop_assert_eq!(sent.value.body, Some(AmqpBody::Data(vec![made.payload.clone()])));
        let properties = sent.value.properties.unwrap();
        prop_assert_eq!(properties.subject.as_deref(), made.subject());
        for (name, _) in sent.value.application_properties.unwrap_or_default() {
            prop_assert!(made.headers.get(&name).is_some());
            prop_assert!(!names::is_internal_only(&name) && !name.starts_with("amqp10."));
        }
    }

    #[test]
    fn amqp091_and_service_bus_send_payload_and_public_headers(made in envelope()) {
        prop_assume!(made.headers.text("asb.session-id").is_none_or(|id| id.len() <= 128));
        let sender = Amqp091Sender { routing_key: Some("k".into()), ..Amqp091Sender::default() };
        let amqp091 = envelope_to_amqp091(&made, &sender, NOW).unwrap().value;
        let asb = envelope_to_asb(&made, &AsbSender::default(), NOW).unwrap().value;
        prop_assert_eq!((&amqp091.body, &asb.body), (&made.payload, &made.payload));
        prop_assert_eq!(asb.message_id.as_deref(), Some(made.id().as_str()));
        for (name, _) in amqp091.headers.iter().chain(&asb.application_properties) {
            prop_assert!(made.headers.get(name).is_some() || name == "gobridge.subject");
            prop_assert!(!names::is_internal_only(name));
        }
        // The sent message can be received, with the same subject.
        let back = amqp091_to_envelope(amqp091, NOW, new_id).value;
        prop_assert!(made.subject().is_none() || back.subject() == made.subject());
        let back = asb_to_envelope(asb, &AsbReceiver::default(), NOW, new_id).value;
        prop_assert_eq!((back.subject(), back.id()), (made.subject(), made.id()));
    }

    #[test]
    fn a_route_changes_only_its_own_headers(made in envelope(), route in generated(generate::route)) {
        match route.carry(made.clone(), NOW, new_id) {
            Err(error) => {
                let expected = if made.is_expired(NOW) { Code::MessageExpired } else { Code::InvalidPayload };
                prop_assert_eq!(error.code(), expected);
            }
            Ok(carried) => {
                let after = carried.envelope;
                prop_assert_eq!(after.id(), made.id());
                prop_assert_eq!(after.subject(), made.subject());
                prop_assert_eq!(&after.payload, &made.payload);
                prop_assert_eq!((after.created_at, after.expires_at), (made.created_at, made.expires_at));
                let own = [names::CORRELATION_ID, names::ROUTE_ID, names::SOURCE_ID];
                prop_assert!(new_names(&made.headers, &after.headers).iter().all(|name| own.contains(&name.as_str())));
                prop_assert!(own.iter().all(|name| after.headers.get(name).is_some()));
                for (name, value) in after.headers.iter() {
                    let private = names::is_internal_only(name);
                    let stays = [names::ROUTE_ID, names::SOURCE_ID, names::GENERATED_ID].contains(&name);
                    prop_assert!(!private || stays, "{}", name);
                    if route.delivery_mode == DeliveryMode::DirectHold && !names::is_reserved(name) {
                        prop_assert_eq!(format!("{value:?}"), format!("{:?}", made.headers.get(name).unwrap()));
                    }
                }
                // A second pass changes nothing.
                let again = route.carry(after.clone(), NOW, new_id).unwrap().envelope;
                prop_assert_eq!(format!("{again:?}"), format!("{after:?}"));
            }
        }
    }

    #[test]
    fn with_the_rules_of_gobridge_mqtt_arrives_with_an_identity_and_safe_headers(made in generated(generate::publish)) {
        let got = Rules::Gobridge.mqtt_to_envelope(made.clone(), &MqttReceiver::default(), NOW, new_id);
        prop_assert_eq!(got.is_err(), made.user_properties.len() > 128);
        let Ok(got) = got.map(|got| got.value) else { return Ok(()) };
        prop_assert_eq!(&got.payload, &made.payload);
        prop_assert!(!got.id().is_empty());
        prop_assert_eq!(got.expires_at.is_some(), made.message_expiry_interval.is_some());
        let lifted = [
            names::CORRELATION_ID, names::CORRELATION_DATA, names::CONTENT_TYPE, names::GENERATED_ID,
        ];
        for (name, value) in got.headers.iter() {
            prop_assert!(!names::is_reserved(name) || lifted.contains(&name), "{}", name);
            if let (Some(text), true) = (value.as_text(), name != "mqtt.topic") {
                prop_assert!(mqtt::is_safe(text) && text.len() <= 342, "{}", name);
            }
        }
        // Text headers without a special meaning are sent unchanged.
        let sender = MqttSender { default_topic: Some("t".into()), ..MqttSender::default() };
        let again = envelope_to_mqtt(&got, &sender, NOW).unwrap().value;
        for (key, value) in &again.user_properties[1..] {
            prop_assert!(made.user_properties.contains(&(key.clone(), value.clone())));
        }
        // A second round trip over MQTT changes nothing.
        let back = Rules::Gobridge.mqtt_to_envelope(again.clone(), &MqttReceiver::default(), NOW, new_id);
        let back = back.unwrap().value;
        prop_assert_eq!(back.id(), got.id());
        prop_assert_eq!(back.subject(), got.subject());
        let twice = envelope_to_mqtt(&back, &sender, NOW).unwrap().value;
        prop_assert_eq!(twice.user_properties, again.user_properties);
        prop_assert_eq!(twice.payload, again.payload);
    }

    #[test]
    fn sqs_arrives_with_its_identity_and_body(made in generated(generate::sqs)) {
        let got = sqs_to_envelope(made.clone(), &Default::default(), NOW, new_id).value;
        prop_assert_eq!(&*got.payload, made.body.as_bytes());
        let own = made.message_id.filter(|id| !id.is_empty()).unwrap_or_else(|| "fresh".into());
        prop_assert_eq!(&**got.id(), own.as_str());
        for (name, value) in got.headers.iter() {
            let lifted = names::LIFTED.contains(&name) || name == names::GENERATED_ID;
            prop_assert!(!names::is_reserved(name) || lifted);
            let sent = made.attributes.iter().any(|(known, attribute)| known == name && match &attribute.value {
                SqsValue::Text(text) => *value == HeaderValue::Text(text.clone()),
                SqsValue::Binary(bytes) => *value == HeaderValue::Bytes(bytes.clone()),
            });
            prop_assert!(sent || lifted || name.starts_with("sqs."), "{} was made up", name);
        }
    }

    #[test]
    fn amqp_messages_keep_what_the_tables_promise(made in generated(generate::amqp)) {
        let payload = match &made.body {
            None | Some(AmqpBody::Value(AmqpValue::Null)) => Some(Vec::new()),
            Some(AmqpBody::Data(sections)) => Some(sections.iter().flat_map(|section| section.to_vec()).collect()),
            Some(AmqpBody::Value(AmqpValue::Binary(bytes))) => Some(bytes.to_vec()),
            Some(AmqpBody::Value(AmqpValue::String(text) | AmqpValue::Symbol(text))) => Some(text.clone().into()),
            Some(_) => None,
        };
        let got = amqp_to_envelope(made.clone(), &Default::default(), NOW, new_id).ok().map(|got| got.value);
        prop_assert_eq!(got.as_ref().map(|got| got.payload.to_vec()), payload);
        let Some(got) = got else { return Ok(()) };
        let before = made.properties.unwrap_or_default();
        let sent = envelope_to_amqp(&got, &AmqpSender::default(), NOW).unwrap().value;
        let after = sent.properties.unwrap();
        let subject = before.subject.filter(|subject| !subject.is_empty());
        prop_assert_eq!(after.subject, subject);
        // Symbols are ASCII. Other text that a peer sent as a symbol is left out, as is one that RabbitMQ cannot convert.
        let content_type = before.content_type.filter(|text| text.is_ascii() && text.len() <= 255 && !text.contains('\0'));
        prop_assert_eq!((&after.to, &after.content_type), (&before.to, &content_type));
        prop_assert_eq!(after.group_sequence, before.group_sequence);
        prop_assert_eq!(after.creation_time, before.creation_time.or(Some(NOW)));
        // 0 means no expiry.
        if before.absolute_expiry_time.is_some_and(|time| time.as_millis() != 0) {
            prop_assert_eq!(after.absolute_expiry_time, before.absolute_expiry_time);
        }
        if got.headers.get(names::GENERATED_ID).is_some() {
            prop_assert_eq!(after.message_id, Some(AmqpId::String(got.id().as_str().into())));
        } else {
            prop_assert_eq!(after.message_id, before.message_id);
        }
    }

    /// Sends a message of any transport through any route to any other transport. The payload arrives
    /// unchanged or not at all.
    #[test]
    fn payloads_never_change(
        sqs in generated(generate::sqs), publish in generated(generate::publish), amqp in generated(generate::amqp),
        route in generated(generate::route), from in 0..3, to in 0..3,
    ) {
        let received = match from {
            0 => Ok(sqs_to_envelope(sqs, &Default::default(), NOW, new_id)),
            1 => mqtt_to_envelope(publish, &Default::default(), NOW, new_id),
            _ => amqp_to_envelope(amqp, &Default::default(), NOW, new_id),
        };
        let Ok(received) = received else { return Ok(()) };
        let payload = received.value.payload.clone();
        let Ok(carried) = route.carry(received.value, NOW, new_id) else { return Ok(()) };
        let arrived = match to {
            0 => envelope_to_sqs(&carried.envelope, &SqsSender::default()).map(|sent| sent.value.body.into()),
            1 => {
                let sender = MqttSender { default_topic: Some("t".into()), ..MqttSender::default() };
                envelope_to_mqtt(&carried.envelope, &sender, NOW).map(|sent| sent.value.payload)
            }
            _ => envelope_to_amqp(&carried.envelope, &AmqpSender::default(), NOW).map(|sent| match sent.value.body {
                Some(AmqpBody::Data(mut sections)) => sections.remove(0),
                other => panic!("{other:?}"),
            }),
        };
        match arrived {
            Ok(arrived) => prop_assert_eq!(arrived, payload),
            Err(error) => prop_assert!(!error.code().retry()),
        }
    }

    #[test]
    fn times_read_back_from_their_text(millis in -62_167_219_200_000_i64..253_402_300_800_000) {
        let time = Timestamp::from_millis(millis);
        prop_assert_eq!(Timestamp::from_rfc3339(&time.to_string()), Some(time));
        prop_assert_eq!(Timestamp::from_rfc3339(&format!("{time:.3}")), Some(time));
    }

    #[test]
    fn floats_read_back_from_their_text(number in any::<f64>()) {
        let mut made = Envelope::new(new_id(), "p", NOW);
        made.headers.insert("f", number);
        let sender = FilaSender { address: Some("q".into()), default_queue: None };
        let (_, text) = envelope_to_fila(&made, &sender).unwrap().value.headers.remove(1);
        let read: f64 = text.parse().unwrap();
        prop_assert!(read == number || (read.is_nan() && number.is_nan()), "{} is not {}", text, number);
    }
}
