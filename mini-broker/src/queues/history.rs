//! The earlier messages of a fan-out queue, for applications that open it later.
//!
//! The official broker knows the applications of a domain from its configuration, and keeps each message for all of them. This one
//! learns them when they open the queue, so it keeps every message until its room is needed.

use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::sync::Arc;

use super::{MAX_BYTES, Queue, Queues, Refused, size};
use crate::message::Message;
use crate::routing::{App, Stored};

/// A message counts towards the limit once for each application that has it, and once if none has it.
#[derive(Default)]
pub(super) struct History {
    entries: BTreeMap<u64, Entry>,
    /// The messages that all applications have confirmed. They make room first, because nobody waits for them.
    confirmed: BTreeSet<u64>,
    /// The messages that were confirmed until another application came. They make room next, and no others do.
    inherited: BTreeSet<u64>,
}

struct Entry {
    message: Arc<Message>,
    /// The number of applications that have not confirmed it.
    holders: usize,
}

impl History {
    /// Returns the history of a queue that has had only this application.
    pub(super) fn of(app: &App) -> Self {
        let mut history = Self::default();
        for stored in app.messages() {
            history.insert(stored.number, stored.message.clone(), 1);
        }
        history
    }

    pub(super) fn len(&self) -> usize {
        self.entries.len()
    }

    pub(super) fn insert(&mut self, number: u64, message: Arc<Message>, holders: usize) {
        self.entries.insert(number, Entry { message, holders });
    }

    /// Returns the bytes that another application adds to the count: for inherited messages, or for the others.
    pub(super) fn bytes_to_replay(&self, is_inherited: bool) -> usize {
        let copied = self.entries.iter().filter(|(_, entry)| entry.holders > 0);
        let chosen = copied.filter(|(number, _)| self.inherited.contains(number) == is_inherited);
        chosen.map(|(_, entry)| size(&entry.message)).sum()
    }

    /// Returns a new application with all messages.
    pub(super) fn replay(&mut self) -> App {
        let mut app = App::default();
        for (number, entry) in &mut self.entries {
            entry.holders += 1;
            app.store(Stored { number: *number, message: entry.message.clone(), deliveries: 0 });
        }
        app
    }
}

impl Queue {
    /// Deletes the oldest confirmed message. Returns the freed bytes.
    pub(super) fn drop_confirmed(&mut self) -> Option<usize> {
        let number = self.history.confirmed.pop_first()?;
        Some(size(&self.history.entries.remove(&number)?.message))
    }

    /// Deletes the oldest inherited message, except for applications whose consumers have it. Returns the freed bytes.
    pub(super) fn drop_inherited(&mut self) -> Option<usize> {
        let number = self.history.inherited.pop_first()?;
        let entry = self.history.entries.get_mut(&number)?;
        let taken =
            self.apps.values_mut().filter_map(|app| app.take_waiting(&entry.message.id, number)).count();
        let freed = size(&entry.message) * if entry.holders == 0 { 1 } else { taken };
        entry.holders -= taken;
        if entry.holders == 0 {
            self.history.entries.remove(&number);
        }
        Some(freed)
    }
}

impl Queues {
    /// Records that an application has finished a message.
    pub(super) fn finished(&mut self, name: &str, stored: &Stored) {
        if let Some(queue) = self.queues.get_mut(name)
            && let Some(entry) = queue.history.entries.get_mut(&stored.number)
        {
            entry.holders -= 1;
            if entry.holders == 0 {
                if queue.history.confirmed.is_empty() {
                    self.queues_with_confirmed.insert(name.to_owned());
                }
                queue.history.inherited.remove(&stored.number);
                queue.history.confirmed.insert(stored.number);
                return;
            }
        }
        self.bytes -= size(&stored.message);
    }

    /// Records that a new application wants the confirmed messages of a queue.
    pub(super) fn inherit(&mut self, name: &str) {
        if let Some(queue) = self.queues.get_mut(name)
            && !queue.history.confirmed.is_empty()
        {
            queue.history.inherited.append(&mut queue.history.confirmed);
            self.queues_with_inherited.insert(name.to_owned());
        }
    }

    /// Counts further bytes. If they do not fit, the confirmed messages of all queues make room, and then the inherited ones.
    pub(super) fn reserve(&mut self, bytes: usize) -> Result<(), Refused> {
        while self.bytes.saturating_add(bytes) > MAX_BYTES {
            self.bytes -= drop_one(&mut self.queues, &mut self.queues_with_confirmed, Queue::drop_confirmed)
                .or_else(|| {
                    drop_one(&mut self.queues, &mut self.queues_with_inherited, Queue::drop_inherited)
                })
                .ok_or(Refused::Bytes)?;
        }
        self.bytes += bytes;
        Ok(())
    }
}

/// Drops a message of the first named queue that has one, and forgets the names before it. Returns the freed bytes.
fn drop_one(
    queues: &mut HashMap<String, Queue>,
    names: &mut BTreeSet<String>,
    drop_message: fn(&mut Queue) -> Option<usize>,
) -> Option<usize> {
    loop {
        if let Some(freed) = queues.get_mut(names.first()?).and_then(drop_message) {
            return Some(freed);
        }
        names.pop_first();
    }
}

#[cfg(test)]
mod tests {
    use super::super::{Capacity, MAX_MESSAGES};
    use super::*;
    use crate::message::Content;
    use tokio::sync::mpsc::unbounded_channel;

    fn post(queues: &mut Queues, queue: &str, id: usize, len: usize) -> Result<(), Refused> {
        queues.post(queue, Message::new((id as u128).to_be_bytes(), Content::Bmq(vec![0; len])))
    }

    /// Opens `q`, and returns the ids of the application's messages. Confirms the chosen ones.
    fn consume(queues: &mut Queues, app: &str, confirms: impl Fn(usize) -> bool) -> Vec<usize> {
        queues.open("q", Some(app)).unwrap();
        let (sender, mut receiver) = unbounded_channel();
        let key = queues.subscribe(
            "q",
            app,
            Capacity { priority: 0, messages: usize::MAX, bytes: usize::MAX },
            sender,
        );
        let mut ids = Vec::new();
        while let Ok(delivery) = receiver.try_recv() {
            let id = u128::from_be_bytes(delivery.message.id) as usize;
            assert!(!confirms(id) || queues.confirm(&key, &delivery.message.id));
            ids.push(id);
        }
        queues.unsubscribe(&key);
        ids
    }

    fn without_application() -> Queues {
        let mut queues = Queues::default();
        queues.open("q", None).unwrap();
        queues
    }

    #[test]
    fn each_application_gets_the_earlier_messages_once() {
        let mut queues = without_application();
        post(&mut queues, "q", 1, 0).unwrap();
        assert_eq!(consume(&mut queues, "a", |_| true), [1]);
        post(&mut queues, "q", 2, 0).unwrap();
        assert_eq!(consume(&mut queues, "b", |_| true), [1, 2]);
        assert_eq!(consume(&mut queues, "a", |_| true), [2]);
        assert_eq!(consume(&mut queues, "b", |_| true), [0_usize; 0]);
        // Nothing else is counted.
        assert_eq!(queues.reserve(MAX_BYTES), Ok(()));
        assert_eq!(consume(&mut queues, "c", |_| true), [0_usize; 0]);
    }

    #[test]
    fn only_confirmed_messages_make_room_for_the_count() {
        let mut queues = without_application();
        (0..MAX_MESSAGES).for_each(|id| post(&mut queues, "q", id, 0).unwrap());
        assert_eq!(post(&mut queues, "q", MAX_MESSAGES, 0), Err(Refused::Count));
        assert_eq!(consume(&mut queues, "a", |id| id == 1 || id == 2).len(), MAX_MESSAGES);
        post(&mut queues, "q", MAX_MESSAGES, 0).unwrap();
        let later = consume(&mut queues, "b", |_| false);
        assert_eq!((&later[..3], later.len()), (&[0, 2, 3][..], MAX_MESSAGES));
    }

    #[test]
    fn only_confirmed_messages_make_room_for_the_bytes_of_any_queue() {
        let len = MAX_BYTES / 3;
        let mut queues = without_application();
        queues.open("other", Some("")).unwrap();
        (1..=2).for_each(|id| post(&mut queues, "q", id, len).unwrap());
        assert_eq!(post(&mut queues, "q", 3, len), Err(Refused::Bytes));
        assert_eq!(consume(&mut queues, "a", |id| id == 2), [1, 2]);
        post(&mut queues, "other", 4, len).unwrap();
        // The copy of the unconfirmed message does not fit.
        assert_eq!(queues.open("q", Some("b")), Err(Refused::Bytes));
        queues.delete("other");
        assert_eq!(consume(&mut queues, "b", |_| true), [1]);
    }

    #[test]
    fn inherited_messages_make_room_for_the_count_unless_a_consumer_has_them() {
        let mut queues = without_application();
        (0..MAX_MESSAGES).for_each(|id| post(&mut queues, "q", id, 0).unwrap());
        consume(&mut queues, "a", |id| id < 3);
        queues.open("q", Some("b")).unwrap();
        let (sender, _receiver) = unbounded_channel();
        let key =
            queues.subscribe("q", "b", Capacity { priority: 0, messages: 1, bytes: usize::MAX }, sender);
        let posted = [0, 1, 2].map(|more| post(&mut queues, "q", MAX_MESSAGES + more, 0));
        assert_eq!(posted, [Ok(()), Ok(()), Err(Refused::Count)]);
        queues.unsubscribe(&key);
        assert_eq!(consume(&mut queues, "b", |_| true)[..3], [0, 3, 4]);
        consume(&mut queues, "a", |_| true);
        assert_eq!((queues.reserve(MAX_BYTES), queues.bytes), (Ok(()), MAX_BYTES));
    }

    #[test]
    fn inherited_messages_make_room_for_the_bytes_of_messages_and_applications() {
        let len = MAX_BYTES / 4;
        let mut queues = without_application();
        (1..=3).for_each(|id| post(&mut queues, "q", id, len).unwrap());
        consume(&mut queues, "a", |_| true);
        queues.open("q", Some("b")).unwrap();
        assert_eq!(consume(&mut queues, "c", |_| false), [3]);
        post(&mut queues, "q", 4, len).unwrap();
        assert_eq!(post(&mut queues, "q", 5, len), Err(Refused::Bytes));
        for app in ["a", "b", "c"] {
            assert_eq!(consume(&mut queues, app, |_| true), [4]);
        }
        assert_eq!((queues.reserve(MAX_BYTES), queues.bytes), (Ok(()), MAX_BYTES));
    }

    /// Gives a new fan-out queue a message of this length that nobody holds.
    fn add_history(queues: &mut Queues, queue: &str, len: usize) {
        queues.open(queue, Some("a")).unwrap();
        post(queues, queue, 0, len).unwrap();
        queues.delete_message(queue, "a", &[0; 16]);
    }

    #[test]
    fn history_that_nobody_holds_makes_room_before_inherited_messages() {
        let len = MAX_BYTES / 4;
        // One name sorts before `q`, and one after it.
        for other in ["other", "rest"] {
            for (new_len, expected) in [(len, &[1, 2][..]), (2 * len, &[2])] {
                let mut queues = without_application();
                (1..=2).for_each(|id| post(&mut queues, "q", id, len).unwrap());
                consume(&mut queues, "a", |_| true);
                queues.open("q", Some("b")).unwrap();
                add_history(&mut queues, other, len);
                post(&mut queues, other, 3, new_len).unwrap();
                assert_eq!(consume(&mut queues, "b", |_| true), expected, "{other}");
            }
        }
    }

    #[test]
    fn history_that_nobody_holds_makes_room_for_a_new_application() {
        let len = MAX_BYTES / 4;
        let mut queues = without_application();
        (1..=2).for_each(|id| post(&mut queues, "q", id, len).unwrap());
        consume(&mut queues, "a", |id| id == 1);
        add_history(&mut queues, "rest", len);
        assert_eq!(consume(&mut queues, "b", |_| true), [1, 2]);
    }

    #[test]
    fn a_queue_drops_what_nobody_holds_before_an_older_inherited_message() {
        for (count, len) in [(3, MAX_BYTES / 4), (MAX_MESSAGES, 0)] {
            let mut queues = without_application();
            (0..count).for_each(|id| post(&mut queues, "q", id, len).unwrap());
            consume(&mut queues, "a", |_| true);
            consume(&mut queues, "b", |id| id > 0);
            post(&mut queues, "q", count, len).unwrap();
            assert_eq!(consume(&mut queues, "b", |_| true), [0, count]);
        }
    }

    #[test]
    fn a_queue_keeps_no_confirmed_message_until_it_becomes_fan_out() {
        let mut queues = without_application();
        (1..=2).for_each(|id| post(&mut queues, "q", id, 0).unwrap());
        assert_eq!(consume(&mut queues, "", |id| id == 1), [1, 2]);
        assert_eq!(consume(&mut queues, "a", |_| true), [2]);
        assert_eq!(consume(&mut queues, "", |_| true), [2]);
        assert_eq!(queues.reserve(MAX_BYTES), Ok(()));
    }
}
