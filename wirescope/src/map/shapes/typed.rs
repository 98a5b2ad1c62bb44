//! Values of AMQP 1.0 as JSON: an object with one member, named after the type.

use super::form::{Form, known, uuid};
use crate::fields::FieldError;
use bridge_codec::{AmqpArray, AmqpId, AmqpValue};
use serde_json::{Value, json};

typed!(AmqpValue {
    "boolean" Boolean,
    "ubyte" Ubyte,
    "ushort" Ushort,
    "uint" Uint,
    "ulong" Ulong,
    "byte" Byte,
    "short" Short,
    "int" Int,
    "long" Long,
    "float" Float,
    "double" Double,
    "decimal32" Decimal32,
    "decimal64" Decimal64,
    "decimal128" Decimal128,
    "char" Char,
    "timestamp" Timestamp,
    "uuid" Uuid with uuid,
    "binary" Binary,
    "string" String,
    "symbol" Symbol,
    "list" List,
    "map" Map,
    "array" Array,
    "described" Described,
} else Null);

typed!(AmqpId {
    "string" String,
    "uuid" Uuid with uuid,
    "ulong" Ulong,
    "binary" Binary,
});

/// A list of items, or an object that also contains the descriptors that all items share.
impl Form for AmqpArray {
    fn read(value: &Value) -> Result<Self, FieldError> {
        if value.is_array() {
            return Ok(Self { items: Form::read(value)?, ..Self::default() });
        }
        let fields = known(value, &["descriptors", "items"])?;
        let list = |name| fields.each(name, AmqpValue::read);
        Ok(Self { descriptors: list("descriptors")?, items: list("items")? })
    }

    fn show(&self) -> Value {
        match self.descriptors.is_empty() {
            true => self.items.show(),
            false => json!({ "descriptors": self.descriptors.show(), "items": self.items.show() }),
        }
    }
}
