//! Finds credentials in the text of BlazingMQ's admin commands and their answers.
//!
//! `BROKERCONFIG DUMP` prints the settings of authenticators. The text is JSON, which may be a string inside other JSON,
//! or lines of `name = value`.

use super::HIDDEN;

/// Members that contain a setting of a plugin, or the credential for anonymous clients.
const NAMES: [&str; 5] = ["stringval", "intval", "longval", "doubleval", "identity"];

/// The ends of other names that announce a credential.
const ENDINGS: [&str; 3] = ["password", "secret", "token"];

/// The number of levels of escapes that are searched. Without a limit, `\u005cu005c…` would take quadratic time.
const MAX_LEVELS: usize = 8;

/// Returns the text with `*` for each byte of a credential, or `None` if it contains none.
///
/// The whole text is masked if a credential appears only after escapes are resolved, or if they have too many levels.
pub(super) fn mask(text: &[u8]) -> Option<Vec<u8>> {
    let masked = mask_values(text);
    let mut level = masked.as_deref().unwrap_or(text).to_vec();
    for _ in 0..MAX_LEVELS {
        let inner = unescape(&level);
        if inner == level {
            return masked;
        }
        // A value that is masked already can only gain white space, such as the `\r` at the end of its line.
        let is_new = |(masked, byte): (u8, &u8)| masked != *byte && !byte.is_ascii_whitespace();
        if mask_values(&inner).is_some_and(|masked| masked.into_iter().zip(&inner).any(is_new)) {
            break;
        }
        level = inner;
    }
    Some(vec![HIDDEN; text.len()])
}

/// Masks the values whose names are written without escapes.
fn mask_values(text: &[u8]) -> Option<Vec<u8>> {
    let (mut masked, mut at) = (None, 0);
    while at < text.len() {
        let len = text[at..].iter().take_while(|byte| byte.is_ascii_alphabetic()).count();
        let word = &text[at..at + len];
        at += len.max(1);
        if is_sensitive(word)
            && let Some((rest, len @ 1..)) = value(&text[at..])
        {
            at = text.len() - rest.len() + len;
            masked.get_or_insert_with(|| text.to_vec())[at - len..at].fill(HIDDEN);
        }
    }
    masked
}

/// Resolves one level of JSON's escapes, as far as the search needs it. Characters outside ASCII become `?`.
fn unescape(mut text: &[u8]) -> Vec<u8> {
    let mut resolved = Vec::with_capacity(text.len());
    loop {
        let (byte, rest) = match text {
            [] => return resolved,
            [b'\\', byte @ (b'\\' | b'"' | b'/'), rest @ ..] => (*byte, rest),
            [b'\\', b'n', rest @ ..] => (b'\n', rest),
            [b'\\', b'b' | b'f' | b'r' | b't', rest @ ..] => (b' ', rest),
            [byte, rest @ ..] => unicode_escape(text).unwrap_or((*byte, rest)),
        };
        resolved.push(byte);
        text = rest;
    }
}

/// Returns the character of a leading `\uXXXX`, and the text after it.
fn unicode_escape(text: &[u8]) -> Option<(u8, &[u8])> {
    let (digits, rest) = text.strip_prefix(br"\u")?.split_at_checked(4)?;
    let code = digits.iter().try_fold(0, |code, digit| Some(code << 4 | char::from(*digit).to_digit(16)?))?;
    Some((u8::try_from(code).ok().filter(u8::is_ascii).unwrap_or(b'?'), rest))
}

fn is_sensitive(word: &[u8]) -> bool {
    let end = |len: usize| &word[word.len().saturating_sub(len)..];
    NAMES.iter().any(|name| word.eq_ignore_ascii_case(name.as_bytes()))
        || ENDINGS.iter().any(|name| end(name.len()).eq_ignore_ascii_case(name.as_bytes()))
}

/// Returns the text from the value on, and the length of the value. `text` follows a name.
fn value(text: &[u8]) -> Option<(&[u8], usize)> {
    let until = |text: &[u8], ends: &[u8]| text.iter().take_while(|byte| !ends.contains(byte)).count();
    if let Some(rest) = text.trim_ascii_start().strip_prefix(b"=") {
        // This form does not escape quotes.
        return Some((rest, until(rest, b"\n")));
    }
    // Each level of nested JSON doubles the backslashes before a quote, and adds one.
    let escapes = text.iter().take_while(|byte| **byte == b'\\').count();
    let (quote, rest) = text.split_at_checked(escapes + 1).filter(|(quote, _)| quote.ends_with(b"\""))?;
    let rest = rest.trim_ascii_start().strip_prefix(b":")?.trim_ascii_start();
    let Some(string) = rest.strip_prefix(quote) else { return Some((rest, until(rest, b",}\\\n"))) };
    let before = |at: usize| string[..at].iter().rev().take_while(|byte| **byte == b'\\').count();
    let end = memchr::memchr_iter(b'"', string).find(|at| before(*at) % (2 * quote.len()) == escapes);
    // A backslash can also be written as `\u005c`, which hides that the quote after it is escaped. So can the parts of that escape.
    let is_ascii = |at: usize| matches!(string.get(at + 4), Some(b'3'..=b'7'));
    let end = end.filter(|end| !memchr::memmem::find_iter(&string[..*end], br"\u00").any(is_ascii));
    Some((string, end.map_or(string.len(), |end| end - escapes)))
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn a_backslash_in_any_spelling_does_not_end_a_value() {
        for backslash in [r"\\", r"\u005c", r"\u005C"] {
            let text = format!(r#"{{"text":"{{\"password\":\"X{backslash}\"X\"}}"}}"#);
            assert!(!mask(text.as_bytes()).unwrap().contains(&b'X'), "{text}");
        }
        assert_eq!(
            mask(br#"{"token":"\u00f6","a":"\u005c"}"#).unwrap(),
            br#"{"token":"******","a":"\u005c"}"#
        );
    }

    #[test]
    fn masks_values_at_any_level_of_escaping() {
        let mut text = json!({ "stringVal": "X\"X\\", "key": "ada", "intVal": 777, "identity": "X" });
        for _ in 0..4 {
            let masked = String::from_utf8(mask(format!("{text:#}").as_bytes()).unwrap()).unwrap();
            assert!(!masked.contains(['X', '7']) && masked.contains("ada"), "{masked}");
            text = json!({ "response": format!("{text:#}") });
        }
        assert_eq!(mask(b"dbPassword = \"a\"b\"\nport = 1").unwrap(), b"dbPassword =******\nport = 1");
        assert_eq!(mask(br#"{"identity": "", "clientIdentity": "a password"}"#), None);
    }
}
