//! Prints AMQP values as text.

use alloc::string::{String, ToString};
use alloc::{format, vec::Vec};

use super::{AmqpId, AmqpValue};

/// The maximum depth to which lists, maps, arrays and described values are printed.
const MAX_DEPTH: u8 = 16;

/// Returns the bytes in lowercase hexadecimal.
pub(crate) fn hex(bytes: &[u8]) -> String {
    let digit = |nibble| char::from_digit(u32::from(nibble), 16).unwrap_or('0');
    bytes.iter().flat_map(|byte| [digit(byte >> 4), digit(byte & 0x0F)]).collect()
}

/// Returns the UUID in its usual form, with hyphens.
pub(crate) fn uuid(bytes: [u8; 16]) -> String {
    let mut text = hex(&bytes);
    for at in [20, 16, 12, 8] {
        text.insert(at, '-');
    }
    text
}

/// Returns an ID as text: a UUID in its usual form, a number in decimal, binary in hexadecimal.
pub(super) fn id(id: &AmqpId) -> String {
    match id {
        AmqpId::String(text) => text.clone(),
        AmqpId::Uuid(bytes) => uuid(*bytes),
        AmqpId::Ulong(number) => number.to_string(),
        AmqpId::Binary(bytes) => hex(bytes),
    }
}

/// Prints a value whose type headers do not have, as `[a b]` or `map[k:v]`.
pub(super) fn value(value: &AmqpValue) -> String {
    print(value, MAX_DEPTH)
}

fn print(value: &AmqpValue, depth: u8) -> String {
    let inner = |value| print(value, depth.saturating_sub(1));
    match value {
        AmqpValue::Null => "null".into(),
        AmqpValue::Boolean(value) => value.to_string(),
        AmqpValue::Ubyte(number) => number.to_string(),
        AmqpValue::Ushort(number) => number.to_string(),
        AmqpValue::Uint(number) => number.to_string(),
        AmqpValue::Ulong(number) => number.to_string(),
        AmqpValue::Byte(number) => number.to_string(),
        AmqpValue::Short(number) => number.to_string(),
        AmqpValue::Int(number) => number.to_string(),
        AmqpValue::Long(number) => number.to_string(),
        AmqpValue::Float(number) => number.to_string(),
        AmqpValue::Double(number) => number.to_string(),
        AmqpValue::Char(character) => character.to_string(),
        AmqpValue::Timestamp(time) => time.to_string(),
        AmqpValue::Uuid(bytes) => uuid(*bytes),
        AmqpValue::Binary(bytes) => hex(bytes),
        AmqpValue::Decimal32(bytes) => hex(bytes),
        AmqpValue::Decimal64(bytes) => hex(bytes),
        AmqpValue::Decimal128(bytes) => hex(bytes),
        AmqpValue::String(text) | AmqpValue::Symbol(text) => text.clone(),
        _ if depth == 0 => "...".into(),
        AmqpValue::List(items) => list(items.iter().map(inner)),
        AmqpValue::Array(array) => list(array.items.iter().map(inner)),
        AmqpValue::Described(described) => inner(&described.1),
        AmqpValue::Map(entries) => {
            format!("map{}", list(entries.iter().map(|(key, value)| [inner(key), inner(value)].join(":"))))
        }
    }
}

fn list(items: impl Iterator<Item = String>) -> String {
    format!("[{}]", items.collect::<Vec<_>>().join(" "))
}
