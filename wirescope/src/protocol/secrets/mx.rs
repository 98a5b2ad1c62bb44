//! Finds credentials in MessageX messages.

use super::redacted;
use crate::fields::{FieldError, Fields, is_redacted};
use memchr::memmem::find;
use memchr::{memchr_iter, memchr2_iter};
use mx_codec::json::Object;
use mx_codec::{Envelope, Message};
use serde_json::Value;

/// Returns true if a message contains credentials. The command AUTH does. A `password` anywhere else was
/// probably sent in the wrong place.
pub(super) fn has_credentials(envelope: &Envelope<'_>) -> bool {
    let has_password = |object: Object<'_>| object.members().any(|member| is_password(&member.name.to_cow()));
    let is_auth = match envelope.message() {
        Message::Command(command) => is_auth(&command.command.to_cow()),
        Message::Event(event) => is_auth(&event.event.to_cow()),
        Message::Response(_) => false,
    };
    // Most texts show at once that no member has that name.
    is_auth
        || may_have_password(envelope.object().raw().as_str().as_bytes())
            && (has_password(envelope.object())
                || envelope
                    .object()
                    .members()
                    .any(|member| member.value.as_object().is_some_and(has_password)))
}

/// Returns false if no name in the text is `password`. Escapes of letters could hide it.
fn may_have_password(text: &[u8]) -> bool {
    let is_name = |at| text[at..].get(..8).is_some_and(|name| name.eq_ignore_ascii_case(b"password"));
    let is_letter = |at| matches!(text[at..], [_, b'u', b'0', b'0', b'4'..=b'7', ..]);
    memchr2_iter(b'p', b'P', text).any(is_name) || memchr_iter(b'\\', text).any(is_letter)
}

/// Returns true for AUTH in upper or lower case. Brokers accept only upper case, but the credentials are
/// there in any case.
fn is_auth(name: &str) -> bool {
    name.eq_ignore_ascii_case("AUTH")
}

fn is_password(name: &str) -> bool {
    name.eq_ignore_ascii_case("password")
}

/// Hides all members of a payload with credentials except the user name: a member with an unknown name may be
/// a misspelt password.
pub(crate) fn cover(payload: Value) -> Value {
    let Value::Object(members) = payload else { return redacted(text_len(&payload)) };
    let cover = |(name, value): (String, Value)| {
        let value = if name == "username" { value } else { redacted(text_len(&value)) };
        (name, value)
    };
    Value::Object(members.into_iter().map(cover).collect())
}

fn text_len(value: &Value) -> usize {
    value.as_str().map_or_else(|| value.to_string().len(), str::len)
}

/// Refuses to encode a payload whose credentials were redacted.
pub(crate) fn check_payload(message: Fields<'_>) -> Result<(), FieldError> {
    let Some(Value::Object(payload)) = message.optional("payload") else { return Ok(()) };
    let mut names = ["command", "event"].into_iter().filter_map(|name| message.optional(name)?.as_str());
    // In other messages, the application may have sent such a value itself.
    let may_be_covered = names.any(is_auth)
        || payload.keys().any(|name| is_password(name))
        || message.optional("members").is_some();
    match payload.iter().find(|(_, value)| may_be_covered && is_redacted(value)) {
        Some((name, _)) => Err(FieldError::redacted(name).within("payload")),
        None => Ok(()),
    }
}

/// Returns true if unreadable text may contain credentials: it contains `auth`, `pass`, or an escape, which
/// could hide them.
pub(crate) fn may_have_credentials(text: &[u8]) -> bool {
    let has = |name: &[u8]| text.windows(name.len()).any(|part| part.eq_ignore_ascii_case(name));
    has(b"auth") || has(b"pass") || has(b"\\")
}

/// Returns true if the start of a text has a payload before its name, which may turn out to be AUTH.
pub(super) fn may_become_auth(start: &[u8]) -> bool {
    let is_named = |head| {
        ["\"command\"", "\"event\"", "\"RESPONSE\""].iter().any(|word| find(head, word.as_bytes()).is_some())
    };
    find(start, b"\"payload\"").is_some_and(|at| !is_named(&start[..at]))
}
