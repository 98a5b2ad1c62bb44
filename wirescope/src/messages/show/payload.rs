//! Tells JSON, text and binary payloads apart.

use crate::text::json::{format, is_json, without_mark};

#[derive(Clone, Copy)]
pub(crate) enum Payload<'p> {
    Json(&'p str),
    Text(&'p str),
    Binary(&'p [u8]),
}

impl<'p> Payload<'p> {
    pub(crate) fn of(bytes: &'p [u8]) -> Self {
        let is_binary = |byte: &u8| *byte < b' ' && !matches!(byte, b'\t' | b'\n' | b'\r' | 0x1B);
        match std::str::from_utf8(bytes) {
            Ok(text) if is_json(without_mark(text)) => Self::Json(without_mark(text)),
            Ok(text) if !bytes.iter().any(is_binary) => Self::Text(text),
            _ => Self::Binary(bytes),
        }
    }

    pub(crate) const fn format(self) -> &'static str {
        match self {
            Self::Json(_) => "json",
            Self::Text(_) => "text",
            Self::Binary(_) => "binary",
        }
    }

    /// Returns indented JSON, text, or rows of hexadecimal digits. Control characters are not escaped.
    pub(crate) fn readable(self) -> String {
        match self {
            Self::Json(json) => format(json, true),
            Self::Text(text) => text.replace("\r\n", "\n"),
            Self::Binary(bytes) => {
                let mut rows: String = bytes.chunks(32).map(|row| crate::hex::encode(row) + "\n").collect();
                rows.pop();
                rows
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn json_may_have_a_byte_order_mark() {
        let formats =
            [&b"\xEF\xBB\xBF{}"[..], b"{oops", b"\0\x01", b"\xFF"].map(|bytes| Payload::of(bytes).format());
        assert_eq!(formats, ["json", "text", "binary", "binary"]);
    }
}
