//! A broker on the bare codec. It responds late and in any order, delivers before it responds, and counts every
//! delivery, as the official one does.

use std::collections::{BTreeMap, VecDeque};

use mx_codec::json::Object;
use mx_codec::{Command, Encode, Event, LIMITS, Response, names};

/// The meaning of a frame for the client.
#[derive(Clone, Debug, PartialEq)]
pub(super) enum Meaning {
    /// The id of the command, and whether it succeeded.
    Response(u64, bool),
    /// The id of a `CONSUME` that has failed with `ERR_CONSUME_FAILED`.
    Outage(u64),
    /// The id of the message.
    Delivery(String),
    Damage,
}

/// The broker's side of one connection.
#[derive(Default)]
pub(super) struct Peer {
    /// True while the database is away, so that each `CONSUME` fails.
    pub(super) has_outage: bool,
    /// The tag for each consumed queue.
    pub(super) consumers: BTreeMap<String, String>,
    /// The number of messages that wait in each queue.
    ready: BTreeMap<String, usize>,
    /// The queue and the consumer tag of each unsettled message, by its delivery tag.
    unsettled: BTreeMap<String, (String, String)>,
    /// The number of deliveries on all connections.
    deliveries: usize,
    pub(super) responses: Vec<(Vec<u8>, Meaning)>,
    pub(super) wire: VecDeque<(Vec<u8>, Meaning)>,
}

pub(super) fn member(payload: Object<'_>, name: &str) -> String {
    payload.get(name).unwrap().as_text().unwrap().to_string()
}

fn frame(message: impl Encode) -> Vec<u8> {
    let mut bytes = Vec::new();
    message.encode(&mut bytes, &LIMITS).unwrap();
    bytes
}

fn delivery(payload: &str) -> Vec<u8> {
    frame(Event::new(names::MESSAGE_DELIVERED, Object::new(payload).unwrap()))
}

impl Peer {
    /// Returns the side of the next connection. Unsettled messages return to their queues.
    pub(super) fn next_connection(&mut self) -> Self {
        let mut ready = std::mem::take(&mut self.ready);
        for (queue, _) in self.unsettled.values() {
            *ready.entry(queue.clone()).or_default() += 1;
        }
        Self { has_outage: self.has_outage, ready, deliveries: self.deliveries, ..Self::default() }
    }

    /// Executes a command. Returns the queue if it settled a message, and its consumer got the next one for that.
    pub(super) fn execute(&mut self, id: u64, command: &Command<'_>, mut succeeds: bool) -> Option<String> {
        let mut continued = None;
        let member = |name| member(command.payload, name);
        let mut payload = "{}".to_owned();
        match &*command.command.to_cow() {
            names::CONSUME if self.has_outage => {
                let response = Response::failure(command.request_id, names::ERR_CONSUME_FAILED, "");
                self.responses.push((frame(response), Meaning::Outage(id)));
                return None;
            }
            names::CONSUME if succeeds => {
                let tag = self.consumers.entry(member("queueName")).or_insert(format!("c{id}"));
                payload = format!(r#"{{"consumerTag":"{tag}"}}"#);
                self.dispatch(&member("queueName"));
            }
            names::CANCEL => {
                succeeds = self.consumers.values().any(|tag| *tag == member("consumerTag"));
                self.consumers.retain(|_, tag| *tag != member("consumerTag"));
            }
            names::ACK | names::NACK => {
                let settled = self.unsettled.remove(&member("deliveryTag"));
                let (queue, tag) = settled.expect("the tag is not from this connection");
                *self.ready.entry(queue.clone()).or_default() += usize::from(command.command == names::NACK);
                if self.dispatch(&queue) && self.consumers[&queue] == tag {
                    continued = Some(queue);
                }
            }
            _ => {}
        }
        let response = if succeeds {
            Response::success(command.request_id, Object::new(&payload).unwrap())
        } else {
            Response::failure(command.request_id, names::ERR_INTERNAL, "")
        };
        self.responses.push((frame(response), Meaning::Response(id, succeeds)));
        continued
    }

    pub(super) fn respond(&mut self, choice: usize, times: usize) {
        if !self.responses.is_empty() {
            let response = self.responses.remove(choice % self.responses.len());
            self.wire.extend(std::iter::repeat_n(response, times));
        }
    }

    /// Adds a message of another client.
    pub(super) fn enqueue(&mut self, queue: &str) {
        *self.ready.entry(queue.to_owned()).or_default() += 1;
        self.dispatch(queue);
    }

    /// Delivers a message, unless the last one of this queue is unsettled. Returns true if it did.
    fn dispatch(&mut self, queue: &str) -> bool {
        let (Some(tag), Some(ready @ 1..)) = (self.consumers.get(queue), self.ready.get_mut(queue)) else {
            return false;
        };
        if self.unsettled.values().any(|(name, _)| name == queue) {
            return false;
        }
        *ready -= 1;
        self.deliveries += 1;
        let id = self.deliveries;
        let payload = format!(
            r#"{{"consumerTag":"{tag}","queueName":"{queue}","messageId":"{id}","deliveryTag":"d{id}"}}"#
        );
        self.unsettled.insert(format!("d{id}"), (queue.to_owned(), tag.clone()));
        self.wire.push_back((delivery(&payload), Meaning::Delivery(id.to_string())));
        true
    }

    /// Returns true if a message is on its way, or can be sent at any time.
    pub(super) fn is_delivering(&self) -> bool {
        !self.consumers.is_empty()
            || self.wire.iter().any(|(_, meaning)| matches!(meaning, Meaning::Delivery(_)))
    }

    pub(super) fn damage(&mut self, choice: usize) {
        let mut bytes = delivery(r#"{"queueName":"a tag is missing"}"#);
        match choice % 4 {
            0 => bytes = vec![0; 4],
            1 => bytes = frame(Command::new(names::ACK, "1", Object::EMPTY)),
            2 => bytes[4 + choice / 4] = 0xff,
            _ => {}
        }
        self.wire.push_back((bytes, Meaning::Damage));
    }
}
