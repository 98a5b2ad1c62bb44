//! Reads members of lines, which may have been edited.

use crate::hex;
use mx_codec::json::float_changes;
use serde_json::{Map, Number, Value};
use std::fmt;

/// The error for a member that cannot be encoded: its path and the reason.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct FieldError {
    path: String,
    text: String,
}

const REDACTED: &str = "is redacted; decode with --show-secrets to be able to encode it";

impl FieldError {
    pub(crate) fn new(path: impl Into<String>, text: impl Into<String>) -> Self {
        Self { path: path.into(), text: text.into() }
    }

    /// Creates the error for a value that was redacted because it may be a credential.
    pub(crate) fn redacted(path: impl Into<String>) -> Self {
        Self::new(path, REDACTED)
    }

    pub(crate) fn is_redacted(&self) -> bool {
        self.text == REDACTED
    }

    /// Adds `outer` to the start of the path.
    pub(crate) fn within(mut self, outer: &str) -> Self {
        self.path = match self.path.as_str() {
            "" => outer.to_owned(),
            path if path.starts_with('[') => format!("{outer}{path}"),
            path => format!("{outer}.{path}"),
        };
        self
    }
}

impl fmt::Display for FieldError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.path.as_str() {
            "" => f.write_str(&self.text),
            path => write!(f, "{path}: {}", self.text),
        }
    }
}

impl From<bmq_codec::EncodeError> for FieldError {
    fn from(error: bmq_codec::EncodeError) -> Self {
        Self::new("", error.to_string())
    }
}

/// The members of an object.
#[derive(Clone, Copy)]
pub(crate) struct Fields<'j>(pub(crate) &'j Map<String, Value>);

impl<'j> Fields<'j> {
    /// Returns the members of `value`, which must be an object.
    pub(crate) fn of(value: &'j Value) -> Result<Self, FieldError> {
        value.as_object().map(Fields).ok_or_else(|| FieldError::new("", "must be an object"))
    }

    /// Returns a required member.
    pub(crate) fn required(self, name: &str) -> Result<&'j Value, FieldError> {
        self.0.get(name).ok_or_else(|| FieldError::new(name, "is missing"))
    }

    /// Returns a member, or `None` if it is absent or null.
    pub(crate) fn optional(self, name: &str) -> Option<&'j Value> {
        self.0.get(name).filter(|value| !value.is_null())
    }

    /// Reads a required member with `read`.
    pub(crate) fn read<T>(
        self,
        name: &str,
        read: impl FnOnce(&'j Value) -> Result<T, FieldError>,
    ) -> Result<T, FieldError> {
        read(self.required(name)?).map_err(|error| error.within(name))
    }

    /// Returns an object.
    pub(crate) fn object(self, name: &str) -> Result<Self, FieldError> {
        self.read(name, Self::of)
    }

    /// Returns a list. An absent list is empty.
    pub(crate) fn list(self, name: &str) -> Result<&'j [Value], FieldError> {
        match self.optional(name) {
            None => Ok(&[]),
            Some(Value::Array(items)) => Ok(items),
            Some(_) => Err(FieldError::new(name, "must be a list")),
        }
    }

    /// Reads each item of a list with `read`.
    pub(crate) fn each<T>(
        self,
        name: &str,
        read: impl Fn(&'j Value) -> Result<T, FieldError>,
    ) -> Result<Vec<T>, FieldError> {
        self.one_by_one(name, read)?.collect()
    }

    /// Does the same as [`each`](Self::each), but reads an item only when the iterator reaches it.
    pub(crate) fn one_by_one<T>(
        self,
        name: &str,
        read: impl Fn(&'j Value) -> Result<T, FieldError>,
    ) -> Result<impl Iterator<Item = Result<T, FieldError>>, FieldError> {
        let read = move |(index, item)| {
            read(item).map_err(|error: FieldError| error.within(&format!("[{index}]")).within(name))
        };
        Ok(self.list(name)?.iter().enumerate().map(read))
    }

    /// Returns text.
    pub(crate) fn text(self, name: &str) -> Result<&'j str, FieldError> {
        match self.required(name)? {
            Value::String(text) => Ok(text),
            value if is_redacted(value) => Err(FieldError::redacted(name)),
            _ => Err(FieldError::new(name, "must be text")),
        }
    }

    /// Returns an integer that fits `T`.
    pub(crate) fn number<T: TryFrom<u64>>(self, name: &str) -> Result<T, FieldError> {
        self.read(name, number)
    }

    /// Returns an integer that fits `T`, or `default` if it is absent.
    pub(crate) fn number_or<T: TryFrom<u64>>(self, name: &str, default: T) -> Result<T, FieldError> {
        self.optional(name).map_or(Ok(default), |_| self.number(name))
    }

    /// Returns a number of `bits` bits, which may be given as a name that `known` finds.
    pub(crate) fn code(self, name: &str, bits: u32, known: Names) -> Result<u8, FieldError> {
        self.read(name, |value| code(value, bits, known))
    }

    /// Returns the list `flags` as bits. Each item is a [`code`](Self::code).
    pub(crate) fn flags(self, bits: u32, known: Names) -> Result<u8, FieldError> {
        Ok(self.each("flags", |flag| code(flag, bits, known))?.into_iter().fold(0, |all, flag| all | flag))
    }

    /// Returns bytes, which are given in hexadecimal.
    pub(crate) fn bytes(self, name: &str) -> Result<Vec<u8>, FieldError> {
        self.read(name, bytes)
    }

    /// Like [`bytes`](Self::bytes), but an absent member has no bytes.
    pub(crate) fn bytes_or_none(self, name: &str) -> Result<Vec<u8>, FieldError> {
        self.optional(name).map_or(Ok(Vec::new()), |_| self.bytes(name))
    }
}

/// Compares JSON values. A string of digits equals the integer, as in [`number`], and so does its rounded form.
pub(crate) fn equal(edited: &Value, read: &Value) -> bool {
    match (edited, read) {
        (Value::String(text), Value::Number(number)) => {
            *text == number.to_string() || integer(edited).is_some_and(|edited| Some(edited) == integer(read))
        }
        (Value::Number(edited), Value::Number(read)) if looks_rounded(edited) == Some(true) => {
            edited.as_f64() == read.as_f64()
        }
        (Value::Array(edited), Value::Array(read)) => {
            edited.len() == read.len() && edited.iter().zip(read).all(|(edited, read)| equal(edited, read))
        }
        (Value::Object(edited), Value::Object(read)) => {
            edited.len() == read.len()
                && edited.iter().all(|(name, edited)| read.get(name).is_some_and(|read| equal(edited, read)))
        }
        _ => edited == read,
    }
}

/// Returns whether a long integer is written as jq 1.6 and JavaScript would round it, or `None` if it is too short for that.
pub(crate) fn looks_rounded(number: &Number) -> Option<bool> {
    let is_long = (2_f64.powi(53)..=2_f64.powi(64)).contains(&number.as_f64()?.abs());
    is_long.then(|| !float_changes(&number.to_string()))
}

/// Returns the integer of a number or a string of digits. JavaScript cannot write long integers as numbers.
fn integer(value: &Value) -> Option<i128> {
    let exact = value.as_i64().map(i128::from).or_else(|| value.as_u64().map(i128::from));
    exact.or_else(|| value.as_str()?.parse().ok())
}

/// Returns the error for a value that is no integer of the type. `expected` is the reason if it is not too large.
fn no_integer(value: &Value, expected: &str) -> FieldError {
    // The parser rounds an integer of more than 64 bits.
    let number = value.as_f64().or_else(|| integer(value).map(|number| number as f64));
    let is_too_large = number.is_some_and(|number| number.abs() >= 2_f64.powi(63));
    FieldError::new("", if is_too_large { "the number does not fit the type" } else { expected })
}

/// Converts a number or a string of digits to an integer that fits `T`.
pub(crate) fn number<T: TryFrom<u64>>(value: &Value) -> Result<T, FieldError> {
    let number = value.as_u64().or_else(|| value.as_str()?.parse().ok());
    let number = number.ok_or_else(|| no_integer(value, "must be an integer that is not negative"))?;
    T::try_from(number).map_err(|_| FieldError::new("", format!("{number} does not fit")))
}

/// Does the same as [`number`] for an integer that may be negative.
pub(crate) fn signed<T: TryFrom<i64>>(value: &Value) -> Result<T, FieldError> {
    let number = value.as_i64().or_else(|| value.as_str()?.parse().ok());
    let number = number.ok_or_else(|| no_integer(value, "must be an integer"))?;
    T::try_from(number).map_err(|_| FieldError::new("", format!("{number} does not fit the type")))
}

pub(crate) fn boolean(value: &Value) -> Result<bool, FieldError> {
    value.as_bool().ok_or_else(|| FieldError::new("", "must be true or false"))
}

/// Returns the number that has a name.
pub(crate) type Names = fn(&str) -> Option<u8>;

fn code(value: &Value, bits: u32, known: Names) -> Result<u8, FieldError> {
    if let Value::String(name) = value {
        return known(name).ok_or_else(|| FieldError::new("", format!("unknown value {name:?}")));
    }
    match number::<u8>(value)? {
        number if u32::from(number) >> bits == 0 => Ok(number),
        number => Err(FieldError::new("", format!("{number} does not fit {bits} bits"))),
    }
}

/// Returns true for an object that replaces a secret.
pub(crate) fn is_redacted(value: &Value) -> bool {
    value.get("redacted").is_some()
}

/// Converts hexadecimal text to bytes. Redacted values are an error.
pub(crate) fn bytes(value: &Value) -> Result<Vec<u8>, FieldError> {
    if is_redacted(value) {
        return Err(FieldError::redacted(""));
    }
    let text = value.as_str().ok_or_else(|| FieldError::new("", "must be hexadecimal text"))?;
    hex::decode(text).ok_or_else(|| FieldError::new("", "must be hexadecimal text"))
}

/// Does the same as [`bytes`] for a fixed number of them.
pub(crate) fn exactly<const N: usize>(value: &Value) -> Result<[u8; N], FieldError> {
    bytes(value)?.try_into().map_err(|_| FieldError::new("", format!("must be {N} bytes")))
}

/// Returns text as a string, and bytes that are not UTF-8 as `{"hex": …}`.
pub(crate) fn text_or_hex(bytes: &[u8]) -> Value {
    match std::str::from_utf8(bytes) {
        Ok(text) => text.into(),
        Err(_) => serde_json::json!({ "hex": hex::encode(bytes) }),
    }
}

/// Converts the result of [`text_or_hex`] back to bytes.
pub(crate) fn from_text_or_hex(value: &Value) -> Result<Vec<u8>, FieldError> {
    match value {
        Value::String(text) => Ok(text.as_bytes().to_vec()),
        Value::Object(_) => Fields::of(value)?.bytes("hex"),
        _ => Err(FieldError::new("", "must be text or {\"hex\": …}")),
    }
}
