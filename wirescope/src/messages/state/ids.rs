//! The positions of clients, consumers and queues in their lists. Each has its own type, so that none can be taken for
//! another.

use super::client::Client;
use super::consumer::Consumer;
use super::queues::Queue;
use std::ops::{Index, IndexMut};

macro_rules! id {
    ($id:ident, $item:ty) => {
        #[derive(Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
        pub(crate) struct $id(usize);

        impl $id {
            /// Adds an item to its list, and returns its position.
            pub(crate) fn push(list: &mut Vec<$item>, item: $item) -> Self {
                list.push(item);
                Self(list.len() - 1)
            }
        }

        impl Index<$id> for Vec<$item> {
            type Output = $item;

            fn index(&self, id: $id) -> &$item {
                &self[id.0]
            }
        }

        impl IndexMut<$id> for Vec<$item> {
            fn index_mut(&mut self, id: $id) -> &mut $item {
                &mut self[id.0]
            }
        }
    };
}

id!(ClientId, Client);
id!(ConsumerId, Consumer);
id!(QueueId, Queue);

impl QueueId {
    /// Returns the queues of a list with their positions.
    pub(crate) fn all(list: &[Queue]) -> impl Iterator<Item = (Self, &Queue)> {
        (0..).map(Self).zip(list)
    }
}

impl ConsumerId {
    /// Returns the consumers of a list with their positions.
    pub(crate) fn all(list: &[Consumer]) -> impl Iterator<Item = (Self, &Consumer)> {
        (0..).map(Self).zip(list)
    }
}

impl ClientId {
    /// Returns its position, for a list with one item for each client.
    pub(crate) const fn position(self) -> usize {
        self.0
    }
}
