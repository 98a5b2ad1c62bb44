//! The store of messages that wait for their result.

use super::KEPT_ENTRIES;
use crate::session::outgoing::PutEvent;
use crate::session::{Guids, Handle};
use crate::{CorrelationId, MessageGuid};
use alloc::collections::{BTreeSet, VecDeque};
use alloc::vec::Vec;
use codec_common::Secret;
use codec_common::session::{IdMap, Pending, earlier};
use core::num::NonZeroU64;
use core::time::Duration;

/// The number of messages without an acknowledgement whose refusal can still be reported.
const MAX_UNTRACKED: usize = 1 << 16;

/// The smallest limit for messages beyond the limit.
const MIN_EXTRA_BYTES: usize = 64 * 1024;

/// The number of messages for which an empty backlog keeps room. This takes 3 KiB in each queue, and lets a usual batch of
/// messages pass without an allocation.
const KEPT_BACKLOG: usize = 128;

/// The capacity of all buffers that are kept for later messages.
const MAX_SPARE_BYTES: usize = 256 * 1024;

/// Messages by their id on the wire: a GUID or a correlation id.
///
/// A message has two timeouts. The application can give it a time limit, which starts with `put`. The session's own timeout
/// starts when the message is first sent, and ends when the broker would no longer recognise a repetition.
#[derive(Debug, Default)]
pub(crate) struct Unacknowledged {
    messages: Pending<MessageGuid, Message>,
    /// The messages to which the application has given a time limit.
    time_limits: Pending<MessageGuid, ()>,
    bytes: usize,
    /// The part of `bytes` that was accepted beyond the limit.
    extra_bytes: usize,
    /// True if `messages` has grown beyond what an idle session keeps.
    is_large: bool,
    next_number: u64,
    /// The number of times that a message has got a new GUID.
    renamings: u64,
    last_correlation_id: u32,
    /// `None` to use correlation ids.
    guids: Option<Guids>,
    /// The queues and numbers of recent messages that asked for no acknowledgement.
    untracked: IdMap<MessageGuid, (Handle, u64)>,
    untracked_order: VecDeque<MessageGuid>,
    /// The numbers of the unsent messages that failed in this turn of the loop.
    never_sent: BTreeSet<u64>,
    spare: Vec<Secret<Vec<u8>>>,
    spare_bytes: usize,
}

/// A full session has half a million of these, so each byte counts.
#[derive(Debug)]
pub(crate) struct Message {
    /// A producer has no application, so this is all of its handle.
    pub(crate) queue_id: u32,
    pub(crate) number: u64,
    pub(crate) event: PutEvent,
    pub(crate) wants_ack: bool,
    /// True if the message was accepted beyond the limit, as the only one of its queue.
    pub(crate) is_extra: bool,
    pub(crate) has_new_properties: bool,
    /// The number of the transmission that first contained the message.
    pub(crate) transmission: Option<NonZeroU64>,
}

impl Message {
    pub(crate) const fn handle(&self) -> Handle {
        Handle { queue_id: self.queue_id, sub_queue_id: 0 }
    }

    pub(crate) const fn was_sent(&self) -> bool {
        self.transmission.is_some()
    }
}

impl Unacknowledged {
    pub(crate) fn new(guids: Option<Guids>) -> Self {
        Self { guids, ..Self::default() }
    }

    pub(crate) const fn has_guids(&self) -> bool {
        self.guids.is_some()
    }

    pub(crate) const fn bytes(&self) -> usize {
        self.bytes
    }

    pub(crate) fn len(&self) -> usize {
        self.messages.len()
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.messages.is_empty()
    }

    pub(crate) fn get(&self, id: MessageGuid) -> Option<&Message> {
        self.messages.get(id)
    }

    pub(crate) fn set_time_limit(&mut self, id: MessageGuid, limit: Duration) {
        if !limit.is_zero() {
            self.time_limits.insert(id, (), limit);
        }
    }

    /// Starts the application's time limits of new messages.
    #[inline]
    pub(crate) fn start_time_limits(&mut self, now: Duration) {
        self.time_limits.start(now);
    }

    /// Starts the session's timeouts of the messages that were sent since the last call.
    #[inline]
    pub(crate) fn start_timeouts(&mut self, sent_at: Duration) {
        self.messages.start(sent_at);
    }

    #[inline]
    pub(crate) fn deadline(&self, now: Duration) -> Option<Duration> {
        earlier(self.messages.deadline(now), self.time_limits.deadline(now))
    }

    /// Remembers whether a message that has failed was sent, because its event has no field for that.
    pub(crate) fn note_failure(&mut self, message: &Message) {
        if !message.was_sent() {
            self.never_sent.insert(message.number);
        }
    }

    pub(crate) fn was_never_sent(&self, number: u64) -> bool {
        self.never_sent.contains(&number)
    }

    #[inline]
    pub(crate) fn forget_failures(&mut self) {
        // #[gamma::skip(cond.always_true, reason = "only speed")]
        if !self.never_sent.is_empty() {
            self.never_sent.clear();
        }
    }

    /// Returns true if an event of `len` bytes fits. The first one always fits.
    #[inline]
    pub(crate) fn has_room(&self, len: usize, max_bytes: usize) -> bool {
        self.bytes == 0 || self.bytes.saturating_add(len) <= max_bytes
    }

    /// Returns true if an event of `len` bytes fits beyond the limit. The first one always fits.
    pub(crate) fn has_extra_room(&self, len: usize, max_bytes: usize) -> bool {
        self.extra_bytes == 0 || self.extra_bytes.saturating_add(len) <= max_bytes.max(MIN_EXTRA_BYTES)
    }

    /// Returns the id of the next message.
    #[inline]
    pub(crate) fn next_id(&mut self, now: Duration) -> MessageGuid {
        if let Some(guids) = &self.guids {
            return guids.make(self.next_number, now);
        }
        loop {
            let id =
                CorrelationId::new(self.last_correlation_id.wrapping_add(1)).unwrap_or(CorrelationId::MIN);
            if self.messages.get(id.into()).is_none() {
                self.untracked.remove(&MessageGuid::from(id));
                return id.into();
            }
            self.last_correlation_id = id.get();
        }
    }

    /// Uses up the id from [`next_id`](Self::next_id), and returns the number of its message.
    pub(crate) fn take_number(&mut self) -> u64 {
        let id = CorrelationId::new(self.last_correlation_id.wrapping_add(1));
        self.last_correlation_id = id.unwrap_or(CorrelationId::MIN).get();
        let number = self.next_number;
        self.next_number = number.wrapping_add(1);
        number
    }

    /// Stores a message. It never expires if the timeout is 0.
    #[inline]
    pub(crate) fn insert(&mut self, id: MessageGuid, mut message: Message, timeout: Duration) {
        let len = message.event.len();
        // A small message must not occupy the buffer of a large one, which the limit would not count.
        let Secret(buffer) = &mut message.event.bytes;
        buffer.shrink_to(buffer.len().saturating_mul(4));
        self.bytes = self.bytes.saturating_add(len);
        if message.is_extra {
            self.extra_bytes = self.extra_bytes.saturating_add(len);
        }
        self.messages.insert(id, message, timeout);
        // #[gamma::skip(stmt, reason = "only bounded memory: the tables of one burst")]
        self.is_large |= self.messages.len() > KEPT_ENTRIES;
    }

    /// Gives a message a new GUID, and returns that with its event. The timers of the message keep running.
    fn rename(&mut self, old: MessageGuid, number: u64, now: Duration) -> Option<(MessageGuid, &PutEvent)> {
        // The clock may not have moved since the message got its last GUID.
        self.renamings = self.renamings.wrapping_add(1);
        let new = self.guids.as_ref()?.make(number, now.saturating_add(Duration::from_nanos(self.renamings)));
        self.time_limits.rename(old, new);
        let message = self.messages.rename(old, new)?;
        message.event.set_guid(new);
        Some((new, &message.event))
    }

    #[inline]
    pub(crate) fn release_memory(&mut self) {
        // #[gamma::skip(cond.always_false, logical.and_remove_left, stmt, reason = "only speed, and the tables of one burst")]
        if self.is_large && self.messages.is_empty() {
            self.messages = Pending::default();
            self.time_limits = Pending::default();
            self.is_large = false;
        }
    }

    /// Forgets the messages without an acknowledgement, whose refusal cannot come on another connection.
    pub(crate) fn clear_untracked(&mut self) {
        self.untracked = IdMap::default();
        self.untracked_order = VecDeque::new();
    }

    #[inline]
    pub(crate) fn remove(&mut self, id: MessageGuid) -> Option<Message> {
        self.messages.remove(id).inspect(|message| self.subtract(message))
    }

    pub(crate) fn expire(&mut self, now: Duration) -> Option<(MessageGuid, Message)> {
        if let Some((id, ())) = self.time_limits.expire(now) {
            return Some((id, self.remove(id)?));
        }
        let (id, message) = self.messages.expire(now)?;
        self.subtract(&message);
        self.stop_time_limit(id);
        Some((id, message))
    }

    /// Removes a message for good.
    #[inline]
    pub(crate) fn finish(&mut self, id: MessageGuid) -> Option<Message> {
        self.stop_time_limit(id);
        self.remove(id)
    }

    #[inline]
    fn stop_time_limit(&mut self, id: MessageGuid) {
        // #[gamma::skip(cond.always_true, reason = "only speed")]
        if !self.time_limits.is_empty() {
            self.time_limits.remove(id);
        }
    }

    #[inline]
    fn subtract(&mut self, message: &Message) {
        let len = message.event.len();
        self.bytes = self.bytes.saturating_sub(len);
        if message.is_extra {
            self.extra_bytes = self.extra_bytes.saturating_sub(len);
        }
    }

    /// Keeps only the identity of a message, because the broker reports a refusal without being asked.
    pub(crate) fn untrack(&mut self, id: MessageGuid, message: Message) {
        if self.untracked_order.len() == MAX_UNTRACKED
            && let Some(oldest) = self.untracked_order.pop_front()
        {
            self.untracked.remove(&oldest);
        }
        self.stop_time_limit(id);
        self.untracked_order.push_back(id);
        self.untracked.insert(id, (message.handle(), message.number));
        self.recycle(message.event);
    }

    pub(crate) fn remove_untracked(&mut self, id: MessageGuid) -> Option<(Handle, u64)> {
        self.untracked.remove(&id)
    }

    /// Returns an empty buffer for an event.
    #[inline]
    pub(crate) fn buffer(&mut self) -> Vec<u8> {
        let Secret(buffer) = self.spare.pop().unwrap_or_default();
        // #[gamma::skip(stmt, reason = "only speed")]
        self.spare_bytes = self.spare_bytes.saturating_sub(buffer.capacity());
        buffer
    }

    #[inline]
    pub(crate) fn recycle(&mut self, event: PutEvent) {
        let Secret(mut buffer) = event.bytes;
        let bytes = self.spare_bytes.saturating_add(buffer.capacity());
        if bytes <= MAX_SPARE_BYTES {
            buffer.clear();
            self.spare.push(Secret(buffer));
            self.spare_bytes = bytes;
        }
    }
}

/// The stored messages of one queue, in order.
#[derive(Debug, Default)]
pub(crate) struct Backlog {
    /// Ids and numbers. Those of removed messages remain until they are the majority.
    entries: Vec<(MessageGuid, u64)>,
    len: usize,
}

impl Backlog {
    pub(crate) const fn len(&self) -> usize {
        self.len
    }

    pub(crate) const fn is_empty(&self) -> bool {
        self.len == 0
    }

    #[inline]
    pub(crate) fn push(&mut self, id: MessageGuid, number: u64, store: &Unacknowledged) {
        if self.entries.len() / 4 > self.len {
            self.clean(store);
        }
        self.entries.push((id, number));
        self.len = self.len.saturating_add(1);
    }

    /// Records that one of the messages has left the store.
    #[inline]
    pub(crate) fn removed(&mut self) {
        debug_assert!(self.len > 0);
        self.len = self.len.saturating_sub(1);
        if self.len == 0 {
            self.entries.clear();
            self.entries.shrink_to(KEPT_BACKLOG);
        }
    }

    pub(crate) fn ids(&mut self, store: &Unacknowledged) -> Vec<MessageGuid> {
        self.clean(store);
        self.entries.iter().map(|(id, _)| *id).collect()
    }

    /// Returns the number of messages that were sent. They precede the others.
    pub(crate) fn count_sent(&mut self, store: &Unacknowledged) -> usize {
        self.clean(store);
        self.entries.partition_point(|(id, _)| store.messages.get(*id).is_some_and(Message::was_sent))
    }

    /// Gives the oldest message a new GUID, and returns its event.
    pub(crate) fn rename_oldest<'s>(
        &mut self,
        store: &'s mut Unacknowledged,
        now: Duration,
    ) -> Option<&'s PutEvent> {
        self.clean(store);
        let (id, number) = self.entries.first_mut()?;
        let (new, event) = store.rename(*id, *number, now)?;
        *id = new;
        Some(event)
    }

    fn clean(&mut self, store: &Unacknowledged) {
        // A correlation id may belong to a later message by now.
        self.entries
            .retain(|(id, number)| store.messages.get(*id).is_some_and(|found| found.number == *number));
        debug_assert_eq!(self.entries.len(), self.len);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn message(number: u64) -> Message {
        Message {
            queue_id: 0,
            number,
            event: PutEvent { bytes: Secret([0; 9].into()), payload: Secret(None) },
            wants_ack: true,
            is_extra: false,
            has_new_properties: false,
            transmission: None,
        }
    }

    fn add(store: &mut Unacknowledged) -> (MessageGuid, u64) {
        let (id, number) = (store.next_id(Duration::ZERO), store.take_number());
        store.insert(id, message(number), Duration::ZERO);
        (id, number)
    }

    #[test]
    fn an_old_message_hides_no_later_one_when_the_ids_start_again() {
        for guids in [None, Some(Guids { client_id: [1; 6], began: Duration::ZERO })] {
            let mut store = Unacknowledged::new(guids);
            let mut all = Vec::from([add(&mut store)]);
            (store.next_number, store.last_correlation_id) = (Guids::COUNTERS - 2, 0xFF_FFFD);
            all.extend((0..5).map(|_| add(&mut store)));
            for (id, number) in all.into_iter().rev() {
                assert_eq!(store.remove(id).unwrap().number, number);
                assert!(store.remove(id).is_none());
            }
            assert_eq!(store.bytes(), 0);
        }
    }

    #[test]
    fn leftovers_of_finished_messages_are_limited() {
        let (mut store, mut backlog) = (Unacknowledged::new(None), Backlog::default());
        for _ in 0..MAX_UNTRACKED + 9 {
            let (id, number) = add(&mut store);
            backlog.push(id, number, &store);
            if number > 0 {
                let message = store.remove(id).unwrap();
                store.untrack(id, message);
                backlog.removed();
            }
        }
        assert!(backlog.entries.len() < 20);
        assert_eq!((store.untracked.len(), store.spare.len()), (MAX_UNTRACKED, MAX_SPARE_BYTES / 9));
        assert_eq!(store.buffer().capacity(), 9);
    }

    #[test]
    fn untracked_messages_do_not_add_up_over_connections() {
        let mut store = Unacknowledged::new(None);
        let (id, _) = add(&mut store);
        let message = store.remove(id).unwrap();
        store.untrack(id, message);
        store.clear_untracked();
        assert_eq!((store.untracked.len(), store.untracked_order.len()), (0, 0));
    }

    #[test]
    fn a_short_message_does_not_keep_the_buffer_of_a_long_one() {
        let mut store = Unacknowledged::new(None);
        let mut short = message(0);
        short.event.bytes.0.reserve(100_000);
        let id = store.next_id(Duration::ZERO);
        store.insert(id, short, Duration::ZERO);
        assert!(store.get(id).unwrap().event.bytes.0.capacity() < 100);
    }

    #[test]
    fn a_correlation_id_that_is_used_again_forgets_its_old_message() {
        let mut store = Unacknowledged::new(None);
        let (id, _) = add(&mut store);
        let message = store.remove(id).unwrap();
        store.untrack(id, message);
        store.last_correlation_id = 0;
        assert_eq!((add(&mut store).0, store.remove_untracked(id)), (id, None));
    }

    /// Returns two sent messages of one queue, and the id of the second. The first has left the store.
    fn second_of_two() -> (Unacknowledged, Backlog, MessageGuid) {
        let mut store = Unacknowledged::new(Some(Guids { client_id: [1; 6], began: Duration::ZERO }));
        let mut backlog = Backlog::default();
        let [first, second] = [(); 2].map(|()| {
            let (id, number) = (store.next_id(Duration::ZERO), store.take_number());
            let mut message = Message { transmission: Some(NonZeroU64::MIN), ..message(number) };
            message.event.bytes.0.resize(48, 0);
            backlog.push(id, number, &store);
            store.insert(id, message, Duration::ZERO);
            id
        });
        store.remove(first);
        backlog.removed();
        (store, backlog, second)
    }

    #[test]
    fn a_backlog_skips_the_messages_that_have_left() {
        let (store, mut backlog, second) = second_of_two();
        assert_eq!(backlog.ids(&store), [second]);
        let (store, mut backlog, _) = second_of_two();
        assert_eq!(backlog.count_sent(&store), 1);
    }

    #[test]
    fn a_message_gets_a_new_guid_each_time_although_the_clock_stands_still() {
        let (mut store, mut backlog, second) = second_of_two();
        let mut guids = BTreeSet::from([second]);
        for _ in 0..2 {
            assert!(backlog.rename_oldest(&mut store, Duration::ZERO).is_some());
            guids.extend(backlog.ids(&store));
        }
        assert_eq!(guids.len(), 3);
    }
}
