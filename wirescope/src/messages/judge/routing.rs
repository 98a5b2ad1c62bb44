//! Follows a MessageX message from its exchange to queues.
//!
//! A MessageX producer never learns the id of its message. So a delivery belongs to the oldest PUBLISH with the same
//! routing key, body and headers that can have reached its queue. Each queue's copy is a row. They are not connected if
//! `createdAt` is older than the PUBLISH, if equal messages went to several exchanges with unknown bindings, or if the
//! consumer's clock is more than a second slow.

use crate::messages::collect::mx::hash;
use crate::messages::state::ids::QueueId;
use crate::messages::state::record::{Content, Message, NEAR, Route};
use crate::model::Protocol::Mx;
use crate::time::Time;
use serde_json::Value;
use std::collections::HashMap;

/// The nanoseconds by which the clocks of a producer's and a consumer's capture may differ.
const SKEW: u64 = 1_000_000_000;

/// The nanoseconds by which `createdAt` may be too early, because it has only milliseconds.
const ROUNDING: u64 = 2_000_000;

/// Returns the queues whose copy of a published message was not seen, if the bindings show them.
pub(crate) fn other_queues(message: &Message) -> Option<Vec<QueueId>> {
    let route = message.content.route.as_ref().filter(|_| message.queue.is_none())?;
    let queues: Vec<_> = route.queues.iter().copied().filter(|queue| !route.seen.contains(queue)).collect();
    (!queues.is_empty()).then_some(queues)
}

/// The positions of the PUBLISHes with the same contents, and of the delivered messages with these contents by queue.
#[derive(Default)]
struct Equals {
    published: Vec<usize>,
    delivered: Vec<(QueueId, usize)>,
}

/// Gives each delivered message its PUBLISH. Removes those whose copies were all seen.
pub(crate) fn connect(messages: &mut Vec<Message>) {
    let is_publish = |message: &Message| message.protocol == Mx && message.id.is_none();
    let is_open = |message: &Message| is_publish(message) && route(message).is_some_and(Route::has_copies);
    let lacks_publish = |message: &Message| message.protocol == Mx && message.producer.is_none();
    // The broker writes the JSON anew, so it may differ in spaces, escapes and order. Comparing that is slow,
    // so it is left to a second round, which also allows for different clocks.
    for is_exact in [true, false] {
        if !messages.iter().any(lacks_publish) || !messages.iter().any(is_open) {
            break;
        }
        let mut groups = HashMap::<u64, Equals>::new();
        for (index, message) in
            messages.iter().enumerate().filter(|(_, one)| is_open(one) || lacks_publish(one))
        {
            let group = groups.entry(fingerprint(&message.content, is_exact)).or_default();
            match message.queue {
                Some(queue) => group.delivered.push((queue, index)),
                None => group.published.push(index),
            }
        }
        // Unique contents show by how much the broker's clock is behind that of the capture.
        let lag = |group: &Equals| match (&group.published[..], &group.delivered[..]) {
            ([publish], [(_, copy)]) => {
                Some(messages[*publish].time?.since(route(&messages[*copy])?.created?))
            }
            _ => None,
        };
        let lag = groups.values().filter_map(lag).max().unwrap_or(0).saturating_add(ROUNDING);
        for mut group in groups.into_values() {
            group.delivered.sort_unstable();
            // The limit keeps the time linear. The PUBLISHes of further queues remain in doubt.
            let mut queues = group.delivered.chunk_by(|one, other| one.0 == other.0);
            for copies in queues.by_ref().take(NEAR) {
                connect_queue(messages, &group.published, copies, lag, if is_exact { 0 } else { SKEW });
            }
            if queues.next().is_some() {
                group.published.iter().for_each(|at| messages[*at].may_be_delivered = true);
            }
        }
    }
    messages.retain(|message| {
        let is_left = |route: &Route| route.seen.is_empty() || route.copies > Some(route.seen.len());
        !is_publish(message) || route(message).is_none_or(is_left)
    });
}

/// Gives the equal messages of one queue the oldest equal PUBLISHes that can have reached it.
fn connect_queue(
    messages: &mut [Message],
    published: &[usize],
    copies: &[(QueueId, usize)],
    lag: u64,
    skew: u64,
) {
    let queue = copies[0].0;
    let may_reach = |at: &usize| route(&messages[*at]).is_some_and(|route| route.may_reach(queue));
    let sources: Vec<_> = published.iter().copied().filter(may_reach).collect();
    let routes = || sources.iter().filter_map(|at| route(&messages[*at]));
    let exchange = routes().next().map(|route| &route.exchange);
    let is_ambiguous = routes().any(|route| route.queues.is_empty())
        && routes().any(|route| Some(&route.exchange) != exchange);
    let mut rest = &sources[..];
    let mut has_doubt = false;
    for (_, index) in copies {
        let Some(Ok([publish, copy])) = rest.first().map(|at| messages.get_disjoint_mut([*at, *index]))
        else {
            break;
        };
        let is_sent_after = |time: Option<Time>, slack: u64| {
            publish.time.zip(time).is_some_and(|(sent, time)| sent.since(time) > slack)
        };
        if is_sent_after(copy.time, skew) {
            // The clocks may differ by more.
            has_doubt |= skew > 0;
            continue;
        }
        if is_ambiguous || is_sent_after(route(copy).and_then(|route| route.created), lag) {
            has_doubt = true;
            continue;
        }
        copy.time = publish.time;
        copy.producer = publish.producer;
        copy.answer.clone_from(&publish.answer);
        if let (Some(own), Some(route)) = (&mut copy.content.route, &mut publish.content.route) {
            // The whole route lists all queues, so a clone for each of them would take quadratic memory.
            own.exchange.clone_from(&route.exchange);
            own.seen.extend(route.seen.first());
            route.seen.push(queue);
        }
        rest = &rest[1..];
    }
    rest.iter().for_each(|at| messages[*at].may_be_delivered |= has_doubt);
}

fn route(message: &Message) -> Option<&Route> {
    message.content.route.as_deref()
}

impl Route {
    /// Returns true if a published message may have a copy that was not seen yet.
    fn has_copies(&self) -> bool {
        self.copies.is_none_or(|copies| copies > self.seen.len())
    }

    fn may_reach(&self, queue: QueueId) -> bool {
        self.has_copies()
            && !self.seen.contains(&queue)
            && (self.queues.is_empty() || self.queues.contains(&queue))
    }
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
