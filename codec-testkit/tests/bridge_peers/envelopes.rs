//! The envelopes that real brokers must deliver: from each transport, with each type in each place.

use bridge_codec::AmqpValue as V;
use bridge_codec::*;
use codec_testkit::awkward::{self, generated, long_text};
use codec_testkit::generate::bridge as generate;
use codec_testkit::specified::{self, Message, described, string};
use mx_codec::json::Object;
use proptest::collection::vec;
use proptest::prelude::*;
use proptest::sample::select;
use proptest::strategy::ValueTree;
use proptest::test_runner::TestRunner;
use std::collections::HashSet;

/// The shortest lifetime, so that no message expires in its queue.
const HOUR_MILLIS: u32 = 3_600_000;

/// Names of headers that a sender turns into a field.
const FIELDS: &str = "amqp10.message-id amqp10.correlation-id amqp10.content-type amqp10.content-encoding amqp10.to \
    amqp10.reply-to amqp10.group-id amqp10.group-sequence amqp10.reply-to-group-id amqp10.creation-time \
    amqp10.absolute-expiry-time amqp10.priority amqp091.message-id amqp091.correlation-id amqp091.content-type \
    amqp091.content-encoding amqp091.reply-to amqp091.type amqp091.app-id amqp091.delivery-mode amqp091.priority \
    amqp091.timestamp amqp091.expiration mqtt.content-type mqtt.correlation-data mqtt.response-topic \
    mqtt.payload-is-text gobridge.subject Subject";

/// Ordinary names, and those that RabbitMQ reads or writes. It converts a header that starts with `x-` to an annotation.
const HEADERS: &str = "k å x-k x-å CC BCC x-cc x-death x-first-death-queue x-opt-deaths x-delivery-count x-acquired-count \
    x-stream-offset x-exchange x-routing-key x-message-id x-correlation-id x-reply-to-topic timestamp_in_ms \
    x-stream-filter-value x-basic-delivery-mode x-basic-expiration x-basic-priority x-basic-type x-amqp-1.0-properties \
    x-amqp-1.0-app-properties x-amqp-1.0-message-annotations x-amqp-1.0-footer";

fn places() -> Vec<String> {
    let names = FIELDS.split(' ').chain(HEADERS.split(' ')).map(String::from);
    names.chain([String::new(), long_text(255), long_text(256), "n".repeat(256)]).collect()
}

/// Returns values of each type of AMQP 1.0, with the extremes of each.
fn values() -> Vec<V> {
    let mut values = vec![V::Null, V::Boolean(true), V::Char('å'), V::Uuid([0xAB; 16])];
    values.extend([V::Byte(i8::MIN), V::Short(i16::MIN), V::Int(i32::MIN), V::Long(i64::MIN), V::Long(7)]);
    values.extend([
        V::Ubyte(u8::MAX),
        V::Ushort(u16::MAX),
        V::Uint(u32::MAX),
        V::Ulong(u64::MAX),
        V::Ulong(0),
    ]);
    values.extend([0.1, f32::NAN, f32::INFINITY].map(V::Float));
    values.extend([0.1, f64::NAN, f64::NEG_INFINITY].map(V::Double));
    values.extend([V::Decimal32([1; 4]), V::Decimal64([1; 8]), V::Decimal128([1; 16])]);
    values.extend(
        [i64::MIN, -1000, 0, 1500, i64::MAX].map(|millis| V::Timestamp(Timestamp::from_millis(millis))),
    );
    values.extend([vec![], vec![0, 255], vec![255; 256]].map(|bytes| V::Binary(bytes.into())));
    values.extend(["", "text", "å\n", "\0", "\u{FFFF}", &long_text(256)].map(string));
    values.extend(["", "symbol", "å", &"s".repeat(256)].map(|text| V::Symbol(text.into())));
    values.extend([
        described("com.microsoft:datetime-offset", V::Long(639_000_000_000_000_000)),
        V::Described(Box::new((V::Ulong(0x77), string("text")))),
        V::Array(Box::new(AmqpArray { descriptors: Vec::new(), items: vec![V::Int(1)] })),
        V::List(Vec::new()),
        V::Map(Vec::new()),
    ]);
    values
}

/// Returns a value by itself, in a list, in a map, and in both.
fn nestings(value: V) -> [V; 4] {
    let map = V::Map(vec![(string("k"), value.clone())]);
    [value.clone(), V::List(vec![value]), map.clone(), V::List(vec![map])]
}

/// The input of a bridge.
#[derive(Clone, Debug)]
enum Source {
    Sqs(Message),
    Mqtt(Message),
    Amqp(Message),
    Amqp091(Message),
    Asb(Message),
    Fila(Message),
    Bmq(BmqMessage),
    Mx(Message),
    Own(Envelope),
}

impl Source {
    /// Returns the envelope. If the generator has chosen no id, it gets this number.
    fn receive(self, number: u128, now: Timestamp) -> Envelope {
        let id = format!("id-{number}");
        let new_id = || Identity::new(id.as_str()).unwrap();
        match self {
            Self::Sqs(message) => {
                let message = SqsMessage { message_id: None, ..message.to_sqs() };
                sqs_to_envelope(message, &SqsReceiver::default(), now, new_id).value
            }
            Self::Mqtt(message) => {
                mqtt_to_envelope(message.to_mqtt(), &MqttReceiver::default(), now, new_id).unwrap().value
            }
            Self::Amqp(message) => {
                amqp_to_envelope(message.to_amqp(), &AmqpReceiver::default(), now, new_id).unwrap().value
            }
            Self::Amqp091(message) => amqp091_to_envelope(message.to_amqp091(), now, new_id).value,
            Self::Asb(message) => {
                asb_to_envelope(message.to_asb(), &AsbReceiver { entity: id.clone() }, now, new_id).value
            }
            Self::Fila(mut message) => {
                message.entries.push(("gobridge.message-id".into(), string(&id)));
                fila_to_envelope(message.to_fila()).value
            }
            Self::Bmq(message) => {
                bmq_to_envelope(BmqMessage { guid: Some(number.to_be_bytes()), ..message }, now, new_id).value
            }
            Self::Mx(mut message) => {
                message.entries.push(("gobridge.message-id".into(), string(format!("{id:?}"))));
                mx_to_envelope(Object::new(&message.to_mx()).unwrap(), now, new_id).value
            }
            Self::Own(envelope) => envelope,
        }
    }
}

/// Returns messages that have one value in all places, from each transport that has AMQP's types.
fn each_value_in_each_place() -> Vec<Source> {
    let everywhere =
        |value: &V| Message::of([], places().into_iter().map(|name| (name, value.clone())).collect());
    let mut sources = Vec::new();
    for value in values() {
        sources.extend([Source::Amqp(everywhere(&value)), Source::Asb(everywhere(&value))]);
        sources.extend(nestings(value).iter().map(everywhere).map(Source::Amqp091));
    }
    sources
}

fn random_sources() -> impl Strategy<Value = Source> {
    let nested: Vec<_> = values().into_iter().flat_map(nestings).collect();
    let entries = vec((select(places()), prop_oneof![select(values()), select(nested)]), 0..4);
    let with_more = |messages: BoxedStrategy<Message>| {
        (messages, entries.clone())
            .prop_map(|(message, more)| Message { entries: [message.entries, more].concat(), ..message })
    };
    prop_oneof![
        1 => specified::sqs().prop_map(Source::Sqs),
        1 => specified::mqtt().prop_map(Source::Mqtt),
        3 => with_more(specified::amqp()).prop_map(Source::Amqp),
        3 => with_more(specified::amqp091()).prop_map(Source::Amqp091),
        2 => with_more(specified::asb()).prop_map(Source::Asb),
        1 => specified::fila().prop_map(Source::Fila),
        1 => specified::bmq().prop_map(Source::Bmq),
        1 => specified::mx().prop_map(Source::Mx),
        4 => awkward::envelope().prop_map(Source::Own),
        1 => generated(generate::envelope).prop_map(Source::Own),
    ]
}

/// Gives an envelope that would expire within an hour a later expiry.
fn prolong(envelope: &mut Envelope, now: Timestamp) {
    let later = now.plus_millis(HOUR_MILLIS.into());
    // Without an expiry, senders use these headers.
    let expiration = envelope.headers.text("amqp091.expiration").and_then(|text| text.parse::<u32>().ok());
    let end = envelope.headers.get("amqp10.absolute-expiry-time");
    let has_early_header = expiration.is_some_and(|millis| millis < HOUR_MILLIS)
        || matches!(end, Some(HeaderValue::Time(end)) if *end < later);
    if envelope.is_expired(later) || (has_early_header && envelope.expires_at.is_none()) {
        envelope.expires_at = Some(later);
    }
}

/// Returns envelopes with different ids. The last one is ordinary. `PROPTEST_RNG_SEED` and `PROPTEST_CASES` choose the random ones.
pub(crate) fn envelopes(now: Timestamp) -> Vec<Envelope> {
    let outbox = Route { delivery_mode: DeliveryMode::SharedOutbox, ..Route::default() };
    let routes = prop_oneof![2 => Just(Some(Route::default())), 1 => Just(Some(outbox)), 1 => Just(None)];
    let random = (random_sources(), routes);
    let mut runner = TestRunner::default();
    let mut inputs: Vec<_> = each_value_in_each_place().into_iter().map(|source| (source, None)).collect();
    for _ in 0..4 * runner.config().cases {
        inputs.push(random.new_tree(&mut runner).unwrap().current());
    }
    let mut ids = HashSet::new();
    let mut envelopes = Vec::new();
    for (number, (source, route)) in (0..).zip(inputs) {
        let mut envelope = source.receive(number, now);
        prolong(&mut envelope, now);
        if envelope.headers.text(names::DEDUP_ID).is_some() {
            envelope.headers.insert(names::DEDUP_ID, number.to_string());
        }
        if !ids.insert(envelope.id().to_string()) {
            continue;
        }
        match route {
            // An outbox refuses NaN.
            Some(route) => envelopes.extend(route.carry(envelope, now, super::new_id).map(|it| it.envelope)),
            None => envelopes.push(envelope),
        }
    }
    envelopes.push(Envelope::new(Identity::new("the last one").unwrap(), LAST_PAYLOAD, now));
    envelopes
}

/// The payload of the last envelope.
pub(crate) const LAST_PAYLOAD: &str = "an ordinary message";
