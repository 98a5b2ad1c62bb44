//! Assigns each settlement of a message to one of its deliveries.

use super::clients::Clients;
use super::record::{Delivery, Fate, Message, NEAR, Settlement, Via};
use crate::Direction::ClientToServer;
use crate::model::Protocol;
use crate::time::Time;

impl Clients {
    /// Returns the latest time at which a settlement may be missing on a Fila connection that only settles the
    /// deliveries of others.
    pub(super) fn lacks_elsewhere(&self) -> Option<Time> {
        let helpers = self.all.iter().filter(|client| client.settles && !client.consumes);
        helpers.filter_map(|client| client.lacks_until(ClientToServer)).max()
    }

    /// Finds the consumer and the outcome of each delivery, and sorts them by time. `elsewhere` is the result of
    /// [`lacks_elsewhere`](Self::lacks_elsewhere).
    pub(super) fn settle(&mut self, message: &mut Message, elsewhere: Option<Time>) {
        let mut settlements = std::mem::take(&mut message.settlements);
        let deliveries = &mut message.deliveries;
        // A connection may have shown only later that it is between brokers.
        settlements.retain(|one| !self.all[one.at.client].is_broker);
        deliveries.retain(|one| !self.all[one.at.client].is_broker);
        for one in deliveries.iter_mut() {
            one.consumer = self.find(one.at.client, one.queue, one.via, one.position.is_none());
        }
        deliveries.sort_by_key(|one| (one.at.client, one.at.time));
        // A settlement of an unknown application gets a delivery that the others leave open.
        settlements.sort_by_cached_key(|one| self.sender(one).is_none());
        let mut unseen: Vec<Delivery> = Vec::new();
        let mut first_open = 0;
        for settlement in settlements {
            let Settlement { at, queue, via, outcome } = settlement;
            let is_repeated =
                |last: &Delivery| last.outcome == outcome && last.at.client == at.client && last.via == via;
            if let Some(index) = self.delivery_of(&settlement, deliveries, &mut first_open) {
                // A repetition changes nothing, not even the time.
                if deliveries[index].outcome != outcome {
                    deliveries[index].outcome = outcome;
                    deliveries[index].until = at.time;
                }
            } else if outcome == Fate::Rejected || !unseen.last().is_some_and(is_repeated) {
                let consumer = self.find(at.client, queue, via, true);
                let new = Delivery::new(at, queue, via);
                unseen.push(Delivery { is_seen: false, consumer, outcome, until: at.time, ..new });
            }
        }
        deliveries.append(&mut unseen);
        deliveries.sort_by_key(|one| one.at.time);
        let elsewhere = if message.protocol == Protocol::Fila { elsewhere } else { None };
        // Nobody settles a broadcast.
        let is_broadcast = message.queue.and_then(|queue| self.queues[queue].is_broadcast);
        let by_settlement = deliveries.iter().any(Delivery::is_settled).then_some(false);
        for one in deliveries {
            let lacks_until = self.all[one.at.client].lacks_until(ClientToServer).max(elsewhere);
            one.outcome = match is_broadcast.or(self.queues[one.queue].is_broadcast).or(by_settlement) {
                Some(true) => Fate::Delivered,
                _ if one.is_settled() => one.outcome,
                Some(false) if lacks_until < one.at.time.or(Some(Time(0))) => Fate::Unconfirmed,
                _ => Fate::Unknown,
            };
        }
    }

    /// Returns the consumer that sent a settlement, if its application is known.
    fn sender(&self, settlement: &Settlement) -> Option<usize> {
        self.route(settlement.at.client, settlement.queue, settlement.via, true)
    }

    /// Returns the position of the delivery that a settlement means. The deliveries are sorted by connection and
    /// time. Those of a connection before `first_open` are settled, so they are not searched again.
    fn delivery_of(
        &self,
        settlement: &Settlement,
        all: &[Delivery],
        first_open: &mut usize,
    ) -> Option<usize> {
        let at = settlement.at;
        let start = all.partition_point(|one| one.at.client < at.client);
        let end = all.partition_point(|one| one.at.client <= at.client);
        if !(start..end).contains(first_open) {
            *first_open = start;
        }
        *first_open += all[*first_open..end].iter().take(NEAR).take_while(|one| one.is_settled()).count();
        // With times, it is the latest earlier delivery that is settled. Without, they are settled in order.
        let earlier = all[start..end].partition_point(|one| at.time.is_some() && one.at.time <= at.time);
        let candidates = (start..start + earlier).rev().take(NEAR).chain((*first_open..end).take(NEAR));
        let is_open = |index: &usize| !all[*index].is_settled();
        let sender = self.sender(settlement);
        let is_own = |index: &usize| Some(all[*index].consumer) == sender;
        let may_be_own =
            |index: &usize| sender.is_none() || self.consumers[all[*index].consumer].app.is_none();
        // In Fila, any connection can settle a message.
        let mut anywhere = (0..all.len()).rev().take(if settlement.via == Via::Queue { NEAR } else { 0 });
        let mut repeated = (start..end).rev().take(NEAR);
        let mut open = candidates.filter(is_open);
        open.clone()
            .find(is_own)
            .or_else(|| open.find(may_be_own))
            .or_else(|| anywhere.find(is_open))
            .or_else(|| repeated.find(|index| is_own(index) || may_be_own(index)))
    }
}
