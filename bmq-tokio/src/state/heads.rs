//! Finds the waiting sends that may fit now, without a look at all the others.
//!
//! Only the first send of each queue, its head, can be next. An idle queue, which has no stored message, may also use the
//! session's second limit. So there are two groups of heads, and within a group only the length decides whether one fits: if
//! the shortest does not, none does.

use std::collections::{BTreeMap, BTreeSet};

use bmq_codec::session::Handle;

#[derive(Clone, Copy)]
pub(super) struct Head {
    pub(super) handle: Handle,
    pub(super) ticket: u64,
    pub(super) len: usize,
}

#[derive(Default)]
pub(super) struct Heads {
    busy: Group,
    idle: Group,
}

#[derive(Default)]
struct Group {
    by_ticket: BTreeMap<u64, Head>,
    /// The length and the ticket of each head.
    by_len: BTreeSet<(usize, u64)>,
}

impl Heads {
    /// Adds a head, or replaces the one with this ticket.
    pub(super) fn insert(&mut self, head: Head, is_idle: bool) {
        self.remove(head.ticket);
        let group = if is_idle { &mut self.idle } else { &mut self.busy };
        group.by_ticket.insert(head.ticket, head);
        group.by_len.insert((head.len, head.ticket));
    }

    pub(super) fn remove(&mut self, ticket: u64) {
        for group in [&mut self.busy, &mut self.idle] {
            if let Some(head) = group.by_ticket.remove(&ticket) {
                group.by_len.remove(&(head.len, ticket));
            }
        }
    }

    pub(super) fn oldest(&self) -> Option<Head> {
        self.busy.oldest().into_iter().chain(self.idle.oldest()).min_by_key(|head| head.ticket)
    }

    /// Returns the next head that can go on. `can_go` must accept a head if it accepts a longer one of the same group.
    ///
    /// The oldest comes first, so that a stream of short messages does not starve a long one. If that does not fit, its queue
    /// may be stuck, and must not stop the others.
    pub(super) fn next(&self, can_go: impl FnMut(&Head) -> bool) -> Option<Head> {
        let oldest = self.oldest()?;
        let others = [self.idle.oldest(), self.busy.oldest(), self.idle.shortest(), self.busy.shortest()];
        [oldest].into_iter().chain(others.into_iter().flatten()).find(can_go)
    }
}

impl Group {
    fn oldest(&self) -> Option<Head> {
        self.by_ticket.values().next().copied()
    }

    fn shortest(&self) -> Option<Head> {
        self.by_ticket.get(&self.by_len.first()?.1).copied()
    }
}
