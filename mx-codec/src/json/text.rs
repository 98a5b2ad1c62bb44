//! JSON strings. Escapes are resolved on demand.

use core::fmt::{self, Write};

use super::plain::{is_plain, is_special, plain_len};
use super::steps;
use codec_common::Buffer;

/// Text: a decoded JSON string, or a string to encode.
///
/// If there are no escapes, [`as_plain`](Self::as_plain) returns the text. Otherwise, `to_cow` (feature
/// `alloc`) creates a new string. Comparing with `str`, [`chars`](Self::chars) and `Display` need no
/// allocator.
///
/// ```
/// use mx_codec::json::{Raw, Text};
/// let text = Raw::new(r#""a\/\u00e5""#)?.as_text().unwrap();
/// assert_eq!(text, "a/å");
/// assert_eq!((text.as_plain(), text.to_string()), (None, "a/å".to_string()));
/// assert_eq!(Text::new("a/å").as_plain(), Some("a/å"));
/// # Ok::<(), mx_codec::DecodeError>(())
/// ```
#[derive(Clone, Copy)]
pub struct Text<'a> {
    text: &'a str,
    /// True if `text` contains JSON escapes.
    escaped: bool,
}

impl<'a> Text<'a> {
    /// Creates text to encode.
    #[inline]
    #[must_use]
    pub const fn new(text: &'a str) -> Self {
        Self { text, escaped: false }
    }

    /// Creates text from a checked JSON string without its quotes.
    #[inline]
    pub(crate) const fn scanned(text: &'a str, escaped: bool) -> Self {
        Self { text, escaped }
    }

    /// Returns the text if it contains no escapes.
    #[inline]
    #[must_use]
    pub const fn as_plain(&self) -> Option<&'a str> {
        if self.escaped { None } else { Some(self.text) }
    }

    /// Returns the text as written in the JSON.
    #[inline]
    pub(crate) const fn source(&self) -> &'a str {
        self.text
    }

    /// Returns true if the text contains escapes.
    #[inline]
    #[must_use]
    pub const fn is_escaped(&self) -> bool {
        self.escaped
    }

    /// Returns the text, borrowed if it contains no escapes.
    #[cfg(feature = "alloc")]
    #[inline]
    #[must_use]
    pub fn to_cow(&self) -> alloc::borrow::Cow<'a, str> {
        match self.as_plain() {
            Some(text) => text.into(),
            None => self.chars().collect::<alloc::string::String>().into(),
        }
    }

    /// Returns the characters. Half of a surrogate pair becomes U+FFFD; only texts in payloads can contain
    /// one.
    #[inline]
    #[must_use]
    pub fn chars(&self) -> Chars<'a> {
        Chars { rest: self.text.chars(), escaped: self.escaped }
    }

    /// Returns true if there are no characters.
    #[inline]
    #[must_use]
    pub const fn is_empty(&self) -> bool {
        self.text.is_empty()
    }

    /// Returns true if the text contains half of a surrogate pair, which is not a character.
    #[must_use]
    #[inline]
    pub fn has_lone_surrogate(&self) -> bool {
        let mut chars = self.chars();
        self.escaped && core::iter::from_fn(|| chars.step()).any(|char| char.is_err())
    }

    /// Returns the length of the canonical JSON form without quotes.
    #[inline]
    pub(crate) fn measure(&self) -> usize {
        match self.as_plain() {
            Some(text) if is_plain(text.as_bytes()) => text.len(),
            Some(text) => text.bytes().map(escaped_len).fold(0, usize::saturating_add),
            None => self.chars().map(char_len).fold(0, usize::saturating_add),
        }
    }

    /// Writes the canonical JSON form without quotes: only necessary escapes, and each in its shortest form.
    #[inline]
    pub(crate) fn write<B: Buffer>(&self, out: &mut B) {
        match self.as_plain() {
            Some(text) if is_plain(text.as_bytes()) => out.put(text.as_bytes()),
            Some(text) => write_plain(text.as_bytes(), out),
            None => self.chars().for_each(|char| write_char(char, out)),
        }
    }
}

/// Returns the length of a byte in canonical JSON.
const fn escaped_len(byte: u8) -> usize {
    match byte {
        b'"' | b'\\' | 0x08 | 0x0c | b'\n' | b'\r' | b'\t' => 2,
        0..0x20 => 6,
        _ => 1,
    }
}

fn char_len(char: char) -> usize {
    u8::try_from(char).ok().filter(u8::is_ascii).map_or(char.len_utf8(), escaped_len)
}

/// Writes plain text as it is, and escapes special bytes.
fn write_plain<B: Buffer>(mut bytes: &[u8], out: &mut B) {
    while let Some((plain, rest)) = bytes.split_at_checked(plain_len(bytes)) {
        out.put(plain);
        let [special, rest @ ..] = rest else { return };
        write_escaped(*special, out);
        bytes = rest;
    }
}

fn write_char<B: Buffer>(char: char, out: &mut B) {
    match u8::try_from(char) {
        Ok(byte) if is_special(byte) => write_escaped(byte, out),
        _ => out.put(char.encode_utf8(&mut [0; 4]).as_bytes()),
    }
}

/// Writes the shortest escape of a special byte.
fn write_escaped<B: Buffer>(byte: u8, out: &mut B) {
    let short = match byte {
        b'"' | b'\\' => byte,
        0x08 => b'b',
        0x0c => b'f',
        b'\n' => b'n',
        b'\r' => b'r',
        b'\t' => b't',
        _ => {
            let hex = |digit: u8| char::from_digit(u32::from(digit), 16).and_then(|c| u8::try_from(c).ok());
            let (high, low) = (hex(byte >> 4).unwrap_or(b'0'), hex(byte & 15).unwrap_or(b'0'));
            return out.put_array([b'\\', b'u', b'0', b'0', high, low]);
        }
    };
    out.put_array([b'\\', short]);
}

impl<'a> From<&'a str> for Text<'a> {
    #[inline]
    fn from(text: &'a str) -> Self {
        Self::new(text)
    }
}

#[cfg(feature = "alloc")]
impl<'a> From<&'a alloc::string::String> for Text<'a> {
    #[inline]
    fn from(text: &'a alloc::string::String) -> Self {
        Self::new(text)
    }
}

impl Default for Text<'_> {
    #[inline]
    fn default() -> Self {
        Self::new("")
    }
}

impl PartialEq for Text<'_> {
    #[inline]
    fn eq(&self, other: &Self) -> bool {
        match (self.as_plain(), other.as_plain()) {
            (Some(text), Some(other)) => text == other,
            _ => {
                let (mut chars, mut others) = (self.chars(), other.chars());
                core::iter::from_fn(|| chars.step()).eq(core::iter::from_fn(|| others.step()))
            }
        }
    }
}

impl Eq for Text<'_> {}

impl PartialEq<str> for Text<'_> {
    #[inline]
    fn eq(&self, other: &str) -> bool {
        *self == Text::new(other)
    }
}

impl PartialEq<&str> for Text<'_> {
    #[inline]
    fn eq(&self, other: &&str) -> bool {
        *self == Text::new(other)
    }
}

impl fmt::Display for Text<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.as_plain() {
            Some(text) => f.pad(text),
            None => self.chars().try_for_each(|char| f.write_char(char)),
        }
    }
}

impl fmt::Debug for Text<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_char('"')?;
        self.chars().flat_map(char::escape_debug).try_for_each(|char| f.write_char(char))?;
        f.write_char('"')
    }
}

/// The characters of a [`Text`].
#[derive(Clone, Debug)]
pub struct Chars<'a> {
    rest: core::str::Chars<'a>,
    escaped: bool,
}

impl Chars<'_> {
    /// Returns the next character, or half of a surrogate pair as an error.
    fn step(&mut self) -> Option<Result<char, u32>> {
        steps::add(1);
        let char = self.rest.next()?;
        if !self.escaped || char != '\\' {
            return Some(Ok(char));
        }
        Some(match self.rest.next()? {
            'b' => Ok('\u{8}'),
            'f' => Ok('\u{c}'),
            'n' => Ok('\n'),
            'r' => Ok('\r'),
            't' => Ok('\t'),
            'u' => self.unicode(),
            itself => Ok(itself),
        })
    }

    /// Reads a `\u` escape, starting after the `u`, and the second half of a surrogate pair.
    fn unicode(&mut self) -> Result<char, u32> {
        let unit = self.hex();
        if !(0xd800..0xdc00).contains(&unit) {
            return char::from_u32(unit).ok_or(unit);
        }
        let mut ahead = Self { rest: self.rest.clone(), escaped: true };
        let low = match (ahead.rest.next(), ahead.rest.next()) {
            (Some('\\'), Some('u')) => ahead.hex(),
            _ => 0,
        };
        if !(0xdc00..0xe000).contains(&low) {
            return Err(unit);
        }
        self.rest = ahead.rest;
        char::from_u32(((unit & 0x3ff) << 10 | (low & 0x3ff)).wrapping_add(0x1_0000)).ok_or(unit)
    }

    /// Reads four hexadecimal digits.
    fn hex(&mut self) -> u32 {
        let digits = self.rest.by_ref().take(4).filter_map(|char| char.to_digit(16));
        digits.fold(0, |number, digit| number << 4 | digit)
    }
}

impl Iterator for Chars<'_> {
    type Item = char;

    #[inline]
    fn next(&mut self) -> Option<char> {
        self.step().map(|char| char.unwrap_or(char::REPLACEMENT_CHARACTER))
    }
}
