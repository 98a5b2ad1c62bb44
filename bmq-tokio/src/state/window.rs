//! Notices when dropped messages keep the broker from delivering.

use std::collections::BTreeMap;
use std::mem;

use crate::Subscription;

/// The broker's count of a queue's unconfirmed messages, as far as the client knows it. It ends with the connection.
#[derive(Default)]
pub(crate) struct Window {
    delivered: Amount,
    /// The dropped messages of each subscription, and whether they fill its limit.
    dropped: BTreeMap<u32, (Amount, bool)>,
    /// The number for an error that the consumer has yet to get.
    pub(crate) stalled: Option<u64>,
}

#[derive(Clone, Copy, Default)]
struct Amount {
    messages: u64,
    bytes: u64,
}

impl Amount {
    fn add(&mut self, len: usize) {
        self.messages += 1;
        self.bytes += len as u64;
    }
}

impl Window {
    pub(crate) fn delivered(&mut self, len: usize) {
        self.delivered.add(len);
    }

    /// Counts a dropped message. Returns true if it is the one that fills the limit.
    pub(crate) fn dropped(&mut self, subscription: &Subscription, len: usize) -> bool {
        let (dropped, was_full) = self.dropped.entry(subscription.id).or_default();
        dropped.add(len);
        let is_full = fills(dropped.messages, self.delivered.messages, subscription.max_unconfirmed_messages)
            || fills(dropped.bytes, self.delivered.bytes, subscription.max_unconfirmed_bytes);
        let is_new = !mem::replace(was_full, is_full) && is_full;
        if is_new || (is_full && self.stalled.is_some()) {
            self.stalled = Some(dropped.messages);
        }
        is_new
    }
}

/// A broker that has reached the limit delivers again only when at most 80 % of it are unconfirmed.
fn fills(dropped: u64, delivered: u64, limit: i64) -> bool {
    let limit = u64::try_from(limit).unwrap_or(0);
    delivered >= limit && dropped > limit - limit.div_ceil(5)
}
