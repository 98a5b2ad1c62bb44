//! Refuses messages that the broker would accept and never deliver.

use crate::payload::Publish;
use crate::{EncodeError, Envelope, LIMITS, MAX_TEXT, Message, fields};

/// A delivery is less than this many bytes longer than its `PUBLISH`.
const GROWTH: usize = 400;

/// Checks the frame of a `PUBLISH`.
pub(super) fn check(frame: &[u8]) -> Result<(), EncodeError> {
    if frame.len() > MAX_TEXT - GROWTH
        && let Ok(envelope) = Envelope::decode(frame, &LIMITS)
        && let Message::Command(command) = envelope.message()
        && let Ok(publish) = command.payload.deserialize::<Publish<'_>>()
    {
        let slack = slack(publish.message.as_str()).saturating_add(slack(publish.headers.as_str()));
        // No queue has a shorter name.
        let len = publish.delivery_len("q").saturating_sub(slack);
        if len > MAX_TEXT {
            return Err(EncodeError::too_long(len, MAX_TEXT, &fields::EVENT));
        }
    }
    Ok(())
}

/// Returns the bytes of white space and needless escapes, which the broker does not write again.
fn slack(json: &str) -> usize {
    let mut chars = json.chars();
    let mut is_in_text = false;
    let mut slack = 0_usize;
    while let Some(char) = chars.next() {
        is_in_text ^= char == '"';
        let saved = match char {
            '\\' => match chars.next() {
                Some('/') => 1,
                Some('u') => match chars.as_str().get(..4).map(|digits| u16::from_str_radix(digits, 16)) {
                    Some(Ok(0x08..=0x0a | 0x0c | 0x0d | 0x22 | 0x5c | 0x80..0x800 | 0xd800..0xe000)) => 4,
                    Some(Ok(0x20..0x80)) => 5,
                    Some(Ok(0x800..)) => 3,
                    _ => 0,
                },
                _ => 0,
            },
            _ => usize::from(!is_in_text && char.is_ascii_whitespace()),
        };
        slack = slack.saturating_add(saved);
    }
    slack
}
