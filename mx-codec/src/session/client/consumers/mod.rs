//! The consumers that the session stops and restores.
//!
//! # States
//!
//! MessageX cannot pause a consumer. So the session *stops* it with its own `CANCEL`, and *restores* it with its own `CONSUME`.
//!
//! ```text
//!            a new tag, in a response or a delivery         next_to_stop
//!   Stopped ────────────────────────────────────────► Live ──────────────► Stopping
//!      ▲                                                                      │
//!      └────────── the response to that `CANCEL`; from any state, a reconnect ┘
//! ```
//!
//! A consumer ends with the response to the application's `CANCEL`, the deletion of its queue, or a refused restore that is
//! not repeated. If that `CANCEL` gets no response, it stays with `is_wanted` false, so that a pause can still stop it, but
//! nothing restores it.
//!
//! # Invariants
//!
//! - This module sends nothing. `Output::proceed` asks `next_to_stop` and `next_to_restore`, so call it after each change.
//! - Each queue in `restores` has a wanted consumer. `remove`, `deleted`, `live` and `unanswered` take it out.
//! - A command passes `called` (only the application's), `started`, `finished`, and then `answered` or `unanswered`.
//! - At the end of a connection, a command goes straight to `unanswered`, or back to the line. It skips `finished`, so `reconnect`
//!   must clear `running`.

mod counts;
mod late;
mod restores;
mod tags;

use alloc::collections::BTreeMap;
use alloc::string::String;
use alloc::vec::Vec;
use core::time::Duration;

use super::CommandId;
use super::commands::Purpose;
use super::overdue::{Effect, Overdue};
use crate::json::Raw;
use crate::session::lenient::{MAX_NAME, name_in, tag_in};
use counts::{OpenCounts, RunningCounts};
use late::Late;
use restores::{Restores, Retries};
use tags::Tags;

#[derive(Debug, Default)]
pub(super) struct Consumers {
    /// A connection has at most one consumer for each queue.
    by_queue: BTreeMap<String, Consumer>,
    late: Late,
    pub(super) overdue: Overdue,
    open: OpenCounts,
    running: RunningCounts,
    restores: Restores,
    /// True during a pause or a disconnect.
    is_stopping: bool,
    /// The queues whose consumers may need a `CANCEL`.
    queues_to_stop: Vec<String>,
}

#[derive(Debug)]
struct Consumer {
    tags: Tags,
    state: State,
    /// False after a `CANCEL` of the application without a response, or after the deletion of the queue.
    is_wanted: bool,
    retries: Retries,
}

/// The state of a consumer in the broker.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum State {
    Live,
    Stopping,
    Stopped,
}

/// # Stopping and restoring
impl Consumers {
    pub(super) fn set_stopping(&mut self, is_stopping: bool) {
        if !is_stopping {
            self.queues_to_stop = Vec::new();
        } else if !self.is_stopping {
            self.queues_to_stop = self.by_queue.keys().rev().cloned().collect();
        }
        self.is_stopping = is_stopping;
    }

    /// Returns the queue and the tag of a consumer to cancel.
    #[inline]
    pub(super) fn next_to_stop(&mut self) -> Option<(String, String)> {
        // Each command asks, and hardly any finds one.
        // #[gamma::skip(cond.always_false, reason = "only speed")]
        if self.queues_to_stop.capacity() == 0 { None } else { self.pop_to_stop() }
    }

    fn pop_to_stop(&mut self) -> Option<(String, String)> {
        while let Some(queue) = self.queues_to_stop.pop() {
            if let Some(consumer) = self.by_queue.get_mut(&queue)
                && consumer.state == State::Live
                && !consumer.tags.is_ending()
                && let Some(tag) = consumer.tags.wire()
            {
                if self.overdue.holds_back(Effect::End, &queue) {
                    self.queues_to_stop.push(queue);
                    return None;
                }
                consumer.state = State::Stopping;
                return Some((queue, tag.into()));
            }
        }
        // #[gamma::skip(stmt.delete_call, reason = "only speed")]
        self.queues_to_stop.shrink_to_fit();
        None
    }

    /// Returns a queue to consume again.
    #[inline]
    pub(super) fn next_to_restore(&mut self) -> Option<String> {
        // A running `CANCEL` has the old tag, so it would not end the restored consumer.
        if self.restores.is_empty() || self.is_stopping || self.running.has_cancel() {
            return None;
        }
        // The response to an earlier `CONSUME` would replace the new tag.
        let queue = self.restores.queues().find(|queue| self.running.consumes(queue) == 0)?.clone();
        if self.overdue.holds_back(Effect::Start, &queue) {
            return None;
        }
        self.restores.remove(&queue);
        Some(queue)
    }

    /// Keeps the consumer of a restore that has failed with `ERR_CONSUME_FAILED`. Call it instead of `answered`.
    ///
    /// Returns false, and changes nothing, for another command or after the last repetition.
    pub(super) fn retry_later(&mut self, purpose: &Purpose, now: Duration) -> bool {
        let Purpose::Restore(queue) = purpose else { return false };
        let Some(consumer) = self.by_queue.get_mut(queue) else { return false };
        if consumer.retries.is_used_up() {
            return false;
        }
        // If a delivery has shown meanwhile that the broker has the consumer, there is nothing to repeat.
        if consumer.tags.wire().is_none() {
            self.restores.failed(&mut consumer.retries, now);
        }
        self.open.remove(purpose);
        true
    }

    pub(super) const fn retry_at(&self) -> Option<Duration> {
        self.restores.retry_at()
    }

    /// Repeats the failed restores if they are due.
    pub(super) fn retry(&mut self, now: Duration) {
        if !self.restores.take_due(now) {
            return;
        }
        // Restores go first, so rounds that overlap would keep the application's commands waiting.
        if self.is_restoring() {
            self.restores.postpone(now);
            return;
        }
        for (queue, consumer) in &self.by_queue {
            if consumer.retries.has_failed() && consumer.is_wanted {
                self.restores.insert(queue);
            }
        }
    }

    /// Returns true if the broker has shown the consumer of this queue, and the next connection restores it.
    pub(super) fn has_tag(&self, queue: &str) -> bool {
        self.by_queue.get(queue).is_some_and(|consumer| consumer.is_wanted && consumer.tags.wire().is_some())
    }

    /// Returns true if the application's `CANCEL` for the consumer of this queue has no result yet.
    pub(super) fn is_ending(&self, queue: &str) -> bool {
        self.by_queue.get(queue).is_some_and(|consumer| consumer.is_wanted && consumer.tags.is_ending())
    }

    pub(super) fn is_restoring(&self) -> bool {
        self.open.has_restore() || (!self.is_stopping && !self.restores.is_empty())
    }

    /// Returns true if no command starts or ends a consumer.
    pub(super) const fn is_steady(&self) -> bool {
        self.open.is_empty() && !self.overdue.is_holding()
    }

    /// Starts a new connection, on which all consumers are stopped.
    pub(super) fn reconnect(&mut self) {
        self.late = Late::default();
        self.overdue = Overdue::default();
        self.running = RunningCounts::default();
        self.queues_to_stop = Vec::new();
        self.by_queue.retain(|_, consumer| consumer.is_wanted);
        for consumer in self.by_queue.values_mut() {
            consumer.tags.set_wire(None);
            consumer.state = State::Stopped;
            // A reconnect restores at once, so frequent ones would use up the repetitions in seconds.
            consumer.retries = Retries::default();
        }
        self.restores.reset(self.by_queue.keys().cloned());
    }

    /// Records that the broker has a consumer with this tag.
    fn live(&mut self, queue: &str, tag: String) {
        let Some(consumer) = self.by_queue.get_mut(queue) else { return };
        // A delivery can show the tag first, and the consumer may be cancelled since.
        if consumer.tags.wire() != Some(&tag) {
            consumer.tags.set_wire(Some(tag));
            consumer.state = State::Live;
            consumer.retries = Retries::default();
            self.restores.remove(queue);
            self.check(queue);
        }
    }

    /// Stops a consumer if all must stop.
    fn check(&mut self, queue: &str) {
        if self.is_stopping {
            self.queues_to_stop.push(queue.into());
        }
    }

    fn stopped(&mut self, queue: &str, tag: &str) {
        let Some(consumer) = self.by_queue.get_mut(queue) else { return };
        if consumer.state != State::Stopping || consumer.tags.wire() != Some(tag) {
            return;
        }
        consumer.state = State::Stopped;
        if consumer.is_wanted {
            self.restores.insert(queue);
        }
        self.remove_if_ended(queue);
    }

    /// Ends the consumer of a queue that this command has deleted.
    fn deleted(&mut self, queue: &str, id: CommandId) {
        self.late.forget_up_to(queue, id);
        self.restores.remove(queue);
        let awaits_tag = self.awaits_tag(queue);
        match self.by_queue.get_mut(queue) {
            // The cancelled consumer may be that of the later `CONSUME`. Only its response can tell.
            Some(consumer) if awaits_tag && consumer.state != State::Live => consumer.is_wanted = false,
            _ => _ = self.by_queue.remove(queue),
        }
    }

    /// Removes a stopped consumer that is not wanted, unless a response can still contain its tag. Without the
    /// consumer, the session would take that tag for a live one.
    fn remove_if_ended(&mut self, queue: &str) {
        let has_ended = |consumer: &Consumer| !consumer.is_wanted && consumer.state == State::Stopped;
        if self.by_queue.get(queue).is_some_and(has_ended) && !self.awaits_tag(queue) {
            self.remove(queue);
        }
    }

    /// Returns true if a `CONSUME` of the application runs or is late.
    fn awaits_tag(&self, queue: &str) -> bool {
        self.running.is_renewing(queue) || self.late.first_consume(queue).is_some()
    }
}

/// # Commands and deliveries
impl Consumers {
    /// Returns true if a `CONSUME` of this queue stays within `max` consumers.
    pub(super) fn has_room(&self, queue: &str, max: usize) -> bool {
        self.by_queue.len().saturating_add(self.open.consumes()) < max || self.by_queue.contains_key(queue)
    }

    /// Records a command of the application.
    pub(super) fn called(&mut self, purpose: &Purpose) {
        self.open.add(purpose);
        if let Purpose::Cancel(tag) = purpose
            && let Some((_, consumer)) = self.find(tag)
        {
            consumer.tags.set_ending(Some(tag.clone()));
        }
    }

    /// Records that a command is put into the bytes to send.
    pub(super) fn started(&mut self, purpose: &Purpose) {
        if purpose.is_internal() {
            self.open.add(purpose);
        }
        self.running.add(purpose);
        if let Purpose::Consume(queue) | Purpose::Restore(queue) = purpose {
            self.overdue.running_changed(queue);
            if self.running.consumes(queue) > 1 {
                return;
            }
            let is_late = self.late.first_consume(queue).is_some();
            let Some(consumer) = self.by_queue.get_mut(queue) else { return };
            // No earlier response will be applied, and a broker may use its tags again.
            if consumer.state == State::Stopped || !is_late {
                consumer.tags.forget_replaced();
            }
            if consumer.state == State::Stopped {
                consumer.tags.set_wire(None);
                // A late response would have the tag of the cancelled consumer.
                self.late.forget(queue);
            }
        }
    }

    /// Returns true if a command of the application must not start, because it would overlap the opposite one.
    pub(super) fn holds_back(&mut self, purpose: &Purpose) -> bool {
        self.overlaps_running(purpose)
            || (!self.overdue.is_empty()
                && self
                    .effect(purpose)
                    .is_some_and(|(effect, queue)| self.overdue.holds_back(effect, &queue)))
    }

    /// Returns true if a `CONSUME` would run next to a command that ends its consumer. Their responses can come in any order, and
    /// the last one would decide whether a reconnect restores the consumer.
    fn overlaps_running(&mut self, purpose: &Purpose) -> bool {
        match purpose {
            // The broker seldom delays the response to a `CANCEL`, so waiting for those of other queues costs little.
            Purpose::Consume(_) => self.running.has_cancel(),
            // A `CONSUME` after a deletion need not wait, because `deleted` leaves its consumer alone.
            Purpose::Delete(queue) => self.running.consumes(queue) > 0,
            Purpose::Cancel(tag) if self.running.has_consume() => {
                let queue = self.find(tag).map(|(queue, _)| queue.clone());
                queue.is_none_or(|queue| self.running.consumes(&queue) > 0)
            }
            _ => false,
        }
    }

    /// Records the timeout of a command, before `finished`.
    pub(super) fn timed_out(&mut self, id: CommandId, purpose: &Purpose) {
        if let Some((effect, queue)) = self.effect(purpose) {
            self.overdue.insert(id, effect, &queue);
        }
    }

    /// Returns the effect of a command on a consumer, and its queue.
    fn effect(&mut self, purpose: &Purpose) -> Option<(Effect, String)> {
        match purpose {
            Purpose::Consume(queue) | Purpose::Restore(queue) => Some((Effect::Start, queue.clone())),
            Purpose::Cancel(tag) => self.find(tag).map(|(queue, _)| (Effect::End, queue.clone())),
            _ => None,
        }
    }

    /// Records that a command which was started runs no more.
    pub(super) fn finished(&mut self, purpose: &Purpose) {
        self.running.remove(purpose);
        if let Purpose::Consume(queue) | Purpose::Restore(queue) = purpose {
            self.overdue.running_changed(queue);
        }
    }

    /// Applies a response. It has a payload if the command succeeded.
    pub(super) fn answered(&mut self, id: CommandId, purpose: &Purpose, payload: Option<Raw<'_>>) {
        self.open.remove(purpose);
        match (purpose, payload) {
            (Purpose::Consume(queue), Some(payload)) => {
                self.late.forget(queue);
                self.consumed(queue, tag_in(payload).unwrap_or_default());
                if let Some(consumer) = self.by_queue.get_mut(queue) {
                    consumer.tags.repeat();
                }
            }
            (Purpose::Restore(queue), Some(payload)) => self.live(queue, tag_in(payload).unwrap_or_default()),
            // The official broker refuses this `CANCEL` only if the consumer is gone already.
            (Purpose::Stop(queue, tag), _) => self.stopped(queue, tag),
            (Purpose::Cancel(tag), _) => {
                let known = self.find(tag).map(|(queue, _)| queue.clone());
                if let Some(queue) = known.or_else(|| name_in(payload?, "queueName")) {
                    self.remove(&queue);
                }
            }
            (Purpose::Consume(queue), None) => self.remove_if_ended(queue),
            (Purpose::Restore(queue), None) => self.remove(queue),
            (Purpose::Delete(queue), Some(_)) => self.deleted(queue, id),
            _ => {}
        }
    }

    pub(super) fn unanswered(&mut self, id: CommandId, purpose: Purpose) {
        self.open.remove(&purpose);
        match purpose {
            Purpose::Consume(_) | Purpose::Delete(_) => self.late.insert(id, purpose),
            Purpose::Cancel(tag) => {
                if let Some((queue, consumer)) = self.find(&tag) {
                    consumer.is_wanted = false;
                    consumer.tags.set_ending(None);
                    let queue = queue.clone();
                    self.late.forget_up_to(&queue, id);
                    self.restores.remove(&queue);
                    self.check(&queue);
                }
            }
            _ => {}
        }
    }

    /// Applies a response that came after its timeout. It does not replace the result of a later command.
    pub(super) fn answered_late(&mut self, id: CommandId, payload: Option<Raw<'_>>) {
        self.overdue.remove(id);
        match (self.late.take(id), payload) {
            (Some(Purpose::Consume(queue)), Some(payload)) => {
                self.late.forget_up_to(&queue, id);
                self.consumed(&queue, tag_in(payload).unwrap_or_default());
            }
            (Some(Purpose::Consume(queue)), None) => self.remove_if_ended(&queue),
            (Some(Purpose::Delete(queue)), Some(_)) => self.deleted(&queue, id),
            _ => {}
        }
    }

    /// Learns the tag of a new consumer from its first message. The response to `CONSUME` can come much later, and
    /// a pause must cancel the consumer before that message is settled. Returns true if the tag is new.
    pub(super) fn delivered(&mut self, queue: &str, tag: &str) -> bool {
        if (!self.running.has_consume() && self.late.is_empty()) || !(1..=MAX_NAME).contains(&tag.len()) {
            return false;
        }
        let known = self.by_queue.get(queue);
        let is_known = |consumer: &Consumer| {
            consumer.tags.wire() == Some(tag) || (consumer.state == State::Live && consumer.is_wanted)
        };
        if known.is_some_and(is_known) {
            return false;
        }
        let first_late = self.late.first_consume(queue);
        if first_late.is_none() && self.running.consumes(queue) == 0 {
            return false;
        }
        self.overdue.delivered(queue, self.running.consumes(queue));
        // The consumer is newer than each `QUEUE_DELETE` before the oldest `CONSUME` that can have started it.
        self.late.forget_up_to(queue, CommandId(first_late.map_or(u64::MAX, |id| id.0.saturating_sub(1))));
        self.consumed(queue, tag.into());
        true
    }

    fn consumed(&mut self, queue: &str, tag: String) {
        let consumer = self.by_queue.entry(queue.into()).or_insert_with(|| Consumer::new(&tag));
        // That consumer has ended. With its tag, the session would ignore the end of the current one.
        if consumer.tags.is_replaced(&tag) {
            return;
        }
        if consumer.tags.wire() != Some(&tag) {
            consumer.tags.replace_wire();
            // A repeated `CONSUME` finds the restored or paused consumer, whose first tag stays valid.
            if consumer.state == State::Live || !consumer.is_wanted {
                consumer.tags.start_again(&tag);
            }
        } else if !consumer.is_wanted && consumer.state == State::Stopped {
            // The deletion did not end this consumer, but a pause has cancelled it.
            self.restores.insert(queue);
        }
        consumer.is_wanted = true;
        self.live(queue, tag);
    }

    /// Returns the broker's tag for a tag of the application, if they differ.
    pub(super) fn wire_tag(&mut self, tag: &str) -> Option<&str> {
        self.find(tag)?.1.tags.wire().filter(|wire_tag| *wire_tag != tag)
    }

    /// Returns the application's tag for a delivery.
    pub(super) fn tag<'a>(&'a self, queue: &str, wire_tag: &'a str) -> &'a str {
        self.by_queue.get(queue).map_or(wire_tag, |consumer| consumer.tags.for_delivery(wire_tag))
    }

    /// Finds a consumer by either tag. The application's tag wins if a broker uses its tags again.
    fn find(&mut self, tag: &str) -> Option<(&String, &mut Consumer)> {
        self.by_queue
            .iter_mut()
            .filter(|(_, consumer)| consumer.tags.is_known_as(tag) || consumer.tags.wire() == Some(tag))
            .max_by_key(|(_, consumer)| consumer.tags.is_known_as(tag))
    }

    fn remove(&mut self, queue: &str) {
        self.by_queue.remove(queue);
        self.restores.remove(queue);
        self.late.forget(queue);
    }
}

impl Consumer {
    fn new(tag: &str) -> Self {
        Self { tags: Tags::new(tag), state: State::Stopped, is_wanted: true, retries: Retries::default() }
    }
}
