//! Correlation Data as the text of a header, which every transport can carry.

use alloc::{format, string::String, vec::Vec};
use base64::{Engine, engine::general_purpose::URL_SAFE_NO_PAD};

use super::limits::is_disallowed;

/// Marks data that is written as unpadded URL-safe base64.
pub(super) const BINARY_PREFIX: &str = "mqtt-bin:";

/// Returns the data itself if it is plain text, and otherwise the prefix and base64.
pub(super) fn to_text(data: &[u8]) -> String {
    // SQS has no empty attributes, and text that starts with the prefix would be decoded.
    let is_plain = |text: &str| {
        !(text.is_empty() || text.starts_with(BINARY_PREFIX) || text.contains('\0') || is_disallowed(text))
    };
    match core::str::from_utf8(data) {
        Ok(text) if is_plain(text) => text.into(),
        _ => format!("{BINARY_PREFIX}{}", URL_SAFE_NO_PAD.encode(data)),
    }
}

/// Reverses [`to_text`]. Any other text is the data itself.
pub(super) fn from_text(text: &str) -> Vec<u8> {
    let decoded = text.strip_prefix(BINARY_PREFIX).and_then(|base64| URL_SAFE_NO_PAD.decode(base64).ok());
    decoded.unwrap_or_else(|| text.into())
}
