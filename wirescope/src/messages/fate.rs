//! Assigns settlements to deliveries, and decides the fate of each message.

use super::record::{Delivery, Fate, Message, Settlement, Via};
use super::{Ledger, mx};
use crate::Direction::{ClientToServer, ServerToClient};
use crate::time::Time;
use std::collections::HashMap;

/// The maximum number of deliveries or applications that are searched for one of them, which keeps the time linear.
const NEAR: usize = 256;

/// The consumers whose deliveries the input may lack.
#[derive(Default)]
struct Blind {
    by_queue: HashMap<usize, Vec<Unseen>>,
    /// The time until which a delivery of any queue may be missing, as the start of its connection is.
    anywhere: Option<Time>,
}

struct Unseen {
    app: Box<str>,
    /// The times until which a delivery may be missing, and its settlement too.
    delivery: Option<Time>,
    both: Option<Time>,
}

/// An application: its name, or its position in a PUSH if the name is unknown.
#[derive(Clone, Copy, PartialEq)]
enum App<'a> {
    Named(&'a str),
    Unnamed(u32),
}

/// What one application did with a message.
struct Verdict<'a> {
    app: App<'a>,
    /// Its last settlement, with the time.
    settled: Option<(Option<Time>, Fate)>,
    /// The outcome of its deliveries that it did not settle, of which an unknown one counts most.
    open: Option<Fate>,
    last_delivery: Option<Time>,
}

impl Ledger {
    /// Removes all messages, and returns them with their fates so far, in the order of their times.
    pub(super) fn judged(&mut self) -> Vec<Message> {
        let mut messages = self.records.take();
        sort(&mut messages);
        mx::connect(&mut messages);
        self.place_settlements(&mut messages);
        messages.retain_mut(|message| {
            self.assign(message);
            // Other brokers get only copies.
            message.producer.is_some() || message.answer.is_some() || !message.deliveries.is_empty()
        });
        let blind = self.blind();
        messages.iter_mut().for_each(|message| message.fate = self.fate(message, &blind));
        sort(&mut messages);
        messages
    }

    /// Counts a message for its clients, and hands it out. `is_early` means that later frames may concern it.
    pub(super) fn complete(&mut self, mut message: Message, is_early: bool) {
        if is_early && !message.fate.is_final() {
            message.fate = Fate::Unknown;
            let open = message.deliveries.iter_mut().filter(|one| one.outcome == Fate::Unconfirmed);
            open.for_each(|one| one.outcome = Fate::Unknown);
        }
        if let Some(at) = message.producer.or(message.answer.as_ref().map(|answer| answer.at)) {
            self.clients.all[at.client].published += 1;
            self.clients.all[at.client].refused += u64::from(message.fate == Fate::Refused);
        }
        for (index, delivery) in message.deliveries.iter().enumerate() {
            let mut later =
                message.deliveries[index + 1..].iter().take(if delivery.is_settled() { 0 } else { NEAR });
            let next = later.find(|later| self.app(later) == self.app(delivery)).map(|later| later.at.time);
            if self.measures_consumers {
                self.clients.consumers[delivery.consumer].count(
                    delivery,
                    message.content.size.unwrap_or(0),
                    next,
                );
            }
        }
        match if message.queue.is_none() { self.other_queues(&message) } else { None } {
            Some(queues) => {
                self.done.extend(
                    queues.into_iter().map(|queue| Message { queue: Some(queue), ..message.clone() }),
                );
            }
            None => self.done.push(message),
        }
    }

    /// Finds the consumer of each delivery, and the delivery of each settlement.
    fn assign(&mut self, message: &mut Message) {
        let clients = &mut self.clients;
        let Message { deliveries, settlements, .. } = message;
        deliveries.retain(|one| !clients.all[one.at.client].is_broker);
        for one in deliveries.iter_mut() {
            one.consumer = clients.find(one.at.client, one.queue, one.via, one.position.is_none());
        }
        deliveries.sort_by_key(|one| (Some(one.at.client), one.at.time));
        let mut unseen = Vec::new();
        // For each client, the deliveries before this position are settled.
        let mut first_open = 0;
        for Settlement { at, queue, via, outcome } in std::mem::take(settlements) {
            if clients.all[at.client].is_broker {
                continue;
            }
            let start = deliveries.partition_point(|one| one.at.client < at.client);
            let end = deliveries.partition_point(|one| one.at.client <= at.client);
            let before = start + deliveries[start..end].partition_point(|one| one.at.time <= at.time);
            first_open = if (start..end).contains(&first_open) { first_open } else { start };
            first_open +=
                deliveries[first_open..end].iter().take(NEAR).take_while(|one| one.is_settled()).count();
            // With times, it is the latest delivery that is settled. Without, they are settled in order.
            let latest = (start..before).rev().take(if at.time.is_some() { NEAR } else { 0 });
            let own = latest.chain((first_open..end).take(NEAR));
            let consumer = if start < end { Some(clients.find(at.client, queue, via, true)) } else { None };
            let is_unnamed = |consumer: usize| clients.consumers[consumer].app.is_none();
            let is_open = |index: &usize| !deliveries[*index].is_settled();
            let is_own = |index: &usize| Some(deliveries[*index].consumer) == consumer;
            let may_be_own =
                |index: &usize| consumer.is_some_and(is_unnamed) || is_unnamed(deliveries[*index].consumer);
            // In Fila, any connection can settle a message.
            let others = (0..deliveries.len()).rev().take(if via == Via::Queue { NEAR } else { 0 });
            let found = own.clone().filter(is_open).find(is_own);
            let found = found.or_else(|| own.clone().filter(is_open).find(may_be_own));
            let found = found.or_else(|| others.clone().find(is_open));
            let repeated = (start..end).rev().take(NEAR).find(is_own);
            match (found, repeated) {
                (None, Some(index)) if deliveries[index].outcome == outcome => {}
                (Some(index), _) | (None, Some(index)) => {
                    deliveries[index].outcome = outcome;
                    deliveries[index].settled = at.time;
                }
                (None, None) => {
                    let consumer = clients.find(at.client, queue, via, true);
                    let settled = at.time;
                    unseen.push(Delivery {
                        is_seen: false,
                        consumer,
                        outcome,
                        settled,
                        ..Delivery::new(at, queue, via)
                    });
                }
            }
        }
        deliveries.append(&mut unseen);
        deliveries.sort_by_key(|one| one.at.time);
        for one in deliveries {
            let may_be_settled =
                clients.all[one.at.client].lacks_until(ClientToServer) >= one.at.time.or(Some(Time(0)));
            let of_message = message.queue.and_then(|queue| clients.queues[queue].is_broadcast);
            one.outcome = match of_message.or(clients.queues[one.queue].is_broadcast) {
                Some(true) => Fate::Delivered,
                _ if one.is_settled() => one.outcome,
                Some(false) if !may_be_settled => Fate::Unconfirmed,
                _ => Fate::Unknown,
            };
        }
    }

    fn blind(&self) -> Blind {
        let mut blind = Blind::default();
        for consumer in &self.clients.consumers {
            let client = &self.clients.all[consumer.client];
            // A connection delivers nothing after its end.
            let end = client.ending.and_then(|ending| ending.time).unwrap_or(Time(u64::MAX));
            let Some(until) = client.lacks_until(ServerToClient) else { continue };
            let delivery = Some(until.min(end));
            let both = delivery.min(client.lacks_until(ClientToServer));
            if self.clients.queues[consumer.queue].name.is_none() {
                blind.anywhere = blind.anywhere.max(delivery);
            }
            let app = consumer.app.clone().unwrap_or_default();
            let all = blind.by_queue.entry(consumer.queue).or_default();
            match all.iter().position(|known| known.app == app).or((all.len() >= NEAR).then_some(0)) {
                Some(at) => {
                    (all[at].delivery, all[at].both) =
                        (all[at].delivery.max(delivery), all[at].both.max(both))
                }
                None => all.push(Unseen { app, delivery, both }),
            }
        }
        blind
    }

    fn app(&self, delivery: &Delivery) -> App<'_> {
        match (&self.clients.consumers[delivery.consumer].app, delivery.position) {
            (Some(name), _) => App::Named(name),
            (None, Some(position)) => App::Unnamed(position),
            (None, None) => App::Named(""),
        }
    }

    fn verdicts(&self, message: &Message) -> Vec<Verdict<'_>> {
        let mut all: Vec<Verdict<'_>> = Vec::new();
        for one in &message.deliveries {
            let app = self.app(one);
            let known = all.iter().rev().take(NEAR).position(|verdict| verdict.app == app);
            if known.is_none() {
                all.push(Verdict { app, settled: None, open: None, last_delivery: None });
            }
            let at = all.len() - 1 - known.unwrap_or(0);
            let verdict = &mut all[at];
            verdict.last_delivery = one.at.time;
            if !one.is_settled() {
                verdict.open =
                    if verdict.open == Some(Fate::Unknown) { verdict.open } else { Some(one.outcome) };
            } else if verdict.settled.is_none_or(|(time, _)| time <= one.settled) {
                verdict.settled = Some((one.settled, one.outcome));
            }
        }
        all
    }

    fn fate(&self, message: &Message, blind: &Blind) -> Fate {
        let unseen =
            message.queue.and_then(|queue| blind.by_queue.get(&queue)).map_or(&[][..], Vec::as_slice);
        let is_after = |until: Option<Time>, time: Option<Time>| until.is_some() && until >= time;
        if message.deliveries.is_empty() {
            // If the name of its queue is unknown, any consumer may have got it.
            let is_named = message.queue.is_some_and(|queue| self.clients.queues[queue].name.is_some());
            let elsewhere = blind.by_queue.values().flatten().take(if is_named { 0 } else { NEAR });
            let until =
                unseen.iter().chain(elsewhere).map(|one| one.delivery).fold(blind.anywhere, Option::max);
            return match message.answer {
                Some(_) if !message.is_accepted() => Fate::Refused,
                Some(_) if !is_after(until, message.time) => Fate::Accepted,
                _ => Fate::Unknown,
            };
        }
        let verdicts = self.verdicts(message);
        let is_guessed = |one: &Delivery| self.clients.consumers[one.consumer].app.is_none();
        // A consumer whose application is unknown may have settled it for a named one, or the other way round.
        let is_mixed = message.deliveries.iter().any(is_guessed)
            && verdicts.iter().any(|one| one.settled.is_some())
            && verdicts.iter().any(|one| matches!(one.app, App::Named(name) if !name.is_empty()));
        let of_app = |verdict: &Verdict<'_>| {
            let own = unseen.iter().find(|one| App::Named(&one.app) == verdict.app);
            let lacks = |until: Option<Time>| is_after(until, verdict.last_delivery);
            match (verdict.settled, verdict.open) {
                (Some((_, Fate::Confirmed)), _) => Fate::Confirmed,
                (_, Some(open @ (Fate::Unknown | Fate::Delivered))) => open,
                _ if own.is_some_and(|own| lacks(own.both)) => Fate::Unknown,
                (Some((_, settled)), _) => settled,
                (None, _) if is_mixed => Fate::Unknown,
                (None, _) => Fate::Unconfirmed,
            }
        };
        let may_have_got = |one: &Unseen| {
            let is_seen = verdicts.iter().take(NEAR).any(|verdict| verdict.app == App::Named(&one.app));
            !one.app.is_empty() && !is_seen && is_after(one.delivery, message.time)
        };
        let fates =
            verdicts.iter().map(of_app).chain(unseen.iter().any(may_have_got).then_some(Fate::Unknown));
        let worst = [Fate::Unconfirmed, Fate::Unknown, Fate::Rejected, Fate::Confirmed, Fate::Delivered];
        fates.min_by_key(|fate| worst.iter().position(|known| known == fate)).unwrap_or(Fate::Unknown)
    }
}

fn sort(messages: &mut [Message]) {
    // Records are large, and usually in order.
    if !messages.is_sorted_by_key(|message| message.time) {
        messages.sort_by_cached_key(|message| message.time);
    }
}
