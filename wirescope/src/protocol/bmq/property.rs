//! Converts message properties to JSON and back.

use crate::fields::{FieldError, Fields, boolean, bytes, from_text_or_hex, signed};
use crate::sink::Sink;
use bmq_codec::{NewProperty, OwnedProperty, Properties, Property, PropertyType, PropertyValue};
use serde_json::Value;

/// Writes `{"name","type","value"}`; a CHAR is a byte and so hexadecimal text.
pub(super) fn write(property: Property<'_>, json: &mut dyn Sink) {
    json.object("");
    json.text_or_hex("name", property.name());
    json.text("type", property.value().property_type().name().unwrap_or_default());
    match property.value() {
        PropertyValue::Bool(value) => json.value("value", value.into()),
        PropertyValue::Char(value) => json.bytes("value", &[value]),
        PropertyValue::Short(value) => json.value("value", value.into()),
        PropertyValue::Int32(value) => json.value("value", value.into()),
        PropertyValue::Int64(value) => json.value("value", value.into()),
        PropertyValue::String(value) => json.text_or_hex("value", value),
        PropertyValue::Binary(value) => json.bytes("value", value),
        _ => json.bytes("value", property.raw()),
    }
    json.end();
}

/// Returns true if bits are set that [`write`] does not show: in a header, after its six known bytes, or in a BOOL.
pub(super) fn has_unused_bits(properties: Properties<'_>) -> bool {
    let has_any = |header: &[u8], [first, fifth]: [u8; 2]| {
        header[0] & first != 0 || header[4] & fifth != 0 || header[6..].iter().any(|byte| *byte != 0)
    };
    let area = properties.bytes();
    let [len, stride] = [area[0], area[0] >> 3].map(|half| usize::from(half & 7) * 2);
    has_any(&area[..len], [0xC0, 0xFF])
        || area[len..].chunks(stride).zip(properties).any(|(header, property)| {
            has_any(header, [0x80, 0xF0])
                || matches!((property.value(), property.raw()), (PropertyValue::Bool(_), [2..=255]))
        })
}

/// Reads the object that [`write`] writes.
pub(super) fn read(property: &Value) -> Result<OwnedProperty, FieldError> {
    let fields = Fields::of(property)?;
    let name = fields.read("name", from_text_or_hex)?;
    let kind = fields.text("type")?;
    let kind = PropertyType::from_name(kind)
        .ok_or_else(|| FieldError::new("type", format!("unknown value {kind:?}")))?;
    fields.read("value", |value| read_value(&name, kind, value))
}

fn read_value(name: &[u8], kind: PropertyType, value: &Value) -> Result<OwnedProperty, FieldError> {
    let take = |value: PropertyValue<'_>| OwnedProperty::from(NewProperty { name, value });
    Ok(match kind {
        PropertyType::BOOL => take(PropertyValue::Bool(boolean(value)?)),
        PropertyType::CHAR => match bytes(value)?[..] {
            [byte] => take(PropertyValue::Char(byte)),
            _ => return Err(FieldError::new("", "must be one byte as two hexadecimal digits")),
        },
        PropertyType::SHORT => take(PropertyValue::Short(signed(value)?)),
        PropertyType::INT32 => take(PropertyValue::Int32(signed(value)?)),
        PropertyType::INT64 => take(PropertyValue::Int64(signed(value)?)),
        PropertyType::STRING => take(PropertyValue::String(&from_text_or_hex(value)?)),
        _ => take(PropertyValue::Binary(&bytes(value)?)),
    })
}
