//! Headers that RabbitMQ accepts but may fail to convert, each with right and wrong values.
//!
//! bridge-codec's tests check which of them a sender leaves out, and the step `peers` gives those for AMQP to the real broker.

use crate::awkward::NOW;
use bridge_codec::{Envelope, HeaderValue, Identity};

/// An id that RabbitMQ converts to a UUID.
pub const UUID_URN: &str = "urn:uuid:341df9d7-9620-4886-a084-62831c118bb4";

/// An id for which that conversion fails.
pub const FALSE_URN: &str = "urn:uuid:341df9d7-9620-4886-a084-62831c118bbz";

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
    "v".repeat(len).into()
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
    ["amqp10.content-type", "amqp10.content-encoding"]
        .map(|name| cases(name, &[long(255)], &[long(256)]))
        .concat()
}

/// Returns the cases for the sender of AMQP 0.9.1.
pub fn for_amqp091() -> Vec<Case> {
    use HeaderValue::{Float, Int, List, Null};
    let ids = [UUID_URN.into(), "urn:order:7".into()];
    let false_ids = [FALSE_URN.into(), format!("urn:uuid:{}", "-".repeat(36)).into()];
    let filters = [long(4097), "a\0b".into(), Int(1), bytes(b"a"), Null];
    let expirations = ["soon".into(), "".into(), "-1".into(), "315360000001".into(), Int(5)];
    [
        cases("amqp091.correlation-id", &ids, &false_ids),
        cases("x-k", &["v".into(), List(vec![Null])], &[Null]),
        cases("k", &[Null], &[]),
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

/// Returns the cases for the sender of MQTT 5.
pub fn for_mqtt() -> Vec<Case> {
    let ids = [UUID_URN.into(), "urn:order:7".into()];
    [
        cases("mqtt.content-type", &[long(255)], &[long(256)]),
        cases("x-bridge.content-type", &[long(255)], &[long(256)]),
        cases("mqtt.correlation-data", &ids, &[FALSE_URN.into()]),
        cases("x-bridge.correlation-id", &ids, &[FALSE_URN.into()]),
        // `urn:uuid:` and a letter, in base64.
        cases("x-bridge.correlation-data", &["YWJj".into()], &["dXJuOnV1aWQ6eg".into()]),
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
    let doubled = [&b"\xb1"[..], &70_000_u32.to_be_bytes(), &vec![b'v'; 70_000]].concat();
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
