//! Finds the oldest waiting send that fits now, without a look at all the others.
//!
//! Only the first send of each queue, its head, can be next. An idle queue, which has no stored message, may also use the
//! session's second limit. So there are two groups of heads, and within a group only the length decides whether one fits: if
//! the shortest does not, none does.
//!
//! Each group is a binary tree with the heads as its leaves, from the oldest to the youngest. Each part of the tree knows its
//! shortest head. So the search takes the older half if anything in it fits, and otherwise the younger one.

use bmq_codec::session::Handle;

#[derive(Clone, Copy)]
pub(super) struct Head {
    pub(super) handle: Handle,
    pub(super) ticket: u64,
    pub(super) len: usize,
}

#[derive(Default)]
pub(super) struct Heads {
    busy: Option<Tree>,
    idle: Option<Tree>,
}

/// One head or more. A tree splits at the highest bit in which its tickets differ. It therefore needs no balancing, and has
/// at most 64 levels.
struct Tree {
    shortest: Head,
    /// The older heads and the younger ones; `None` if there is only one head.
    halves: Option<Box<[Self; 2]>>,
}

impl Heads {
    /// Adds a head, or replaces the one with this ticket.
    pub(super) fn insert(&mut self, head: Head, is_idle: bool) {
        self.remove(head.ticket);
        let group = if is_idle { &mut self.idle } else { &mut self.busy };
        match group {
            Some(tree) => tree.insert(head),
            None => *group = Some(Tree::leaf(head)),
        }
    }

    pub(super) fn remove(&mut self, ticket: u64) {
        for group in [&mut self.busy, &mut self.idle] {
            match group {
                Some(tree) if tree.is_leaf_of(ticket) => *group = None,
                Some(tree) => tree.remove(ticket),
                None => {}
            }
        }
    }

    pub(super) fn oldest(&self) -> Option<Head> {
        self.next(|_| true)
    }

    /// Returns the oldest head that can go on. `can_go` must accept a head if it accepts a longer one of the same group.
    pub(super) fn next(&self, can_go: impl Fn(&Head) -> bool) -> Option<Head> {
        let groups = self.idle.iter().chain(&self.busy);
        groups.filter_map(|tree| tree.oldest(&can_go)).min_by_key(|head| head.ticket)
    }
}

impl Tree {
    const fn leaf(head: Head) -> Self {
        Self { shortest: head, halves: None }
    }

    const fn is_leaf_of(&self, ticket: u64) -> bool {
        self.halves.is_none() && self.shortest.ticket == ticket
    }

    fn oldest(&self, can_go: impl Fn(&Head) -> bool) -> Option<Head> {
        if !can_go(&self.shortest) {
            return None;
        }
        let mut tree = self;
        while let Some([older, younger]) = tree.halves.as_deref() {
            tree = if can_go(&older.shortest) { older } else { younger };
        }
        Some(tree.shortest)
    }

    /// Adds a head with a ticket that the tree does not have.
    fn insert(&mut self, head: Head) {
        if let Some([half, _]) = self.halves_for(head.ticket) {
            half.insert(head);
        } else {
            // The ticket differs from all others in a higher bit, so it is older than all of them, or younger.
            let others = Self { shortest: self.shortest, halves: self.halves.take() };
            let is_older = head.ticket < others.shortest.ticket;
            let halves = if is_older { [Self::leaf(head), others] } else { [others, Self::leaf(head)] };
            self.halves = Some(Box::new(halves));
        }
        self.shortest = shorter(self.shortest, head);
    }

    /// Removes a head, unless it is the only one.
    fn remove(&mut self, ticket: u64) {
        let Some([half, other]) = self.halves_for(ticket) else { return };
        if half.is_leaf_of(ticket) {
            *self = Self { shortest: other.shortest, halves: other.halves.take() };
        } else {
            half.remove(ticket);
            self.shortest = shorter(half.shortest, other.shortest);
        }
    }

    /// Returns the half to which a ticket belongs, and then the other one; `None` if it belongs to neither.
    fn halves_for(&mut self, ticket: u64) -> Option<[&mut Self; 2]> {
        let [older, younger] = self.halves.as_deref_mut()?;
        // All tickets of this tree are equal above this bit.
        let bit = (older.shortest.ticket ^ younger.shortest.ticket).ilog2();
        match (older.shortest.ticket ^ ticket) >> bit {
            0 => Some([older, younger]),
            1 => Some([younger, older]),
            _ => None,
        }
    }
}

const fn shorter(a: Head, b: Head) -> Head {
    if b.len < a.len { b } else { a }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use super::*;

    #[test]
    fn the_next_head_is_the_one_that_a_search_of_all_would_find() {
        let mut random = fastrand::Rng::with_seed(1);
        let mut heads = Heads::default();
        let mut all = BTreeMap::new();
        for _ in 0..20_000 {
            let ticket = random.u64(..32) << (random.u32(..3) * 29);
            if random.bool() {
                // The id of the queue says whether it is idle.
                let handle = Handle { queue_id: random.u32(..2), sub_queue_id: 0 };
                let head = Head { handle, ticket, len: random.usize(..20) };
                heads.insert(head, handle.queue_id == 1);
                all.insert(ticket, head);
            } else {
                heads.remove(ticket);
                all.remove(&ticket);
            }
            let room = [random.usize(..8), random.usize(..8)];
            let fits = |head: &Head| head.len < room[head.handle.queue_id as usize];
            let ticket = |head: Head| head.ticket;
            assert_eq!(heads.next(fits).map(ticket), all.values().copied().find(fits).map(ticket));
            assert_eq!(heads.oldest().map(ticket), all.keys().next().copied());
        }
    }
}
