//! Converts Azure Service Bus messages to envelopes and back.

use super::{NOW, at, bytes, envelope, lost, new_id, no_id, text};
use bridge_codec::{
    AmqpValue, AsbMessage, AsbReceiver, AsbSender, Code, Envelope, HeaderValue, Mapped, asb_to_envelope,
    envelope_to_asb,
};

fn message(properties: &[(&str, AmqpValue)]) -> AsbMessage {
    AsbMessage {
        message_id: Some("m-1".into()),
        application_properties: properties
            .iter()
            .map(|(name, value)| ((*name).into(), value.clone()))
            .collect(),
        body: "hello".into(),
        delivery_count: 1,
        ..AsbMessage::default()
    }
}

fn receive(message: AsbMessage) -> Mapped<Envelope> {
    asb_to_envelope(message, &AsbReceiver { entity: "q:orders".into() }, NOW, no_id)
}

fn string(text: &str) -> AmqpValue {
    AmqpValue::String(text.into())
}

#[test]
fn identity_survives_redelivery() {
    let id = |message| receive(message).value.id().to_string();
    assert_eq!(id(message(&[])), "m-1");
    assert_eq!(id(message(&[("x-bridge.original-message-id", string("first"))])), "first");
    assert_eq!(id(message(&[("x-bridge.original-message-id", string(""))])), "m-1");
    let nameless = AsbMessage { message_id: None, sequence_number: Some(5), ..message(&[]) };
    assert_eq!(id(nameless), "asb-seq:q:orders:5");
    let nameless = AsbMessage { message_id: Some(String::new()), ..message(&[]) };
    let got = asb_to_envelope(nameless, &AsbReceiver::default(), NOW, new_id).value;
    assert_eq!((&**got.id(), got.headers.text("x-bridge.generated-id")), ("fresh", Some("true")));
    assert_eq!(got.headers.text("asb.message-id"), Some(""));
}

#[test]
fn properties_are_headers() {
    let own = |name: &str| Some(name.to_owned());
    let time = at("2026-03-01T11:00:00Z");
    let got = receive(AsbMessage {
        correlation_id: own("correlation-id"),
        session_id: own("session-id"),
        partition_key: own("partition-key"),
        content_type: own("content-type"),
        subject: own("subject"),
        to: own("to"),
        reply_to: own("reply-to"),
        time_to_live: Some(2),
        enqueued_time: Some(time),
        sequence_number: Some(7),
        expires_at: Some(time),
        ..message(&[])
    });
    let texts =
        ["correlation-id", "session-id", "partition-key", "content-type", "subject", "to", "reply-to"];
    for name in texts {
        assert_eq!(got.value.headers.text(&format!("asb.{name}")), Some(name));
    }
    for (name, value) in [
        ("asb.message-id", text("m-1")),
        ("asb.ttl", HeaderValue::Uint(2_000_000)),
        ("asb.enqueued-time", HeaderValue::Time(time)),
        ("asb.sequence-number", HeaderValue::Int(7)),
        ("asb.delivery-count", HeaderValue::Int(1)),
    ] {
        assert_eq!(got.value.headers.get(name), Some(&value), "{name}");
    }
    assert_eq!(got.value.headers.len(), 12);
    assert_eq!((got.value.subject(), &*got.value.payload), (Some("subject"), &b"hello"[..]));
    assert_eq!((got.value.created_at, got.value.expires_at), (NOW, Some(time)));
}

#[test]
fn counts_the_deliveries_before_a_scheduled_retry() {
    let count = |earlier| {
        receive(message(&[("x-bridge.retry-attempt", earlier)]))
            .value
            .headers
            .get("asb.delivery-count")
            .cloned()
    };
    for earlier in [AmqpValue::Long(2), AmqpValue::Uint(2), AmqpValue::Double(2.5), string("2")] {
        assert_eq!(count(earlier), Some(HeaderValue::Int(3)));
    }
    for none in [AmqpValue::Long(-2), string("many"), AmqpValue::Null] {
        assert_eq!(count(none), Some(HeaderValue::Int(1)));
    }
}

#[test]
fn application_properties_are_headers() {
    let got = receive(message(&[
        ("s", string("t")),
        ("b", AmqpValue::Binary(vec![0, 255].into())),
        ("id", AmqpValue::Uuid([0xAB; 16])),
        ("asb.delivery-count", AmqpValue::Int(9)),
        ("X-Bridge.Route-Id", string("forged")),
    ]));
    for (name, value) in [
        ("s", text("t")),
        ("b", bytes(&[0, 255])),
        ("id", text("abababab-abab-abab-abab-abababababab")),
        ("asb.delivery-count", HeaderValue::Int(1)),
    ] {
        assert_eq!(got.value.headers.get(name), Some(&value), "{name}");
    }
    assert_eq!(lost(&got), ["asb.delivery-count: superseded", "X-Bridge.Route-Id: reserved"]);
}

#[test]
fn an_application_property_does_not_replace_a_field_of_the_message() {
    let forged = message(&[("asb.session-id", string("other")), ("asb.reply-to", string("other"))]);
    let real = Some(String::from("real"));
    let send = |got: &Envelope| envelope_to_asb(got, &AsbSender::default(), NOW).unwrap().value;

    let got = receive(AsbMessage { session_id: real.clone(), reply_to: real.clone(), ..forged.clone() });
    assert_eq!(lost(&got), ["asb.session-id: superseded", "asb.reply-to: superseded"]);
    let sent = send(&got.value);
    assert_eq!((sent.session_id, sent.reply_to), (real.clone(), real));

    assert_eq!(send(&receive(forged).value).session_id.as_deref(), Some("other"));
}

#[test]
fn an_envelope_becomes_properties() {
    let mut made = envelope(&[
        ("a", HeaderValue::Int(1)),
        ("asb.message-id", text("old")),
        ("asb.subject", text("old")),
        ("asb.correlation-id", text("c")),
        ("asb.partition-key", text("p")),
        ("asb.content-type", text("t")),
        ("asb.to", HeaderValue::Int(1)),
        ("asb.reply-to", text("r")),
        ("x-bridge.route-id", text("r")),
        ("x-bridge.session-id", text("s")),
    ]);
    made.set_subject("s");
    made.expires_at = Some(NOW.plus_millis(1500));
    let sent = envelope_to_asb(&made, &AsbSender::default(), NOW).unwrap();
    assert_eq!(
        sent.value,
        AsbMessage {
            message_id: Some("id-1".into()),
            body: "p".into(),
            subject: Some("s".into()),
            correlation_id: Some("c".into()),
            partition_key: Some("p".into()),
            content_type: Some("t".into()),
            reply_to: Some("r".into()),
            time_to_live: Some(1500),
            application_properties: vec![
                ("a".into(), AmqpValue::Long(1)),
                ("x-bridge.session-id".into(), string("s")),
            ],
            ..AsbMessage::default()
        }
    );
    assert_eq!(
        lost(&sent),
        [
            "asb.to: not_text",
            "asb.message-id: transport_name",
            "asb.subject: transport_name",
            "x-bridge.route-id: private"
        ]
    );
}

#[test]
fn a_header_chooses_the_session() {
    let session = |headers: &[(&str, HeaderValue)]| {
        let sender = AsbSender { session_id: Some("own".into()), ..AsbSender::default() };
        envelope_to_asb(&envelope(headers), &sender, NOW).unwrap().value.session_id
    };
    assert_eq!(session(&[]).as_deref(), Some("own"));
    assert_eq!(session(&[("asb.session-id", text("s"))]).as_deref(), Some("s"));
    assert_eq!(session(&[("asb.session-id", text(""))]), None);
}

#[test]
fn rejects_the_address_of_another_queue() {
    let sender = |address: &str| AsbSender {
        address: Some(address.into()),
        configured_address: Some("orders".into()),
        ..AsbSender::default()
    };
    assert!(envelope_to_asb(&envelope(&[]), &sender("orders"), NOW).is_ok());
    assert!(envelope_to_asb(&envelope(&[]), &sender(""), NOW).is_ok());
    let error = envelope_to_asb(&envelope(&[]), &sender("payments"), NOW).unwrap_err();
    assert_eq!(error.code(), Code::InvalidTopic);
}

#[test]
fn does_not_report_the_properties_of_a_scheduled_retry() {
    let retry =
        [("x-bridge.original-message-id", string("first")), ("x-bridge.retry-attempt", AmqpValue::Long(2))];
    assert!(receive(message(&retry)).report.is_empty());
}

#[test]
fn a_message_at_its_expiry_gets_the_shortest_lifetime() {
    let mut made = envelope(&[]);
    made.expires_at = Some(NOW);
    assert_eq!(envelope_to_asb(&made, &AsbSender::default(), NOW).unwrap().value.time_to_live, Some(1));
}
