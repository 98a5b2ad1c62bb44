//! The values of a message that applications store or log.

use crate::{MessageGuid, PropertyValue};
use alloc::string::String;
use serde::{Deserialize, Deserializer, Serialize, Serializer, de};

/// Writes 32 hexadecimal digits.
impl Serialize for MessageGuid {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_str(self)
    }
}

impl<'de> Deserialize<'de> for MessageGuid {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        String::deserialize(deserializer)?.parse().map_err(de::Error::custom)
    }
}

/// Writes the value without its type. A string that is not UTF-8 becomes bytes.
impl Serialize for PropertyValue<'_> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        match *self {
            Self::Bool(value) => serializer.serialize_bool(value),
            Self::Char(value) => serializer.serialize_u8(value),
            Self::Short(value) => serializer.serialize_i16(value),
            Self::Int32(value) => serializer.serialize_i32(value),
            Self::Int64(value) => serializer.serialize_i64(value),
            Self::String(bytes) => match str::from_utf8(bytes) {
                Ok(text) => serializer.serialize_str(text),
                Err(_) => serializer.serialize_bytes(bytes),
            },
            Self::Binary(bytes) => serializer.serialize_bytes(bytes),
        }
    }
}
