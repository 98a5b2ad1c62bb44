//! Hexadecimal text.

use std::fmt::Write;

/// Returns `bytes` in lowercase hexadecimal.
///
/// ```
/// assert_eq!(wirescope::hex::encode(&[0, 0xAB]), "00ab");
/// ```
#[must_use]
pub fn encode(bytes: &[u8]) -> String {
    let mut text = vec![0; bytes.len() * 2];
    write(bytes, &mut text);
    String::from_utf8(text).unwrap_or_default()
}

/// Writes two lowercase digits for each byte.
pub(crate) fn write(bytes: &[u8], digits: &mut [u8]) {
    // Without a table, the compiler can convert many bytes at once.
    let digit = |nibble: u8| nibble + if nibble < 10 { b'0' } else { b'a' - 10 };
    for (pair, byte) in digits.as_chunks_mut::<2>().0.iter_mut().zip(bytes) {
        *pair = [digit(byte >> 4), digit(byte & 0x0F)];
    }
}

/// Converts hexadecimal text in either case to bytes. Returns `None` for other characters, and for an odd
/// number of digits.
///
/// ```
/// assert_eq!(wirescope::hex::decode("00aB"), Some(vec![0, 0xAB]));
/// assert_eq!(wirescope::hex::decode("0"), None);
/// ```
#[must_use]
pub fn decode(text: &str) -> Option<Vec<u8>> {
    let digit = |byte: u8| match byte {
        b'0'..=b'9' => Some(byte - b'0'),
        b'a'..=b'f' => Some(byte - b'a' + 10),
        b'A'..=b'F' => Some(byte - b'A' + 10),
        _ => None,
    };
    if !text.len().is_multiple_of(2) {
        return None;
    }
    let mut bytes = Vec::with_capacity(text.len() / 2);
    for pair in text.as_bytes().chunks_exact(2) {
        bytes.push(digit(pair[0])? << 4 | digit(pair[1])?);
    }
    Some(bytes)
}

/// Returns a hex dump: each line has an offset, sixteen bytes, and the same bytes as text.
#[must_use]
pub fn dump(bytes: &[u8], offset: u64) -> String {
    let mut out = String::new();
    for (index, row) in bytes.chunks(16).enumerate() {
        let _ = write!(out, "{:08x} ", offset + 16 * index as u64);
        for column in 0..16 {
            if column % 4 == 0 {
                out.push(' ');
            }
            match row.get(column) {
                Some(byte) => {
                    let _ = write!(out, "{byte:02x} ");
                }
                None => out.push_str("   "),
            }
        }
        out.push(' ');
        out.extend(row.iter().map(|byte| printable(*byte)));
        out.push('\n');
    }
    out
}

/// Returns a printable ASCII character as it is, and a dot for any other byte.
#[must_use]
pub fn printable(byte: u8) -> char {
    if byte.is_ascii_graphic() || byte == b' ' { char::from(byte) } else { '.' }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn dumps_offsets_bytes_and_text() {
        let dump = dump(b"\x00hello, broker\xFF\x01x", 0x20);
        let rows: Vec<_> = dump.lines().collect();
        assert_eq!(rows[0], "00000020  00 68 65 6c  6c 6f 2c 20  62 72 6f 6b  65 72 ff 01  .hello, broker..");
        assert_eq!(rows[1].trim_end(), "00000030  78                                                  x");
    }

    #[test]
    fn rejects_text_that_is_not_hexadecimal() {
        for text in ["0g", "+1", " 1", "1", "é"] {
            assert_eq!(decode(text), None, "{text}");
        }
        assert_eq!(decode(""), Some(vec![]));
    }
}
