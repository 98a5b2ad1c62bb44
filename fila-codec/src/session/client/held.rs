//! The unsettled messages that have used credit on this connection.

use crate::{RequestId, Uuid};
use alloc::collections::btree_map::{BTreeMap, Entry};
use codec_common::session::IdMap;

/// The maximum number of messages whose credit can return. It limits the memory for those that are never settled.
const MAX_HELD: usize = 1 << 20;

/// The size of the hash table. It limits the harm of a server that chooses colliding ids.
const MAX_HASHED: usize = 4096;

#[derive(Debug, Default)]
pub(super) struct Held {
    /// Unlike a tree, this does not allocate while messages come and go.
    hashed: IdMap<Uuid, RequestId>,
    /// The number of further deliveries: those of the same message, and those that do not fit into the table.
    further: BTreeMap<(Uuid, RequestId), u32>,
    /// The number of subscriptions that have ended, and whose messages are still here.
    ended: usize,
}

impl Held {
    pub(super) fn add(&mut self, message: Uuid, subscription: RequestId) {
        if self.hashed.len() < MAX_HASHED && self.hashed.try_insert(message, subscription).is_ok() {
            return;
        }
        if self.further.len() == MAX_HELD {
            // Ids begin with the time, so this is the oldest message.
            self.further.pop_first();
        }
        let count = self.further.entry((message, subscription)).or_default();
        *count = count.saturating_add(1);
    }

    /// Removes one delivery. Returns true if it existed.
    pub(super) fn remove(&mut self, message: Uuid, subscription: RequestId) -> bool {
        if self.hashed.get(&message) == Some(&subscription) {
            return self.hashed.remove(&message).is_some();
        }
        let Entry::Occupied(mut count) = self.further.entry((message, subscription)) else { return false };
        match count.get().saturating_sub(1) {
            0 => count.remove(),
            rest => count.insert(rest),
        };
        true
    }

    /// Forgets the messages of ended subscriptions, but only so often that each end costs a constant time on average.
    pub(super) fn subscription_ended(&mut self, exists: impl Fn(RequestId) -> bool, remaining: usize) {
        self.ended = self.ended.saturating_add(1);
        if remaining == 0 || self.ended >= self.hashed.len().saturating_add(self.further.len()) / 16 {
            self.retain(exists);
        }
    }

    /// Keeps only the messages of some subscriptions.
    pub(super) fn retain(&mut self, keeps: impl Fn(RequestId) -> bool) {
        self.hashed.retain(|_, id| keeps(*id));
        self.hashed.shrink_to_fit();
        self.further.retain(|(_, id), _| keeps(*id));
        self.ended = 0;
    }

    /// Returns a subscription that has received a message.
    pub(super) fn subscription(&self, message: Uuid) -> Option<RequestId> {
        let mut further = self.further.range((message, RequestId(0))..=(message, RequestId(u32::MAX)));
        self.hashed.get(&message).or(further.next().map(|((_, id), _)| id)).copied()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_delivery_is_removed_once_in_and_beyond_the_table() {
        let (mut held, [a, b, c]) = (Held::default(), [1, 2, 3].map(RequestId));
        let ids = (0..5000).map(Uuid::from_u128);
        ids.clone().for_each(|id| [a, a, b, c].into_iter().for_each(|to| held.add(id, to)));
        held.subscription_ended(|id| id != c, 0);
        for id in ids {
            assert_eq!([c, a, a, a].map(|to| held.remove(id, to)), [false, true, true, false]);
            assert_eq!(
                (held.subscription(id), held.remove(id, b), held.subscription(id)),
                (Some(b), true, None)
            );
        }
    }
}
