//! The queues of an input. BlazingMQ's frames name a queue by a number, which each connection chooses. If the input
//! lacks its `openQueue`, only the messages show which numbers mean the same queue.

use super::blind_spots::Traffic;
use super::ids::{ClientId, QueueId};
use crate::model::control::short_queue;
use std::collections::HashMap;
use std::ops::{Index, IndexMut};

#[derive(Default)]
pub(super) struct Queue {
    /// The name or URI. If it is unknown, the queue belongs to one connection, and has a number there.
    pub(super) name: Option<Box<str>>,
    pub(super) number: Option<u64>,
    pub(super) client: Option<ClientId>,
    /// Whether its messages need no settlement, if that is known.
    pub(super) is_broadcast: Option<bool>,
    /// True if another URI ends with the same name.
    #[cfg_attr(not(feature = "cli"), allow(dead_code, reason = "only the program shortens names"))]
    pub(super) has_namesake: bool,
    pub(super) traffic: Traffic,
    /// The queue that it has turned out to be, and the length of the longest chain that leads to it.
    same_as: Option<QueueId>,
    depth: u8,
}

#[derive(Default)]
pub(super) struct Queues {
    all: Vec<Queue>,
    by_short_name: HashMap<Box<str>, QueueId>,
}

impl Queues {
    pub(super) fn named(&mut self, name: &str, is_broadcast: Option<bool>) -> QueueId {
        let index =
            QueueId::push(&mut self.all, Queue { name: Some(name.into()), is_broadcast, ..Queue::default() });
        let first = *self.by_short_name.entry(short_queue(name).into()).or_insert(index);
        for queue in [first, index] {
            self.all[queue].has_namesake = first != index;
        }
        index
    }

    pub(super) fn numbered(&mut self, client: ClientId, number: u64) -> QueueId {
        QueueId::push(&mut self.all, Queue { number: Some(number), client: Some(client), ..Queue::default() })
    }

    /// Returns the queue that represents all that are the same as this one. It has their name.
    pub(super) fn root(&self, mut queue: QueueId) -> QueueId {
        while let Some(same) = self.all[queue].same_as {
            queue = same;
        }
        queue
    }

    /// Makes two queues one. Returns false if their names, or their numbers on one connection, differ.
    pub(super) fn unite(&mut self, one: QueueId, other: QueueId) -> bool {
        let mut roots = [one, other].map(|queue| self.root(queue));
        if roots[0] == roots[1] {
            return true;
        }
        roots.sort_by_key(|root| (self.all[*root].name.is_some(), self.all[*root].depth));
        let [child, root] = roots;
        let differ = |one: &Queue, other: &Queue| one.client == other.client && one.number != other.number;
        if self.all[child].name.is_some() || differ(&self.all[one], &self.all[other]) {
            return false;
        }
        self.all[child].same_as = Some(root);
        self.all[root].depth = self.all[root].depth.max(self.all[child].depth + 1);
        self.all[root].is_broadcast = self.all[root].is_broadcast.or(self.all[child].is_broadcast);
        true
    }

    pub(super) fn roots(&self) -> impl Iterator<Item = &Queue> {
        self.all.iter().filter(|queue| queue.same_as.is_none())
    }

    /// Returns a queue itself instead of its root.
    pub(super) fn unmerged(&self, queue: QueueId) -> &Queue {
        &self.all[queue]
    }
}

/// An index returns the [root](Queues::root) of a queue.
impl Index<QueueId> for Queues {
    type Output = Queue;

    fn index(&self, queue: QueueId) -> &Queue {
        &self.all[self.root(queue)]
    }
}

impl IndexMut<QueueId> for Queues {
    fn index_mut(&mut self, queue: QueueId) -> &mut Queue {
        let root = self.root(queue);
        &mut self.all[root]
    }
}
