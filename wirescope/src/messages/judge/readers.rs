//! Joins the records that a BlazingMQ message has under several queue ids of one connection.
//!
//! A client can have one id for the producer of a queue, and one for each reader. It can also forward a message with its GUID to
//! another queue. Without `openQueue`, only the order tells these apart: a reader's PUSH follows the PUT, and a forwarder's
//! precedes it. A CONFIRM follows the PUT in both cases, so it proves nothing.

use crate::messages::state::ids::QueueId;
use crate::messages::state::queues::Queues;
use crate::messages::state::record::{Id, Message};
use std::collections::HashMap;
use std::mem::take;

/// Unites the queues of readers, and moves all records of a message in one queue into the first. They must be in the order of
/// their times.
pub(super) fn join(messages: &mut [Message], queues: &mut Queues) {
    let last_readers = unite_readers(messages, queues);
    let mut firsts = HashMap::new();
    for index in 0..messages.len() {
        let Some((id, queue)) = key(&messages[index]) else { continue };
        let root = Some(queues.root(queue));
        // A reader that could not be placed may have got this very message.
        if let Some(reader) = last_readers.get(&id).map(|reader| &messages[*reader]) {
            let is_apart = reader.queue.map(|queue| queues.root(queue)) != root;
            messages[index].may_be_delivered |= is_apart && reader.time >= messages[index].time;
        }
        let first = *firsts.entry((id, root)).or_insert(index);
        if let Ok([first, part]) = messages.get_disjoint_mut([first, index]) {
            absorb(first, part);
        }
    }
}

/// Unites the queue of each reader's PUSH with the one that had the message first. Returns the last such record of each GUID.
fn unite_readers(messages: &[Message], queues: &mut Queues) -> HashMap<Id, usize> {
    const SEVERAL: usize = usize::MAX;
    let is_pushed = |message: &Message| message.deliveries.iter().any(|one| one.is_seen);
    let is_sent = |message: &Message| message.producer.is_some() || message.answer.is_some();
    let mut sources = HashMap::new();
    for (index, message) in messages.iter().enumerate().filter(|(_, one)| is_sent(one) || is_pushed(one)) {
        let Some((id, queue)) = key(message) else { continue };
        let source = sources.entry(id).or_insert(index);
        if *source != index && is_sent(message) {
            *source = SEVERAL;
            // An ACK alone is no sign of forwarding, because the PUSH of a message can overtake it.
            if message.producer.is_some() {
                queues.add_forwarded(queue);
            }
        }
    }
    let mut last_readers = HashMap::new();
    for (index, message) in messages.iter().enumerate().filter(|(_, one)| !is_sent(one) && is_pushed(one)) {
        let Some((id, queue)) = key(message).filter(|(_, queue)| queues.is_reader(*queue)) else { continue };
        if message.time.is_some()
            && let Some(first) = sources.get(&id).and_then(|source| messages.get(*source)?.queue)
        {
            queues.unite_reader(first, queue);
        }
        *last_readers.entry(id).or_insert(index) = index;
    }
    last_readers
}

fn key(message: &Message) -> Option<(Id, QueueId)> {
    let Some(Id::Guid(guid)) = message.id else { return None };
    Some((Id::Guid(guid), message.queue?))
}

/// Moves the contents of a later record into the first one.
fn absorb(first: &mut Message, part: &mut Message) {
    first.producer = first.producer.or(part.producer.take());
    first.answer = first.answer.take().or(part.answer.take());
    first.fill(take(&mut part.content));
    first.deliveries.append(&mut part.deliveries);
    first.copies.append(&mut part.copies);
    first.settlements.append(&mut part.settlements);
    first.is_fan_out |= part.is_fan_out;
    first.is_deleted |= part.is_deleted;
}
