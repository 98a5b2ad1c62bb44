//! Finds the deliveries that gaps in the input may hide.

use super::Ledger;
use super::clients::Client;
use super::ids::QueueId;
use super::record::{Message, NEAR};
use crate::Direction::{ClientToServer, ServerToClient};
use crate::model::Protocol;
use crate::time::Time;
use std::collections::HashMap;

/// The deliveries that the input may lack.
#[derive(Default)]
pub(super) struct Blind {
    /// Those to the known applications of each queue.
    by_queue: HashMap<QueueId, Vec<(Box<str>, Unseen)>>,
    /// Those to consumers whose queue is unknown.
    pub(super) unplaced: HashMap<Protocol, Unseen>,
    /// Those to any consumer.
    pub(super) all: HashMap<Protocol, Unseen>,
    /// True if the input shows only one replica, and so not the deliveries of the other nodes.
    pub(super) is_one_replica: bool,
    /// The root of each queue that is the same as another one.
    roots: HashMap<QueueId, QueueId>,
    /// The minimum number of nanoseconds by which the clock of a consumer's capture lags a producer's.
    skew: u64,
}

/// The time until which a delivery may be missing, and that until which its settlement may be missing too.
#[derive(Clone, Copy, Default)]
pub(super) struct Unseen {
    pub(super) delivery: Option<Time>,
    pub(super) both: Option<Time>,
}

impl Blind {
    /// Adds and returns what a consumer on this connection lacks. It `is_placed` if its queue is known.
    fn add(&mut self, client: &Client, is_placed: bool) -> Option<Unseen> {
        // A connection delivers nothing after its end.
        let end = client.ending.and_then(|ending| ending.time).unwrap_or(Time(u64::MAX));
        let delivery = Some(client.lacks_until(ServerToClient)?.min(end));
        let both = delivery.min(client.lacks_until(ClientToServer).max(client.unplaced_until));
        let unseen = Unseen { delivery, both };
        self.all.entry(client.protocol?).or_default().add(unseen);
        if !is_placed {
            self.unplaced.entry(client.protocol?).or_default().add(unseen);
        }
        Some(unseen)
    }

    pub(super) fn apps(&self, message: &Message) -> impl Iterator<Item = &(Box<str>, Unseen)> {
        let queue = message.queue.map(|queue| self.roots.get(&queue).copied().unwrap_or(queue));
        queue.and_then(|queue| self.by_queue.get(&queue)).into_iter().flatten()
    }

    /// Returns true if `until` is known, and may be as late as `time`, which another clock may have measured.
    pub(super) fn reaches(&self, until: Option<Time>, time: Option<Time>) -> bool {
        until.is_some_and(|until| Some(Time(until.0.saturating_add(self.skew))) >= time)
    }
}

impl Unseen {
    fn add(&mut self, other: Self) {
        self.delivery = self.delivery.max(other.delivery);
        self.both = self.both.max(other.both);
    }
}

impl Ledger {
    pub(super) fn blind(&self, messages: &[Message]) -> Blind {
        let replicas = self.clients.all.iter().filter(|one| one.replicates).count();
        let mut blind = Blind { is_one_replica: replicas == 1, ..Blind::default() };
        for message in messages {
            let delivered = message.deliveries.first().and_then(|one| one.at.time);
            let early = message.published().zip(delivered).map_or(0, |(sent, got)| sent.since(got));
            blind.skew = blind.skew.max(early);
            let pair = message.queue.map(|queue| (queue, self.clients.queues.root(queue)));
            blind.roots.extend(pair.filter(|(queue, root)| queue != root));
        }
        for consumer in &self.clients.consumers {
            let is_placed = self.queue_name(Some(consumer.queue)).is_some();
            let Some(unseen) = blind.add(&self.clients.all[consumer.client], is_placed) else { continue };
            let app = consumer.app.as_deref().unwrap_or_default();
            let apps = blind.by_queue.entry(self.clients.queues.root(consumer.queue)).or_default();
            match apps.iter().position(|(known, _)| **known == *app).or((apps.len() >= NEAR).then_some(0)) {
                Some(at) => apps[at].1.add(unseen),
                None => apps.push((app.into(), unseen)),
            }
        }
        // A missing request may have opened any queue.
        for client in
            self.clients.all.iter().filter(|one| one.lacks_requests() && !one.is_broker && !one.is_copy)
        {
            blind.add(client, false);
        }
        blind
    }
}
