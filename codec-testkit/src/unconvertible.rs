//! Headers that RabbitMQ accepts but may fail to convert, each with right and wrong values.
//!
//! bridge-codec's tests check which of them a sender leaves out, and the step `peers` gives them to the real broker.

use crate::awkward::{NOW, long_text};
use base64::{Engine, engine::general_purpose::URL_SAFE_NO_PAD};
use bridge_codec::{Envelope, HeaderValue, Identity, names};

/// An id that RabbitMQ converts to a UUID.
pub const UUID_URN: &str = "urn:uuid:341df9d7-9620-4886-a084-62831c118bb4";

/// An id for which that conversion fails.
pub const FALSE_URN: &str = "urn:uuid:341df9d7-9620-4886-a084-62831c118bbz";

/// Ids that reach each consumer. RabbitMQ tries that conversion only if exactly 36 bytes follow the prefix.
pub const RIGHT_IDS: [&str; 8] = [
    UUID_URN,
    "urn:order:7",
    "urn:uuid:",
    "urn:uuid:7",
    "urn:uuid:341df9d796204886a08462831c118bb4",
    "urn:uuid:341df9d7-9620-4886-a084-62831c118bb",
    "urn:uuid:341df9d7-9620-4886-a084-62831c118bb4#1",
    // 36 characters, but 37 bytes.
    "urn:uuid:341df9d7-9620-4886-a084-62831c118bbå",
];

/// Ids with 36 bytes after the prefix that are no UUID.
pub const WRONG_IDS: [&str; 3] = [
    FALSE_URN,
    "urn:uuid:------------------------------------",
    "urn:uuid:341df9d7-9620-4886-a084-62831c118bå",
];

/// An envelope with one header.
#[derive(Clone, Debug)]
pub struct Case {
    /// The name of the header.
    pub name: &'static str,
    /// The envelope. Its identity is `m`.
    pub envelope: Envelope,
    /// Whether RabbitMQ can convert the value.
    pub is_right: bool,
}

fn case(name: &'static str, value: HeaderValue, payload: &[u8], is_right: bool) -> Case {
    let mut envelope = Envelope::new(Identity::new("m").unwrap(), payload, NOW);
    envelope.headers.insert(name, value);
    Case { name, envelope, is_right }
}

fn cases(name: &'static str, right: &[HeaderValue], wrong: &[HeaderValue]) -> Vec<Case> {
    let values = right.iter().map(|value| (value, true)).chain(wrong.iter().map(|value| (value, false)));
    values.map(|(value, is_right)| case(name, value.clone(), b"p", is_right)).collect()
}

fn long(len: usize) -> HeaderValue {
    long_text(len).into()
}

/// Returns a long text for a field that must be ASCII.
fn ascii(len: usize) -> HeaderValue {
    "v".repeat(len).into()
}

fn table(name: &str) -> HeaderValue {
    HeaderValue::Map([(name, "v")].into_iter().collect())
}

fn bytes(bytes: &[u8]) -> HeaderValue {
    HeaderValue::Bytes(bytes.into())
}

/// Returns an encoded section of AMQP 1.0 with a list or a map of `count` items.
fn section(descriptor: u8, code: u8, count: u32, items: &[u8]) -> HeaderValue {
    let size = u32::try_from(items.len() + 4).unwrap();
    bytes(&[&[0x00, 0x53, descriptor, code][..], &size.to_be_bytes(), &count.to_be_bytes(), items].concat())
}

/// Returns the cases for the sender of AMQP 1.0.
pub fn for_amqp() -> Vec<Case> {
    use HeaderValue::Float;
    let reply_to = |key: &str| HeaderValue::from(format!("/exchanges/amq.topic/{key}"));
    // RabbitMQ ignores an address with a wrong escape.
    let addresses = [reply_to("back%2F%C3%A5"), reply_to("%zz%00"), reply_to("%0"), "/queues/%00".into()];
    [
        cases("amqp10.content-type", &[ascii(255)], &[ascii(256), "a\0b".into()]),
        cases("amqp10.content-encoding", &[ascii(255), "a\0b".into()], &[ascii(256)]),
        cases("amqp10.correlation-id", &["a\0b".into(), long(65_535), bytes(&vec![255; 65_535])], &[]),
        cases("amqp10.reply-to", &addresses, &[reply_to("a%00"), reply_to("%ff")]),
        cases("k", &["a\nb".into(), Float(f64::MAX)], &["a\0b".into()]),
    ]
    .concat()
}

/// Returns the cases that the senders of both versions of AMQP treat alike.
pub fn for_both_amqps() -> Vec<Case> {
    use HeaderValue::Float;
    [
        cases(
            "k",
            &[long(65_535), bytes(&vec![b'v'; 65_536])],
            &[long(65_536), Float(f64::NAN), Float(f64::INFINITY)],
        ),
        cases("gobridge.subject", &[long(65_535)], &[long(65_536)]),
        cases("a\0b", &[], &["v".into()]),
        cases("a\nb", &["v".into()], &[]),
    ]
    .concat()
}

/// Returns the cases for the sender of AMQP 1.0 that are too long, or have no field, in AMQP 0.9.1.
pub fn for_amqp_alone() -> Vec<Case> {
    let reply_to =
        |len: usize| HeaderValue::from(format!("/exchanges/amq.topic/%C3%A5{}", "v".repeat(len - 2)));
    [
        cases("amqp10.correlation-id", &[], &[long(65_536), bytes(&vec![255; 65_536])]),
        cases("amqp10.reply-to", &[reply_to(65_535)], &[reply_to(65_536)]),
        cases(long_text(65_535).leak(), &["v".into()], &[]),
        cases(long_text(65_536).leak(), &[], &["v".into()]),
    ]
    .concat()
}

/// Returns envelopes with an ordering key that is no string of MQTT. The senders must not leave it out.
pub fn keys() -> [Envelope; 2] {
    [long(65_536), "a\0b".into()].map(|key| case(names::ORDERING_KEY, key, b"p", false).envelope)
}

/// Returns the cases for the sender of AMQP 0.9.1.
pub fn for_amqp091() -> Vec<Case> {
    use HeaderValue::{Float, Int, List, Null};
    let no_texts = [Int(7), Float(0.5), true.into(), bytes(b"a"), List(Vec::new()), table("k"), Null];
    let odd_tables =
        [table("å"), List(vec![table("å")]), HeaderValue::Map([("k", table("å"))].into_iter().collect())];
    let filters = [long(4097), Int(1), bytes(b"a"), Null];
    let expirations = ["soon".into(), "".into(), "-1".into(), "315360000001".into(), Int(5)];
    [
        cases("amqp091.correlation-id", &RIGHT_IDS.map(Into::into), &WRONG_IDS.map(Into::into)),
        cases("amqp091.content-type", &[ascii(255)], &["å".into()]),
        cases("amqp091.content-encoding", &[ascii(255)], &["å".into()]),
        cases("x-correlation-id", &["c-1".into(), "".into(), long(65_535)], &no_texts),
        cases("x-reply-to-topic", &["back.å".into(), "".into(), long(65_535)], &no_texts),
        cases("x-k", &["å".into(), List(vec![Null]), table("k")], &[Null]),
        cases("x-k", &[], &odd_tables),
        cases("x-å", &[], &["v".into()]),
        cases("CC", &[List(vec!["å".into()])], &[List(vec![table("å")])]),
        cases("å", &["v".into()], &[]),
        cases("k", &[Null, table("å")], &[]),
        cases("x-stream-filter-value", &["red".into(), long(4096)], &filters),
        cases("x-basic-priority", &[Int(5), HeaderValue::Uint(255)], &["5".into(), Float(5.0), true.into()]),
        cases("x-basic-expiration", &["315360000000".into()], &expirations),
        cases("x-basic-type", &[long(255)], &[long(256), Int(5), List(Vec::new())]),
        cases("x-basic-delivery-mode", &[Int(2), "any".into()], &[]),
        cases("x-amqp-1.0-other", &["any".into()], &[]),
        packed_sections(),
        types(),
    ]
    .concat()
}

/// Returns the cases for the sender of AMQP 0.9.1 with U+0000, which AMQP 1.0 has in no application property.
pub fn for_amqp091_alone() -> Vec<Case> {
    let right =
        ["k", "x-correlation-id", "amqp091.content-encoding"].map(|name| cases(name, &["a\0b".into()], &[]));
    let wrong = ["x-reply-to-topic", "x-stream-filter-value", "amqp091.content-type"]
        .map(|name| cases(name, &[], &["a\0b".into()]));
    [right.concat(), wrong.concat()].concat()
}

/// Returns the cases for the sender of MQTT 5.
pub fn for_mqtt() -> Vec<Case> {
    let ids = RIGHT_IDS.map(Into::into);
    let false_ids = WRONG_IDS.map(Into::into);
    // As text, the last byte would become a replacement character of three bytes.
    let binary_id = |len: usize| {
        HeaderValue::from(URL_SAFE_NO_PAD.encode([&b"urn:uuid:"[..], &vec![b'a'; len - 1], b"\xff"].concat()))
    };
    [
        cases("mqtt.content-type", &[long(255), ascii(255)], &[long(256), ascii(256)]),
        cases("x-bridge.content-type", &[long(255)], &[long(256)]),
        cases("mqtt.correlation-data", &ids, &false_ids),
        cases("x-bridge.correlation-id", &ids, &false_ids),
        cases("x-bridge.correlation-data", &["YWJj".into(), binary_id(1), binary_id(34)], &[binary_id(36)]),
        // RabbitMQ itself keeps this name from consumers of AMQP 1.0.
        cases("x-å", &["v".into()], &[]),
        // A user property is always text, and RabbitMQ needs a number.
        cases("x-basic-priority", &[], &["5".into(), HeaderValue::Int(5)]),
        cases("x-basic-expiration", &["3600000".into(), HeaderValue::Int(3_600_000)], &["soon".into()]),
        cases("x-basic-type", &[long(255)], &[long(256)]),
        cases("x-stream-filter-value", &[long(5000)], &[]),
        cases("x-amqp-1.0-properties", &["junk".into()], &[]),
    ]
    .concat()
}

fn packed_sections() -> Vec<Case> {
    const UUID: &[u8] = b"\x98aaaaaaaaaaaaaaaa";
    const DESCRIBED: &[u8] = b"\x00\xa3\x01d\x41";
    const NULL: &[u8] = b"\x40";
    const TEXT: &[u8] = b"\xa1\x01v";
    let fields = |count, items: &[u8]| section(0x73, 0xd0, count, items);
    let entry = |descriptor, key: &[u8], value: &[u8]| section(descriptor, 0xd1, 2, &[key, value].concat());
    let property = |value| entry(0x74, b"\xa1\x01k", value);
    let annotation = |value| entry(0x72, b"\xa3\x03x-k", value);
    let footer = |value| entry(0x78, b"\xa3\x03x-k", value);
    let long_content_type =
        [&b"\xa1\x01m\x40\x40\x40\x40\x40\xb3\x00\x00\x01\x00"[..], &[b'v'; 256]].concat();
    // A stream gives this header to a consumer of AMQP 0.9.1 next to the property, and both exceed a frame.
    let doubled = [&b"\xb1"[..], &70_000_u32.to_be_bytes(), long_text(70_000).as_bytes()].concat();
    [
        cases(
            "x-amqp-1.0-properties",
            &[fields(1, b"\xa1\x01m"), 7_i64.into()],
            &["junk".into(), "".into(), fields(1, b"\x52\x01"), fields(7, &long_content_type)],
        ),
        cases(
            "x-amqp-1.0-app-properties",
            &[property(TEXT), section(0x74, 0xd1, 0, b"")],
            &["junk".into(), bytes(b"\x00\x53\x74\x40"), property(UUID), property(NULL), property(&doubled)],
        ),
        cases(
            "x-amqp-1.0-message-annotations",
            &[annotation(TEXT)],
            &[
                "junk".into(),
                annotation(UUID),
                entry(0x72, b"\xa3\x01k", TEXT),
                entry(0x72, b"\xa3\x12x-basic-expiration", TEXT),
            ],
        ),
        cases("x-amqp-1.0-footer", &[footer(UUID)], &["junk".into(), annotation(TEXT), footer(DESCRIBED)]),
    ]
    .concat()
}

fn types() -> Vec<Case> {
    let with = |payload: &[u8], is_right| case("amqp091.type", "amqp-1.0".into(), payload, is_right);
    vec![
        case("amqp091.type", "order".into(), b"p", true),
        with(b"\x00\x53\x77\xa1\x05hello", true),
        with(b"\x00\x53\x76\xc0\x02\x01\x41", true),
        with(b"\x00\x53\x77\xe0\x04\x02\x50\x00\x00", true),
        with(b"hello", false),
        with(b"", false),
        // A null as data, a described item of a sequence, and an array whose items have no bytes.
        with(b"\x00\x53\x75\x40", false),
        with(b"\x00\x53\x76\xc0\x06\x01\x00\xa3\x01d\x41", false),
        with(b"\x00\x53\x77\xe0\x02\x03\x41", false),
    ]
}
