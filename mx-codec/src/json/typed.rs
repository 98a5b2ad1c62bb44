//! Conversion between JSON texts and Rust types with serde.

use alloc::string::ToString;

use serde::{Deserialize, Deserializer, Serialize, Serializer, de, ser};
use serde_json::value::RawValue;

use super::checked::{Checked, raw_text};
use super::watch::{Findings, Watched};
use super::{Object, Raw, RawBuf, Text};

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
    #[inline]
    pub fn deserialize<T: Deserialize<'a>>(&self) -> Result<T, Error> {
        let mut result = T::deserialize(Checked::<true> { raw: *self });
        if result.is_err() {
            // Only serde_json knows the line and column of an error.
            result = serde_json::from_str(self.as_str());
        }
        result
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
    /// JSON cannot express the value: for example, a map whose keys are tuples. Or a faulty `Serialize` gives invalid JSON.
    pub fn serialize<T: Serialize + ?Sized>(value: &T) -> Result<Self, Error> {
        let findings = Findings::default();
        let text = serde_json::to_string(&Watched(value, &findings))?;
        if findings.needs_scan.get() {
            return Self::new(text).map_err(|error| ser::Error::custom(error.to_string()));
        }
        let shape = Raw::of_valid(&text, text.starts_with('"') || findings.has_large_integer.get()).shape();
        Ok(Self { text, shape })
    }
}

/// Borrows from the text, and works with serde_json only.
impl<'de: 'a, 'a> Deserialize<'de> for Raw<'a> {
    #[inline]
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        raw_text(deserializer).map(|(text, needs_scan)| Self::of_valid(text, needs_scan))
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
