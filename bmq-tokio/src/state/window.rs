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
    /// The number of dropped messages, for an `Error::Stalled` that the consumer has yet to get.
    pub(crate) blocked_by: Option<u64>,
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
        if is_new || (is_full && self.blocked_by.is_some()) {
            self.blocked_by = Some(dropped.messages);
        }
        is_new
    }
}

/// A broker that has reached the limit delivers again only when at most 80 % of it are unconfirmed.
fn fills(dropped: u64, delivered: u64, limit: i64) -> bool {
    let limit = u64::try_from(limit).unwrap_or(0);
    delivered >= limit && dropped > limit - limit.div_ceil(5)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn limit(max_unconfirmed_messages: i64) -> Subscription {
        Subscription { max_unconfirmed_messages, ..Subscription::default() }
    }

    /// Returns a window whose limit of 10 is filled by nine dropped messages.
    fn filled() -> Window {
        let mut window = Window::default();
        (0..10).for_each(|_| window.delivered(1));
        assert!((0..8).all(|_| !window.dropped(&limit(10), 1)) && window.dropped(&limit(10), 1));
        window
    }

    #[test]
    fn a_broker_that_has_not_reached_the_limit_keeps_delivering() {
        let mut window = Window::default();
        (0..9).for_each(|_| window.delivered(1));
        assert!((0..9).all(|_| !window.dropped(&limit(10), 1)));
    }

    #[test]
    fn later_drops_update_an_error_that_waits_but_cause_no_second_one() {
        let mut window = filled();
        assert_eq!((window.dropped(&limit(10), 1), window.blocked_by.take()), (false, Some(10)));
        assert_eq!((window.dropped(&limit(10), 1), window.blocked_by), (false, None));
    }

    #[test]
    fn a_drop_for_another_subscription_leaves_the_error_alone() {
        let mut window = filled();
        window.dropped(&Subscription { id: 7, ..limit(10) }, 1);
        assert_eq!(window.blocked_by, Some(9));
    }
}
