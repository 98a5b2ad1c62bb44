//! The connections of an input with their queues and consumers.

use super::client::Client;
use super::consumer::Consumer;
use super::ids::{ClientId, ConsumerId, QueueId};
use super::queues::Queues;
use super::record::{Delivery, Via, bounded};
use crate::model::{Doubled, Link, Protocol};
use crate::text::names::cut;
use crate::{Direction, Note, NoteKind};
use std::collections::HashMap;

/// The approximate memory of an entry in any of the tables.
pub(crate) const ENTRY: usize = 512;

/// The time by which one capture must outlast another to show a longer silence. Less can be a difference of their clocks.
const SILENCE_NANOS: u64 = 1_000_000_000;

#[derive(Default)]
pub(crate) struct Clients {
    pub(crate) all: Vec<Client>,
    pub(crate) queues: Queues,
    pub(crate) consumers: Vec<Consumer>,
    by_conn: HashMap<Option<u64>, ClientId>,
    by_name: HashMap<(Protocol, Box<str>), QueueId>,
    by_app: HashMap<(ClientId, QueueId, Option<Box<str>>), ConsumerId>,
    /// Consumers by connection and queue. [`Via::Queue`] has none if there are several.
    routes: HashMap<(ClientId, QueueId, Via), Option<ConsumerId>>,
    /// Fila: the queue of each subscription, by its connection and request id.
    subscriptions: HashMap<(ClientId, i64), QueueId>,
    /// True if frames may be in the wrong connection.
    pub(crate) is_mixed: bool,
    /// The numbers of the first two connections that are one, and that make rows go missing or count twice.
    pub(crate) translated: Option<[u64; 2]>,
    pub(crate) cost: usize,
}

impl Clients {
    pub(crate) fn client(&mut self, conn: Option<u64>) -> ClientId {
        *self.by_conn.entry(conn).or_insert_with(|| {
            self.cost += 2 * ENTRY;
            ClientId::push(&mut self.all, Client::new(conn))
        })
    }

    pub(crate) fn link(&mut self, link: &Link) {
        let client = self.client(Some(link.conn));
        self.all[client].link(link);
        if link.is_over {
            self.cost -= ENTRY * std::mem::take(&mut self.all[client].numbers).len();
        }
    }

    pub(crate) fn double(&mut self, doubled: &Doubled) {
        let [own, copy] = [doubled.conn, doubled.copy].map(|conn| self.client(Some(conn)));
        let Client { is_copy: is_ignored, is_broker, coverage, .. } = self.all[copy];
        let own = &mut self.all[own];
        // A connection between brokers carries only copies of messages, which never count.
        if own.is_copy || own.is_broker || is_broker {
            return;
        }
        let conns = [doubled.conn, doubled.copy];
        if own.add_copy(doubled, !is_ignored) {
            self.translated.get_or_insert(conns);
        }
        if coverage
            .until()
            .zip(own.coverage.until())
            .is_some_and(|(late, early)| late.since(early) > SILENCE_NANOS)
        {
            own.longer_copy = Some(conns);
        }
    }

    pub(crate) fn note(&mut self, note: &Note) {
        self.is_mixed |= note.kind == NoteKind::Ambiguous && note.conn.is_none();
        if matches!(note.kind, NoteKind::MidStream | NoteKind::Gap | NoteKind::Lost) {
            let client = self.client(note.conn);
            self.all[client].note(note);
        }
    }

    /// Returns the queue with this name.
    pub(crate) fn queue(&mut self, protocol: Protocol, name: &str) -> QueueId {
        *self.by_name.entry((protocol, name.into())).or_insert_with(|| {
            self.cost += ENTRY + 3 * name.len();
            self.queues.named(protocol, bounded(name))
        })
    }

    /// Sets the queue that has an id in the frames of `user` from now on.
    pub(crate) fn open(
        &mut self,
        client: ClientId,
        [opener, user]: [Direction; 2],
        number: u64,
        queue: QueueId,
    ) {
        if self.all[client].numbers.insert((opener, user, number), queue).is_none() {
            self.cost += ENTRY;
        }
    }

    /// Returns the queue that has an id in the frames of `user`.
    pub(crate) fn numbered(
        &mut self,
        client: ClientId,
        [opener, user]: [Direction; 2],
        number: u64,
    ) -> QueueId {
        let known = |user: Direction| self.all[client].numbers.get(&(opener, user, number)).copied();
        if let Some(queue) = known(user).or_else(|| known(user.other())) {
            return queue;
        }
        let queue = self.queues.numbered(client, number);
        self.open(client, [opener, user], number, queue);
        queue
    }

    /// Returns the label of a queue that has only numbers. It is the same on all connections, and differs from that
    /// of any other queue.
    pub(crate) fn queue_label(&self, queue: QueueId) -> Option<String> {
        let root = &self.queues[queue];
        if root.name.is_some() {
            return None;
        }
        let label = self.queues.unmerged(root.labelled_by);
        let number = label.number?;
        Some(match self.all[label.client?].conn {
            Some(conn) if root.has_namesake => format!("queue {number} of conn {conn}"),
            _ => format!("queue {number}"),
        })
    }

    /// Returns the consumer of an application, whose name is empty in a queue that has only one.
    pub(crate) fn consumer(&mut self, client: ClientId, queue: QueueId, app: Option<&str>) -> ConsumerId {
        let app: Option<Box<str>> = app.map(|app| cut(app).into());
        *self.by_app.entry((client, queue, app.clone())).or_insert_with(|| {
            let is_known = app.is_some();
            self.all[client].has_consumer = true;
            let index = ConsumerId::push(&mut self.consumers, Consumer::new(client, queue, app));
            if is_known {
                self.routes
                    .entry((client, queue, Via::Queue))
                    .and_modify(|one| *one = None)
                    .or_insert(Some(index));
            }
            self.cost += 2 * ENTRY;
            index
        })
    }

    /// Returns the application that got a delivery, if it is known.
    pub(crate) fn app(&self, delivery: &Delivery) -> Option<&str> {
        self.consumers[delivery.consumer?].app.as_deref()
    }

    pub(crate) fn subscribe(&mut self, client: ClientId, request: i64, queue: QueueId) {
        if self.subscriptions.insert((client, request), queue).is_none() {
            self.cost += ENTRY / 4;
        }
    }

    pub(crate) fn subscribed(&self, client: ClientId, request: i64) -> Option<QueueId> {
        self.subscriptions.get(&(client, request)).copied()
    }

    pub(crate) fn add_route(&mut self, via: Via, consumer: ConsumerId) {
        let Consumer { client, queue, .. } = self.consumers[consumer];
        if self.routes.insert((client, queue, via), Some(consumer)).is_none() {
            self.cost += ENTRY / 4;
        }
    }

    /// Returns the consumer that a frame names, if its application is known. With `may_guess`, the only one of the
    /// queue will do.
    pub(crate) fn route(
        &self,
        client: ClientId,
        queue: QueueId,
        via: Via,
        may_guess: bool,
    ) -> Option<ConsumerId> {
        let route = |via: Via| self.routes.get(&(client, queue, via)).copied().flatten();
        match via {
            Via::Queue | Via::Tag(_) => route(Via::Queue),
            _ => route(via).or_else(|| if may_guess { route(Via::Queue) } else { None }),
        }
    }

    /// Like [`route`](Self::route), but adds a consumer whose start the input lacks.
    pub(crate) fn find(&mut self, client: ClientId, queue: QueueId, via: Via, may_guess: bool) -> ConsumerId {
        // Only BlazingMQ has queues with several applications.
        let app = matches!(via, Via::Queue | Via::Tag(_)).then_some("");
        self.route(client, queue, via, may_guess).unwrap_or_else(|| self.consumer(client, queue, app))
    }
}
