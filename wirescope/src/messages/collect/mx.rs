//! Reads what MessageX's frames say about messages and consumers.
//!
//! The names of MessageX queues and exchanges lose their outer white space, as in the broker.

use super::exchange::Kind;
use super::requests::{Half, Key, Outcome, Request};
use crate::Direction::{ClientToServer, ServerToClient};
use crate::messages::Ledger;
use crate::messages::state::clients::ENTRY;
use crate::messages::state::ids::{ClientId, QueueId};
use crate::messages::state::record::{
    Content, Delivery, Fate, Id, Message, Place, Route, Settlement, Via, bounded,
};
use crate::model::Protocol::Mx;
use crate::model::RequestId;
use crate::protocol::ReadFrame;
use crate::text::json::compact;
use crate::text::names::cut;
use crate::time::Time;
use bridge_codec::Timestamp;
use mx_codec::json::{Object, Raw};
use mx_codec::names;
use std::borrow::Cow;
use std::collections::HashMap;
use std::hash::{DefaultHasher, Hash, Hasher};
use std::sync::Arc;

impl Ledger {
    pub(crate) fn mx(&mut self, client: ClientId, frame: &ReadFrame<'_>) {
        let facts = frame.facts;
        let at = Place { client, offset: facts.offset, time: facts.origin.time };
        let name = facts.name().unwrap_or_default();
        let sender = if facts.kind == "COMMAND" { ClientToServer } else { ServerToClient };
        self.clients.all[client].sent(facts.origin.dir, sender);
        let payload = frame.decoded.and_then(|decoded| decoded.json_payload()).unwrap_or_default();
        let half = match (&*facts.kind, name) {
            ("EVENT", names::MESSAGE_DELIVERED) => return self.mx_delivery(at, payload),
            ("COMMAND", _) => Half::Asked(self.mx_command(at, name, payload).into_iter().collect()),
            ("RESPONSE", _) => {
                let [routed, window] = members(payload, ["routedQueues", "prefetchCount"]);
                let count = routed.or(window).and_then(|count| count.as_str().parse().ok());
                self.clients.all[client].refused_requests += u64::from(name != "success");
                Half::Answered(vec![Outcome { count, ..Outcome::new(name) }])
            }
            _ => return,
        };
        match (facts.request, half) {
            (Some(RequestId::Text(id)), half) => self.join(Key::Text(facts[id].into()), at, half),
            (_, half) => self.give_up(at, half),
        }
    }

    fn mx_command(&mut self, at: Place, name: &str, payload: Object<'_>) -> Option<Request> {
        let wanted =
            ["exchangeName", "routingKey", "message", "headers", "queueName", "deliveryTag", "clientName"];
        let [exchange, key, body, headers, queue, tag, process] = members(payload, wanted);
        match name {
            names::PUBLISH => {
                let exchange = Some(bounded(&trimmed(exchange).unwrap_or_default()).into());
                let content = self.mx_content(body, headers, exchange, key);
                let message = Message { producer: Some(at), content, ..Message::new(Mx, None, at.time) };
                return Some(Request::Publish(Box::new(message)));
            }
            names::ACK | names::NACK => {
                let outcome = if name == names::ACK { Fate::Confirmed } else { Fate::Rejected };
                let via = Via::Tag(hash(&text(tag)?));
                // Its queue is set when its delivery is found.
                return Some(Request::Settle(None, Settlement::new(at, QueueId::default(), via, outcome)));
            }
            names::CONSUME => return Some(Request::Consume(self.clients.queue(Mx, &trimmed(queue)?), 0)),
            names::CONNECT => {
                _ = self.clients.all[at.client].process.get_or_insert(cut(&text(process)?).into())
            }
            names::EXCHANGE_DECLARE => {
                let [name, kind] = members(payload, ["name", "type"]);
                self.count_declaration(payload);
                return Some(Request::Declare(cut(&trimmed(name)?).into(), Kind::from_name(&text(kind)?)));
            }
            names::EXCHANGE_DELETE => return Some(Request::DeleteExchange(cut(&trimmed(exchange)?).into())),
            names::QUEUE_DELETE => {
                return Some(Request::DeleteQueue(self.clients.queue(Mx, &trimmed(queue)?)));
            }
            names::BIND | names::UNBIND => {
                let binding =
                    (cut(&text(key).unwrap_or_default()).into(), self.clients.queue(Mx, &trimmed(queue)?));
                self.count_declaration(payload);
                return Some(Request::Bind(cut(&trimmed(exchange)?).into(), binding, name == names::BIND));
            }
            _ => {}
        }
        None
    }

    /// Counts the memory of an exchange or a binding. Some clients repeat them before each message, which takes no more memory.
    fn count_declaration(&mut self, payload: Object<'_>) {
        if self.declarations.insert(hash(&payload.raw().as_str())) {
            self.clients.cost += ENTRY;
        }
    }

    fn mx_delivery(&mut self, at: Place, payload: Object<'_>) {
        let wanted = ["queueName", "messageId", "deliveryTag", "body", "headers", "routingKey", "createdAt"];
        let [queue, id, tag, body, headers, key, created] = members(payload, wanted);
        let (Some(queue), Some(id), Some(tag)) = (trimmed(queue), text(id), text(tag)) else { return };
        let queue = self.clients.queue(Mx, &queue);
        let mut content = self.mx_content(body, headers, None, key);
        if let Some(route) = &mut content.route {
            let millis =
                text(created).and_then(|text| Timestamp::from_rfc3339(&text)).map(Timestamp::as_millis);
            route.created =
                millis.and_then(|millis| u64::try_from(millis).ok()?.checked_mul(1_000_000)).map(Time);
        }
        self.update((Mx, queue, Id::Text(id.into())), at.time, |message| {
            message.fill(content);
            message.deliver(Delivery::new(at, queue, Via::Tag(hash(&tag))));
        });
    }

    fn mx_content(
        &self,
        body: Option<Raw<'_>>,
        headers: Option<Raw<'_>>,
        exchange: Option<Arc<str>>,
        key: Option<Raw<'_>>,
    ) -> Content {
        let payload = text(body).or(body.map(|body| body.as_str().into()));
        let size = payload.as_ref().map(|payload| payload.len());
        if self.max_payload == 0 {
            return Content { size, ..Content::default() };
        }
        let headers =
            headers.map(|headers| headers.as_str()).filter(|text| text.starts_with('{') && *text != "{}");
        let route = Route { exchange, key: text(key).unwrap_or_default().into(), ..Route::default() };
        Content {
            size,
            payload: payload.unwrap_or_default().as_bytes().into(),
            properties: compact(headers.unwrap_or_default()).into(),
            route: Some(Box::new(route)),
        }
    }

    /// Gives each settlement to the message that was delivered with its tag.
    pub(crate) fn place_settlements(&mut self, messages: &mut [Message]) {
        if self.tagged.is_empty() {
            return;
        }
        let mut tags = HashMap::new();
        for (index, message) in messages.iter().enumerate() {
            tags.extend(message.deliveries.iter().map(|one| ((one.at.client, one.via), index)));
        }
        for settlement in std::mem::take(&mut self.tagged) {
            if let Some(index) = tags.get(&(settlement.at.client, settlement.via)) {
                let message = &mut messages[*index];
                message.settle(Settlement { queue: message.queue.unwrap_or_default(), ..settlement });
            } else {
                let until = &mut self.clients.all[settlement.at.client].unplaced_until;
                *until = settlement.at.time.max(*until);
            }
        }
    }
}

pub(crate) fn hash(value: &impl Hash) -> u64 {
    let mut hasher = DefaultHasher::new();
    value.hash(&mut hasher);
    hasher.finish()
}

/// Returns the members with these names, in one pass.
fn members<'a, const N: usize>(object: Object<'a>, names: [&str; N]) -> [Option<Raw<'a>>; N] {
    let mut found = [None; N];
    for member in object.members() {
        let name = member.name.to_cow();
        if let Some(at) = names.iter().position(|wanted| *wanted == name) {
            found[at] = Some(member.value);
        }
    }
    found
}

fn text(value: Option<Raw<'_>>) -> Option<Cow<'_, str>> {
    Some(value?.as_text()?.to_cow())
}

/// Returns the name of a queue or an exchange as the broker uses it. This repeats `mx_codec::payload::trim_name`, which
/// needs the feature `serde`.
fn trimmed(value: Option<Raw<'_>>) -> Option<String> {
    let is_space = |char: char| char == '\u{feff}' || (char.is_whitespace() && char != '\u{85}');
    Some(text(value)?.trim_matches(is_space).to_owned())
}
