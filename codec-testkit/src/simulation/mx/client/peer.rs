//! A broker on the bare codec. It responds late and in any order, and delivers before it responds.

use std::collections::{BTreeMap, VecDeque};

use mx_codec::json::Object;
use mx_codec::{Command, Encode, Event, LIMITS, Response, names};

/// The meaning of a frame for the client.
#[derive(Clone, Debug, PartialEq)]
pub(super) enum Meaning {
    /// The id of the command, and whether it succeeded.
    Response(u64, bool),
    /// The id of the message.
    Delivery(String),
    Damage,
}

/// The broker's side of one connection.
#[derive(Default)]
pub(super) struct Peer {
    /// The tag for each consumed queue.
    pub(super) consumers: BTreeMap<String, String>,
    /// The tags of unsettled messages.
    unsettled: Vec<String>,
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
    pub(super) fn execute(&mut self, id: u64, command: &Command<'_>, mut succeeds: bool) {
        let member = |name| member(command.payload, name);
        let mut payload = "{}".to_owned();
        match &*command.command.to_cow() {
            names::CONSUME if succeeds => {
                let tag = self.consumers.entry(member("queueName")).or_insert(format!("c{id}"));
                payload = format!(r#"{{"consumerTag":"{tag}"}}"#);
            }
            names::CANCEL => {
                succeeds = self.consumers.values().any(|tag| *tag == member("consumerTag"));
                self.consumers.retain(|_, tag| *tag != member("consumerTag"));
            }
            names::ACK | names::NACK => {
                let place = self.unsettled.iter().position(|tag| *tag == member("deliveryTag"));
                assert!(place.is_some(), "the tag is not from this connection");
                self.unsettled.remove(place.unwrap());
            }
            _ => {}
        }
        let response = if succeeds {
            Response::success(command.request_id, Object::new(&payload).unwrap())
        } else {
            Response::failure(command.request_id, names::ERR_INTERNAL, "")
        };
        self.responses.push((frame(response), Meaning::Response(id, succeeds)));
    }

    pub(super) fn respond(&mut self, choice: usize, times: usize) {
        if !self.responses.is_empty() {
            let response = self.responses.remove(choice % self.responses.len());
            self.wire.extend(std::iter::repeat_n(response, times));
        }
    }

    pub(super) fn deliver(&mut self, queue: &str, id: usize) {
        let Some(tag) = self.consumers.get(queue) else { return };
        let payload = format!(
            r#"{{"consumerTag":"{tag}","queueName":"{queue}","messageId":"{id}","deliveryTag":"d{id}"}}"#
        );
        self.unsettled.push(format!("d{id}"));
        self.wire.push_back((delivery(&payload), Meaning::Delivery(id.to_string())));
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
