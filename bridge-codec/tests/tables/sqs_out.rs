//! Converts envelopes to SQS messages.

use super::{at, bytes, envelope, long_text, lost, text};
use bridge_codec::{
    Code, Counter, Envelope, HeaderValue, Identity, Mapped, Rules, SqsMessage, SqsSender, envelope_to_sqs,
};

fn send(envelope: &Envelope) -> Mapped<SqsMessage> {
    envelope_to_sqs(envelope, &SqsSender::default()).unwrap()
}

fn within(envelope: &Envelope, max_message_bytes: usize) -> (Vec<String>, u64) {
    let sent = envelope_to_sqs(envelope, &SqsSender { max_message_bytes, ..SqsSender::default() }).unwrap();
    assert_eq!(sent.value.body.as_bytes(), &*envelope.payload, "the body is never truncated");
    let counted = sent.report.counters().get(&Counter::SqsDroppedAttributes).copied().unwrap_or(0);
    (names(&sent), counted)
}

fn names(sent: &Mapped<SqsMessage>) -> Vec<String> {
    sent.value.attributes.iter().map(|(name, _)| name.clone()).collect()
}

fn attribute(value: HeaderValue) -> Option<(String, String)> {
    let sent = send(&envelope(&[("a", value)])).value;
    let attribute = sent.attribute("a")?;
    Some((attribute.data_type.clone(), attribute.as_text().unwrap_or("<bytes>").to_owned()))
}

fn numbered(prefix: &str, count: usize) -> Vec<(String, HeaderValue)> {
    (0..count).map(|number| (format!("{prefix}{number:02}"), text("v"))).collect()
}

fn with(headers: Vec<(String, HeaderValue)>) -> Envelope {
    let mut made = envelope(&[]);
    made.headers = headers.into_iter().collect();
    made
}

#[test]
fn payload_is_the_body() {
    assert_eq!(send(&envelope(&[])).value.body, "p");
}

#[test]
fn rejects_bodies_that_sqs_refuses() {
    for payload in [&b"\xff"[..], b"", b"a\0b", "a\u{FFFE}".as_bytes(), "\u{B}".as_bytes()] {
        let refused = Envelope::new(Identity::new("i").unwrap(), payload.to_vec(), super::NOW);
        let error = envelope_to_sqs(&refused, &SqsSender::default()).unwrap_err();
        assert_eq!((error.code(), error.code().retry()), (Code::InvalidPayload, false), "{payload:?}");
    }
    let allowed = "\t\n\r \u{D7FF}\u{E000}\u{FFFD}\u{10000}\u{10FFFF}";
    let made = Envelope::new(Identity::new("i").unwrap(), allowed.to_owned(), super::NOW);
    assert_eq!(send(&made).value.body, allowed);
}

#[test]
fn subject_is_an_attribute() {
    let mut made = envelope(&[("Subject", text("stray")), ("subject", text("kept"))]);
    assert_eq!(names(&send(&made)), ["Subject", "subject"]);
    made.set_subject("order.created");
    let sent = send(&made).value;
    assert_eq!(sent.attribute("Subject").unwrap().as_text(), Some("order.created"));
    assert_eq!(sent.attribute("Subject").unwrap().data_type, "String");
}

#[test]
fn headers_are_attributes_by_type() {
    let pair = |kind: &str, value: &str| Some((kind.to_owned(), value.to_owned()));
    assert_eq!(attribute(text("t")), pair("String", "t"));
    assert_eq!(attribute(HeaderValue::Bool(true)), pair("String", "true"));
    assert_eq!(
        attribute(HeaderValue::Time(at("2026-03-01T11:00:00.5Z"))),
        pair("String", "2026-03-01T11:00:00.5Z")
    );
    assert_eq!(attribute(HeaderValue::Int(-5)), pair("Number", "-5"));
    assert_eq!(attribute(HeaderValue::Float(1e6)), pair("Number", "1e+06"));
    assert_eq!(attribute(bytes(&[0, 1])), pair("Binary", "<bytes>"));
    for none in [HeaderValue::Null, text(""), bytes(&[]), text("a\0b")] {
        assert_eq!(attribute(none), None);
    }
}

#[test]
fn counts_headers_with_empty_values_or_invalid_characters() {
    let sent = send(&envelope(&[
        ("sqs.SenderId", text("s")),
        ("x-bridge.route-id", text("r")),
        ("X-BRIDGE.Source-Id", text("b")),
        ("bad name", text("v")),
        ("unset", HeaderValue::Null),
        ("empty", text("")),
        ("odd", text("\u{FFFF}")),
        ("SQS.kept", text("v")),
    ]));
    assert_eq!(names(&sent), ["SQS.kept"]);
    assert_eq!(
        lost(&sent),
        [
            "X-BRIDGE.Source-Id: private",
            "bad name: invalid_name",
            "+empty: empty",
            "+odd: characters",
            "sqs.SenderId: transport_name",
            "unset: unsupported_type",
            "x-bridge.route-id: private",
        ]
    );
}

#[test]
fn identity_is_not_sent() {
    let sent = send(&envelope(&[("mqtt.message-id", text("m-1"))])).value;
    assert_eq!(sent.message_id, None);
    assert_eq!(sent.attribute("mqtt.message-id").unwrap().as_text(), Some("m-1"));
}

#[test]
fn sends_at_most_ten_attributes_including_subject() {
    let mut made = with(numbered("h", 20));
    let sent = send(&made);
    assert_eq!(names(&sent), (0..10).map(|n| format!("h{n:02}")).collect::<Vec<_>>());
    assert_eq!(sent.report.lost().len(), 10);
    made.set_subject("s");
    let sent = send(&made);
    assert_eq!(names(&sent)[0], "Subject");
    assert_eq!((names(&sent).len(), sent.report.lost().len()), (10, 11));
}

#[test]
fn keeps_trace_context_and_idempotency_key_first() {
    let mut headers = numbered("a", 12);
    for name in
        ["correlation-id", "causation-id", "tenant-id", "forwarded-from", "forwarded-hop", "idempotency-key"]
    {
        headers.push((format!("x-bridge.{name}"), text("v")));
    }
    headers.extend([("traceparent".to_owned(), text("00-x")), ("TRACESTATE".to_owned(), text("a=1"))]);
    let sent = send(&with(headers));
    let mut expected: Vec<_> = (0..7).map(|n| format!("a{n:02}")).collect();
    expected.extend(["traceparent".into(), "TRACESTATE".into(), "x-bridge.idempotency-key".into()]);
    expected.sort();
    assert_eq!(names(&sent), expected);
    assert_eq!(sent.report.lost().len(), 10);
}

#[test]
fn a_subject_header_is_left_out_without_being_counted() {
    let mut headers = numbered("h", 10);
    headers.push(("Subject".into(), text("stray")));
    let mut made = with(headers);
    made.set_subject("s");
    let sent = send(&made);
    assert_eq!(sent.report.counters(), [(Counter::SqsDroppedAttributes, 1)].into());
    assert_eq!(names(&sent).len(), 10);
}

#[test]
fn body_and_attributes_stay_within_the_size_limit() {
    let mut made = envelope(&[("h", text("vv"))]);
    made.payload = vec![b'a'; 80].into();
    assert_eq!(within(&made, 89), (vec!["h".into()], 0));
    assert_eq!(within(&made, 88), (vec![], 1));
    made.set_subject("sub");
    assert_eq!(within(&made, 100), (vec!["Subject".into()], 1));
    assert_eq!(within(&made, 105), (vec!["Subject".into(), "h".into()], 0));
    assert_eq!(within(&made, 50).1, 1, "a body over the limit leaves no room");
    // The default is 1 MiB.
    made.payload = vec![b'a'; 1_048_576 - 16 - 9].into();
    assert_eq!(within(&made, 0).1, 0);
    made.payload = vec![b'a'; 1_048_576 - 16 - 8].into();
    assert_eq!(within(&made, 0).1, 1);
}

#[test]
fn skips_attributes_that_do_not_fit_and_keeps_smaller_ones() {
    let mut made = envelope(&[
        ("a", text(&long_text(40))),
        ("b", text("v")),
        ("c", text("0123456789")),
        ("d", text("v")),
    ]);
    made.payload = vec![b'a'; 80].into();
    assert_eq!(within(&made, 100), (vec!["b".into(), "d".into()], 2));
}

#[test]
fn fifo_queues_have_group_and_deduplication_id() {
    let fifo = SqsSender {
        queue_url: Some("https://sqs/1/q.fifo".into()),
        message_group_id: Some("own".into()),
        ..SqsSender::default()
    };
    let mut made = envelope(&[]);
    made.set_subject("evt.x");
    let sent = envelope_to_sqs(&made, &fifo).unwrap().value;
    assert_eq!(sent.message_group_id.as_deref(), Some("own"));
    assert_eq!(sent.message_deduplication_id.as_deref(), Some("6bcc42a0035da97b3522c22b6968c0df"));
    let sent = envelope_to_sqs(&made.clone().with_rules(Rules::Gobridge), &fifo).unwrap().value;
    assert_eq!(sent.message_deduplication_id.as_deref(), Some("b438e6930fe900a767e879c6ab9e57f5"));
    made.headers.insert("x-bridge.ordering-key", "g");
    made.headers.insert("x-bridge.dedup-id", "d");
    let sent = envelope_to_sqs(&made, &fifo).unwrap().value;
    assert_eq!(sent.message_group_id.as_deref(), Some("g"));
    assert_eq!(sent.message_deduplication_id.as_deref(), Some("d"));
    assert_eq!(sent.attributes.len(), 1);
    // An empty group counts as missing.
    let nameless = SqsSender { message_group_id: Some(String::new()), fifo: true, ..fifo };
    assert_eq!(envelope_to_sqs(&envelope(&[]), &nameless).unwrap_err().code(), Code::InvalidPayload);
    // A queue of another type has neither.
    let sent = send(&made).value;
    assert_eq!((sent.message_group_id, sent.message_deduplication_id), (None, None));
}

#[test]
fn rejects_contradictory_fifo_settings() {
    let url = Some("https://sqs/1/q.fifo".to_owned());
    let code = |sender: SqsSender| envelope_to_sqs(&envelope(&[]), &sender).unwrap_err().code();
    assert_eq!(code(SqsSender { queue_url: url.clone(), ..SqsSender::default() }), Code::InvalidConfig);
    assert_eq!(
        code(SqsSender { queue_url: url.clone(), fifo: true, ..SqsSender::default() }),
        Code::InvalidPayload
    );
    assert_eq!(code(SqsSender { fifo: true, delay_seconds: 1, ..SqsSender::default() }), Code::InvalidConfig);
}

#[test]
fn rejects_the_address_of_another_queue() {
    let url = "https://sqs.eu-west-1.amazonaws.com/1/orders";
    let by_url = SqsSender { queue_url: Some(url.into()), ..SqsSender::default() };
    let by_name = SqsSender { queue_name: Some("orders".into()), ..SqsSender::default() };
    for sender in [&by_url, &by_name] {
        let code = |address: &str| {
            let sender = SqsSender { address: Some(address.into()), ..sender.clone() };
            envelope_to_sqs(&envelope(&[]), &sender).err().map(|error| error.code())
        };
        for own in ["", "sqs:queue", "orders", url] {
            assert_eq!(code(own), None, "{own}");
        }
        for other in ["payments", "sqs:orders", "https://sqs.eu-west-1.amazonaws.com/1/payments"] {
            assert_eq!(code(other), Some(Code::InvalidTopic), "{other}");
        }
    }
    let other_account = SqsSender { address: Some("https://sqs/2/orders".into()), ..by_url };
    assert_eq!(envelope_to_sqs(&envelope(&[]), &other_account).unwrap_err().code(), Code::InvalidTopic);
}

#[test]
fn a_configured_group_is_sent_to_a_queue_that_is_given_by_name() {
    for (name, is_fifo) in [("orders.fifo", true), ("orders", false)] {
        let sender = SqsSender { queue_name: Some(name.into()), ..SqsSender::default() };
        assert_eq!(envelope_to_sqs(&envelope(&[]), &sender).is_err(), is_fifo);
        let sender = SqsSender { message_group_id: Some("g".into()), ..sender };
        let sent = envelope_to_sqs(&envelope(&[]), &sender).unwrap().value;
        assert_eq!(sent.message_group_id.as_deref(), Some("g"));
        assert_eq!(sent.message_deduplication_id.is_some(), is_fifo);
    }
}

#[test]
fn rejects_ids_that_sqs_refuses() {
    let sender =
        |group: &str| SqsSender { fifo: true, message_group_id: Some(group.into()), ..SqsSender::default() };
    for id in ["a b", "å", &"g".repeat(129)] {
        assert_eq!(envelope_to_sqs(&envelope(&[]), &sender(id)).unwrap_err().code(), Code::InvalidConfig);
        for name in ["x-bridge.ordering-key", "x-bridge.dedup-id"] {
            let error = envelope_to_sqs(&envelope(&[(name, text(id))]), &sender("g")).unwrap_err();
            assert_eq!(error.code(), Code::InvalidPayload);
        }
    }
}

#[test]
fn body_and_subject_stay_within_the_limit_of_sqs() {
    let mut made = envelope(&[]);
    made.set_subject("s");
    made.payload = vec![b'a'; 1_048_576].into();
    assert_eq!(lost(&send(&made)), ["+Subject: no_room"]);
    made.payload = vec![b'a'; 1_048_577].into();
    assert_eq!(envelope_to_sqs(&made, &SqsSender::default()).unwrap_err().code(), Code::PayloadTooLarge);
}

#[test]
fn counts_numbers_that_sqs_refuses() {
    for number in [f64::NAN, f64::NEG_INFINITY, 1e200, 1e-200] {
        assert_eq!(lost(&send(&envelope(&[("n", number.into())]))), ["+n: out_of_range"]);
    }
}
