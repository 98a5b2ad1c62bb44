//! Generates envelopes with values at and beyond the limits of brokers. The tests with real brokers use them too.

use arbitrary::Unstructured;
use bridge_codec::{Envelope, HeaderValue, Identity, Payload, Timestamp};
use proptest::collection::vec;
use proptest::prelude::*;
use proptest::sample::select;
use std::fmt::Debug;

pub use crate::generate::bridge::NOW;

/// Names that mean something to a sender or a broker.
const NAMES: &str = "CC BCC x-death Subject AWS.x a..b _x traceparent gobridge.subject gobridge.message-id \
    x-bridge.ordering-key x-bridge.dedup-id x-bridge.idempotency-key x-bridge.content-type x-bridge.route-id \
    x-bridge.correlation-id mqtt.response-topic mqtt.message-id mqtt.content-type mqtt.correlation-data \
    amqp10.priority fila.fairness-key amqp091.expiration amqp091.reply-to \
    amqp091.timestamp amqp091.priority amqp091.type amqp10.content-type amqp10.to amqp10.subject \
    amqp10.absolute-expiry-time asb.session-id asb.partition-key asb.to fila.weight mx.body-type";

const CHARACTERS: [&str; 12] =
    ["", " ", "å", "🌍", "a\nb", "\t", "\u{7F}", "\u{85}", "\u{FDD0}", "\u{FEFF}", "\u{FFFF}", "\u{1FFFE}"];
const WORDS: [&str; 9] =
    ["a/#", "+", "$share/g/t", "-1", "1500.5", "+5", "315360000001", "json", "amq.rabbitmq.reply-to"];

/// Returns the values that a function of [`generate`](crate::generate) makes from random bytes.
pub fn generated<T: Debug>(
    generate: fn(&mut Unstructured<'_>) -> arbitrary::Result<T>,
) -> impl Strategy<Value = T> {
    // A generated text ends at the first byte that is not UTF-8, so uniform bytes would give hardly any text.
    let piece = prop_oneof![
        20 => vec(any::<u8>(), 1..12),
        10 => vec(select(&b"abcxyzABC019._-"[..]), 1..12),
        4 => vec(any::<char>(), 1..12).prop_map(|text| String::from_iter(text).into_bytes()),
        1 => (b' '..=b'~', 200..300_usize).prop_map(|(byte, len)| vec![byte; len]),
    ];
    vec(piece, 0..150).prop_filter_map("the bytes give no value", move |pieces| {
        generate(&mut Unstructured::new(&pieces.concat())).ok()
    })
}

/// Returns a text of `len` bytes, with letters of two bytes, so that a test notices a limit that counts characters.
pub fn long_text(len: usize) -> String {
    "å".repeat(len / 2) + &"v".repeat(len % 2)
}

/// Returns texts that are empty, long, or special to a broker.
pub fn text() -> impl Strategy<Value = String> {
    prop_oneof![
        30 => "[a-z0-9]{1,6}",
        15 => select(&CHARACTERS[..]).prop_map(String::from),
        10 => select(&WORDS[..]).prop_map(String::from),
        6 => select(&[128, 129, 200, 201, 255, 256][..]).prop_map(|len| "/".repeat(len)),
        2 => select(&[30_000, 65_535, 65_536, 140_000][..]).prop_map(long_text),
        1 => Just("\0".to_owned()),
    ]
}

fn time() -> impl Strategy<Value = Timestamp> {
    let offsets = [i64::MIN, -1, 0, 60_000, 315_360_000_000, 315_360_000_001, i64::MAX];
    select(offsets.map(|offset| NOW.plus_millis(offset)).to_vec())
}

fn value() -> impl Strategy<Value = HeaderValue> {
    let floats = vec![0.0, 1.5, 1e200, -1e-200, f64::NAN, f64::INFINITY];
    let others = vec![i64::MIN.into(), 7_i64.into(), u64::MAX.into(), true.into(), HeaderValue::Null];
    let simple = prop_oneof![
        8 => text().prop_map(HeaderValue::Text),
        2 => select(others),
        1 => select(floats).prop_map(HeaderValue::Float),
        1 => time().prop_map(HeaderValue::Time),
        1 => vec(any::<u8>(), 0..3).prop_map(|bytes| HeaderValue::Bytes(bytes.into())),
    ]
    .boxed();
    let map = vec((text(), simple.clone()), 0..3)
        .prop_map(|entries| HeaderValue::Map(entries.into_iter().collect()))
        .boxed();
    let list = vec(prop_oneof![simple.clone(), map.clone()], 0..3).prop_map(HeaderValue::List);
    prop_oneof![8 => simple, 1 => map, 1 => list]
}

/// Returns envelopes with such texts, and headers of all types.
pub fn envelope() -> impl Strategy<Value = Envelope> {
    let name = prop_oneof![select(NAMES.split(' ').map(String::from).collect::<Vec<_>>()), text()];
    let payload = prop_oneof![9 => text().prop_map(Payload::from), 1 => Just(vec![0, 255].into())];
    let parts = (text(), text(), payload, vec((name, value()), 0..14), proptest::option::of(time()));
    parts.prop_filter_map("an identity is not empty", |(id, subject, payload, headers, expiry)| {
        let mut envelope = Envelope::new(Identity::new(id)?, payload, NOW);
        envelope.set_subject(subject);
        envelope.headers = headers.into_iter().collect();
        envelope.expires_at = expiry;
        Some(envelope)
    })
}
