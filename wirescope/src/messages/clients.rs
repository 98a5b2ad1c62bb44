//! The connections of an input with their queues and consumers, and what the input lacks of each.

use super::consumer::Consumer;
use super::ids::{ClientId, ConsumerId, QueueId};
use super::queues::Queues;
use super::record::{Delivery, Via};
use crate::model::{Ending, Link, Protocol};
use crate::protocol::ReadFrame;
use crate::text::names::cut;
use crate::time::Time;
use crate::{Direction, Note, NoteKind};
use bmq_codec::EventType;
use std::collections::HashMap;
use std::net::SocketAddr;

/// The approximate memory of an entry in any of the tables.
pub(super) const ENTRY: usize = 512;

const END: Time = Time(u64::MAX);

#[derive(Default)]
pub(super) struct Client {
    pub(super) conn: Option<u64>,
    pub(super) protocol: Option<Protocol>,
    pub(super) ends: Option<[SocketAddr; 2]>,
    /// True until a frame shows whether the guess of the server was right, and true if it was wrong.
    is_guessed: bool,
    is_reversed: bool,
    /// The end of its captures.
    pub(super) seen_until: Option<Time>,
    /// The address of the client as text, which each row repeats.
    pub(super) address: Option<Box<str>>,
    pub(super) ending: Option<Ending>,
    pub(super) process: Option<Box<str>>,
    pub(super) pid: Option<u64>,
    pub(super) host: Option<Box<str>>,
    pub(super) is_broker: bool,
    /// BlazingMQ: true if a primary sends its storage to a replica on it.
    pub(super) replicates: bool,
    /// True if it repeats the packets of another connection.
    pub(super) is_copy: bool,
    pub(super) has_disconnected: bool,
    /// Fila: whether the results of an `Ack` are right, if the handshake was captured.
    pub(super) has_true_results: Option<bool>,
    /// Fila: whether it sends settlements, and whether it gets deliveries.
    pub(super) settles: bool,
    pub(super) consumes: bool,
    /// MessageX: the time of its last settlement whose delivery was not captured, so that its message is unknown.
    pub(super) unplaced_until: Option<Time>,
    /// True if its start is missing, or any frame of the client is damaged.
    is_patchy: bool,
    /// BlazingMQ: true if its `clientIdentity` was captured.
    pub(super) has_identity: bool,
    pub(super) published: u64,
    pub(super) refused: u64,
    pub(super) refused_requests: u64,
    /// By the directions of the frames, even if those are reversed.
    sides: [Side; 2],
}

/// What the input has of one direction.
#[derive(Default)]
struct Side {
    is_seen: bool,
    /// The offsets after the last frame, and after the last bytes that were lost.
    next: u64,
    lost_to: u64,
    /// The latest time at which a settlement of the client, or a delivery of the server, may be missing.
    lacks_until: Option<Time>,
}

impl Client {
    fn side(&self, direction: Direction) -> &Side {
        &self.sides[usize::from(self.is_reversed) ^ direction as usize]
    }

    /// Records a frame that usually has this direction, and returns its real one.
    pub(super) fn sent(&mut self, seen: Option<Direction>, usual: Direction) -> Direction {
        let seen = seen.unwrap_or(usual);
        self.sides[seen as usize].is_seen = true;
        if std::mem::take(&mut self.is_guessed) && seen != usual {
            self.is_reversed = true;
            self.set_ends(self.ends, self.ending);
        }
        if self.is_reversed { seen.other() } else { seen }
    }

    fn set_ends(&mut self, ends: Option<[SocketAddr; 2]>, ending: Option<Ending>) {
        self.ends = ends;
        self.ending = ending;
        if self.is_reversed {
            self.ends = ends.map(|[client, server]| [server, client]);
            self.ending = ending.map(|ending| Ending { by: ending.by.other(), ..ending });
        }
        self.address = self.ends.map(|[client, _]| client.to_string().into());
    }

    pub(super) fn is_seen(&self, direction: Direction) -> bool {
        self.side(direction).is_seen
    }

    /// Returns true if the server may have sent results that the input lacks. They can be very short.
    pub(super) fn lacks_results(&self) -> bool {
        self.side(Direction::ServerToClient).lost_to > 0
            || self.lacks_until(Direction::ServerToClient).is_some()
    }

    /// Returns the latest time at which a settlement or a delivery may be missing in this direction.
    pub(super) fn lacks_until(&self, direction: Direction) -> Option<Time> {
        let side = self.side(direction);
        let lacks_end = side.lost_to >= side.next + shortest(self.protocol);
        if !side.is_seen || lacks_end { Some(END) } else { side.lacks_until }
    }

    /// Returns true if the client may have sent requests that the input lacks.
    pub(super) fn lacks_requests(&self) -> bool {
        self.is_patchy || self.lacks_until(Direction::ClientToServer).is_some()
    }
}

#[derive(Default)]
pub(super) struct Clients {
    pub(super) all: Vec<Client>,
    pub(super) queues: Queues,
    pub(super) consumers: Vec<Consumer>,
    by_conn: HashMap<Option<u64>, ClientId>,
    by_name: HashMap<(Protocol, Box<str>), QueueId>,
    by_app: HashMap<(ClientId, QueueId, Option<Box<str>>), ConsumerId>,
    /// BlazingMQ's queue ids by connection, the side that opened the queue, and the side that uses the id. Each
    /// direction has its own entry, because it may be read ahead of the other one, and ids are used again.
    by_number: HashMap<(ClientId, Direction, Direction, u64), QueueId>,
    /// Consumers by connection and queue. [`Via::Queue`] has none if there are several.
    routes: HashMap<(ClientId, QueueId, Via), Option<ConsumerId>>,
    /// Fila: the queue of each subscription, by its connection and request id.
    subscriptions: HashMap<(ClientId, i64), QueueId>,
    /// True if frames may be in the wrong connection.
    pub(super) is_mixed: bool,
    pub(super) cost: usize,
}

impl Clients {
    fn client(&mut self, conn: Option<u64>) -> ClientId {
        *self.by_conn.entry(conn).or_insert_with(|| {
            self.cost += 2 * ENTRY;
            ClientId::push(&mut self.all, Client { conn, ..Client::default() })
        })
    }

    pub(super) fn link(&mut self, link: &Link) {
        let index = self.client(Some(link.conn));
        let client = &mut self.all[index];
        if client.ends.is_none() {
            client.is_guessed = link.is_server_guessed;
        } else {
            // The connection has ended, and its gaps are known. So a side with only acknowledgements was silent.
            client.sides.iter_mut().zip(link.is_seen).for_each(|(side, is_seen)| side.is_seen |= is_seen);
        }
        client.seen_until = link.seen_until;
        client.set_ends(Some(link.ends), link.ending);
    }

    pub(super) fn note(&mut self, note: &Note) {
        self.is_mixed |= note.kind == NoteKind::Ambiguous;
        if !matches!(note.kind, NoteKind::Duplicate | NoteKind::MidStream | NoteKind::Gap | NoteKind::Lost) {
            return;
        }
        let index = self.client(note.conn);
        let client = &mut self.all[index];
        match note.kind {
            NoteKind::Duplicate => return client.is_copy = true,
            NoteKind::MidStream => return client.is_patchy = true,
            _ => {}
        }
        let end = note.offset.unwrap_or(0).saturating_add(note.length.unwrap_or(0));
        for direction in directions(note.dir) {
            let side = &mut client.sides[direction as usize];
            side.lost_to = side.lost_to.max(end);
            // Bytes that are acknowledged but not captured show that the direction has lost nothing else.
            side.is_seen |= note.dir.is_some();
        }
    }

    /// Records the bytes that are missing before a frame or in it. Returns its connection.
    pub(super) fn frame(&mut self, frame: &ReadFrame<'_>) -> ClientId {
        let facts = frame.facts;
        let index = self.client(facts.origin.conn);
        let client = &mut self.all[index];
        client.protocol = Some(frame.protocol);
        for direction in directions(facts.origin.dir) {
            client.is_patchy |= facts.error.is_some() && direction == Direction::ClientToServer;
            let side = &mut client.sides[direction as usize];
            let is_damaged = facts.error.is_some() && may_matter(frame);
            if is_damaged || facts.offset >= side.next + shortest(client.protocol) {
                side.lacks_until = side.lacks_until.max(facts.origin.time.or(Some(END)));
            }
            side.next = facts.offset + facts.length;
            side.is_seen |= facts.origin.dir.is_some();
        }
        index
    }

    /// Returns the queue with this name.
    pub(super) fn queue(&mut self, protocol: Protocol, name: &str) -> QueueId {
        *self.by_name.entry((protocol, name.into())).or_insert_with(|| {
            self.cost += ENTRY + 3 * name.len();
            self.queues.named(name, (protocol != Protocol::Bmq).then_some(false))
        })
    }

    /// Sets the queue that has an id in the frames of `user` from now on.
    pub(super) fn open(
        &mut self,
        client: ClientId,
        [opener, user]: [Direction; 2],
        number: u64,
        queue: QueueId,
    ) {
        if self.by_number.insert((client, opener, user, number), queue).is_none() {
            self.cost += ENTRY;
        }
    }

    /// Returns the queue that has an id in the frames of `user`.
    pub(super) fn numbered(
        &mut self,
        client: ClientId,
        [opener, user]: [Direction; 2],
        number: u64,
    ) -> QueueId {
        let known = |user: Direction| self.by_number.get(&(client, opener, user, number)).copied();
        if let Some(queue) = known(user).or_else(|| known(user.other())) {
            return queue;
        }
        let queue = self.queues.numbered(client, number);
        self.open(client, [opener, user], number, queue);
        queue
    }

    /// Returns the consumer of an application, whose name is empty in a queue that has only one.
    pub(super) fn consumer(&mut self, client: ClientId, queue: QueueId, app: Option<&str>) -> ConsumerId {
        let app: Option<Box<str>> = app.map(|app| cut(app).into());
        *self.by_app.entry((client, queue, app.clone())).or_insert_with(|| {
            let is_known = app.is_some();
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
    pub(super) fn app(&self, delivery: &Delivery) -> Option<&str> {
        self.consumers[delivery.consumer?].app.as_deref()
    }

    pub(super) fn subscribe(&mut self, client: ClientId, request: i64, queue: QueueId) {
        if self.subscriptions.insert((client, request), queue).is_none() {
            self.cost += ENTRY / 4;
        }
    }

    pub(super) fn subscribed(&self, client: ClientId, request: i64) -> Option<QueueId> {
        self.subscriptions.get(&(client, request)).copied()
    }

    pub(super) fn add_route(&mut self, via: Via, consumer: ConsumerId) {
        let Consumer { client, queue, .. } = self.consumers[consumer];
        if self.routes.insert((client, queue, via), Some(consumer)).is_none() {
            self.cost += ENTRY / 4;
        }
    }

    /// Returns the consumer that a frame names, if its application is known. With `may_guess`, the only one of the
    /// queue will do.
    pub(super) fn route(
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
    pub(super) fn find(&mut self, client: ClientId, queue: QueueId, via: Via, may_guess: bool) -> ConsumerId {
        // Only BlazingMQ has queues with several applications.
        let app = matches!(via, Via::Queue | Via::Tag(_)).then_some("");
        self.route(client, queue, via, may_guess).unwrap_or_else(|| self.consumer(client, queue, app))
    }
}

/// Returns a length that every frame has that delivers or settles a message. So a lost heartbeat changes nothing.
const fn shortest(protocol: Option<Protocol>) -> u64 {
    match protocol {
        Some(Protocol::Bmq) => 30,
        Some(Protocol::Mx) => 80,
        Some(Protocol::Fila) | None => 18,
    }
}

/// Returns a direction, or both if it is unknown.
fn directions(known: Option<Direction>) -> impl Iterator<Item = Direction> {
    Direction::ALL.into_iter().filter(move |direction| known.is_none_or(|known| known == *direction))
}

/// Returns true if a frame that cannot be read may deliver or settle a message.
fn may_matter(frame: &ReadFrame<'_>) -> bool {
    let facts = frame.facts;
    // Only a truncated frame is sure to end where its header says.
    let is_one_frame = !facts.is_unframed || facts.error.as_ref().is_some_and(|error| error.is_truncation());
    match (frame.protocol, frame.bytes) {
        _ if !is_one_frame => true,
        (Protocol::Bmq, [_, _, _, _, kind, ..]) => {
            [EventType::PUSH, EventType::CONFIRM, EventType::REJECT].contains(&EventType(kind & 0x3F))
        }
        // The two layouts have their deliveries and settlements between these opcodes.
        (Protocol::Fila, [_, _, _, _, opcode, ..]) => (0x13..=0x19).contains(opcode),
        _ => true,
    }
}
