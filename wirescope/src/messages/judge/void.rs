//! Finds the BlazingMQ confirmations that the broker may not have taken.
//!
//! Without `openQueue`, the consumers of one message show how many applications a fan-out queue has. A void confirmation
//! would add one, because the broker gives the message to the same application again.

use crate::messages::state::clients::Clients;
use crate::messages::state::ids::{ClientId, QueueId};
use crate::messages::state::record::{Delivery, Fate, Message, Via};
use crate::time::Time;
use std::collections::HashMap;

/// The confirmations of the consumers whose connections have ended.
pub(super) struct Confirmations<'c> {
    clients: &'c Clients,
    taken: HashMap<(ClientId, QueueId, Via), Taken>,
}

/// The times of a consumer's confirmations that count as taken, with all earlier ones. A connection loses only its last frames.
struct Taken {
    /// If even the first did not count, an application that leaves while another one lags would not count at all. The
    /// messages that wait for it would then be `confirmed`.
    first: Option<Time>,
    /// The last one whose message was not delivered again.
    last_final: Option<Time>,
}

impl<'c> Confirmations<'c> {
    pub(super) fn new(clients: &'c Clients, messages: &[Message]) -> Self {
        let mut taken = HashMap::new();
        for message in messages.iter().filter(|message| message.is_fan_out) {
            for one in message.deliveries.iter().filter(|one| one.outcome == Fate::Confirmed) {
                let Some(ending) = clients.all[one.at.client].ending else { continue };
                let taken = taken.entry(key(one)).or_insert(Taken { first: one.until, last_final: None });
                taken.first = taken.first.min(one.until);
                if message.deliveries.last().is_some_and(|last| last.at.time <= ending.time) {
                    taken.last_final = taken.last_final.max(one.until);
                }
            }
        }
        Self { clients, taken }
    }

    /// Returns true if the confirmation of a delivery came too late, or may have been lost with its connection.
    pub(super) fn may_be_void(&self, confirmed: &Delivery) -> bool {
        // The broker ignores a confirmation after `closeQueue`. One before the delivery has not closed this consumer.
        let last_close = self.clients.all[confirmed.at.client].last_close;
        (confirmed.at.time..confirmed.until).contains(&last_close)
            || self
                .taken
                .get(&key(confirmed))
                .is_some_and(|taken| confirmed.until > taken.first.max(taken.last_final))
    }
}

const fn key(delivery: &Delivery) -> (ClientId, QueueId, Via) {
    (delivery.at.client, delivery.queue, delivery.via)
}
