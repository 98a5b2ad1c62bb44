//! Message groups and deduplication IDs of FIFO queues.

use alloc::string::{String, ToString};
use codec_common::invariant::lossless;
use md5::{Digest, Md5};

use super::{SqsSender, limits::is_id};
use crate::names::{DEDUP_ID, ORDERING_KEY};
use crate::{Code, Envelope, MapError, Rules};

const NO_ID: &str = "must have 1 to 128 ASCII letters, digits or punctuation marks";

/// Returns gobridge's deduplication id for a message that has none: the MD5 of payload, subject and identity, joined.
///
/// Different messages can get the same id, as with `("ab", "c")` and `("a", "bc")`. So only [`Rules::Gobridge`] uses it.
///
/// ```
/// assert_eq!(bridge_codec::sqs::dedup_id(b"p", "evt.x", "id-1"), "b438e6930fe900a767e879c6ab9e57f5");
/// ```
#[must_use]
pub fn dedup_id(payload: &[u8], subject: &str, id: &str) -> String {
    let hash = Md5::new().chain_update(payload).chain_update(subject).chain_update(id).finalize();
    crate::amqp::hex(&hash)
}

/// Returns the deduplication id for a message that has none. By default, the lengths keep the parts apart.
fn computed_id(envelope: &Envelope) -> String {
    let subject = envelope.subject().unwrap_or_default();
    if envelope.rules == Rules::Gobridge {
        return dedup_id(&envelope.payload, subject, envelope.id());
    }
    let mut hash = Md5::new();
    for part in [&*envelope.payload, subject.as_bytes(), envelope.id().as_bytes()] {
        hash.update(lossless::<u64>(part.len()).to_be_bytes());
        hash.update(part);
    }
    crate::amqp::hex(&hash.finalize())
}

/// Checks that the settings do not contradict each other.
pub(super) fn check(envelope: &Envelope, sender: &SqsSender) -> Result<(), MapError> {
    let refused = |part, text| Err(MapError::new(Code::InvalidConfig, part, text));
    if let Some(part) = fifo_suffix(sender)
        && !sender.fifo
        && configured_group(sender).is_none()
        && source_group(envelope).is_none()
    {
        return refused(part, "is that of a FIFO queue, which needs message_group_id or fifo");
    }
    if !configured_group(sender).is_none_or(is_id) {
        return refused("message_group_id", NO_ID);
    }
    if is_fifo(sender) && sender.delay_seconds > 0 {
        return refused("delay_seconds", "is not supported by FIFO queues");
    }
    Ok(())
}

/// Returns the group that the message had in the queue that it comes from.
fn source_group(envelope: &Envelope) -> Option<&str> {
    envelope.sqs_group.as_deref().filter(|_| envelope.rules == Rules::Preserve)
}

/// Returns the configured message group, unless it is empty.
fn configured_group(sender: &SqsSender) -> Option<&str> {
    sender.message_group_id.as_deref().filter(|group| !group.is_empty())
}

/// Returns true if the queue is a FIFO queue.
fn is_fifo(sender: &SqsSender) -> bool {
    sender.fifo || fifo_suffix(sender).is_some()
}

/// Returns the name of the setting that ends in `.fifo`.
fn fifo_suffix(sender: &SqsSender) -> Option<&'static str> {
    let settings = [("queue_url", &sender.queue_url), ("queue_name", &sender.queue_name)];
    settings.into_iter().find_map(|(part, text)| text.as_ref()?.ends_with(".fifo").then_some(part))
}

/// Returns message group and deduplication ID. Only FIFO queues have the latter.
pub(super) fn fields(
    envelope: &Envelope,
    sender: &SqsSender,
) -> Result<(Option<String>, Option<String>), MapError> {
    if !is_fifo(sender) && configured_group(sender).is_none() {
        // A standard queue needs no group, and a publisher on another transport must not choose one.
        return Ok((source_group(envelope).filter(|group| is_id(group)).map(String::from), None));
    }
    let header = |name| envelope.headers.text(name).filter(|text| !text.is_empty());
    let group = header(ORDERING_KEY).or(source_group(envelope)).or_else(|| configured_group(sender));
    let Some(group) = group else {
        return Err(MapError::new(
            Code::InvalidPayload,
            "message group",
            "is neither in the message nor configured",
        ));
    };
    if !is_id(group) {
        return Err(MapError::new(Code::InvalidPayload, "message group", NO_ID));
    }
    if !is_fifo(sender) {
        return Ok((Some(group.to_string()), None));
    }
    // The source's deduplication id is not reused. It may repeat after five minutes, and a bridge with a backlog would
    // send both messages at once.
    let dedup = match header(DEDUP_ID) {
        Some(id) if !is_id(id) => return Err(MapError::new(Code::InvalidPayload, "deduplication id", NO_ID)),
        Some(id) => id.to_string(),
        None => computed_id(envelope),
    };
    Ok((Some(group.to_string()), Some(dedup)))
}
