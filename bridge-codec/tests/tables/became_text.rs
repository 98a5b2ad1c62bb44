//! The report of AMQP values that become text.

use bridge_codec::{
    Amqp091Message, AmqpArray, AmqpMessage, AmqpValue, AsbMessage, Envelope, Mapped, Report,
    amqp_to_envelope, amqp091_to_envelope, asb_to_envelope,
};

use crate::{NOW, lost, new_id};

/// Returns what the receivers of AMQP 1.0, Service Bus and AMQP 0.9.1 make of these properties.
fn received(properties: &[(&str, AmqpValue)]) -> [Mapped<Envelope>; 3] {
    let properties: Vec<_> =
        properties.iter().map(|(name, value)| (name.to_string(), value.clone())).collect();
    let amqp = AmqpMessage { application_properties: Some(properties.clone()), ..Default::default() };
    let asb = AsbMessage { application_properties: properties.clone(), ..Default::default() };
    let amqp091 = Amqp091Message { headers: properties, ..Default::default() };
    [
        amqp_to_envelope(amqp, &Default::default(), NOW, new_id).unwrap(),
        asb_to_envelope(asb, &Default::default(), NOW, new_id),
        amqp091_to_envelope(amqp091, NOW, new_id),
    ]
}

fn names(report: &Report) -> Vec<&str> {
    report.became_text().collect()
}

/// Thirty seconds, as .NET sends them.
fn span() -> AmqpValue {
    AmqpValue::Described(Box::new((
        AmqpValue::Symbol("com.microsoft:timespan".into()),
        AmqpValue::Long(300_000_000),
    )))
}

fn in_lists(depth: usize) -> AmqpValue {
    (0..depth).fold(AmqpValue::Long(1), |value, _| AmqpValue::List(vec![value]))
}

#[test]
fn names_each_type_that_headers_lack_and_loses_nothing() {
    let array = AmqpArray { descriptors: vec![], items: vec![AmqpValue::Int(1), AmqpValue::Int(2)] };
    for (value, text) in [
        (span(), "300000000"),
        (AmqpValue::Decimal32([0, 0, 0, 1]), "00000001"),
        (AmqpValue::Decimal64([0, 0, 0, 0, 0, 0, 0, 1]), "0000000000000001"),
        (
            AmqpValue::Decimal128(((0x303c_u128 << 112) | 128).to_be_bytes()),
            "303c0000000000000000000000000080",
        ),
        (AmqpValue::Char('x'), "x"),
        (AmqpValue::Array(Box::new(array)), "[1 2]"),
    ] {
        for mapped in received(&[("kept", AmqpValue::Long(1)), ("v", value)]) {
            assert_eq!(mapped.value.headers.text("v"), Some(text));
            assert_eq!(names(&mapped.report), ["v"]);
            assert!(mapped.report.is_empty() && mapped.report.counters().is_empty());
            assert_eq!(mapped.report.to_string(), "");
        }
    }
}

#[test]
fn names_no_value_that_keeps_its_type_or_that_a_table_turns_into_text() {
    for value in [
        AmqpValue::Null,
        AmqpValue::Float(0.5),
        AmqpValue::Timestamp(NOW),
        AmqpValue::String("s".into()),
        AmqpValue::Symbol("s".into()),
        AmqpValue::Uuid([1; 16]),
        AmqpValue::Binary(vec![1].into()),
        AmqpValue::Map(vec![(AmqpValue::Symbol("k".into()), AmqpValue::Uuid([1; 16]))]),
        in_lists(16),
    ] {
        for mapped in received(&[("v", value.clone())]) {
            assert_eq!(mapped.report, Report::default(), "{value:?}");
        }
    }
}

#[test]
fn looks_into_the_lists_and_maps_that_keep_their_type() {
    for value in [
        AmqpValue::List(vec![span(), span(), AmqpValue::Long(1)]),
        AmqpValue::Map(vec![(AmqpValue::String("k".into()), span())]),
        AmqpValue::Map(vec![
            (AmqpValue::Long(1), AmqpValue::Null),
            (AmqpValue::String("k".into()), AmqpValue::Null),
        ]),
        in_lists(17),
    ] {
        let [amqp, asb, amqp091] = received(&[("v", value.clone())]);
        assert!(names(&amqp.report).is_empty(), "its table turns all lists and maps into text");
        assert_eq!(names(&asb.report), ["v"], "{value:?}");
        assert_eq!(names(&amqp091.report), ["v"], "{value:?}");
    }
}

#[test]
fn names_only_values_that_reach_the_envelope() {
    let properties = [
        ("replaced", span()),
        ("replaced", AmqpValue::Long(1)),
        ("twice", span()),
        ("twice", span()),
        ("x-bridge.forged", span()),
    ];
    for mapped in received(&properties) {
        assert_eq!(names(&mapped.report), ["twice"]);
        assert_eq!(lost(&mapped), ["replaced: superseded", "twice: superseded", "x-bridge.forged: reserved"]);
    }
}

#[test]
fn appending_keeps_the_names_of_both_reports() {
    let [mut first, ..] = received(&[("b", span())]);
    let [later, ..] = received(&[("a", span())]);
    first.report.append(later.report);
    assert_eq!(names(&first.report), ["a", "b"]);
}
