//! Subscriptions and their credit.

use super::held::Held;
use crate::message::{Consume, DeliveredMessage};
use crate::session::incoming::Stored;
use crate::{RequestId, Uuid};
use alloc::collections::BTreeMap;
use alloc::sync::Arc;
use alloc::vec::Vec;

/// The subscriptions that the application wants. Those that the server has not accepted yet are also pending requests.
#[derive(Debug, Default)]
pub(super) struct Subscriptions {
    wanted: BTreeMap<RequestId, Subscription>,
    held: Held,
    /// The credit to send.
    grants: BTreeMap<RequestId, u32>,
    /// The subscription of a server that allows only one.
    pub exclusive: Option<RequestId>,
}

#[derive(Debug)]
struct Subscription {
    consume: Stored,
    /// Its messages share the name.
    queue: Arc<str>,
    is_limited: bool,
}

impl Subscriptions {
    pub(super) fn add(&mut self, id: RequestId, consume: &Consume<'_>) {
        let (queue, is_limited) = (consume.queue.as_str().into(), consume.credit != 0);
        self.wanted
            .insert(id, Subscription { consume: Stored::new(&(*consume).into(), id), queue, is_limited });
    }

    pub(super) fn contains(&self, id: RequestId) -> bool {
        self.wanted.contains_key(&id)
    }

    pub(super) fn len(&self) -> usize {
        self.wanted.len()
    }

    /// Returns the `Consume` of a subscription.
    pub(super) fn request(&self, id: RequestId) -> Option<&Stored> {
        self.wanted.get(&id).map(|subscription| &subscription.consume)
    }

    /// Returns true if the subscription existed.
    pub(super) fn remove(&mut self, id: RequestId) -> bool {
        let existed = self.wanted.remove(&id).is_some();
        if existed {
            self.held.subscription_ended(|id| self.wanted.contains_key(&id), self.wanted.len());
            self.grants.remove(&id);
            self.exclusive.take_if(|exclusive| *exclusive == id);
        }
        existed
    }

    /// Removes all subscriptions, and returns their ids.
    pub(super) fn clear(&mut self) -> impl Iterator<Item = RequestId> + use<> {
        core::mem::take(self).wanted.into_keys()
    }

    /// Forgets the old connection, and returns the requests for a new one.
    pub(super) fn restart(&mut self) -> Vec<Stored> {
        *self = Self { wanted: core::mem::take(&mut self.wanted), ..Self::default() };
        self.wanted.values().map(|subscription| subscription.consume.clone()).collect()
    }

    /// Counts a delivery, and returns the name of its queue.
    pub(super) fn delivered(
        &mut self,
        id: RequestId,
        message: &DeliveredMessage<'_>,
        has_credit: bool,
    ) -> Arc<str> {
        let subscription = self.wanted.get(&id);
        if has_credit && subscription.is_some_and(|subscription| subscription.is_limited) {
            self.held.add(message.message_id, id);
        }
        match subscription {
            Some(Subscription { queue, .. }) if message.queue == **queue => queue.clone(),
            _ => message.queue.as_str().into(),
        }
    }

    /// Returns the credit of a message, once for each delivery.
    pub(super) fn settled(&mut self, message: Uuid, id: RequestId) {
        if self.held.remove(message, id) {
            self.grant(id, 1);
        }
    }

    /// Returns the credit of a message whose subscription is unknown.
    pub(super) fn settled_anywhere(&mut self, message: Uuid) {
        while let Some(id) = self.held.subscription(message) {
            self.settled(message, id);
            if self.contains(id) {
                return;
            }
        }
    }

    pub(super) fn grant(&mut self, id: RequestId, credit: u32) {
        if credit > 0 && self.contains(id) {
            let sum = self.grants.entry(id).or_default();
            *sum = sum.saturating_add(credit);
        }
    }

    pub(super) fn next_grant(&mut self) -> Option<(RequestId, u32)> {
        self.grants.pop_first()
    }
}
