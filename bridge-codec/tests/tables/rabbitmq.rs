//! Values that RabbitMQ accepts, but cannot convert. The step `peers` gives the cases to the real broker.

use bridge_codec::*;
use codec_testkit::unconvertible::{self, Case, RIGHT_IDS, WRONG_IDS};

use super::{NOW, bytes, envelope, long_text, lost, new_id, text};

fn to_amqp091(made: &Envelope) -> Result<Mapped<Amqp091Message>, MapError> {
    envelope_to_amqp091(made, &Amqp091Sender { address: Some("k".into()), ..Amqp091Sender::default() }, NOW)
}

fn to_amqp(made: &Envelope) -> Result<Mapped<AmqpMessage>, MapError> {
    envelope_to_amqp(made, &AmqpSender::default(), NOW)
}

fn to_mqtt(made: &Envelope) -> Result<Mapped<MqttPublish>, MapError> {
    envelope_to_mqtt(made, &MqttSender { address: Some("t".into()), ..MqttSender::default() }, NOW)
}

/// Returns true if a sender sends the header of a case. Checks that it is reported otherwise.
fn is_sent<M: PartialEq>(
    case: &Case,
    rules: Rules,
    send: fn(&Envelope) -> Result<Mapped<M>, MapError>,
) -> bool {
    let mut made = case.envelope.clone().with_rules(rules);
    let sent = send(&made).unwrap();
    made.headers.remove(case.name);
    let is_sent = sent.value != send(&made).unwrap().value;
    let reported: Vec<_> = sent.report.lost().iter().map(|lost| lost.name.as_str()).collect();
    assert_eq!(reported, if is_sent { vec![] } else { vec![case.name] }, "{case:?}");
    is_sent
}

#[test]
fn only_the_harmed_sender_leaves_out_a_wrong_value() {
    for case in unconvertible::for_amqp() {
        assert_eq!(is_sent(&case, Rules::Preserve, to_amqp), case.is_right, "{case:?}");
        assert!(is_sent(&case, Rules::Preserve, to_amqp091), "{case:?}");
        assert!(is_sent(&case, Rules::Gobridge, to_amqp), "{case:?}");
    }
    for case in unconvertible::for_amqp091() {
        assert_eq!(is_sent(&case, Rules::Preserve, to_amqp091), case.is_right, "{case:?}");
        assert!(is_sent(&case, Rules::Gobridge, to_amqp091), "{case:?}");
        let value = case.envelope.headers.get(case.name);
        let is_nested = matches!(value, Some(HeaderValue::List(_) | HeaderValue::Map(_)));
        assert_eq!(is_sent(&case, Rules::Preserve, to_amqp), !is_nested, "{case:?}");
    }
}

#[test]
fn the_amqp_sender_leaves_out_what_does_not_fit_into_mqtt() {
    for case in [unconvertible::for_amqp_alone(), unconvertible::for_both_amqps()].concat() {
        assert_eq!(is_sent(&case, Rules::Preserve, to_amqp), case.is_right, "{case:?}");
        assert!(is_sent(&case, Rules::Gobridge, to_amqp), "{case:?}");
    }
}

#[test]
fn the_amqp091_sender_leaves_out_what_does_not_fit_into_mqtt() {
    for case in [unconvertible::for_amqp091_alone(), unconvertible::for_both_amqps()].concat() {
        assert_eq!(is_sent(&case, Rules::Preserve, to_amqp091), case.is_right, "{case:?}");
        // RabbitMQ refuses NaN and infinities in a table, so no rules send them.
        let is_float = matches!(case.envelope.headers.get(case.name), Some(HeaderValue::Float(_)));
        assert_eq!(is_sent(&case, Rules::Gobridge, to_amqp091), !is_float, "{case:?}");
    }
}

#[test]
fn the_headers_of_a_request_reach_amqp091_only_as_text() {
    for name in ["x-correlation-id", "x-reply-to-topic"] {
        let bridged = |value| {
            let properties = vec![(name.into(), value)];
            let message = BmqMessage { guid: Some([1; 16]), properties, payload: "p".into(), queue: None };
            let carried = Route::default().carry(bmq_to_envelope(message, NOW, new_id).value, NOW, new_id);
            let sent = to_amqp091(&carried.unwrap().envelope).unwrap();
            (
                lost(&sent),
                sent.value.headers.into_iter().find(|(other, _)| other == name).map(|(_, value)| value),
            )
        };
        assert_eq!(bridged(BmqValue::Int64(7)), (vec![format!("{name}: not_text")], None));
        assert_eq!(bridged(BmqValue::String("7".into())), (vec![], Some(AmqpValue::String("7".into()))));
    }
}

#[test]
fn a_name_that_becomes_a_symbol_must_be_ascii() {
    let sent = to_amqp091(&envelope(&["x-å", "x-a", "X-å", "å"].map(|name| (name, text("å"))))).unwrap();
    assert_eq!((lost(&sent), sent.value.headers.len()), (vec!["x-å: invalid_name".into()], 3));
}

#[test]
fn the_content_type_of_another_transport_is_used_only_if_it_is_ascii() {
    let send = |name, content_type| to_amqp091(&envelope(&[(name, text(content_type))])).unwrap();
    for name in [names::CONTENT_TYPE, "mqtt.content-type"] {
        assert_eq!(send(name, "a").value.content_type.as_deref(), Some("a"));
        assert_eq!(send(name, "å").value.content_type, None);
    }
    assert_eq!(lost(&send(names::CONTENT_TYPE, "å")), ["x-bridge.content-type: private"]);
    let header = ("mqtt.content-type".into(), AmqpValue::String("å".into()));
    assert_eq!(send("mqtt.content-type", "å").value.headers, [header]);
}

#[test]
fn a_value_that_kept_its_amqp_type_is_checked_for_mqtt_too() {
    use AmqpValue::{Char, Float, Symbol};
    let correlation_id = Some(AmqpId::Binary(vec![255; 65_536].into()));
    let values =
        [("a", Char('\0')), ("b", Float(f32::NAN)), ("c", Symbol("s".repeat(65_536))), ("d", Float(0.5))];
    let message = AmqpMessage {
        properties: Some(AmqpProperties { correlation_id, ..AmqpProperties::default() }),
        application_properties: Some(values.map(|(name, value)| (name.into(), value)).into()),
        body: Some(AmqpBody::Data(vec!["p".into()])),
        ..AmqpMessage::default()
    };
    let received = amqp_to_envelope(message, &AmqpReceiver::default(), NOW, new_id).unwrap().value;
    let sent = to_amqp(&received).unwrap();
    assert_eq!(
        lost(&sent),
        ["a: characters", "b: out_of_range", "c: too_long", "amqp10.correlation-id: too_long"]
    );
    assert_eq!(sent.value.properties.unwrap().correlation_id, None);
    assert_eq!(sent.value.application_properties.unwrap(), [("d".into(), Float(0.5))]);
}

#[test]
fn a_key_that_does_not_fit_into_mqtt_becomes_bytes() {
    for name in names::LIFTED {
        let as_text = |key: &str| (vec![], vec![(name.to_owned(), AmqpValue::String(key.into()))]);
        let as_bytes = |key: &str| {
            let value = AmqpValue::Binary(key.as_bytes().to_vec().into());
            (vec![format!("{name}: unsupported_type")], vec![(name.to_owned(), value)])
        };
        let by_amqp = |key: &str, rules| {
            let sent = to_amqp(&envelope(&[(name, text(key))]).with_rules(rules)).unwrap();
            (lost(&sent), sent.value.application_properties.unwrap())
        };
        let by_amqp091 = |key: &str, rules| {
            let sent = to_amqp091(&envelope(&[(name, text(key))]).with_rules(rules)).unwrap();
            (lost(&sent), sent.value.headers)
        };
        let longest = long_text(65_535);
        let long = long_text(65_536);
        let senders: [&dyn Fn(&str, Rules) -> _; 2] = [&by_amqp, &by_amqp091];
        for send in senders {
            assert_eq!(send(&longest, Rules::Preserve), as_text(&longest));
            assert_eq!(send(&long, Rules::Preserve), as_bytes(&long));
            assert_eq!(send(&long, Rules::Gobridge), as_text(&long));
        }
        assert_eq!(by_amqp("a\0b", Rules::Preserve), as_bytes("a\0b"));
        assert_eq!(by_amqp091("a\0b", Rules::Preserve), as_text("a\0b"));
    }
}

#[test]
fn the_mqtt_sender_leaves_out_what_the_plugin_cannot_convert() {
    for case in unconvertible::for_mqtt() {
        assert_eq!(is_sent(&case, Rules::Preserve, to_mqtt), case.is_right, "{case:?}");
        if case.envelope.headers.text(case.name).is_some() {
            assert!(is_sent(&case, Rules::Gobridge, to_mqtt), "{case:?}");
        }
    }
}

#[test]
fn a_message_id_that_only_claims_to_be_a_uuid_is_refused_for_amqp_0_9_1() {
    let with_identity = |id| Envelope::new(Identity::new(id).unwrap(), "p", NOW);
    for id in WRONG_IDS {
        for made in [with_identity(id), envelope(&[("amqp091.message-id", text(id))])] {
            let error = to_amqp091(&made).unwrap_err();
            assert_eq!((error.code(), error.part()), (Code::InvalidPayload, "message-id"));
            assert!(!error.code().retry());
            assert!(to_amqp(&made).is_ok() && to_amqp091(&made.with_rules(Rules::Gobridge)).is_ok());
        }
    }
    for id in RIGHT_IDS.into_iter().chain(["urn:uuid:341DF9D7-9620-4886-A084-62831C118BB4", "URN:UUID:7"]) {
        assert_eq!(to_amqp091(&with_identity(id)).unwrap().value.message_id.as_deref(), Some(id));
    }
}

#[test]
fn a_large_header_displaces_no_group_id_or_correlation_id() {
    let ids = ["sqs.MessageGroupId", "asb.session-id", "asb.correlation-id", "mqtt.correlation-data"];
    let ids = ids.into_iter().chain([names::CORRELATION_ID, "amqp10.group-id", "amqp10.correlation-id"]);
    for name in ids.chain(["amqp091.correlation-id"]) {
        let mut outcomes = Vec::new();
        for len in (126_500..127_100).step_by(50) {
            let made = envelope(&[(name, text(&long_text(128))), ("large", bytes(&vec![0; len]))]);
            outcomes.extend([lost(&to_amqp(&made).unwrap()), lost(&to_amqp091(&made).unwrap())]);
        }
        outcomes.sort();
        outcomes.dedup();
        assert_eq!(outcomes, [vec![], vec!["large: no_room"]], "{name}");
    }
}

#[test]
fn a_time_in_a_table_has_whole_seconds() {
    let at = |millis| AmqpValue::Timestamp(Timestamp::from_millis(millis));
    let headers = |millis| {
        let table = AmqpValue::Map(vec![(AmqpValue::String("k".into()), at(millis))]);
        vec![("nested".to_owned(), AmqpValue::List(vec![table])), ("time".to_owned(), at(millis))]
    };
    for rules in [Rules::Preserve, Rules::Gobridge] {
        let message = Amqp091Message { headers: headers(1999), ..Amqp091Message::default() };
        let got = rules.amqp091_to_envelope(message, NOW, new_id).value;
        assert_eq!(to_amqp091(&got).unwrap().value.headers, headers(1000));
    }
}

#[test]
fn the_numbers_of_fila_go_out_with_a_sign() {
    let delivery = FilaDelivery { weight: 3, redrive_count: 2, ..FilaDelivery::default() };
    let sent = to_amqp(&fila_to_envelope(delivery).value).unwrap().value.application_properties.unwrap();
    for (name, number) in [("fila.weight", 3), ("fila.redrive-count", 2)] {
        assert!(sent.contains(&(name.into(), AmqpValue::Long(number))), "{sent:?}");
    }
}
