//! Hexadecimal text.

use std::fmt::Write;

/// Returns `bytes` in lowercase hexadecimal.
///
/// ```
/// assert_eq!(wirescope::hex::encode(&[0, 0xAB]), "00ab");
/// ```
#[must_use]
pub fn encode(bytes: &[u8]) -> String {
    const_hex::encode(bytes)
}

/// Writes two lowercase digits for each byte. `digits` must have exactly that length.
pub(crate) fn write(bytes: &[u8], digits: &mut [u8]) {
    let written = const_hex::encode_to_slice(bytes, digits);
    debug_assert!(written.is_ok());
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
    // The library skips `0x`, but in a log that marks an address.
    const_hex::decode(text).ok().filter(|bytes| 2 * bytes.len() == text.len())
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
        for text in ["0g", "+1", " 1", "1", "é", "0x00"] {
            assert_eq!(decode(text), None, "{text}");
        }
        assert_eq!(decode(""), Some(vec![]));
    }
}
