//! Stores requests and responses until their counterpart arrives.

use super::events::Id;
use crate::Direction;
use crate::time::Time;
use std::collections::{HashMap, VecDeque};

/// The default for the maximum number of stored requests and responses.
const MOST: usize = 65_536;

/// The values that a request and its response have in common.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) struct Key {
    pub(super) conn: u64,
    /// The side that sends the request.
    pub(super) asker: Direction,
    pub(super) id: Id,
}

/// A request or an answer.
#[derive(Clone, Copy, Debug)]
pub(super) struct Party {
    pub(super) kind: usize,
    pub(super) is_answer: bool,
    /// True for a request that needs no answer, and for an answer that needs no request.
    pub(super) is_optional: bool,
    /// False if a filter has left it out of the summary.
    #[cfg_attr(not(feature = "stats"), expect(dead_code, reason = "only the summary counts"))]
    pub(super) is_counted: bool,
    pub(super) offset: u64,
    pub(super) time: Option<Time>,
}

/// Stored requests and responses, by key and in order of arrival.
#[derive(Clone, Debug, Default)]
pub(super) struct Waiting {
    parties: HashMap<Key, VecDeque<(u64, Party)>>,
    /// Numbers and keys in order of arrival. Outdated entries are removed when there are too many.
    order: VecDeque<(u64, Key)>,
    /// The number of stored requests and responses.
    count: usize,
    next: u64,
    /// Replaces [`MOST`].
    pub(super) limit: Option<usize>,
    /// The number of entries that were dropped because of the limit.
    pub(super) evicted: u64,
}

impl Waiting {
    /// Removes and returns the first entry of a key if it is of the requested kind.
    pub(super) fn take(&mut self, key: &Key, is_answer: bool) -> Option<Party> {
        let queue = self.parties.get_mut(key)?;
        let (_, party) = *queue.front().filter(|(_, party)| party.is_answer == is_answer)?;
        self.pop(key);
        Some(party)
    }

    /// Adds an entry. Returns the entries that are dropped for it, with their connections: the oldest one if
    /// there are too many, and for a `unique` entry those with the same key.
    pub(super) fn add(&mut self, key: Key, party: Party, unique: bool) -> Vec<(u64, Party)> {
        let mut gone = Vec::new();
        if unique {
            for (_, party) in self.parties.remove(&key).into_iter().flatten() {
                self.count -= 1;
                gone.push((key.conn, party));
            }
        }
        let most = self.limit.unwrap_or(MOST);
        while self.count >= most
            && let Some((number, oldest)) = self.order.pop_front()
        {
            if self.waits(number, &oldest)
                && let Some(party) = self.pop(&oldest)
            {
                self.evicted += u64::from(!party.is_optional && !party.is_answer);
                gone.push((oldest.conn, party));
            }
        }
        if self.order.len() / 2 >= most {
            let mut order = std::mem::take(&mut self.order);
            order.retain(|(number, key)| self.waits(*number, key));
            self.order = order;
        }
        self.order.push_back((self.next, key.clone()));
        self.parties.entry(key).or_default().push_back((self.next, party));
        self.count += 1;
        self.next += 1;
        gone
    }

    /// Returns true if the entry with this number is still stored. The entries of a key are in order.
    fn waits(&self, number: u64, key: &Key) -> bool {
        let first = self.parties.get(key).and_then(|queue| queue.front());
        first.is_some_and(|(first, _)| *first <= number)
    }

    /// Removes and returns the first entry of a key.
    fn pop(&mut self, key: &Key) -> Option<Party> {
        let queue = self.parties.get_mut(key)?;
        let (_, party) = queue.pop_front()?;
        if queue.is_empty() {
            self.parties.remove(key);
        }
        self.count -= 1;
        Some(party)
    }

    /// Returns all entries with their connections.
    #[cfg(feature = "stats")]
    pub(super) fn parties(&self) -> impl Iterator<Item = (u64, &Party)> {
        self.parties.iter().flat_map(|(key, queue)| queue.iter().map(|(_, party)| (key.conn, party)))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn key(number: i64) -> Key {
        Key { conn: 1, asker: Direction::ClientToServer, id: Id::Control(number) }
    }

    const PARTY: Party =
        Party { kind: 0, is_answer: false, is_optional: false, is_counted: true, offset: 0, time: None };

    #[test]
    fn returns_entries_in_order_of_arrival() {
        let mut waiting = Waiting::default();
        for offset in [1, 2] {
            assert!(waiting.add(key(7), Party { offset, ..PARTY }, false).is_empty());
        }
        assert!(waiting.take(&key(7), true).is_none());
        assert_eq!(waiting.take(&key(7), false).map(|party| party.offset), Some(1));
        assert_eq!(waiting.take(&key(7), false).map(|party| party.offset), Some(2));
        assert!(waiting.take(&key(7), false).is_none());
        assert!(waiting.count == 0 && waiting.parties.is_empty());
    }

    #[test]
    fn a_unique_entry_replaces_the_old_one() {
        let mut waiting = Waiting::default();
        waiting.add(key(7), PARTY, true);
        assert_eq!(waiting.add(key(7), Party { offset: 9, ..PARTY }, true).len(), 1);
        assert_eq!(waiting.take(&key(7), false).map(|party| party.offset), Some(9));
        assert_eq!(waiting.count, 0);
    }

    #[test]
    fn drops_the_oldest_entries_if_there_are_too_many() {
        let mut waiting = Waiting::default();
        let gone: usize = (0..80_000).map(|number| waiting.add(key(number), PARTY, false).len()).sum();
        assert_eq!(gone, 80_000 - MOST);
        assert_eq!((waiting.count, waiting.parties.len()), (MOST, MOST));
        assert!(waiting.take(&key(0), false).is_none());
        assert!(waiting.take(&key(79_999), false).is_some());
    }

    #[test]
    #[ignore = "slow: cargo xtask test --only long"]
    fn slow_an_old_entry_does_not_keep_later_ones_in_memory() {
        let mut waiting = Waiting::default();
        waiting.add(key(-1), PARTY, false);
        for number in 0..1_000_000 {
            assert!(waiting.add(key(number), PARTY, false).is_empty());
            assert!(waiting.take(&key(number), false).is_some());
            assert!(waiting.order.len() <= 2 * MOST);
        }
        assert_eq!(waiting.count, 1);
        assert!(waiting.take(&key(-1), false).is_some());
    }
}
