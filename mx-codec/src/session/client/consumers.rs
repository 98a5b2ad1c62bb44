//! The consumers that a reconnect restores, and their tags.

use alloc::collections::BTreeMap;
use alloc::string::String;
use alloc::vec::Vec;

use super::CommandId;
use super::commands::Purpose;
use crate::json::Raw;
use crate::session::lenient::name_in;

/// The maximum number of commands whose late response is still applied.
const MAX_LATE: usize = 1024;

#[derive(Debug, Default)]
pub(super) struct Consumers {
    /// A connection has at most one consumer for each queue.
    by_queue: BTreeMap<String, Consumer>,
    /// Each `CONSUME` and `QUEUE_DELETE` that timed out.
    late: BTreeMap<CommandId, Purpose>,
    /// The number of consumers that wait for their new tag.
    restoring: usize,
    /// The number of `CONSUME` commands without a result.
    starting: usize,
}

#[derive(Debug, Default)]
struct Consumer {
    /// The tag that the application got.
    tag: String,
    /// The tag that it got when it last repeated the `CONSUME` after a reconnect.
    repeated_tag: Option<String>,
    /// The tag on this connection, if it is known.
    wire_tag: Option<String>,
    /// False after a `CANCEL` without a response.
    is_wanted: bool,
}

impl Consumers {
    pub(super) const fn is_restoring(&self) -> bool {
        self.restoring > 0
    }

    /// Returns true if a `CONSUME` of this queue stays within `max` consumers.
    pub(super) fn has_room(&self, queue: &str, max: usize) -> bool {
        self.by_queue.len().saturating_add(self.starting) < max || self.by_queue.contains_key(queue)
    }

    /// Counts a command from its call to its result.
    pub(super) fn count(&mut self, purpose: &Purpose, change: isize) {
        if matches!(purpose, Purpose::Consume(_)) {
            self.starting = self.starting.saturating_add_signed(change);
        }
    }

    /// Starts a new connection, and returns the queues to consume again.
    pub(super) fn restore(&mut self) -> Vec<String> {
        self.late.clear();
        self.by_queue.retain(|_, consumer| consumer.is_wanted);
        self.by_queue.values_mut().for_each(|consumer| consumer.wire_tag = None);
        self.restoring = self.by_queue.len();
        self.by_queue.keys().cloned().collect()
    }

    /// Applies a response. It has a payload if the command succeeded.
    pub(super) fn answered(&mut self, purpose: &Purpose, payload: Option<Raw<'_>>) {
        match (purpose, payload) {
            (Purpose::Consume(queue), Some(payload)) => {
                self.forget_late(queue, CommandId(u64::MAX));
                let consumer = self.consumed(queue, payload);
                consumer.repeated_tag.clone_from(&consumer.wire_tag);
            }
            (Purpose::Restore(queue), _) => {
                self.restoring = self.restoring.saturating_sub(1);
                match self.by_queue.get_mut(queue).zip(payload) {
                    Some((consumer, payload)) => consumer.wire_tag = name_in(payload, "consumerTag"),
                    None => self.remove(queue),
                }
            }
            // `CANCEL` fails only if the consumer is gone already.
            (Purpose::Cancel(tag), _) => {
                let known = self.find(tag).map(|(queue, _)| queue.clone());
                if let Some(queue) = known.or_else(|| name_in(payload?, "queueName")) {
                    self.remove(&queue);
                }
            }
            (Purpose::Delete(queue), Some(_)) => self.remove(queue),
            _ => {}
        }
    }

    pub(super) fn unanswered(&mut self, id: CommandId, purpose: Purpose) {
        match purpose {
            Purpose::Consume(_) | Purpose::Delete(_) => {
                if self.late.len() == MAX_LATE {
                    self.late.pop_first();
                }
                self.late.insert(id, purpose);
            }
            Purpose::Cancel(tag) => {
                if let Some((queue, consumer)) = self.find(&tag) {
                    consumer.is_wanted = false;
                    let queue = queue.clone();
                    self.forget_late(&queue, id);
                }
            }
            _ => {}
        }
    }

    /// Applies a response that came after its timeout. It does not replace the result of a later command.
    pub(super) fn answered_late(&mut self, id: CommandId, payload: Option<Raw<'_>>) {
        match self.late.remove(&id).zip(payload) {
            Some((Purpose::Consume(queue), payload)) => {
                self.forget_late(&queue, id);
                self.consumed(&queue, payload);
            }
            Some((Purpose::Delete(queue), _)) => {
                self.forget_late(&queue, id);
                self.by_queue.remove(&queue);
            }
            _ => {}
        }
    }

    fn consumed(&mut self, queue: &str, response: Raw<'_>) -> &mut Consumer {
        let new = Consumer::new(response);
        let consumer = self.by_queue.entry(queue.into()).or_default();
        // A repeated `CONSUME` finds the restored consumer, whose first tag stays valid.
        if consumer.wire_tag != new.wire_tag {
            *consumer = new;
        }
        consumer.is_wanted = true;
        consumer
    }

    /// Ignores the late responses for a queue, up to this command.
    fn forget_late(&mut self, queue: &str, last: CommandId) {
        self.late.retain(|id, late| {
            *id > last || !matches!(late, Purpose::Consume(name) | Purpose::Delete(name) if name == queue)
        });
    }

    /// Returns the broker's tag for a tag of the application, if they differ.
    pub(super) fn wire_tag(&mut self, tag: &str) -> Option<&str> {
        self.find(tag)?.1.wire_tag.as_deref().filter(|wire_tag| *wire_tag != tag)
    }

    /// Returns the application's tag for a delivery, which can arrive before the response with the new tag.
    pub(super) fn tag<'a>(&'a self, queue: &str, wire_tag: &'a str) -> &'a str {
        match self.by_queue.get(queue) {
            Some(consumer)
                if consumer
                    .wire_tag
                    .as_ref()
                    .is_none_or(|known| known == wire_tag || wire_tag.is_empty()) =>
            {
                &consumer.tag
            }
            _ => wire_tag,
        }
    }

    /// Finds a consumer by either tag. The application's tag wins if a broker uses its tags again.
    fn find(&mut self, tag: &str) -> Option<(&String, &mut Consumer)> {
        self.by_queue
            .iter_mut()
            .filter(|(_, consumer)| consumer.is_known_as(tag) || consumer.wire_tag.as_deref() == Some(tag))
            .max_by_key(|(_, consumer)| consumer.is_known_as(tag))
    }

    fn remove(&mut self, queue: &str) {
        self.by_queue.remove(queue);
        self.forget_late(queue, CommandId(u64::MAX));
    }
}

impl Consumer {
    fn new(response: Raw<'_>) -> Self {
        let tag = name_in(response, "consumerTag").unwrap_or_default();
        Self { wire_tag: Some(tag.clone()), tag, repeated_tag: None, is_wanted: true }
    }

    fn is_known_as(&self, tag: &str) -> bool {
        self.tag == tag || self.repeated_tag.as_deref() == Some(tag)
    }
}
