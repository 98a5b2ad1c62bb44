//! A JSON value that owns its text.

use alloc::string::String;
use core::fmt;

use codec_common::DecodeError;

use super::{Object, Raw};

/// A [`Raw`] that owns its text.
///
/// ```
/// use mx_codec::json::{Raw, RawBuf};
/// let owned = RawBuf::new(r#"{"name":"orders"}"#.to_string())?;
/// assert_eq!(owned.as_object().unwrap().get("name"), Some(Raw::new(r#""orders""#)?));
/// # Ok::<(), mx_codec::DecodeError>(())
/// ```
#[derive(Clone, PartialEq, Eq, Hash)]
pub struct RawBuf {
    pub(super) text: String,
    /// The value without its text.
    pub(super) shape: Raw<'static>,
}

impl RawBuf {
    /// Checks `text` and removes white space around the value. See [`Raw::new`].
    ///
    /// # Errors
    /// `invalid_json`, with the offset in `text`.
    pub fn new(text: String) -> Result<Self, DecodeError> {
        let raw = Raw::new(&text)?;
        if raw.as_str().len() < text.len() {
            return Ok(raw.into());
        }
        let shape = raw.shape();
        Ok(Self { text, shape })
    }

    /// Returns the value.
    #[inline]
    #[must_use]
    pub fn as_raw(&self) -> Raw<'_> {
        self.shape.with_text(&self.text)
    }

    /// Returns the object if the value is one.
    #[inline]
    #[must_use]
    pub fn as_object(&self) -> Option<Object<'_>> {
        self.as_raw().as_object()
    }

    /// Returns the text.
    #[must_use]
    pub fn into_string(self) -> String {
        self.text
    }
}

impl From<Raw<'_>> for RawBuf {
    /// Copies the text.
    fn from(raw: Raw<'_>) -> Self {
        Self { text: raw.as_str().into(), shape: raw.shape() }
    }
}

impl fmt::Debug for RawBuf {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.as_raw().fmt(f)
    }
}
