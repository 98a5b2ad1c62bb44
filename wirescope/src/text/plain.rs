//! Makes text of the input safe to display.

#[cfg(feature = "cli")]
use crate::hex;
use std::fmt::{self, Write};
#[cfg(feature = "cli")]
use std::io;

/// Displays a value on one line. Characters that could control a terminal, hide text or change its direction
/// are escaped, as Rust does.
///
/// Use this for all text from the input, including file names.
pub(crate) struct Plain<T>(pub(crate) T);

impl<T: fmt::Display> fmt::Display for Plain<T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(Escape { out: f, keeps_lines: false }, "{}", self.0)
    }
}

/// Does the same as [`Plain`] for text that can have several lines.
pub(crate) struct Lines<T>(pub(crate) T);

impl<T: fmt::Display> fmt::Display for Lines<T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(Escape { out: f, keeps_lines: true }, "{}", self.0)
    }
}

struct Escape<'f, 'o> {
    out: &'f mut fmt::Formatter<'o>,
    keeps_lines: bool,
}

impl Write for Escape<'_, '_> {
    fn write_str(&mut self, text: &str) -> fmt::Result {
        if is_printable(text) {
            return self.out.write_str(text);
        }
        let keeps = |char| is_plain(char) || self.keeps_lines && char == '\n';
        split(text, keeps, |plain, odd| {
            self.out.write_str(plain)?;
            odd.map_or(Ok(()), |odd| write!(self.out, "{}", odd.escape_debug()))
        })
    }
}

/// Returns true for printable ASCII, which most text is. Looking at all bytes is faster than stopping at the first other one, because the
/// processor compares many at once.
pub(super) fn is_printable(text: &str) -> bool {
    text.bytes().fold(true, |all, byte| all & matches!(byte, b' '..=b'~'))
}

/// Passes on text in parts. A part ends before a character that `keeps` refuses, which is passed on separately.
fn split<E>(
    text: &str,
    keeps: impl Fn(char) -> bool,
    mut pass: impl FnMut(&str, Option<char>) -> Result<(), E>,
) -> Result<(), E> {
    let mut start = 0;
    for (at, char) in text.char_indices().filter(|(_, char)| !keeps(*char)) {
        pass(&text[start..at], Some(char))?;
        start = at + char.len_utf8();
    }
    pass(&text[start..], None)
}

/// Writes text as [`Plain`] displays it, but faster.
#[cfg(feature = "cli")]
pub(crate) fn write_plain(text: &str, out: &mut impl io::Write) -> io::Result<()> {
    if is_printable(text) {
        return out.write_all(text.as_bytes());
    }
    write!(out, "{}", Plain(text))
}

/// Truncates text that has more than `width` characters.
#[cfg(any(feature = "cli", feature = "stats"))]
pub(crate) fn shorten(text: &str, width: usize) -> String {
    if text.chars().count() <= width {
        return text.to_owned();
    }
    text.chars().take(width.saturating_sub(1)).chain(['…']).collect()
}

/// Returns a number with a noun in singular or plural: `1 frame`, `2 frames`.
pub(crate) fn count(number: u64, one: &str, many: &str) -> String {
    format!("{number} {}", if number == 1 { one } else { many })
}

/// Returns true for a character that is displayed as it is: one that cannot control a terminal, hide text or change
/// its direction, and is no other space than the usual one.
pub(crate) fn is_plain(char: char) -> bool {
    // The order matters for speed.
    !match char {
        ' '..='~' => false,
        ..='\u{1fff}' => {
            matches!(char, '\0'..='\u{a0}' | '\u{ad}' | '\u{61c}' | '\u{1680}' | '\u{180e}')
        }
        ..='\u{206f}' => !matches!(char, '\u{2010}'..='\u{2027}' | '\u{2030}'..='\u{205e}'),
        ..='\u{fefe}' => char == '\u{3000}',
        _ => matches!(
            char,
            '\u{feff}' | '\u{fff0}'..='\u{fffb}' | '\u{fffe}' | '\u{ffff}' | '\u{1bca0}'..='\u{1bca3}'
                | '\u{1d173}'..='\u{1d17a}' | '\u{e0000}'..='\u{e00ff}' | '\u{e01f0}'..='\u{e0fff}'
        ),
    }
}

/// Writes JSON text. The characters that [`Plain`] escapes become JSON escapes, so the value stays the same.
#[cfg(feature = "cli")]
pub(crate) fn write_json(text: &str, out: &mut (impl io::Write + ?Sized)) -> io::Result<()> {
    if is_printable(text) {
        return out.write_all(text.as_bytes());
    }
    // Lines end only between values, and the other characters occur only in strings.
    let keeps = |char| is_plain(char) || char == '\n';
    split(text, keeps, |plain, odd| {
        out.write_all(plain.as_bytes())?;
        odd.map_or(Ok(()), |odd| write_units(odd, out))
    })
}

/// Writes text as a JSON string, with the same escapes as [`write_json`].
#[cfg(feature = "cli")]
pub(crate) fn write_string(text: &str, out: &mut (impl io::Write + ?Sized)) -> io::Result<()> {
    let keeps = |char| is_plain(char) && char != '"' && char != '\\';
    out.write_all(b"\"")?;
    let is_simple = |byte: u8| matches!(byte, b' '..=b'~') & (byte != b'"') & (byte != b'\\');
    if text.bytes().fold(true, |all, byte| all & is_simple(byte)) {
        out.write_all(text.as_bytes())?;
        return out.write_all(b"\"");
    }
    split(text, keeps, |plain, odd| {
        out.write_all(plain.as_bytes())?;
        out.write_all(match odd {
            None => b"",
            Some('"') => b"\\\"",
            Some('\\') => b"\\\\",
            Some('\n') => b"\\n",
            Some('\r') => b"\\r",
            Some('\t') => b"\\t",
            Some('\u{8}') => b"\\b",
            Some('\u{c}') => b"\\f",
            Some(odd) => return write_units(odd, out),
        })
    })?;
    out.write_all(b"\"")
}

/// Writes a character as JSON escapes.
#[cfg(feature = "cli")]
fn write_units(char: char, out: &mut (impl io::Write + ?Sized)) -> io::Result<()> {
    for unit in char.encode_utf16(&mut [0; 2]) {
        let mut escape = *b"\\u0000";
        hex::write(&unit.to_be_bytes(), &mut escape[2..]);
        out.write_all(&escape)?;
    }
    Ok(())
}

/// Writes the strings of JSON text with [`write_json`].
#[cfg(feature = "cli")]
pub(crate) struct PlainStrings;

#[cfg(feature = "cli")]
impl serde_json::ser::Formatter for PlainStrings {
    fn write_string_fragment<W: io::Write + ?Sized>(&mut self, out: &mut W, text: &str) -> io::Result<()> {
        write_json(text, out)
    }
}

#[cfg(test)]
#[cfg(feature = "cli")]
mod tests {
    use super::*;

    #[test]
    fn escapes_only_characters_that_control_a_terminal() {
        for odd in "\0\u{7}\u{8}\t\n\r\u{1b}\u{7f}\u{85}\u{9b}\u{ad}\u{61c}\u{200b}\u{200e}\u{2028}\u{202e}\u{2066}\u{feff}".chars() {
            assert!(Plain(odd).to_string().is_ascii() && Plain(odd).to_string().starts_with('\\'), "{odd:?}");
        }
        for text in ["a \\ \"b\" 'c'", "café", "cafe\u{301}", "очередь", "队列", "कतार", "🦀"]
        {
            assert_eq!(Plain(text).to_string(), text);
        }
        // The standard library also escapes characters that it does not know.
        let odd = |char: char| char.escape_debug().len() > 1;
        assert!(('\0'..=char::MAX).all(|char| is_plain(char) || odd(char)));
        let is_space = |char: char| char.is_whitespace() && char != ' ';
        assert!(('\0'..=char::MAX).all(|char| !is_plain(char) || !char.is_control() && !is_space(char)));
        assert_eq!(Plain("a\u{1b}[31m\nb").to_string(), r"a\u{1b}[31m\nb");
        assert_eq!(Lines("a\u{9b}\nb").to_string(), "a\\u{9b}\nb");
    }

    #[test]
    fn escaping_json_keeps_its_value() {
        let value = serde_json::json!({ "\u{9b}a": ["\u{202e}\n\u{1b}é", "\u{e0001}"] });
        let mut text = Vec::new();
        write_json(&value.to_string(), &mut text).unwrap();
        assert_eq!(str::from_utf8(&text).unwrap(), r#"{"\u009ba":["\u202e\n\u001bé","\udb40\udc01"]}"#);
        assert_eq!(serde_json::from_slice::<serde_json::Value>(&text).unwrap(), value);
        let all: String = ('\0'..='\u{300}').chain(['\u{2028}', '\u{e0001}', 'я', '🦀']).collect();
        let (mut string, mut value) = (Vec::new(), Vec::new());
        write_string(&all, &mut string).unwrap();
        write_json(&serde_json::json!(all).to_string(), &mut value).unwrap();
        assert_eq!(str::from_utf8(&string), str::from_utf8(&value));
    }
}
