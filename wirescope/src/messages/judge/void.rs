//! Finds the BlazingMQ confirmations that the broker may not have taken.
//!
//! Without `openQueue`, the consumers of one message show how many applications a fan-out queue has. A void confirmation
//! would add one, because the broker gives the message to the same application again.
//!
//! The broker delivers in order, so every application that has reached the messages published in the input has got the first
//! of them. That message then shows them all, and later confirmations can be doubted without losing an application.

use crate::messages::state::clients::Clients;
use crate::messages::state::ids::{ClientId, QueueId};
use crate::messages::state::record::{Delivery, Fate, Message, Via};
use crate::time::Time;
use std::collections::{HashMap, HashSet};

/// The times of the confirmations that count as taken, with all earlier ones, on connections that have ended without a
/// `disconnect`. Such a connection loses only its last frames.
pub(super) struct Confirmations<'c> {
    clients: &'c Clients,
    /// The first one of each consumer for a message published in the input. If even that did not count, an application that
    /// leaves while another one lags would not count at all. The messages that wait for it would then be `confirmed`.
    first: HashMap<(ClientId, QueueId, Via), Option<Time>>,
    /// The last one of each connection whose message was not delivered again.
    last_final: HashMap<ClientId, Option<Time>>,
    /// False while a consumer has got only older messages. No message shows its application, so none may count less.
    have_all_caught_up: bool,
}

impl<'c> Confirmations<'c> {
    pub(super) fn new(clients: &'c Clients, messages: &[Message]) -> Self {
        let have_all_caught_up = have_all_caught_up(messages);
        let mut taken =
            Self { clients, first: HashMap::new(), last_final: HashMap::new(), have_all_caught_up };
        for message in messages.iter().filter(|message| message.is_fan_out) {
            for one in message.deliveries.iter().filter(|one| one.outcome == Fate::Confirmed) {
                let client = &clients.all[one.at.client];
                let Some(ending) = client.ending.filter(|_| !client.has_disconnected) else { continue };
                if message.producer.is_some() {
                    let first = taken.first.entry(key(one)).or_insert(one.until);
                    *first = one.until.min(*first);
                }
                if message.deliveries.last().is_some_and(|last| last.at.time <= ending.time) {
                    let last_final = taken.last_final.entry(one.at.client).or_default();
                    *last_final = one.until.max(*last_final);
                }
            }
        }
        taken
    }

    /// Returns true if the confirmation of a delivery came too late, or may have been lost with its connection.
    pub(super) fn may_be_void(&self, confirmed: &Delivery) -> bool {
        if !self.have_all_caught_up {
            return false;
        }
        // The broker ignores a confirmation after `closeQueue`. One before the delivery has not closed this consumer.
        let last_close = self.clients.all[confirmed.at.client].last_close;
        let last_final = self.last_final.get(&confirmed.at.client).copied().flatten();
        (confirmed.at.time..confirmed.until).contains(&last_close)
            || self.first.get(&key(confirmed)).is_some_and(|first| confirmed.until > last_final.max(*first))
    }
}

/// Returns true if each consumer of a fan-out queue has got a message that was published in the input.
///
/// It covers all queues, because only a shared message would show to which one a consumer without `openQueue` belongs.
fn have_all_caught_up(messages: &[Message]) -> bool {
    let consumer = |delivery: &Delivery| (delivery.at.client, delivery.queue);
    let published = messages.iter().filter(|message| message.producer.is_some());
    let older = messages.iter().filter(|message| message.is_fan_out && message.producer.is_none());
    let mut behind: HashSet<_> = older.flat_map(|message| &message.deliveries).map(consumer).collect();
    for delivery in published.flat_map(|message| &message.deliveries) {
        if behind.is_empty() {
            break;
        }
        behind.remove(&consumer(delivery));
    }
    behind.is_empty()
}

const fn key(delivery: &Delivery) -> (ClientId, QueueId, Via) {
    (delivery.at.client, delivery.queue, delivery.via)
}
