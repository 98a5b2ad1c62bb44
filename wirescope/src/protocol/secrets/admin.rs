//! Finds credentials in the text of BlazingMQ's admin commands and their answers.
//!
//! `BROKERCONFIG DUMP` prints the settings of authenticators. The text is JSON, which may be a string inside other JSON,
//! or lines of `name = value`.

use bmq_codec::schema::{ControlChoice, ControlMessage, Schema};

/// Members that contain a setting of a plugin, or the credential for anonymous clients.
const NAMES: [&str; 5] = ["stringval", "intval", "longval", "doubleval", "identity"];

/// The ends of other names that announce a credential.
const ENDINGS: [&str; 3] = ["password", "secret", "token"];

/// Returns the text with `*` for each byte of a credential, or `None` if it contains none.
pub(super) fn mask(text: &[u8]) -> Option<Vec<u8>> {
    let (mut masked, mut at) = (None, 0);
    while at < text.len() {
        let len = text[at..].iter().take_while(|byte| byte.is_ascii_alphabetic()).count();
        let word = &text[at..at + len];
        at += len.max(1);
        if is_sensitive(word)
            && let Some((rest, len @ 1..)) = value(&text[at..])
        {
            at = text.len() - rest.len() + len;
            masked.get_or_insert_with(|| text.to_vec())[at - len..at].fill(super::HIDDEN);
        }
    }
    masked
}

/// Returns the text of a JSON string as its line shows it. It uses the codec's reader, which also accepts invalid UTF-8.
pub(super) fn unescape(text: &[u8]) -> Option<Vec<u8>> {
    let json = [br#"{"adminCommand":{"command":""#, text, br#""}}"#].concat();
    match ControlMessage::from_json(&json, &mut Vec::new()).ok()?.choice {
        ControlChoice::AdminCommand(admin) => Some(admin.command.as_bytes().to_vec()),
        _ => None,
    }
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
    Some((string, end.map_or(string.len(), |end| end - escapes)))
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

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
