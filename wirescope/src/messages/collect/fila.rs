//! Reads what Fila's frames say about messages and consumers.

use super::entries::Entries;
use super::requests::{Half, Key, Outcome, Request};
use crate::Direction::{ClientToServer, ServerToClient};
use crate::messages::Ledger;
use crate::messages::judge::doubt::Doubt;
use crate::messages::state::consumer::Change;
use crate::messages::state::ids::ClientId;
use crate::messages::state::record::{Delivery, Fate, Id, Message, Place, SUCCESS, Settlement, Via};
use crate::model::Protocol::Fila;
use crate::model::{QueueRef, RequestId};
use crate::protocol::ReadFrame;
use serde_json::Value;

impl Ledger {
    pub(crate) fn fila(&mut self, client: ClientId, frame: &ReadFrame<'_>) {
        let facts = frame.facts;
        let at = Place { client, offset: facts.offset, time: facts.origin.time };
        let Some(RequestId::Number(request)) = facts.request else { return };
        let kind = &*facts.kind;
        let sender = match kind {
            "Enqueue" | "Ack" | "Nack" | "Consume" | "Credit" | "CancelConsume" => ClientToServer,
            "EnqueueResult" | "AckResult" | "NackResult" | "ConsumeOk" | "Delivery" | "Error" => {
                ServerToClient
            }
            "HandshakeOk" => {
                let line = Value::Object(frame.line().json);
                let is_cluster = line["layout"] == "deployed" && line["message"]["node_id"] != 0;
                return self.clients.all[client].has_true_results = Some(!is_cluster);
            }
            "Disconnect" => return self.clients.all[client].has_disconnected = true,
            _ => return,
        };
        let own = &mut self.clients.all[client];
        own.sent(facts.origin.dir, sender);
        own.settles |= matches!(kind, "Ack" | "Nack" | "AckResult" | "NackResult");
        own.consumes |= matches!(kind, "Consume" | "Delivery");
        let Entries { all, credit, .. } = Entries::of(frame, self.max_payload);
        let mut entries = all.into_iter();
        let mut requests = Vec::new();
        let mut outcomes = Vec::new();
        let mut last = None;
        for item in &facts.items {
            let entry = entries.next().unwrap_or_default();
            let Some(QueueRef::Name(name)) = item.queue else {
                let status = item.status.map_or("", |status| &facts[status]);
                // The leader of a cluster gives this answer although it deletes the message or ends its lease.
                let outcome = match (kind, status, self.clients.all[client].has_true_results) {
                    ("AckResult" | "NackResult", "MessageNotFound", Some(false)) => Outcome::new(SUCCESS),
                    ("AckResult" | "NackResult", "MessageNotFound", None) => {
                        Outcome { doubt: Some(Doubt::LateStart), ..Outcome::new(SUCCESS) }
                    }
                    _ => Outcome::new(status),
                };
                let has_id = outcome.status == SUCCESS && !entry.id.is_empty();
                outcomes.push(Outcome { id: has_id.then_some(Id::Text(entry.id)), ..outcome });
                continue;
            };
            let queue = match last {
                Some((known, queue)) if known == name => queue,
                _ => self.clients.queue(Fila, &facts[name]),
            };
            last = Some((name, queue));
            match kind {
                "Enqueue" => {
                    let new = Message::new(Fila, Some(queue), at.time);
                    let message = Message { producer: Some(at), content: entry.content, ..new };
                    requests.push(Request::Publish(Box::new(message)));
                }
                "Delivery" => self.update((Fila, queue, Id::Text(entry.id)), at.time, |message| {
                    message.fill(entry.content);
                    message.deliver(Delivery::new(at, queue, Via::Queue));
                }),
                _ => {
                    let outcome = if kind == "Ack" { Fate::Confirmed } else { Fate::Rejected };
                    let settlement = Settlement::new(at, queue, Via::Queue, outcome);
                    requests.push(Request::Settle(Some(Id::Text(entry.id)), settlement));
                }
            }
        }
        match (kind, facts.queues.first()) {
            ("Delivery", _) => return,
            ("Consume", Some(QueueRef::Name(name))) => {
                let queue = self.clients.queue(Fila, &facts[*name]);
                self.clients.subscribe(client, request, queue);
                requests.push(Request::Consume(queue, credit));
            }
            ("Credit" | "CancelConsume", _) => {
                let Some(queue) = self.clients.subscribed(client, request) else { return };
                let consumer = self.clients.consumer(client, queue, Some(""));
                let change = if kind == "Credit" { Change::Credit(credit) } else { Change::Window(None) };
                return self.change(consumer, at, change);
            }
            ("AckResult" | "NackResult", _) => {
                let is_refused = outcomes.iter().any(|outcome| outcome.status != SUCCESS);
                self.clients.all[client].refused_requests += u64::from(is_refused);
            }
            ("Error", _) => {
                self.clients.all[client].refused_requests += 1;
                outcomes.push(Outcome::new(facts.name().unwrap_or(kind)));
            }
            _ => {}
        }
        let half = if sender == ClientToServer { Half::Asked(requests) } else { Half::Answered(outcomes) };
        self.join(Key::Number(request), at, half);
    }
}
