//! Keeps the bytes of the messages that an edit of a PUT or PUSH has not changed.
//!
//! Building can give a message another compression, CRC or form of an option.

use super::{adopt, given_messages, messages_of};
use crate::Options;
use crate::fields::equal;
use crate::protocol::frame::members_of;
use bmq_codec::{Body, Event, EventHeader, Strictness};
use serde_json::{Map, Value};
use std::collections::HashMap;
use std::hash::{BuildHasher, RandomState};
use std::ops::Range;

/// The members and the bytes of a message's ids. No other byte depends on them, so an edit of these keeps the rest too.
const ID_NAMES: [&str; 3] = ["queueId", "guid", "correlationId"];
const ID_BYTES: Range<usize> = 8..28;

/// The maximum number of messages with one hash that are compared. They differ only in the last digits of long integers.
const MAX_COMPARED: usize = 64;

/// Returns the event that was `built` from a line, in which the messages that were not edited have their bytes from `raw`.
pub(crate) fn with_unedited_messages(built: &[u8], raw: &[u8], line: &Map<String, Value>) -> Option<Vec<u8>> {
    let new = split(built)?;
    let old = split(raw)?;
    let mut read = members_of(super::Bmq, raw, Options::default())?;
    if read.get("type") != line.get("type") {
        return None;
    }
    let mut originals = Originals::new(messages_of(&mut read));
    let is_in_place = new.len() == old.len();
    let mut next = 0;
    let mut event = built[..EventHeader::LEN].to_vec();
    for (new, given) in new.into_iter().zip(given_messages(line)) {
        let place = originals.find(given, next);
        // An edited message takes the place of an old one, and an inserted one does not.
        next = place.map_or(next + usize::from(is_in_place), |place| place + 1);
        let start = event.len();
        event.extend_from_slice(place.and_then(|place| old.get(place)).unwrap_or(&new));
        event[start..].get_mut(ID_BYTES)?.copy_from_slice(new.get(ID_BYTES)?);
    }
    let length = i32::try_from(event.len()).ok()?;
    event[..4].copy_from_slice(&length.to_be_bytes());
    Some(event)
}

/// Returns the bytes of each message of a PUT or PUSH event.
fn split(event: &[u8]) -> Option<Vec<&[u8]>> {
    match Event::decode(event).ok()?.body_with(Strictness::Lenient).ok()? {
        Body::Put(messages) => Some(messages.flatten().map(|message| message.bytes()).collect()),
        Body::Push(messages) => Some(messages.flatten().map(|message| message.bytes()).collect()),
        _ => None,
    }
}

/// The messages of `raw`, with an index, because comparing each with all others would take quadratic time.
struct Originals<'m> {
    messages: &'m mut [Value],
    /// The ascending places of the messages, by each of their [`keys`].
    places: HashMap<u64, Vec<usize>>,
    hasher: RandomState,
}

impl<'m> Originals<'m> {
    fn new(messages: &'m mut [Value]) -> Self {
        let hasher = RandomState::new();
        let mut places: HashMap<u64, Vec<usize>> = HashMap::new();
        for (place, message) in messages.iter().enumerate() {
            for key in keys(message, &hasher) {
                places.entry(key).or_default().push(place);
            }
        }
        Self { messages, places, hasher }
    }

    /// Returns the place of a message that equals `given` apart from its ids.
    ///
    /// Equal members can have other bytes. So one with the same GUID is preferred, and then the first from `next` on.
    fn find(&mut self, given: &Value, next: usize) -> Option<usize> {
        for key in keys(given, &self.hasher) {
            let Some(places) = self.places.get(&key) else { continue };
            let (earlier, later) = places.split_at(places.partition_point(|place| *place < next));
            for &place in later.iter().chain(earlier).take(MAX_COMPARED) {
                let message = &mut self.messages[place];
                for name in ID_NAMES {
                    adopt(message, given, name);
                }
                if equal(given, message) {
                    return Some(place);
                }
            }
        }
        None
    }
}

/// Returns the hashes of a message with its GUID and without it.
fn keys(message: &Value, hasher: &RandomState) -> [u64; 2] {
    let contents = hash(message, hasher);
    [hasher.hash_one((message["guid"].as_str().unwrap_or_default(), contents)), contents]
}

/// Returns the same hash for values that are [`equal`] apart from their ids.
fn hash(value: &Value, hasher: &RandomState) -> u64 {
    let join = |text: &str, number: u64| hasher.hash_one((text, number));
    match value {
        // An edit may change the order of the members.
        Value::Object(members) => {
            let members = members.iter().filter(|(name, _)| !ID_NAMES.contains(&name.as_str()));
            members.fold(0, |all, (name, value)| all ^ join(name, hash(value, hasher)))
        }
        Value::Array(items) => items.iter().fold(0, |all, item| join("", all ^ hash(item, hasher))),
        // An integer may be written as text, or rounded.
        Value::String(text) => {
            text.parse().map_or_else(|_| join(text, 0), |number: i64| (number as f64).to_bits())
        }
        Value::Number(number) => number.as_f64().map_or(0, f64::to_bits),
        Value::Bool(value) => u64::from(*value),
        Value::Null => 0,
    }
}
