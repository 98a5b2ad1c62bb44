//! A cluster of the deployed layout with one queue, which takes the liberties of the real one.

use super::peer::{Peer, Request};
use fila_codec::message::Error;
use fila_codec::{ErrorCode, RequestId, Uuid};
use std::collections::{BTreeSet, VecDeque};

#[derive(Default)]
pub(super) struct Cluster {
    /// The replicated messages.
    pub stored: BTreeSet<Uuid>,
    /// The messages whose acknowledgement was confirmed.
    pub confirmed: BTreeSet<Uuid>,
    leased: BTreeSet<Uuid>,
    pub leader: u64,
    pub connection: Connection,
}

#[derive(Default)]
pub(super) struct Connection {
    pub node_id: u64,
    pub unread: VecDeque<(RequestId, Request)>,
    consumer: Option<RequestId>,
    /// Deliveries that are selected, and sent even after a `CancelConsume`.
    pub selected: VecDeque<(RequestId, Uuid)>,
}

impl Cluster {
    pub(super) const fn peer(&self) -> Peer {
        Peer { is_deployed: true, node_id: self.connection.node_id }
    }

    pub(super) fn connect(&mut self, node_id: u64) {
        self.connection = Connection { node_id, ..Connection::default() };
    }

    /// The former leader drops its consumer, and keeps the connection.
    pub(super) fn change_leader(&mut self) {
        self.leader = self.leader % 3 + 1;
        self.connection.consumer = None;
        self.expire_leases();
    }

    pub(super) fn expire_leases(&mut self) {
        self.leased.clear();
    }

    /// Selects deliveries, whatever the credit.
    pub(super) fn select(&mut self, count: usize) {
        let Some(consumer) = self.connection.consumer else { return };
        let ready: Vec<_> = self.stored.difference(&self.leased).take(count).copied().collect();
        self.leased.extend(&ready);
        self.connection.selected.extend(ready.into_iter().map(|message| (consumer, message)));
    }

    /// Handles the requests that have arrived, and then sends some deliveries. Answers overtake those.
    pub(super) fn turn(&mut self, deliveries: usize) -> Vec<u8> {
        let peer = self.peer();
        let mut bytes = Vec::new();
        while let Some((id, request)) = self.connection.unread.pop_front() {
            match &request {
                Request::Consume if peer.node_id != self.leader => {
                    bytes.extend(
                        peer.shared(id, Error { error_code: ErrorCode::NotLeader, ..Default::default() }),
                    );
                    continue;
                }
                Request::Consume => self.connection.consumer = Some(id),
                Request::Cancel => {
                    self.connection.consumer.take_if(|consumer| *consumer == id);
                    continue;
                }
                Request::Disconnect => break,
                // Only the first item is replicated, but all are confirmed.
                Request::Ack(ids) => {
                    self.stored.remove(&ids[0]);
                    self.confirmed.extend(ids);
                }
                _ => {}
            }
            bytes.extend(peer.answer(id, &request));
        }
        let count = deliveries.min(self.connection.selected.len());
        bytes.extend(
            self.connection.selected.drain(..count).flat_map(|(id, message)| peer.delivery(id, message)),
        );
        bytes
    }
}
