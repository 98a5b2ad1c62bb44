//! The values that RabbitMQ accepts, but cannot convert for a stream or between its protocols.
//!
//! For such a value it disconnects the publisher or each consumer, or it delivers something that the consumer's protocol forbids.
//! Both block the queue. Senders ask these functions under the default rules. Sources: tests with RabbitMQ 4.2.5, and its files
//! `mc_amqp.erl`, `mc_amqpl.erl` and `mc_mqtt.erl`.

use alloc::{string::String, vec::Vec};
use bytes::Bytes;
use codec_common::Limits;

use crate::amqp::{is_simple, sections::AmqpSections};
use crate::amqp091::{MAX_EXPIRATION, MAX_SHORT, entry_len};
use crate::mqtt::MAX_FIELD;
use crate::names::LIFTED;
use crate::room::total;
use crate::{AmqpBody, AmqpId, AmqpMessage, AmqpValue, Payload, Report, Why};

/// The longest text of AMQP 0.9.1 that RabbitMQ converts to a string of AMQP 1.0. A longer one becomes binary.
const MAX_STRING_BYTES: usize = 4096;

/// Returns true if an application property of AMQP 1.0 reaches the consumers of both protocols.
///
/// RabbitMQ ends the publisher's session for a described value. It disconnects each consumer of AMQP 0.9.1 for a UUID or a
/// character, and gives them no decimal.
pub(crate) fn is_deliverable(value: &AmqpValue) -> bool {
    use AmqpValue::{Char, Decimal32, Decimal64, Decimal128, Described, Uuid};
    match value {
        Described(_) | Uuid(_) | Char(_) | Decimal32(_) | Decimal64(_) | Decimal128(_) => false,
        _ => is_simple(value),
    }
}

/// Checks a `content-type` or `content-encoding` of AMQP 1.0 or MQTT, which RabbitMQ copies to a short string of AMQP 0.9.1.
pub(crate) fn check_content(text: &str) -> Result<(), Why> {
    (text.len() <= MAX_SHORT).ok_or(Why::TooLong)
}

/// Checks a `content-encoding` of AMQP, which becomes a symbol of AMQP 1.0 and a short string of AMQP 0.9.1.
pub(crate) fn check_content_encoding(text: &str) -> Result<(), Why> {
    text.is_ascii().ok_or(Why::Characters)?;
    check_content(text)
}

/// Checks a `content-type` of AMQP, which also becomes a string of MQTT.
pub(crate) fn check_content_type(text: &str) -> Result<(), Why> {
    check_content_encoding(text)?;
    check_mqtt_string(text)
}

/// Checks a message id or correlation id of AMQP 0.9.1, or MQTT's Correlation Data.
///
/// RabbitMQ converts one to a UUID if exactly 36 bytes follow `urn:uuid:`. It leaves any other id unchanged.
pub(crate) fn check_id(id: &[u8]) -> Result<(), Why> {
    const UUID_BYTES: usize = 36;
    match id.strip_prefix(b"urn:uuid:") {
        Some(uuid) if uuid.len() == UUID_BYTES => {
            let groups = || uuid.split(|byte| *byte == b'-');
            let is_grouped = groups().map(<[u8]>::len).eq([8, 4, 4, 4, 12]);
            (is_grouped && groups().flatten().all(u8::is_ascii_hexdigit)).ok_or(Why::Undecodable)
        }
        _ => Ok(()),
    }
}

/// Checks a `correlation-id` of AMQP 1.0, which becomes MQTT's Correlation Data.
pub(crate) fn check_correlation_id(id: &AmqpId) -> Result<(), Why> {
    match id {
        AmqpId::String(text) => check_mqtt_len(text.len()),
        AmqpId::Binary(bytes) => check_mqtt_len(bytes.len()),
        AmqpId::Uuid(_) | AmqpId::Ulong(_) => Ok(()),
    }
}

/// Checks a `reply-to` of AMQP 1.0. If it names MQTT's exchange, its routing key becomes the Response Topic.
pub(crate) fn check_reply_to(address: &str) -> Result<(), Why> {
    // The broker's configuration can make any exchange that of MQTT.
    let parts = address.strip_prefix("/exchanges/").and_then(|rest| rest.split_once('/'));
    // RabbitMQ ignores a key that it cannot decode.
    let Some(key) = parts.and_then(|(_, key)| percent_decoded(key)) else { return Ok(()) };
    check_mqtt_string(str::from_utf8(&key).map_err(|_| Why::Characters)?)
}

/// Checks an application property of AMQP 1.0, which becomes a user property of MQTT.
pub(crate) fn check_application_property(name: &str, value: &AmqpValue) -> Result<(), Why> {
    check_mqtt_string(name)?;
    match value {
        AmqpValue::String(text) | AmqpValue::Symbol(text) => check_mqtt_string(text),
        AmqpValue::Float(number) => number.is_finite().ok_or(Why::OutOfRange),
        AmqpValue::Double(number) => number.is_finite().ok_or(Why::OutOfRange),
        _ => Ok(()),
    }
}

/// The check of a sender for one header: [`check_header`] or [`check_application_property`].
type Check = fn(&str, &AmqpValue) -> Result<(), Why>;

/// Applies a check to a header, except to the text of a key. A key must not be lost, so [`convert_keys`] repairs it later.
pub(crate) fn check_unless_key(name: &str, value: &AmqpValue, check: Check) -> Result<(), Why> {
    if key_text(name, value).is_some() { Ok(()) } else { check(name, value) }
}

/// Converts the keys whose text fails a check to bytes, which RabbitMQ does not give to consumers of MQTT, and reports them.
///
/// Call it after the headers without room are removed, so that no key is reported twice. Bytes take the same room as text.
pub(crate) fn convert_keys(entries: &mut [(String, AmqpValue)], check: Check, report: &mut Report) {
    for (name, value) in entries {
        if let Some(text) = key_text(name, value)
            && check(name, value).is_err()
        {
            *value = AmqpValue::Binary(text.as_bytes().into());
            report.leave_out(name.as_str(), Why::UnsupportedType);
        }
    }
}

/// Checks the `type` of AMQP 0.9.1. For `amqp-1.0`, RabbitMQ reads the payload as the body sections of AMQP 1.0.
pub(crate) fn check_type(kind: &str, payload: &Payload) -> Result<(), Why> {
    (kind != "amqp-1.0" || is_encoded_body(payload)).ok_or(Why::Undecodable)
}

/// Checks an entry of the table `headers` of AMQP 0.9.1.
pub(crate) fn check_header(name: &str, value: &AmqpValue) -> Result<(), Why> {
    match Packed::of(name, value) {
        Some((section, bytes)) => section.is_in(bytes).ok_or(Why::Undecodable)?,
        // `CC` becomes the annotation `x-cc`.
        None if name.starts_with("x-") || name == "CC" => {
            check_annotation(name, value)?;
            (name.is_ascii() && has_ascii_names(value)).ok_or(Why::InvalidName)?;
        }
        None => {}
    }
    check_header_for_mqtt(name, value)
}

/// Checks a user property of MQTT. RabbitMQ gives a stream its text unchanged, and unpacks nothing from it.
pub(crate) fn check_user_property(name: &str, text: &str) -> Result<(), Why> {
    if name.starts_with("x-basic-") {
        check_annotation(name, &AmqpValue::String(text.into()))
    } else {
        Ok(())
    }
}

/// Returns the bytes that RabbitMQ unpacks from a header of AMQP 0.9.1. A consumer of a stream gets them next to that header.
pub(crate) fn unpacked_len(name: &str, value: &AmqpValue) -> usize {
    let Some((_, bytes)) = Packed::of(name, value) else { return 0 };
    let Some(sections) = decode(Bytes::copy_from_slice(bytes)) else { return 0 };
    let annotations = sections.message_annotations.iter().flatten();
    let properties = sections.message.application_properties.iter().flatten();
    total([
        if sections.message.properties.is_some() { bytes.len() } else { 0 },
        total(annotations.map(|(key, value)| entry_len(symbol(key).unwrap_or_default(), value))),
        total(properties.map(|(name, value)| entry_len(name, value))),
    ])
}

/// Checks a header that becomes a message annotation. A stream reads some of them in place of a missing property.
fn check_annotation(name: &str, value: &AmqpValue) -> Result<(), Why> {
    use AmqpValue::{Byte, Int, Long, Null, Short, Ubyte, Uint, Ushort};
    let text = || match value {
        AmqpValue::String(text) => Ok(text),
        _ => Err(Why::NotText),
    };
    match name {
        _ if matches!(value, Null) => Err(Why::UnsupportedType),
        "x-stream-filter-value" => {
            (!text()?.contains('\0')).ok_or(Why::Characters)?;
            (text()?.len() <= MAX_STRING_BYTES).ok_or(Why::TooLong)
        }
        "x-basic-type" => (text()?.len() <= MAX_SHORT).ok_or(Why::TooLong),
        "x-basic-expiration" => matches!(text()?.parse(), Ok(0..=MAX_EXPIRATION)).ok_or(Why::OutOfRange),
        "x-basic-priority" => {
            let is_whole =
                matches!(value, Byte(_) | Short(_) | Int(_) | Long(_) | Ubyte(_) | Ushort(_) | Uint(_));
            is_whole.ok_or(Why::UnsupportedType)
        }
        _ => Ok(()),
    }
}

/// Returns true if all names in the tables of a value are ASCII. In an annotation, RabbitMQ writes them as symbols.
fn has_ascii_names(value: &AmqpValue) -> bool {
    match value {
        AmqpValue::List(items) => items.iter().all(has_ascii_names),
        AmqpValue::Map(entries) => entries.iter().all(|(name, value)| {
            matches!(name, AmqpValue::String(name) if name.is_ascii()) && has_ascii_names(value)
        }),
        _ => true,
    }
}

/// Checks a header of AMQP 0.9.1, which becomes a user property, the Response Topic or the Correlation Data of MQTT.
fn check_header_for_mqtt(name: &str, value: &AmqpValue) -> Result<(), Why> {
    check_mqtt_string(name)?;
    match (name, value) {
        ("x-reply-to-topic", AmqpValue::String(text)) => check_mqtt_string(text),
        // U+0000 does no harm here: Correlation Data is binary, and RabbitMQ makes no user property of such a text.
        (_, AmqpValue::String(text)) => check_mqtt_len(text.len()),
        ("x-correlation-id" | "x-reply-to-topic", _) => Err(Why::NotText),
        _ => Ok(()),
    }
}

/// Checks a text that RabbitMQ copies to a string of MQTT. With U+0000 the packet is malformed, so the client must disconnect.
fn check_mqtt_string(text: &str) -> Result<(), Why> {
    (!text.contains('\0')).ok_or(Why::Characters)?;
    check_mqtt_len(text.len())
}

/// Checks the length of a field of MQTT. RabbitMQ disconnects a subscriber if it cannot write that length.
fn check_mqtt_len(len: usize) -> Result<(), Why> {
    (len <= MAX_FIELD).ok_or(Why::TooLong)
}

/// Returns the text of an ordering key, a deduplication id or an idempotency key.
fn key_text<'v>(name: &str, value: &'v AmqpValue) -> Option<&'v str> {
    match value {
        AmqpValue::String(text) | AmqpValue::Symbol(text) if LIFTED.contains(&name) => Some(text),
        _ => None,
    }
}

/// Returns the bytes of a text with escapes such as `%2F`, or `None` if an escape is invalid.
fn percent_decoded(text: &str) -> Option<Vec<u8>> {
    let mut parts = text.split('%');
    let mut bytes = Vec::from(parts.next()?);
    for part in parts {
        let (digits, rest) = part.split_at_checked(2)?;
        bytes.push(u8::from_str_radix(digits, 16).ok()?);
        bytes.extend_from_slice(rest.as_bytes());
    }
    Some(bytes)
}

/// A section of AMQP 1.0 that RabbitMQ 3 packs into a header of AMQP 0.9.1. RabbitMQ 4 still unpacks it.
#[derive(Clone, Copy)]
enum Packed {
    Properties,
    ApplicationProperties,
    MessageAnnotations,
    Footer,
}

impl Packed {
    /// Returns the section that RabbitMQ expects in a header, and the bytes that it reads.
    fn of<'v>(name: &str, value: &'v AmqpValue) -> Option<(Self, &'v [u8])> {
        let section = match name.strip_prefix("x-amqp-1.0-")? {
            "properties" => Self::Properties,
            "app-properties" => Self::ApplicationProperties,
            "message-annotations" => Self::MessageAnnotations,
            "footer" => Self::Footer,
            _ => return None,
        };
        match value {
            AmqpValue::Binary(bytes) => Some((section, bytes)),
            AmqpValue::String(text) => Some((section, text.as_bytes())),
            _ => None,
        }
    }

    /// Returns true if the bytes are this section alone, and RabbitMQ can convert its contents.
    fn is_in(self, bytes: &[u8]) -> bool {
        let (Some(sections), Some(contents)) = (decode(Bytes::copy_from_slice(bytes)), contents(bytes))
        else {
            return false;
        };
        let is_map = matches!(contents, AmqpValue::Map(_));
        match self {
            Self::Properties => sections.message.properties.is_some_and(|fields| {
                let texts = [fields.content_type, fields.content_encoding];
                has_regular_ids(&contents) && texts.iter().flatten().all(|text| check_content(text).is_ok())
            }),
            Self::ApplicationProperties => {
                is_map && sections.message.application_properties.as_deref().is_some_and(are_properties)
            }
            Self::MessageAnnotations => {
                is_map && sections.message_annotations.as_deref().is_some_and(are_annotations)
            }
            Self::Footer => is_map && sections.footer.as_deref().is_some_and(is_footer),
        }
    }
}

fn decode(bytes: Bytes) -> Option<AmqpSections> {
    AmqpSections::decode(&bytes, &Limits::default()).ok()
}

/// Returns the value of a single section with its exact types. Our decoder repairs some wrong ones, and RabbitMQ does not.
fn contents(section: &[u8]) -> Option<AmqpValue> {
    /// The start of an `amqp-value` section, in which any other section is a described value.
    const AMQP_VALUE: &[u8] = &[0x00, 0x53, 0x77];
    let sections = decode([AMQP_VALUE, section].concat().into())?;
    match (sections.message.body?, sections.footer) {
        (AmqpBody::Value(AmqpValue::Described(described)), None) => Some(described.1),
        _ => None,
    }
}

/// Returns true if the ids among the fields of `properties` have types that AMQP allows.
fn has_regular_ids(fields: &AmqpValue) -> bool {
    use AmqpValue::{Binary, List, Null, Ulong, Uuid};
    const MESSAGE_ID: usize = 0;
    const CORRELATION_ID: usize = 5;
    let List(fields) = fields else { return false };
    let mut ids = [MESSAGE_ID, CORRELATION_ID].into_iter().filter_map(|index| fields.get(index));
    ids.all(|id| matches!(id, Null | AmqpValue::String(_) | Ulong(_) | Uuid(_) | Binary(_)))
}

fn are_properties(entries: &[(String, AmqpValue)]) -> bool {
    entries.iter().all(|(_, value)| is_deliverable(value) && !matches!(value, AmqpValue::Null))
}

fn are_annotations(entries: &[(AmqpValue, AmqpValue)]) -> bool {
    is_footer(entries)
        && entries.iter().all(|(key, value)| {
            is_deliverable(value) && check_annotation(symbol(key).unwrap_or_default(), value).is_ok()
        })
}

fn is_footer(entries: &[(AmqpValue, AmqpValue)]) -> bool {
    entries.iter().all(|(key, value)| {
        symbol(key).is_some_and(|name| name.starts_with("x-"))
            && !matches!(value, AmqpValue::Null | AmqpValue::Described(_))
            && is_readable(value)
    })
}

fn symbol(value: &AmqpValue) -> Option<&str> {
    match value {
        AmqpValue::Symbol(name) => Some(name),
        _ => None,
    }
}

/// Returns true if a payload is a body of AMQP 1.0, with an optional footer, that RabbitMQ can read and write again.
fn is_encoded_body(payload: &Payload) -> bool {
    let Some(AmqpSections {
        message:
            AmqpMessage { header: None, properties: None, application_properties: None, body: Some(body), .. },
        delivery_annotations: None,
        message_annotations: None,
        footer,
    }) = decode(payload.clone().into_bytes())
    else {
        return false;
    };
    // Our decoder also reads null as an empty footer or data section.
    let is_body = match body {
        AmqpBody::Data(parts) => parts.iter().all(|part| !part.is_empty()),
        AmqpBody::Value(value) => is_readable(&value),
        AmqpBody::Sequence(lists) => {
            let mut items = lists.iter().flat_map(Vec::as_slice);
            items.all(|item| !matches!(item, AmqpValue::Described(_)) && is_readable(item))
        }
    };
    is_body && footer.is_none_or(|footer| !footer.is_empty() && is_footer(&footer))
}

/// Returns false if a value contains an array whose items may be encoded without any bytes, which RabbitMQ refuses.
///
/// The decoder has limited the depth.
fn is_readable(value: &AmqpValue) -> bool {
    use AmqpValue::{Array, Boolean, Described, List, Map, Null, Uint, Ulong};
    match value {
        Array(array) => {
            let Some(first) = array.items.first() else { return true };
            let has_no_width =
                matches!(first, Null | Boolean(_) | Uint(0) | Ulong(0)) || *first == List(Vec::new());
            !(has_no_width && array.items.iter().all(|item| item == first))
                && array.items.iter().all(is_readable)
        }
        List(items) => items.iter().all(is_readable),
        Map(entries) => entries.iter().all(|(key, value)| is_readable(key) && is_readable(value)),
        Described(described) => is_readable(&described.0) && is_readable(&described.1),
        _ => true,
    }
}
