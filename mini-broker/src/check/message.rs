//! The messages of a check, which it knows by their numbers.

use std::collections::HashMap;

use anyhow::{Context, Result, ensure};
use bmq_codec::compression::Inflater;
use bmq_codec::{MessageGuid, NewProperty, PushMessage};
use uuid::Uuid;

/// The length of an ordinary payload.
pub(super) const LEN: i64 = 1000;

/// More than the longest payload of a check.
const MAX_INFLATED_BYTES: usize = 1 << 20;

/// A message to send.
pub(super) struct Message {
    pub(super) number: u8,
    pub(super) payload: Vec<u8>,
    pub(super) properties: Vec<NewProperty<'static>>,
    pub(super) is_compressed: bool,
    pub(super) wants_ack: bool,
}

impl Message {
    pub(super) fn new(number: u8) -> Self {
        Self::with_len(number, LEN as usize)
    }

    pub(super) fn with_len(number: u8, len: usize) -> Self {
        let payload = (0..=u8::MAX).cycle().skip(number.into()).take(len).collect();
        Self { number, payload, properties: Vec::new(), is_compressed: false, wants_ack: true }
    }
}

/// The messages that a check has sent.
pub(super) struct Sent {
    /// Makes the GUIDs differ from those of other checks.
    random: [u8; 16],
    messages: HashMap<MessageGuid, Message>,
}

impl Sent {
    pub(super) fn new() -> Self {
        Self { random: Uuid::new_v4().into_bytes(), messages: HashMap::new() }
    }

    /// Each number changes one byte, so a server that compares only a part of the GUIDs confuses some of them.
    pub(super) fn guid(&self, number: u8) -> MessageGuid {
        let mut guid = self.random;
        // The first two bits are the version.
        guid[0] = 0x40;
        guid[usize::from(number % 16)] ^= number / 16 + 1;
        MessageGuid(guid)
    }

    pub(super) fn add(&mut self, message: Message) {
        self.messages.insert(self.guid(message.number), message);
    }

    fn get(&self, guid: MessageGuid) -> Result<&Message> {
        self.messages.get(&guid).with_context(|| format!("expected the GUID of a PUT, got {guid}"))
    }

    pub(super) fn number(&self, guid: MessageGuid) -> Result<u8> {
        Ok(self.get(guid)?.number)
    }

    /// Compares a delivery with the message that was sent, and returns its number.
    pub(super) fn compare(&self, push: &PushMessage<'_>) -> Result<u8> {
        let Message { number, payload, properties, .. } = self.get(push.guid())?;
        let mut inflater = Inflater::new();
        let got = push
            .contents(&mut inflater, MAX_INFLATED_BYTES)
            .with_context(|| format!("cannot read message {number}"))?;
        ensure!(
            got.payload == payload,
            "expected the {} bytes of message {number}, got {} other bytes",
            payload.len(),
            got.payload.len()
        );
        for NewProperty { value, name, .. } in properties {
            let got = got.properties.as_ref().and_then(|properties| properties.get(name));
            ensure!(got == Some(*value), "expected the property {value:?} in message {number}, got {got:?}");
        }
        Ok(*number)
    }
}

/// Names messages by their sorted numbers, such as "the messages 1, 2, 5 to 9".
pub(super) fn list(numbers: &[u8]) -> String {
    let runs = numbers.chunk_by(|a, b| a.checked_add(1) == Some(*b)).map(|run| match run {
        [first, _, .., last] => format!("{first} to {last}"),
        _ => Vec::from_iter(run.iter().map(u8::to_string)).join(", "),
    });
    match numbers {
        [] => "no message".into(),
        [number] => format!("message {number}"),
        _ => format!("the messages {}", Vec::from_iter(runs).join(", ")),
    }
}
