//! What a shared outbox keeps under the default rules.

use bridge_codec::*;
use mx_codec::json::Object;

use super::{NOW, lost, new_id};

/// Returns an envelope after a route without an outbox, and after one with it.
fn carried(made: &Envelope) -> [Carried; 2] {
    [DeliveryMode::DirectHold, DeliveryMode::SharedOutbox].map(|delivery_mode| {
        Route { delivery_mode, ..Route::default() }.carry(made.clone(), NOW, new_id).unwrap()
    })
}

fn to_sqs(carried: &Carried) -> Mapped<SqsMessage> {
    envelope_to_sqs(&carried.envelope, &SqsSender::default()).unwrap()
}

#[test]
fn keeps_the_lists_and_objects_of_messagex() {
    let delivered = Object::new(r#"{"body":"p","headers":{"list":[1,"a"],"object":{"k":null}}}"#).unwrap();
    let sender = MxSender { exchange: "e".into(), ..MxSender::default() };
    let [direct, stored] = carried(&mx_to_envelope(delivered, NOW, new_id).value)
        .map(|carried| envelope_to_mx(&carried.envelope, &sender).unwrap());
    assert!(stored.value.as_raw().as_str().contains(r#""list":[1,"a"],"object":{"k":null}"#));
    assert!(direct == stored);
}

#[test]
fn keeps_the_type_of_an_sqs_attribute_unless_it_is_binary() {
    let typed = |data_type: &str, attribute| SqsAttribute { data_type: data_type.into(), ..attribute };
    let attributes = vec![
        ("b".into(), typed("Binary.gzip", SqsAttribute::binary(vec![0, 255]))),
        ("n".into(), SqsAttribute::number("7")),
        ("s".into(), typed("String.json", SqsAttribute::string("{}"))),
    ];
    let message = SqsMessage { body: "p".into(), attributes: attributes.clone(), ..SqsMessage::default() };
    let [_, stored] = carried(&sqs_to_envelope(message, &SqsReceiver::default(), NOW, new_id).value);
    let sent = to_sqs(&stored).value.attributes;
    assert_eq!((&sent[0].1, &sent[1..3]), (&SqsAttribute::string("AP8="), &attributes[1..]));
    assert_eq!(stored.report.to_string(), r#""b": unsupported_type"#);
}

#[test]
fn does_not_report_a_creation_time_that_arrives() {
    let creation_time = Some(NOW.plus_millis(-1500));
    let properties = Some(AmqpProperties { creation_time, ..AmqpProperties::default() });
    let body = Some(AmqpBody::Data(vec!["p".into()]));
    let message = AmqpMessage { properties, body, ..AmqpMessage::default() };
    let [_, mut stored] =
        carried(&amqp_to_envelope(message, &AmqpReceiver::default(), NOW, new_id).unwrap().value);
    let sent = envelope_to_amqp(&stored.envelope, &AmqpSender::default(), NOW).unwrap();
    assert!(stored.report.is_empty() && sent.report.is_empty(), "{}", sent.report);
    assert_eq!(sent.value.properties.unwrap().creation_time, creation_time);

    stored.envelope.created_at = NOW;
    let sent = envelope_to_amqp(&stored.envelope, &AmqpSender::default(), NOW).unwrap();
    assert_eq!(lost(&sent), ["amqp10.creation-time: unsupported_type"]);
}

#[test]
fn does_not_let_a_priority_of_0_displace_the_routing_key() {
    let headers = (0..9).map(|number| (format!("h{number}"), AmqpValue::String("v".into()))).collect();
    let message = Amqp091Message {
        routing_key: "k".into(),
        priority: Some(0),
        headers,
        body: "p".into(),
        ..Amqp091Message::default()
    };
    let [direct, stored] =
        carried(&amqp091_to_envelope(message, NOW, new_id).value).map(|carried| to_sqs(&carried));
    assert!(stored.value.attributes.iter().any(|(name, _)| name == "amqp091.routing-key"));
    assert_eq!(direct, stored);
}
