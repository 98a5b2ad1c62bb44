//! Selects the rows of queues and connections.

use super::row::ClientRow;
use crate::filter::{Matched, MessageFilter, WantedQueue};
use crate::messages::state::queues::Queue;
use crate::messages::{Ledger, Message};

/// The rows to show. Each list that is not empty must contain a value that matches.
pub(crate) struct Wanted<'w> {
    pub(crate) queues: &'w [String],
    pub(crate) conns: &'w [u64],
}

impl Wanted<'_> {
    /// Returns true if a queue is wanted, either as a whole or for one of these applications.
    fn has_queue<'a>(&self, queue: Option<&Queue>, apps: impl Iterator<Item = Option<&'a str>>) -> bool {
        if self.queues.is_empty() {
            return true;
        }
        let Some(Queue { name: Some(name), protocol, .. }) = queue else { return false };
        let has = |app| self.queues.iter().any(|wanted| WantedQueue(wanted).is(*protocol, name, app));
        [None].into_iter().chain(apps).any(has)
    }

    fn has_conn(&self, conn: Option<u64>) -> bool {
        self.conns.is_empty() || conn.is_some_and(|conn| self.conns.contains(&conn))
    }
}

impl Ledger {
    /// Removes the other consumers from the row of a connection. Returns true if the row is wanted.
    pub(crate) fn select_client(&self, row: &mut ClientRow<'_>, wanted: &Wanted<'_>) -> bool {
        row.consumers.retain(|one| {
            wanted.has_queue(Some(&self.clients.queues[one.queue]), [one.app.as_deref()].into_iter())
        });
        wanted.has_conn(row.client.conn) && (wanted.queues.is_empty() || !row.consumers.is_empty())
    }

    pub(crate) fn has_unnamed_queue(&self, row: &ClientRow<'_>) -> bool {
        row.consumers.iter().any(|consumer| self.queue_name(Some(consumer.queue)).is_none())
    }

    /// Returns true if a message is wanted, and satisfies the filter.
    pub(crate) fn selects(
        &self,
        message: &Message,
        wanted: &Wanted<'_>,
        filter: Option<&MessageFilter>,
    ) -> bool {
        self.is_wanted(message, wanted)
            && filter.is_none_or(|filter| {
                self.matches_with(message, filter, &|| self.wanted_deliveries(message, wanted))
            })
    }

    /// Returns the wanted connections and applications as conditions on the deliveries of a message.
    fn wanted_deliveries(&self, message: &Message, wanted: &Wanted<'_>) -> Vec<Matched> {
        let deliveries = message.deliveries.iter();
        let queue = message.queue.map(|queue| &self.clients.queues[queue]);
        let mut conditions = Vec::new();
        if !wanted.conns.is_empty() {
            let conns = deliveries.clone().map(|one| wanted.has_conn(self.clients.all[one.at.client].conn));
            conditions.push(Matched::new("conn", conns.collect()));
        }
        // A queue that is wanted as a whole names no application.
        if !wanted.has_queue(queue, [].into_iter()) {
            let apps = deliveries.map(|one| wanted.has_queue(queue, [self.clients.app(one)].into_iter()));
            conditions.push(Matched::new("app", apps.collect()));
        }
        conditions
    }

    fn is_wanted(&self, message: &Message, wanted: &Wanted<'_>) -> bool {
        let places = message.deliveries.iter().map(|one| one.at).chain(message.producer);
        let mut places = places.chain(message.answer.as_ref().map(|answer| answer.at));
        let apps = message.deliveries.iter().map(|one| self.clients.app(one));
        wanted.has_queue(message.queue.map(|queue| &self.clients.queues[queue]), apps)
            && places.any(|at| wanted.has_conn(self.clients.all[at.client].conn))
    }

    pub(crate) fn lacks_queue_name(&self, message: &Message) -> bool {
        self.queue_name(message.queue).is_none()
    }
}
