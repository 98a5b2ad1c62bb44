//! The limits for messages. Sources: the encoding of AMQP 0.9.1, and tests with RabbitMQ.

use alloc::{string::String, vec::Vec};

use super::Amqp091Message;
use crate::names::LIFTED;
use crate::room::{fit, fit_by, rank_in_table, total};
use crate::{AmqpValue, Envelope, Report, Rules};

/// The maximum length of a name or text property, in bytes.
pub const MAX_SHORT: usize = 255;

/// The longest `expiration` that RabbitMQ accepts: ten years, in milliseconds.
pub(crate) const MAX_EXPIRATION: u64 = 315_360_000_000;

/// The headers that RabbitMQ reads as further routing keys. It refuses any type but a list.
pub(crate) const ROUTING_HEADERS: [&str; 2] = ["CC", "BCC"];

/// The `reply-to` that RabbitMQ refuses unless the publisher's channel consumes from it.
pub(super) const DIRECT_REPLY: &str = "amq.rabbitmq.reply-to";

/// The payload of a frame with RabbitMQ's default `frame_max`. All properties must fit into one.
const MAX_FRAME_PAYLOAD: usize = 131_064;

/// The bytes of that payload after class, weight, body size, property flags, and the length of the table `headers`.
pub(crate) const MAX_PROPERTIES: usize = MAX_FRAME_PAYLOAD - (2 + 2 + 8 + 2 + 4);

/// The room for the headers that RabbitMQ adds, such as `x-death`. It would exceed the frame for them, and clients that check
/// the size would never get past the message.
const RESERVED_BYTES: usize = 4096;

/// The part of that room for counters such as `x-delivery-count`. Ids and keys can use the rest, as they must not be lost.
const COUNTER_BYTES: usize = 64;

/// Returns the bytes that the other properties leave for the entries of the table `headers`.
pub(super) fn table_room(message: &Amqp091Message) -> usize {
    let texts = [
        &message.content_type,
        &message.content_encoding,
        &message.correlation_id,
        &message.reply_to,
        &message.expiration,
        &message.message_id,
        &message.kind,
        &message.app_id,
    ];
    let texts = texts.into_iter().flatten().map(|text| text.len().saturating_add(1));
    let numbers =
        [message.delivery_mode.map(|_| 1), message.priority.map(|_| 1), message.timestamp.map(|_| 8)];
    MAX_PROPERTIES.saturating_sub(total(texts.chain(numbers.into_iter().flatten())))
}

/// Returns the bytes of `room` that the keys for order and duplicates leave, or `None` if they do not fit.
pub(crate) fn room_after_keys(entries: &[(String, AmqpValue)], room: usize) -> Option<usize> {
    let keys = entries.iter().filter(|(name, _)| LIFTED.contains(&name.as_str()));
    let left = room.checked_sub(total(keys.map(|(name, value)| entry_len(name, value))))?;
    (left >= COUNTER_BYTES).then_some(left)
}

/// Returns the entries that fit into a table of `room` bytes, and reports the others.
///
/// The default rules keep the keys first, and leave room for RabbitMQ's own headers and the `unpacked_len` of each entry.
pub(crate) fn fit_table(
    envelope: &Envelope,
    entries: Vec<(String, AmqpValue)>,
    room: usize,
    unpacked_len: fn(&str, &AmqpValue) -> usize,
    report: &mut Report,
) -> Vec<(String, AmqpValue)> {
    if envelope.rules == Rules::Gobridge {
        return fit(envelope, entries, room, entry_len, report);
    }
    let left = room_after_keys(&entries, room);
    let len = |name: &str, value: &AmqpValue| {
        let has_its_room = left.is_some() && LIFTED.contains(&name);
        if has_its_room { 0 } else { total([entry_len(name, value), unpacked_len(name, value)]) }
    };
    let room = left.unwrap_or(room).saturating_sub(RESERVED_BYTES);
    fit_by(|name| rank_in_table(envelope, name), entries, room, len, report)
}

/// Returns true if RabbitMQ accepts a value in a table, and has its type.
pub(super) fn is_field(value: &AmqpValue) -> bool {
    use AmqpValue::{Binary, Boolean, Byte, Int, Long, Null, Short, String, Ubyte, Uint, Ushort};
    match value {
        Null | Boolean(_) | String(_) | Binary(_) => true,
        Byte(_) | Short(_) | Int(_) | Long(_) | Ubyte(_) | Ushort(_) | Uint(_) => true,
        AmqpValue::Float(number) => number.is_finite(),
        AmqpValue::Double(number) => number.is_finite(),
        AmqpValue::Timestamp(time) => time.as_millis() >= 0,
        AmqpValue::List(items) => items.iter().all(is_field),
        AmqpValue::Map(entries) => entries
            .iter()
            .all(|(name, value)| matches!(name, String(name) if name.len() <= MAX_SHORT) && is_field(value)),
        _ => false,
    }
}

/// Returns the encoded length of an entry of a table.
pub(crate) fn entry_len(name: &str, value: &AmqpValue) -> usize {
    total([1, name.len(), value_len(value)])
}

/// Returns the encoded length of a value with its type. Numbers count as 64 bits, as client libraries may widen them.
fn value_len(value: &AmqpValue) -> usize {
    let contents = match value {
        AmqpValue::Null => return 1,
        AmqpValue::Boolean(_) => return 2,
        AmqpValue::String(text) | AmqpValue::Symbol(text) => text.len(),
        AmqpValue::Binary(bytes) => bytes.len(),
        AmqpValue::List(items) => total(items.iter().map(value_len)),
        // A name has a length of one byte, where a string has a type and four.
        AmqpValue::Map(entries) => total(
            entries.iter().flat_map(|(name, value)| [value_len(name).saturating_sub(4), value_len(value)]),
        ),
        _ => return 9,
    };
    contents.saturating_add(5)
}
