//! A generator for each transport.

use super::{Message, described, string};
use crate::awkward::NOW;
use bridge_codec::AmqpValue::{self as V, Binary, Boolean, Long, Null, Symbol, Ubyte, Uint};
use bridge_codec::{BmqMessage, BmqValue};
use proptest::collection::{btree_map, vec};
use proptest::prelude::*;
use proptest::sample::select;
use std::collections::BTreeMap;

type Values = BoxedStrategy<V>;

fn texts(pattern: &'static str) -> Values {
    pattern.prop_map(V::String).boxed()
}

fn words() -> Values {
    texts("[a-z]{1,6}")
}

fn numbers(range: std::ops::RangeInclusive<i64>) -> Values {
    prop_oneof![Just(*range.start()), range].prop_map(Long).boxed()
}

fn binaries() -> Values {
    vec(any::<u8>(), 1..4).prop_map(|bytes| Binary(bytes.into())).boxed()
}

fn one_of(values: &[V]) -> Values {
    select(values.to_vec()).boxed()
}

/// Returns messages with any of these fields. A few of their entries have one of the `special` names.
fn messages(fields: Vec<(&'static str, Values)>, special: &[&str], values: Values) -> BoxedStrategy<Message> {
    let fields: Vec<_> =
        fields.into_iter().map(|(name, values)| (Just(name), proptest::option::of(values))).collect();
    let special: Vec<_> = special.iter().chain(&["x-bridge.tenant-id"]).map(ToString::to_string).collect();
    let entries = btree_map(prop_oneof![12 => "k[a-z]", 1 => select(special)], values, 0..=10);
    let message = |(fields, entries): (Vec<(_, Option<V>)>, BTreeMap<_, _>)| Message {
        fields: fields.into_iter().filter_map(|(name, value)| Some((name, value?))).collect(),
        entries: entries.into_iter().collect(),
    };
    (fields, entries).prop_map(message).boxed()
}

/// `SendMessage` in the API reference of SQS.
pub fn sqs() -> BoxedStrategy<Message> {
    let typed = |kinds: &'static str, values: Values| {
        (kinds, values).prop_map(|(kind, value)| described(&kind, value))
    };
    let values = prop_oneof![
        typed("String([.]json)?", words()),
        typed("Number([.]int)?", texts("-?[1-9][0-9]{0,30}([.]5)?")),
        typed("Binary([.]gzip)?", binaries()),
    ];
    let fields = vec![
        ("sqs.MessageGroupId", words()),
        ("sqs.MessageDeduplicationId", words()),
        ("sqs.AWSTraceHeader", texts("Root=1-[0-9a-f]{8}-[0-9a-f]{24}")),
    ];
    messages(fields, &["Subject", "sqs.AWSTraceHeader", "sqs.MessageGroupId"], values.boxed())
}

/// MQTT 5, section 3.3. An indicator of 0 means the same as none.
pub fn mqtt() -> BoxedStrategy<Message> {
    let fields = vec![
        ("mqtt.qos", numbers(1..=2)),
        ("mqtt.retained", one_of(&[Boolean(true)])),
        ("mqtt.payload-is-text", one_of(&[Boolean(true)])),
        ("expiry", numbers(0..=u32::MAX.into())),
        ("mqtt.response-topic", words()),
        ("mqtt.correlation-data", prop_oneof![binaries(), Just(Binary("request".into()))].boxed()),
        ("mqtt.content-type", texts("[a-z]{0,3}")),
        ("payload", one_of(&[Binary("å".into()), Binary(vec![255].into())])),
    ];
    let special =
        ["mqtt.message-id", "gobridge.subject", "mqtt.retained", "mqtt.content-type", "mqtt.payload-is-text"];
    let repeated = vec(words().prop_map(|value| ("k".to_owned(), value)), 0..3);
    let message = messages(fields, &special, texts("[a-z]{0,3}"));
    (message, repeated)
        .prop_map(|(message, repeated)| Message { entries: [message.entries, repeated].concat(), ..message })
        .boxed()
}

/// The types that RabbitMQ's tables and AMQP 1.0 have in common.
fn common_types() -> Values {
    prop_oneof![
        one_of(&[Null, Boolean(true), V::Float(0.1), V::Double(0.1), V::Timestamp(NOW), string("")]),
        any::<i8>().prop_map(V::Byte),
        any::<i16>().prop_map(V::Short),
        any::<i32>().prop_map(V::Int),
        any::<i64>().prop_map(Long),
        any::<u8>().prop_map(Ubyte),
        any::<u16>().prop_map(V::Ushort),
        any::<u32>().prop_map(Uint),
        words(),
    ]
    .boxed()
}

/// The types of `ApplicationProperties` in the .NET SDK of Service Bus.
fn service_bus_types() -> Values {
    prop_oneof![
        3 => common_types(),
        1 => any::<u64>().prop_map(V::Ulong),
        1 => any::<char>().prop_map(V::Char),
        1 => any::<[u8; 16]>().prop_map(V::Uuid),
        1 => any::<[u8; 16]>().prop_map(V::Decimal128),
        1 => any::<i64>().prop_map(|ticks| described("com.microsoft:timespan", Long(ticks))),
        1 => words().prop_map(|uri| described("com.microsoft:uri", uri)),
    ]
    .boxed()
}

/// AMQP 1.0, sections 1.6 and 3.2. The names that start with `x-` stand for a key of an annotation or the footer.
pub fn amqp() -> BoxedStrategy<Message> {
    let ids = || {
        prop_oneof![words(), binaries(), any::<u64>().prop_map(V::Ulong), any::<[u8; 16]>().prop_map(V::Uuid)]
            .boxed()
    };
    let data = |parts: usize| V::List(vec![Binary("p".into()); parts]);
    let mut fields = vec![
        ("amqp10.priority", numbers(0..=255)),
        ("expiry", prop_oneof![3 => numbers(0..=100_000), 1 => Just(Long(u32::MAX.into()))].boxed()),
        ("amqp10.absolute-expiry-time", numbers(NOW.as_millis() + 100_000..=i64::MAX)),
        ("amqp10.creation-time", numbers(0..=NOW.as_millis())),
        ("amqp10.message-id", ids()),
        ("amqp10.correlation-id", ids()),
        ("user-id", binaries()),
        ("amqp10.group-sequence", numbers(0..=u32::MAX.into())),
        ("body", one_of(&[data(1), data(2), string("p"), Binary("p".into()), Null])),
    ];
    let others = "amqp10.to amqp10.subject amqp10.reply-to amqp10.content-type amqp10.content-encoding amqp10.group-id \
        amqp10.reply-to-group-id x-delivery x-message x-footer";
    fields.extend(others.split(' ').map(|name| (name, texts("[a-z]{0,3}"))));
    let only_amqp = one_of(&[Symbol("s".into()), V::Decimal32([1; 4]), V::Decimal64([1; 8])]);
    messages(
        fields,
        &["amqp10.to"],
        prop_oneof![4 => service_bus_types(), 1 => binaries(), 1 => only_amqp].boxed(),
    )
}

/// The class `basic` of AMQP 0.9.1, with the types of RabbitMQ's errata.
pub fn amqp091() -> BoxedStrategy<Message> {
    let values = prop_oneof![4 => common_types(), 1 => binaries()].prop_recursive(3, 8, 3, |inner| {
        prop_oneof![vec(inner.clone(), 0..3).prop_map(V::List), vec((words(), inner), 0..3).prop_map(V::Map)]
    });
    let mut fields = vec![
        ("delivery-mode", numbers(1..=2)),
        ("priority", numbers(0..=255)),
        ("timestamp", numbers(0..=NOW.as_millis())),
        ("expiration", texts("0|[1-9][0-9]{0,8}")),
    ];
    let others = "content-type content-encoding correlation-id reply-to message-id type user-id app-id";
    fields.extend(others.split(' ').map(|name| (name, texts("[a-z]{0,6}"))));
    messages(fields, &["CC", "BCC", "gobridge.subject", "amqp091.type"], values.boxed())
}

/// Microsoft's page "Messages, payloads, and serialization". A partition key must equal the session.
pub fn asb() -> BoxedStrategy<Message> {
    let names = "asb.message-id asb.subject asb.correlation-id asb.content-type asb.to asb.reply-to asb.reply-to-session-id";
    let mut fields: Vec<_> = names.split(' ').map(|name| (name, words())).collect();
    fields.extend([
        ("asb.session-id", texts("s")),
        ("asb.partition-key", texts("s")),
        ("expiry", numbers(0..=1 << 40)),
    ]);
    messages(fields, &["asb.to", "asb.ttl", "asb.other"], service_bus_types())
}

/// `Enqueue` of Fila's deployed layout, which has only headers.
pub fn fila() -> BoxedStrategy<Message> {
    messages(
        Vec::new(),
        &["gobridge.message-id", "gobridge.subject", "fila.fairness-key", "fila.queue"],
        texts("[a-z]{0,3}"),
    )
}

/// The seven types of BlazingMQ's properties. A STRING can contain any bytes.
fn bmq_types() -> impl Strategy<Value = BmqValue> {
    prop_oneof![
        any::<bool>().prop_map(BmqValue::Bool),
        any::<u8>().prop_map(BmqValue::Char),
        any::<i16>().prop_map(BmqValue::Short),
        any::<i32>().prop_map(BmqValue::Int32),
        any::<i64>().prop_map(BmqValue::Int64),
        vec(any::<u8>(), 0..3).prop_map(|bytes| BmqValue::String(bytes.into())),
        vec(any::<u8>(), 0..3).prop_map(|bytes| BmqValue::Binary(bytes.into())),
    ]
}

/// BlazingMQ's messages, which have only properties.
pub fn bmq() -> impl Strategy<Value = BmqMessage> {
    btree_map("k[a-z]", bmq_types(), 0..10).prop_map(|properties| BmqMessage {
        queue: Some("in".into()),
        guid: Some([1; 16]),
        properties: properties.into_iter().map(|(name, value)| (name.into(), value)).collect(),
        payload: "p".into(),
    })
}

/// The JSON that JavaScript writes.
pub fn mx() -> BoxedStrategy<Message> {
    let scalars = [
        "null",
        "true",
        "-7",
        "0.1",
        "1e21",
        "9007199254740994",
        "100000000000000000000",
        r#""7""#,
        r#""[\"a\"]""#,
    ];
    let json = select(scalars.to_vec()).prop_map(String::from).prop_recursive(3, 8, 3, |inner| {
        prop_oneof![
            vec(inner.clone(), 0..3).prop_map(|items| format!("[{}]", items.join(","))),
            inner.prop_map(|value| format!(r#"{{"z":{value},"a":"\\u0000\n"}}"#)),
        ]
    });
    let json = json.prop_map(V::String).boxed();
    messages(vec![("body", json.clone())], &["gobridge.subject", "mx.queue"], json)
}
