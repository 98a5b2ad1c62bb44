//! Conversion between JSON texts and Rust types with serde.

use alloc::string::ToString;

use serde::{Deserialize, Deserializer, Serialize, Serializer, de, ser};
use serde_json::value::RawValue;

use super::checked::{Checked, raw_text};
use super::{Kind, Object, Raw, RawBuf, Text};

/// An error of serde_json: the value and the Rust type do not match.
pub use serde_json::Error;

impl<'a> Raw<'a> {
    /// Reads the value as a Rust type, which can borrow from the text.
    ///
    /// Turn on serde_json's feature `float_roundtrip` to keep floats exact. Without it, about a tenth of random floats
    /// change their last digit.
    ///
    /// `Raw`, [`Text`], [`Object`] and the payloads that contain them do not work under serde's `flatten`, `tag` or
    /// `untagged`: a flattened `Option` of such a payload even becomes `None` without an error.
    ///
    /// ```
    /// use mx_codec::json::Raw;
    /// let (name, durable): (&str, bool) = Raw::new(r#"["orders", true]"#)?.deserialize()?;
    /// assert_eq!((name, durable), ("orders", true));
    /// # Ok::<(), Box<dyn std::error::Error>>(())
    /// ```
    ///
    /// # Errors
    /// The type does not accept the value, or has more than 127 levels of nesting. Fields of the type `Raw` can have any depth.
    pub fn deserialize<T: Deserialize<'a>>(&self) -> Result<T, Error> {
        // Only serde_json knows the line and column of an error.
        T::deserialize(Checked { raw: *self, is_split: crate::payload::is_payload })
            .or_else(|_| serde_json::from_str(self.as_str()))
    }
}

impl RawBuf {
    /// Writes a value as compact JSON.
    ///
    /// ```
    /// use mx_codec::json::RawBuf;
    /// let payload = RawBuf::serialize(&std::collections::BTreeMap::from([("durable", true)]))?;
    /// assert_eq!(payload.as_raw().as_str(), r#"{"durable":true}"#);
    /// # Ok::<(), mx_codec::json::Error>(())
    /// ```
    ///
    /// NaN and infinities become `null`.
    ///
    /// # Errors
    /// JSON cannot express the value: for example, a map whose keys are tuples.
    pub fn serialize<T: Serialize + ?Sized>(value: &T) -> Result<Self, Error> {
        Self::new(serde_json::to_string(value)?).map_err(|error| ser::Error::custom(error.to_string()))
    }
}

/// Borrows from the text, and works with serde_json only.
impl<'de: 'a, 'a> Deserialize<'de> for Raw<'a> {
    #[inline]
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let (text, may_have_large_integer) = raw_text(deserializer)?;
        let kind = match text.as_bytes() {
            [b'"', ..] => return Ok(Self::of_string(text, text.contains('\\'))),
            [b'{', ..] => Kind::Object,
            [b'[', ..] => Kind::Array,
            [b't' | b'f', ..] => Kind::Bool,
            [b'n', ..] => Kind::Null,
            _ => Kind::Number,
        };
        Ok(Self::scanned(text, kind, may_have_large_integer))
    }
}

impl<'de: 'a, 'a> Deserialize<'de> for Object<'a> {
    #[inline]
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let raw = <Raw<'_> as Deserialize>::deserialize(deserializer)?;
        raw.as_object().ok_or_else(|| de::Error::custom("must be an object"))
    }
}

impl<'de: 'a, 'a> Deserialize<'de> for Text<'a> {
    #[inline]
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let raw = <Raw<'_> as Deserialize>::deserialize(deserializer)?;
        raw.as_text().ok_or_else(|| de::Error::custom("must be a string"))
    }
}

/// Writes the text unchanged, and works with serde_json only.
impl Serialize for Raw<'_> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let raw: &RawValue = serde_json::from_str(self.as_str()).map_err(ser::Error::custom)?;
        raw.serialize(serializer)
    }
}

impl Serialize for Object<'_> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        self.raw().serialize(serializer)
    }
}

impl Serialize for Text<'_> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        match self.as_plain() {
            Some(text) => serializer.serialize_str(text),
            None if self.has_lone_surrogate() => {
                Err(ser::Error::custom("half of a surrogate pair in a text"))
            }
            None => serializer.collect_str(self),
        }
    }
}
