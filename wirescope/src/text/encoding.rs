//! Converts text as editors and shells save it to UTF-8 with `\n`. All text input passes through here.

/// The number of bytes that show the encoding.
pub(crate) const HEAD: usize = 6;

pub(crate) const NO_MARK: &str = "the text looks like UTF-16 without a byte order mark; save it as UTF-8";
#[cfg(feature = "cli")]
pub(crate) const NOT_UTF8: &str = "the text is not UTF-8; save it as UTF-8";

/// Returns true if a text begins like UTF-16 without a byte order mark. This only chooses the error message.
pub(crate) fn is_utf16(head: &[u8]) -> bool {
    matches!(head, [9..=126, 0, 9..=126, 0, 9..=126, 0, ..] | [0, 9..=126, 0, 9..=126, 0, 9..=126, ..])
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Encoding {
    Utf8,
    Utf16Le,
    Utf16Be,
}

impl Encoding {
    /// Returns the encoding, and the length of its byte order mark.
    fn detect(head: &[u8]) -> (Self, usize) {
        match head {
            [0xEF, 0xBB, 0xBF, ..] => (Self::Utf8, 3),
            [0xFF, 0xFE, ..] => (Self::Utf16Le, 2),
            [0xFE, 0xFF, ..] => (Self::Utf16Be, 2),
            _ => (Self::Utf8, 0),
        }
    }
}

/// Converts text that arrives in chunks. Invalid text stays invalid, so that its reader reports it.
#[derive(Debug, Default)]
pub(crate) struct Normalizer {
    encoding: Option<Encoding>,
    /// The first bytes, or an incomplete character.
    pending: Vec<u8>,
    follows_return: bool,
}

impl Normalizer {
    /// Returns the text of the next bytes. With `end`, there are no more.
    pub(crate) fn feed(&mut self, chunk: &[u8], end: bool) -> Vec<u8> {
        self.pending.extend_from_slice(chunk);
        if self.encoding.is_none() && (end || self.pending.len() >= HEAD) {
            let (encoding, mark) = Encoding::detect(&self.pending);
            self.encoding = Some(encoding);
            self.pending.drain(..mark);
        }
        let mut text = match self.encoding {
            None => Vec::new(),
            Some(Encoding::Utf8) => std::mem::take(&mut self.pending),
            Some(Encoding::Utf16Le) => self.utf16(u16::from_le_bytes, end),
            Some(Encoding::Utf16Be) => self.utf16(u16::from_be_bytes, end),
        };
        if self.follows_return || text.contains(&b'\r') {
            text.retain_mut(|byte| {
                let is_second = std::mem::replace(&mut self.follows_return, *byte == b'\r') && *byte == b'\n';
                if self.follows_return {
                    *byte = b'\n';
                }
                !is_second
            });
        }
        text
    }

    fn utf16(&mut self, unit: fn([u8; 2]) -> u16, end: bool) -> Vec<u8> {
        let pairs = self.pending.as_chunks().0;
        let is_half = !end && pairs.last().is_some_and(|last| (0xD800..0xDC00).contains(&unit(*last)));
        let (count, mut text) = (pairs.len() - usize::from(is_half), Vec::new());
        for char in char::decode_utf16(pairs[..count].iter().copied().map(unit)) {
            match char {
                Ok(char) => text.extend_from_slice(char.encode_utf8(&mut [0; 4]).as_bytes()),
                Err(_) => text.push(0xFF),
            }
        }
        self.pending.drain(..2 * count);
        if end && !self.pending.is_empty() {
            text.push(0xFF);
        }
        text
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn converts_every_encoding_byte_by_byte() {
        let text = "\u{feff}a\r\né\r🦀\n\n";
        let utf16 = |order: fn(u16) -> [u8; 2]| text.encode_utf16().flat_map(order).collect::<Vec<_>>();
        for saved in [text.into(), utf16(u16::to_le_bytes), utf16(u16::to_be_bytes)] {
            let mut normalizer = Normalizer::default();
            let read: Vec<_> = saved.chunks(1).flat_map(|byte| normalizer.feed(byte, false)).collect();
            assert_eq!(read, "a\né\n🦀\n\n".as_bytes());
        }
    }
}
