//! Text that may be invalid UTF-8.

use alloc::string::String;
use bytes::Bytes;
use core::fmt;

use crate::{Rules, Why};

/// The maximum length of a key, value, identity, subject, content type, response topic or correlation that gobridge's
/// rules convert.
pub const MAX_TEXT: usize = 256;

/// Returns true if a text has no control characters (C0, DEL, C1).
#[must_use]
pub fn is_safe(text: &str) -> bool {
    !text.chars().any(char::is_control)
}

/// Returns bytes as text, or the reason why the rules do not receive them.
pub(super) fn received(bytes: &[u8], rules: Rules) -> Result<&str, Why> {
    if rules == Rules::Gobridge && bytes.len() > MAX_TEXT {
        return Err(Why::TooLong);
    }
    match core::str::from_utf8(bytes) {
        Ok(text) if rules == Rules::Preserve || is_safe(text) => Ok(text),
        _ => Err(Why::Unsafe),
    }
}

/// Text that may be invalid UTF-8, as other programs can send any bytes. It is cheap to clone.
///
/// ```
/// use bridge_codec::MqttText;
/// assert_eq!(MqttText::from("Malmö").as_str(), Some("Malmö"));
/// assert_eq!(MqttText::from(vec![0xFF]).as_str(), None);
/// ```
#[derive(Clone, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct MqttText(Bytes);

impl MqttText {
    /// Returns the bytes.
    #[must_use]
    pub fn as_bytes(&self) -> &[u8] {
        &self.0
    }

    /// Returns the text if it is valid UTF-8.
    #[must_use]
    pub fn as_str(&self) -> Option<&str> {
        core::str::from_utf8(&self.0).ok()
    }

    /// Returns the text, or the reason why the rules do not receive it.
    pub(super) fn received(&self, rules: Rules) -> Result<&str, Why> {
        received(&self.0, rules)
    }

    pub(super) fn len(&self) -> usize {
        self.0.len()
    }
}

impl From<&str> for MqttText {
    fn from(text: &str) -> Self {
        Self(Bytes::copy_from_slice(text.as_bytes()))
    }
}

impl From<String> for MqttText {
    fn from(text: String) -> Self {
        Self(text.into())
    }
}

impl From<alloc::vec::Vec<u8>> for MqttText {
    fn from(bytes: alloc::vec::Vec<u8>) -> Self {
        Self(bytes.into())
    }
}

impl From<Bytes> for MqttText {
    fn from(bytes: Bytes) -> Self {
        Self(bytes)
    }
}

impl fmt::Display for MqttText {
    /// Invalid UTF-8 is replaced.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&String::from_utf8_lossy(&self.0))
    }
}

impl fmt::Debug for MqttText {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Debug::fmt(&String::from_utf8_lossy(&self.0), f)
    }
}
