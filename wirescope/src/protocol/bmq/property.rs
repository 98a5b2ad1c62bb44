//! Converts message properties to JSON and back.

use crate::fields::{FieldError, Fields, boolean, bytes, from_text_or_hex, signed};
use crate::sink::Sink;
use bmq_codec::{NewProperty, OwnedProperty, Property, PropertyType, PropertyValue};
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

/// Reads the object that [`write`] writes.
pub(super) fn read(property: &Value) -> Result<OwnedProperty, FieldError> {
    let fields = Fields::of(property)?;
    let name = fields.read("name", from_text_or_hex)?;
    let kind = fields.text("type")?;
    let kind = PropertyType::from_name(kind)
        .ok_or_else(|| FieldError::new("type", format!("unknown value {kind:?}")))?;
    let owned = |value: PropertyValue<'_>| OwnedProperty::from(NewProperty { name: &name, value });
    fields.read("value", |value| read_value(kind, value, owned))
}

/// Reads a value and passes it to a function, because it may borrow from a temporary buffer.
fn read_value<T>(
    kind: PropertyType,
    value: &Value,
    take: impl FnOnce(PropertyValue<'_>) -> T,
) -> Result<T, FieldError> {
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
