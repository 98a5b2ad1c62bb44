//! Joins requests with their results where only the result tells which message is meant, or whether the request
//! took effect. Either may be read first.
//!
//! A Fila or MessageX settlement needs the broker's result. Without one, its outcome is `unknown`, or it settles nothing if the
//! broker had closed or reset the connection before it was sent. The leader of a Fila cluster
//! answers a successful `Ack` or `Nack` with `MessageNotFound`, so that is a refusal only if the handshake shows a single server.

use super::exchange::Kind;
use crate::messages::Ledger;
use crate::messages::judge::doubt::Doubt;
use crate::messages::state::clients::Clients;
use crate::messages::state::consumer::{Change, Window};
use crate::messages::state::ids::{ClientId, ConsumerId, QueueId};
use crate::messages::state::record::{Answer, Id, Message, Place, SUCCESS, Settlement};
use crate::model::Protocol;
use crate::text::names::cut;
use std::borrow::Cow;
use std::collections::hash_map::Entry;
use std::collections::{HashMap, VecDeque};

/// The approximate memory of a request or a result, without its contents.
const OVERHEAD: usize = 256;

/// The value that a request and its results have in common on their connection.
#[derive(Clone, PartialEq, Eq, Hash)]
pub(crate) enum Key {
    /// BlazingMQ: the queue and the correlation id.
    Correlation(QueueId, u64),
    Number(i64),
    Text(Box<str>),
}

/// What an item of a request asks for.
pub(crate) enum Request {
    Publish(Box<Message>),
    /// A settlement of a message or, in MessageX, of a delivery.
    Settle(Option<Id>, Settlement),
    /// A subscription to a queue, with Fila's credit.
    Consume(QueueId, u32),
    /// MessageX: an exchange and its type.
    Declare(Box<str>, Kind),
    /// MessageX: an exchange, a routing key with a queue, and whether they are bound or unbound.
    Bind(Box<str>, (Box<str>, QueueId), bool),
    /// MessageX: the deletion of an exchange with its bindings.
    DeleteExchange(Box<str>),
    /// MessageX: the deletion of a queue with its bindings.
    DeleteQueue(QueueId),
}

/// The result of an item.
#[derive(Clone)]
pub(crate) struct Outcome {
    pub(crate) status: Cow<'static, str>,
    pub(crate) id: Option<Id>,
    /// MessageX: the number of queues that got a copy, or the window of a subscription.
    pub(crate) count: Option<u64>,
    /// The reason why a success may be none.
    pub(crate) doubt: Option<Doubt>,
}

impl Outcome {
    pub(crate) fn new(status: &str) -> Self {
        let is_success = matches!(status, SUCCESS | "Ok" | "success");
        let status = if is_success { SUCCESS.into() } else { cut(status).to_owned().into() };
        Self { status, id: None, count: None, doubt: None }
    }
}

pub(crate) enum Half {
    Asked(Vec<Request>),
    /// A result for each item, or one for all.
    Answered(Vec<Outcome>),
}

impl Half {
    fn cost(&self) -> usize {
        let cost = |request: &Request| match request {
            Request::Publish(message) => message.cost(),
            Request::Settle(Some(id), _) => OVERHEAD + id.cost(),
            _ => OVERHEAD,
        };
        let result = |outcome: &Outcome| OVERHEAD + outcome.id.as_ref().map_or(0, Id::cost);
        match self {
            Self::Asked(requests) => OVERHEAD + requests.iter().map(cost).sum::<usize>(),
            Self::Answered(outcomes) => OVERHEAD + outcomes.iter().map(result).sum::<usize>(),
        }
    }
}

/// A half with its number and its frame.
type Waiting = (u64, Place, Half);

/// The requests and results whose counterpart was not read yet. Those of one key are all of the same kind.
#[derive(Default)]
pub(crate) struct Requests {
    waiting: HashMap<(ClientId, Key), VecDeque<Waiting>>,
    /// The number of halves so far. It keeps those of one frame in order.
    count: u64,
    pub(crate) cost: usize,
}

impl Ledger {
    /// Adds a request or its results.
    pub(crate) fn join(&mut self, key: Key, at: Place, half: Half) {
        let key_cost = if let Key::Text(text) = &key { text.len() } else { 0 };
        let is_request = matches!(half, Half::Asked(_));
        // A result that is older than a request belongs to an earlier use of the id, or the clocks differ.
        let may_be_stale = is_request && self.clients.all[at.client].lacks_requests();
        let mut entry = match self.requests.waiting.entry((at.client, key)) {
            Entry::Occupied(entry) => entry,
            Entry::Vacant(entry) => entry.insert_entry(VecDeque::with_capacity(1)),
        };
        let waiting = entry.get_mut();
        let mut other = None;
        while other.is_none()
            && waiting.front().is_some_and(|(_, _, first)| matches!(first, Half::Asked(_)) != is_request)
            && let Some((_, then, first)) = waiting.pop_front()
        {
            self.requests.cost -= first.cost() + key_cost;
            let is_stale = may_be_stale && then.time.is_some() && then.time < at.time;
            other = (!is_stale).then_some((then, first));
        }
        let Some(other) = other else {
            self.requests.cost += half.cost() + key_cost;
            self.requests.count += 1;
            return waiting.push_back((self.requests.count, at, half));
        };
        if waiting.is_empty() {
            entry.remove();
        }
        if let ((asked, Half::Asked(requests)), (answered, Half::Answered(outcomes)))
        | ((answered, Half::Answered(outcomes)), (asked, Half::Asked(requests))) = (other, (at, half))
        {
            let for_all = match &outcomes[..] {
                [only] if only.id.is_none() => Some(only.clone()),
                _ => None,
            };
            let mut outcomes = outcomes.into_iter();
            for request in requests {
                let outcome = outcomes.next().or_else(|| for_all.clone());
                self.carry_out(request, asked, outcome.map(|outcome| (outcome, answered)));
            }
        }
    }

    /// Stops waiting for all counterparts.
    pub(crate) fn give_up_requests(&mut self) {
        let mut all: Vec<_> = std::mem::take(&mut self.requests).waiting.into_values().flatten().collect();
        all.sort_by_key(|(number, ..)| *number);
        all.into_iter().for_each(|(_, at, half)| self.give_up(at, half));
    }

    pub(crate) fn give_up(&mut self, at: Place, half: Half) {
        if let Half::Asked(requests) = half {
            requests.into_iter().for_each(|request| self.carry_out(request, at, None));
        }
    }

    fn carry_out(&mut self, request: Request, at: Place, result: Option<(Outcome, Place)>) {
        let is_refused = result.as_ref().is_some_and(|(outcome, _)| outcome.status != SUCCESS);
        let count = result.as_ref().and_then(|(outcome, _)| outcome.count);
        let client = &self.clients.all[at.client];
        let doubt = match &result {
            Some((outcome, _)) => outcome.doubt,
            None if client.lacks_results() => Some(Doubt::Gap),
            // The server was gone, so it has not carried out the settlement.
            None if matches!(request, Request::Settle(..)) && client.was_closed_before(at.time) => return,
            None => Some(Doubt::EarlyEnd),
        };
        match request {
            Request::Publish(mut message) => {
                if let Some((Outcome { status, id, .. }, at)) = result {
                    // A MessageX broker answers with a success, but drops a message that matches no queue.
                    let status = if count == Some(0) && !is_refused { "UNROUTED".into() } else { status };
                    message.id = id;
                    message.answer = Some(Answer { status, at });
                    message.routed_queues = count.unwrap_or(0).try_into().unwrap_or(u16::MAX);
                }
                if let Some(route) = &mut message.content.route {
                    route.copies =
                        if is_refused { Some(0) } else { count.and_then(|count| count.try_into().ok()) };
                    route.queues = self.exchanges.queues(route, message.time);
                }
                self.publish(*message);
            }
            _ if is_refused => {}
            Request::Declare(exchange, kind) => self.exchanges.declare(exchange, kind),
            Request::Bind(exchange, binding, is_bound) => {
                self.exchanges.bind(exchange, binding, is_bound, at.time);
            }
            Request::DeleteExchange(exchange) => self.exchanges.delete(&exchange, at.time),
            Request::DeleteQueue(queue) => self.exchanges.delete_queue(queue, at.time),
            Request::Settle(None, settlement) => self.tagged.push(Settlement { doubt, ..settlement }),
            Request::Settle(Some(id), settlement) => {
                self.update((Protocol::Fila, settlement.queue, id), at.time, |message| {
                    message.settle(Settlement { doubt, ..settlement })
                });
            }
            Request::Consume(queue, credit) => {
                let consumer = self.clients.consumer(at.client, queue, Some(""));
                self.clients.consumers[consumer].is_granted = true;
                let messages = count.or((credit > 0).then_some(credit.into()));
                let window = messages.map(|messages| Window { messages, bytes: None });
                self.change(consumer, at, Change::Window(window));
                if credit > 0 {
                    self.change(consumer, at, Change::Credit(credit));
                }
            }
        }
    }

    pub(crate) fn change(&mut self, consumer: ConsumerId, at: Place, change: Change) {
        if self.measures_consumers {
            self.records.cost += size_of::<(Place, Change)>();
            self.clients.consumers[consumer].change(at.time, change);
        }
    }

    /// Adds what a producer sent or was answered. A client counts more than a broker that forwards the message, and
    /// one success more than the refusals of other attempts.
    pub(crate) fn publish(&mut self, new: Message) {
        let (Some(id), Some(queue)) = (new.id.clone(), new.queue) else { return self.records.push(new) };
        let Clients { all, queues, .. } = &mut self.clients;
        let mut puts = None;
        let is_direct = |at: &Place| !all[at.client].is_broker;
        let rank = |answer: &Answer| (is_direct(&answer.at), answer.status == SUCCESS);
        self.records.change((new.protocol, queue, id), new.time, queues, |message| {
            puts = message.producer.zip(new.producer);
            if new.producer.as_ref().map(is_direct) > message.producer.as_ref().map(is_direct) {
                message.producer = new.producer;
            }
            if new.answer.as_ref().map(rank) > message.answer.as_ref().map(rank) {
                message.answer = new.answer;
            }
            // The producer's contents count, even if a delivery was read first.
            if new.content.size.is_some() {
                message.content = new.content;
            }
        });
        let Some((earlier, later)) = puts else { return };
        match (all[earlier.client].is_broker, all[later.client].is_broker) {
            (false, false) => all[later.client].published += 1,
            (false, true) => all[later.client].relays = true,
            (true, _) => {}
        }
    }
}
