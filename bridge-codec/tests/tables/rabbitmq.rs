//! Values that RabbitMQ accepts, but cannot convert. The step `peers` gives the cases for AMQP to the real broker.

use bridge_codec::*;
use codec_testkit::unconvertible::{self, Case, FALSE_URN, UUID_URN};

use super::{NOW, envelope, lost, text};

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
        let is_list = matches!(case.envelope.headers.get(case.name), Some(HeaderValue::List(_)));
        assert_eq!(is_sent(&case, Rules::Preserve, to_amqp), !is_list, "{case:?}");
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
    for id in [FALSE_URN, "urn:uuid:7"] {
        for made in [with_identity(id), envelope(&[("amqp091.message-id", text(id))])] {
            let error = to_amqp091(&made).unwrap_err();
            assert_eq!((error.code(), error.part()), (Code::InvalidPayload, "message-id"));
            assert!(!error.code().retry());
            assert!(to_amqp(&made).is_ok() && to_amqp091(&made.with_rules(Rules::Gobridge)).is_ok());
        }
    }
    for id in [UUID_URN, "urn:uuid:341DF9D7-9620-4886-A084-62831C118BB4", "URN:UUID:7"] {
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
            let made = envelope(&[(name, text(&"i".repeat(128))), ("large", text(&"v".repeat(len)))]);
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
        let got = rules.amqp091_to_envelope(message, NOW, super::new_id).value;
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
