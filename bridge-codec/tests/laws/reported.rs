//! Everything that is lost or changed is in the report, and nothing else is.

use super::{NOW, awkward_envelope as envelope, new_id};
use bridge_codec::*;
use codec_testkit::awkward::generated;
use codec_testkit::generate::bridge as generate;
use mx_codec::json::Object;
use proptest::prelude::*;
use std::fmt::Debug;

/// The names of identity, subject and expiry in reports. A header with such a name competes with that part.
const IDENTITY: [&str; 2] = ["mqtt.message-id", "gobridge.message-id"];
const SUBJECT: [&str; 4] = ["Subject", "gobridge.subject", "amqp10.subject", "asb.subject"];
const EXPIRY: [&str; 3] = ["expiry", "amqp091.expiration", "amqp10.absolute-expiry-time"];

fn names(report: &Report, names: &[&str]) -> bool {
    report.lost().iter().any(|lost| names.contains(&lost.name.as_str()))
}

/// Returns true if another header has the same value for the same native property, so either can replace the other.
fn has_twin(headers: &Headers, name: &str, value: &HeaderValue) -> bool {
    let is_twin = |other: &str| {
        other != name
            && ["content-type", "correlation"]
                .iter()
                .any(|purpose| name.contains(purpose) && other.contains(purpose))
    };
    headers.iter().any(|(other, known)| is_twin(other) && known == value)
}

/// Checks the reports of a sender and of its receiver. Returns the received envelope with both reports.
fn check<M: Debug>(
    made: &Envelope,
    send: impl Fn(&Envelope) -> Result<Mapped<M>, MapError>,
    receive: impl Fn(M) -> Option<Mapped<Envelope>>,
) -> Option<Mapped<Envelope>> {
    let sent = send(made).ok()?;
    let parts = [&IDENTITY[..], &SUBJECT, &EXPIRY].concat();
    for Lost { name, .. } in sent.report.lost() {
        assert!(made.headers.get(name).is_some() || parts.contains(&name.as_str()), "{name} is made up");
    }
    // A header is lost if the message is the same without it. Comparing text makes NaN equal to itself.
    let message = format!("{:?}", sent.value);
    for (name, value) in made.headers.iter() {
        if parts.contains(&name) || has_twin(&made.headers, name, value) {
            continue;
        }
        let mut without = made.clone();
        without.headers.remove(name);
        let is_lost = send(&without).is_ok_and(|other| format!("{:?}", other.value) == message);
        let became_bytes = names::LIFTED.contains(&name)
            && value.as_text().is_some_and(|key| key.len() > 65_535 || key.contains('\0'))
            && message.contains(&format!("({name:?}, Binary("));
        assert_eq!(names(&sent.report, &[name]), is_lost || became_bytes, "{name}");
    }
    let mut back = receive(sent.value)?;
    back.report.append(sent.report);
    assert_eq!(back.value.payload, made.payload);
    assert!(
        made.subject().is_none() || back.value.subject() == made.subject() || names(&back.report, &SUBJECT)
    );
    // Text headers of applications come back unchanged, or are reported.
    for (name, value) in made.headers.iter() {
        if value.as_text().is_some() && !name.contains('.') && !parts.contains(&name) {
            assert_eq!(names(&back.report, &[name]), back.value.headers.get(name) != Some(value), "{name}");
        }
    }
    Some(back)
}

/// Checks identity and expiry too, which all transports but SQS send or report.
fn check_all<M: Debug>(
    made: &Envelope,
    send: impl Fn(&Envelope) -> Result<Mapped<M>, MapError>,
    receive: impl Fn(M) -> Option<Mapped<Envelope>>,
) {
    let Some(Mapped { value: back, report }) = check(made, send, receive) else { return };
    assert!(back.id() == made.id() || names(&report, &IDENTITY));
    if let Some(expiry) = made.expires_at {
        // An expired message gets the shortest lifetime, and MQTT has whole seconds.
        let left = |expiry: Timestamp| expiry.millis_since(NOW);
        let is_kept = back.expires_at.is_some_and(|back| left(back).abs_diff(left(expiry)) <= 1000);
        assert!(is_kept || names(&report, &["expiry"]));
    }
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(100))]

    #[test]
    fn for_sqs(made in envelope(), fifo: bool) {
        let sender = SqsSender { fifo, message_group_id: Some("DEFAULT".into()), ..SqsSender::default() };
        let receive = |sent| Some(sqs_to_envelope(sent, &SqsReceiver::default(), NOW, new_id));
        check(&made, |made| envelope_to_sqs(made, &sender), receive);
    }

    #[test]
    fn for_the_attributes_of_sns(
        attributes in prop::collection::btree_map(
            "(x-bridge[.]|sns[.]topic_arn)?[a-c]?", ("String|Number|String[.]Array|Binary|Other", "AP8=|[a-z]{1,3}"), 0..6,
        ),
        outer in "[a-c]",
    ) {
        let members: Vec<_> = attributes
            .iter()
            .map(|(name, (kind, value))| format!(r#""{name}":{{"Type":"{kind}","Value":"{value}"}}"#))
            .collect();
        let body = format!(r#"{{"Type":"Notification","TopicArn":"ARN","MessageAttributes":{{{}}}}}"#, members.join(","));
        let message = SqsMessage { body, attributes: vec![(outer, SqsAttribute::string("OUTER"))], ..SqsMessage::default() };
        let got = sqs_to_envelope(message, &SqsReceiver { sns_unwrap: true }, NOW, new_id);
        for (name, (kind, value)) in &attributes {
            let expected = if kind == "Binary" { HeaderValue::Bytes(vec![0, 255].into()) } else { value.as_str().into() };
            assert_eq!(names(&got.report, &[name]), got.value.headers.get(name) != Some(&expected), "{name}");
        }
    }

    #[test]
    fn for_the_types_of_amqp_ids(made in generated(generate::amqp), route in generated(generate::route)) {
        let before = made.properties.clone().unwrap_or_default();
        let made = AmqpMessage { body: None, ..made };
        let Mapped { value: got, mut report } = amqp_to_envelope(made, &AmqpReceiver::default(), NOW, new_id).unwrap();
        let has_id = before.message_id.is_some();
        let Ok(carried) = route.carry(got, NOW, new_id) else { return Ok(()) };
        let sent = envelope_to_amqp(&carried.envelope, &AmqpSender::default(), NOW).unwrap();
        report.append(carried.report);
        let after = sent.value.properties.unwrap();
        // An application property with the name of such a header is reported too.
        let is_changed = |name: &str| {
            let has_name = |lost: &Lost| lost.name.strip_prefix("amqp10.").unwrap_or(&lost.name) == name;
            let is_its = |lost: &Lost| matches!(lost.why, Why::UnsupportedType | Why::Empty) && has_name(lost);
            report.lost().iter().any(is_its)
        };
        assert_eq!(is_changed("correlation-id"), after.correlation_id != before.correlation_id);
        assert_eq!(is_changed("message-id"), has_id && after.message_id != before.message_id);
    }

    #[test]
    fn for_mqtt(made in envelope(), protocol in prop_oneof![Just(MqttProtocol::V5), Just(MqttProtocol::V311)]) {
        let sender = MqttSender { protocol, address: Some("t".into()), ..MqttSender::default() };
        let receiver = MqttReceiver { protocol, ..MqttReceiver::default() };
        // The text of a publish shows only the length of its Correlation Data.
        let send = |made: &Envelope| {
            let Mapped { value, report } = envelope_to_mqtt(made, &sender, NOW)?;
            Ok(Mapped { value: (value.correlation_data.as_deref().map(<[u8]>::to_vec), value), report })
        };
        check_all(&made, send, |(_, sent)| mqtt_to_envelope(sent, &receiver, NOW, new_id).ok());
    }

    #[test]
    fn for_amqp(made in envelope()) {
        let receive = |sent| Some(amqp_to_envelope(sent, &AmqpReceiver::default(), NOW, new_id).unwrap());
        check_all(&made, |made| envelope_to_amqp(made, &AmqpSender::default(), NOW), receive);
    }

    #[test]
    fn for_amqp091(made in envelope()) {
        let sender = Amqp091Sender { address: Some("k".into()), ..Amqp091Sender::default() };
        let receive = |sent| Some(amqp091_to_envelope(sent, NOW, new_id));
        check_all(&made, |made| envelope_to_amqp091(made, &sender, NOW), receive);
    }

    #[test]
    fn for_service_bus(made in envelope()) {
        let sender = AsbSender { session_id: Some("DEFAULT".into()), ..AsbSender::default() };
        check_all(&made, |made| envelope_to_asb(made, &sender, NOW), |mut sent| {
            sent.expires_at = sent.time_to_live.map(|left| NOW.plus_millis(left.try_into().unwrap()));
            Some(asb_to_envelope(sent, &AsbReceiver::default(), NOW, new_id))
        });
    }

    #[test]
    fn for_fila(made in envelope()) {
        let sender = FilaSender { address: Some("q".into()), default_queue: None };
        check_all(&made, |made| envelope_to_fila(made, &sender), |FilaEnqueue { headers, payload, .. }| {
            Some(fila_to_envelope(FilaDelivery { headers, payload, ..FilaDelivery::default() }))
        });
    }

    #[test]
    fn for_blazingmq(made in envelope()) {
        let sender = BmqSender { address: Some("bmq://d/q".into()), default_queue: None };
        check_all(&made, |made| envelope_to_bmq(made, &sender), |sent| Some(bmq_to_envelope(sent, NOW, new_id)));
    }

    #[test]
    fn for_messagex(made in envelope()) {
        let sender = MxSender { exchange: "x".into(), ..MxSender::default() };
        let send = |made: &Envelope| {
            envelope_to_mx(made, &sender).map(|sent| Mapped { value: sent.value.into_string(), report: sent.report })
        };
        check_all(&made, send, |sent| {
            let delivered = sent.replacen(r#""message":"#, r#""body":"#, 1);
            Some(mx_to_envelope(Object::new(&delivered).unwrap(), NOW, new_id))
        });
    }
}
