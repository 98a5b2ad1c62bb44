//! Reads what MessageX's frames say about messages and consumers.
//!
//! A producer never learns the id of its message, so only the contents connect a PUBLISH with its deliveries.

use super::Ledger;
use super::clients::ENTRY;
use super::record::{Content, Delivery, Fate, Id, Message, Place, Route, Settlement, Via};
use super::requests::{Half, Key, Outcome, Request};
use crate::Direction::{ClientToServer, ServerToClient};
use crate::model::Protocol::Mx;
use crate::model::RequestId;
use crate::protocol::ReadFrame;
use crate::text::names::cut;
use crate::time::Time;
use mx_codec::json::{Object, Raw};
use mx_codec::names;
use serde_json::Value;
use std::borrow::Cow;
use std::collections::HashMap;
use std::hash::{DefaultHasher, Hash, Hasher};

/// The maximum number of bindings of an exchange that are kept.
const BINDINGS: usize = 64;

/// The nanoseconds by which the clocks of a producer's and a consumer's capture may differ.
const SKEW: u64 = 1_000_000_000;

/// The routing keys and queues of each exchange.
pub(super) type Bindings = HashMap<Box<str>, Vec<(Box<str>, usize)>>;

impl Ledger {
    pub(super) fn mx(&mut self, client: usize, frame: &ReadFrame<'_>) {
        let facts = frame.facts;
        let at = Place { client, offset: facts.offset, time: facts.origin.time };
        let name = facts.name().unwrap_or_default();
        let sender = if facts.kind == "COMMAND" { ClientToServer } else { ServerToClient };
        self.clients.all[client].sides[sender as usize].is_seen = true;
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
                let exchange = Some(text(exchange).unwrap_or_default().into());
                let content = self.mx_content(body, headers, exchange, key);
                let message = Message { producer: Some(at), content, ..Message::new(Mx, None, at.time) };
                return Some(Request::Publish(Box::new(message)));
            }
            names::ACK | names::NACK => {
                let outcome = if name == names::ACK { Fate::Confirmed } else { Fate::Rejected };
                let via = Via::Tag(hash(&text(tag)?));
                return Some(Request::Settle(None, Settlement { at, queue: 0, via, outcome }));
            }
            names::CONSUME => return Some(Request::Consume(self.clients.queue(Mx, &text(queue)?), 0)),
            names::CONNECT => {
                _ = self.clients.all[at.client].process.get_or_insert(cut(&text(process)?).into())
            }
            names::BIND | names::UNBIND => {
                let binding =
                    (cut(&text(key).unwrap_or_default()).into(), self.clients.queue(Mx, &text(queue)?));
                let bound = self.bindings.entry(cut(&text(exchange)?).into()).or_default();
                self.clients.cost += ENTRY;
                bound.retain(|known| *known != binding);
                bound.extend((name == names::BIND && bound.len() < BINDINGS).then_some(binding));
            }
            _ => {}
        }
        None
    }

    fn mx_delivery(&mut self, at: Place, payload: Object<'_>) {
        let wanted = ["queueName", "messageId", "deliveryTag", "body", "headers", "routingKey"];
        let [queue, id, tag, body, headers, key] = members(payload, wanted);
        let (Some(queue), Some(id), Some(tag)) = (text(queue), text(id), text(tag)) else { return };
        let queue = self.clients.queue(Mx, &queue);
        let content = self.mx_content(body, headers, None, key);
        self.update((Mx, queue, Id::Text(id.into())), at.time, |message| {
            message.fill(content);
            message.deliver(Delivery::new(at, queue, Via::Tag(hash(&tag))));
        });
    }

    fn mx_content(
        &self,
        body: Option<Raw<'_>>,
        headers: Option<Raw<'_>>,
        exchange: Option<Box<str>>,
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
            properties: super::payload::compact(headers.unwrap_or_default()).into(),
            route: Some(Box::new(route)),
        }
    }

    /// Gives each settlement to the message that was delivered with its tag.
    pub(super) fn place_settlements(&mut self, messages: &mut [Message]) {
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
                message.settle(Settlement { queue: message.queue.unwrap_or(0), ..settlement });
            } else {
                let until = &mut self.clients.all[settlement.at.client].unplaced_until;
                *until = settlement.at.time.max(*until);
            }
        }
    }

    /// Returns the queues whose copy of a published message was not seen, if the bindings show them.
    pub(super) fn other_queues(&self, message: &Message) -> Option<Vec<usize>> {
        let route = message.content.route.as_ref()?;
        if message.queue.is_some() {
            return None;
        }
        let bound = self.bindings.get(route.exchange.as_ref()?)?;
        // The type of the exchange may be unknown, so the broker's count decides which reading is right.
        [true, false].into_iter().find_map(|by_key| {
            let mut queues = Vec::new();
            for (key, queue) in bound {
                queues.extend(((!by_key || *key == route.key) && !queues.contains(queue)).then_some(*queue));
            }
            let is_right = Some(queues.len()) == route.copies;
            queues.retain(|queue| !route.seen.contains(queue));
            (is_right && !queues.is_empty()).then_some(queues)
        })
    }
}

/// Gives each delivered message the oldest PUBLISH with the same contents that has no copy in its queue yet.
/// Removes those whose copies were all seen.
pub(super) fn connect(messages: &mut Vec<Message>) {
    let is_publish = |message: &Message| message.protocol == Mx && message.id.is_none();
    let lacks_publish = |message: &Message| message.protocol == Mx && message.producer.is_none();
    // The broker writes the JSON anew, so it may differ in spaces, escapes and order. Comparing that is slow,
    // so it is left to a second round, which also allows for different clocks.
    for is_exact in [true, false] {
        let is_open = |message: &Message| is_publish(message) && has_copies(message);
        if !messages.iter().any(lacks_publish) || !messages.iter().any(is_open) {
            break;
        }
        let mut published = HashMap::<u64, Vec<usize>>::new();
        for (index, message) in messages.iter().enumerate().filter(|(_, message)| is_open(message)) {
            published.entry(fingerprint(&message.content, is_exact)).or_default().push(index);
        }
        let mut cursors = HashMap::<(u64, usize), usize>::new();
        for index in 0..messages.len() {
            let (true, Some(queue)) = (lacks_publish(&messages[index]), messages[index].queue) else {
                continue;
            };
            let print = fingerprint(&messages[index].content, is_exact);
            let Some(candidates) = published.get(&print) else { continue };
            let cursor = cursors.entry((print, queue)).or_default();
            let is_free = |message: &Message| {
                has_copies(message)
                    && message.content.route.as_ref().is_some_and(|route| !route.seen.contains(&queue))
            };
            *cursor += candidates[*cursor..].iter().take_while(|at| !is_free(&messages[**at])).count();
            let Some(&source) = candidates.get(*cursor) else { continue };
            let skew = if is_exact { 0 } else { SKEW };
            if messages[source].time > messages[index].time.map(|time| Time(time.0.saturating_add(skew))) {
                continue;
            }
            if let Ok([publish, copy]) = messages.get_disjoint_mut([source, index]) {
                adopt(publish, copy, queue);
            }
        }
    }
    messages.retain(|message| {
        let is_left = |route: &Route| route.seen.is_empty() || route.copies > Some(route.seen.len());
        !is_publish(message) || message.content.route.as_deref().is_none_or(is_left)
    });
}

/// Records that a delivered message is the copy of a published one in this queue.
fn adopt(publish: &mut Message, copy: &mut Message, queue: usize) {
    copy.time = publish.time;
    copy.producer = publish.producer;
    copy.answer.clone_from(&publish.answer);
    copy.content.route.clone_from(&publish.content.route);
    publish.content.route.iter_mut().for_each(|route| route.seen.push(queue));
}

/// Returns true if a published message may have a copy that was not seen yet.
fn has_copies(message: &Message) -> bool {
    message
        .content
        .route
        .as_ref()
        .is_some_and(|route| route.copies.is_none_or(|copies| copies > route.seen.len()))
}

fn fingerprint(content: &Content, is_exact: bool) -> u64 {
    let key = content.route.as_ref().map(|route| &route.key);
    let parts = [&*content.payload, content.properties.as_bytes()];
    if is_exact {
        return hash(&(key, parts));
    }
    hash(&(
        key,
        parts.map(|part| serde_json::from_slice(part).map_or_else(|_| hash(&part), |json| meaning(&json))),
    ))
}

/// Hashes a value as JavaScript reads it.
fn meaning(json: &Value) -> u64 {
    match json {
        Value::Object(members) => {
            members.iter().map(|(name, value)| hash(&(name, meaning(value)))).fold(1, u64::wrapping_add)
        }
        Value::Array(items) => items.iter().fold(2, |all, item| hash(&(all, meaning(item)))),
        // Adding zero removes the sign of zero.
        Value::Number(number) => hash(&number.as_f64().map(|number| (number + 0.0).to_bits())),
        other => hash(&(other.as_str(), other.as_bool())),
    }
}

fn hash(value: &impl Hash) -> u64 {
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
