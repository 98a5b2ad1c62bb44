//! The limits of SQS. Source: `SendMessageRequest` and `MessageAttributeValue` in botocore's model of the API.

/// The default of `max_message_bytes`: 1 MiB.
pub const MAX_MESSAGE_BYTES: usize = 1_048_576;

/// The longest delay, in seconds.
pub(super) const MAX_DELAY: u32 = 900;

/// The maximum number of attributes of a message, with `Subject`.
pub const MAX_ATTRIBUTES: usize = 10;

/// Returns true if SQS allows an attribute with this name: 1 to 256 letters, digits, `_`, `-` and `.`, without a dot at
/// the start, at the end or next to another, and not starting with `AWS.` or `Amazon.` in any case.
#[must_use]
pub fn is_attribute_name(name: &str) -> bool {
    let begins =
        |prefix: &str| name.get(..prefix.len()).is_some_and(|head| head.eq_ignore_ascii_case(prefix));
    let characters = |byte: u8| byte.is_ascii_alphanumeric() || matches!(byte, b'_' | b'-' | b'.');
    (1..=256).contains(&name.len())
        && name.bytes().all(characters)
        && !name.split('.').any(str::is_empty)
        && !begins("AWS.")
        && !begins("Amazon.")
}

/// Returns true if SQS accepts a character in a body: tab, line feed, carriage return, U+0020 to U+D7FF, U+E000 to
/// U+FFFD, and all above U+FFFF.
#[must_use]
pub const fn is_allowed(character: char) -> bool {
    matches!(character, '\t' | '\n' | '\r' | ' '..='\u{D7FF}' | '\u{E000}'..='\u{FFFD}' | '\u{10000}'..)
}

/// Returns true if SQS accepts a text.
pub(super) fn is_text(text: &str) -> bool {
    text.chars().all(is_allowed)
}

/// Returns true if SQS accepts a message group or deduplication id: 1 to 128 ASCII letters, digits and punctuation.
pub(super) fn is_id(text: &str) -> bool {
    (1..=128).contains(&text.len()) && text.bytes().all(|byte| byte.is_ascii_graphic())
}

/// Returns true if SQS accepts a `Number`. The model has no range; this is the one that emulators of SQS enforce.
pub(super) fn is_number(number: f64) -> bool {
    number == 0.0 || (1e-128..=1e126).contains(&number.abs())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn accepts_the_names_that_sqs_allows() {
        let longest = "a".repeat(256);
        for name in ["ok", "x-bridge.correlation-id", "a_b.c-d", "AWSx", &longest] {
            assert!(is_attribute_name(name), "{name}");
        }
        let too_long = "a".repeat(257);
        for name in
            ["", &too_long, "AWS.x", "aws.x", "Amazon.x", "AMAZON.x", ".x", "x.", "a..b", "a b", "a/b", "å"]
        {
            assert!(!is_attribute_name(name), "{name}");
        }
    }
}
