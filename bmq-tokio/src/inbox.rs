//! The messages that wait for the consumer of a queue.

use std::collections::{BTreeMap, VecDeque};
use std::mem;
use std::task::Waker;

use bmq_codec::session::client::Unconfirmed;

use crate::Error;

/// A message as it arrived. The consumer inflates it, so that this costs the driver neither time nor memory.
pub(crate) type Delivery = (Unconfirmed, Box<[u8]>);

#[derive(Default)]
pub(crate) struct Inbox {
    deliveries: VecDeque<Delivery>,
    bytes: usize,
    is_broadcast: bool,
    /// The number of dropped messages that the consumer does not know of.
    lost: u64,
    /// Messages that the application can only discard.
    pub(crate) unreadable: Vec<Unconfirmed>,
    /// The clones of the consumer.
    pub(crate) readers: BTreeMap<u64, Option<Waker>>,
}

fn size((_, bytes): &Delivery) -> usize {
    size_of::<Delivery>() + bytes.len()
}

impl Inbox {
    /// Adds a message. Only a broadcast queue needs a limit: in others, the broker keeps that of the subscription.
    pub(crate) fn push(&mut self, delivery: Delivery, limit: Option<usize>) {
        if self.deliveries.is_empty() {
            self.wake();
        }
        self.is_broadcast = limit.is_some();
        self.bytes += size(&delivery);
        while limit.is_some_and(|limit| self.bytes > limit) && self.remove().is_some() {
            self.lost += 1;
        }
        self.deliveries.push_back(delivery);
    }

    pub(crate) fn pop(&mut self) -> Option<Result<Delivery, Error>> {
        match mem::take(&mut self.lost) {
            0 => self.remove().map(Ok),
            lost => Some(Err(Error::Lagged(lost))),
        }
    }

    /// Drops the messages that the broker delivers again after the end of their connection or queue.
    pub(crate) fn discard_repeatable(&mut self) {
        if !self.is_broadcast {
            self.deliveries.clear();
            self.unreadable.clear();
            self.bytes = 0;
        }
    }

    pub(crate) fn set_aside(&mut self, message: Unconfirmed) {
        if !self.is_broadcast {
            self.unreadable.push(message);
        }
    }

    pub(crate) fn wake(&mut self) {
        self.readers.values_mut().filter_map(Option::take).for_each(Waker::wake);
    }

    fn remove(&mut self) -> Option<Delivery> {
        self.deliveries.pop_front().inspect(|delivery| self.bytes -= size(delivery))
    }
}
