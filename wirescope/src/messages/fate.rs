//! Decides the fate of each message.

use super::blind::{Blind, Unseen};
use super::record::{Delivery, Fate, Message, NEAR, Via};
use super::{Ledger, mx};
use crate::time::Time;

/// An application, or what tells it from others if its name is unknown.
#[derive(Clone, Copy, PartialEq)]
enum App<'a> {
    Named(&'a str),
    /// The position in a PUSH to several applications.
    Position(u32),
    /// A subscription of a connection. Others may belong to the same application.
    Subscription(usize, Via),
}

/// What one application did with a message.
struct Verdict<'a> {
    app: App<'a>,
    /// Its last settlement, with the time.
    settled: Option<(Option<Time>, Fate)>,
    /// The outcome of its unsettled deliveries. It is unknown if any of them is.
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
        let elsewhere = self.clients.lacks_elsewhere();
        messages.retain_mut(|message| {
            self.clients.settle(message, elsewhere);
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
        let is_copy = message.content.route.as_ref().is_some_and(|route| !route.seen.is_empty());
        if !is_copy && let Some(at) = message.producer.or(message.answer.as_ref().map(|answer| answer.at)) {
            self.clients.all[at.client].published += 1;
            self.clients.all[at.client].refused += u64::from(message.fate == Fate::Refused);
        }
        if self.measures_consumers {
            self.measure(&mut message);
        }
        match self.other_queues(&message) {
            Some(queues) => {
                let copy = |queue| Message { queue: Some(queue), ..message.clone() };
                self.done.extend(queues.into_iter().map(copy));
            }
            None => self.done.push(message),
        }
    }

    /// Counts the deliveries of a message for their consumers.
    fn measure(&mut self, message: &mut Message) {
        let is_fan_out = message.is_fan_out;
        let named = message.queue.filter(|queue| self.clients.queues[*queue].name.is_some());
        let mut rest = &mut message.deliveries[..];
        while let Some((delivery, later)) = rest.split_first_mut() {
            let mut is_released = delivery.is_settled();
            let app = self.app(delivery, is_fan_out);
            if !is_released
                && let Some(next) = later.iter().take(NEAR).find(|one| self.app(one, is_fan_out) == app)
            {
                delivery.until = next.at.time;
                is_released = true;
            }
            let consumer = &mut self.clients.consumers[delivery.consumer];
            consumer.named_queue = consumer.named_queue.or(named);
            consumer.count(delivery, message.content.size.unwrap_or(0), is_released);
            rest = later;
        }
    }

    fn app(&self, delivery: &Delivery, is_fan_out: bool) -> App<'_> {
        match (&self.clients.consumers[delivery.consumer].app, delivery.position) {
            (Some(name), _) => App::Named(name),
            (None, Some(position)) => App::Position(position),
            (None, None) if is_fan_out => App::Subscription(delivery.at.client, delivery.via),
            (None, None) => App::Named(""),
        }
    }

    fn verdicts(&self, message: &Message) -> Vec<Verdict<'_>> {
        let mut all: Vec<Verdict<'_>> = Vec::new();
        for one in &message.deliveries {
            let app = self.app(one, message.is_fan_out);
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
            } else if verdict.settled.is_none_or(|(time, _)| time <= one.until) {
                verdict.settled = Some((one.until, one.outcome));
            }
        }
        all
    }

    fn fate(&self, message: &Message, blind: &Blind) -> Fate {
        // The consumer's connection may know the queue only by its number.
        let alias = message.deliveries.first().map(|one| one.queue);
        let apps = || blind.apps(message.queue).iter().chain(blind.apps(alias));
        // If the name of its queue is unknown, any consumer may have got it.
        let strangers = if self.queue_name(message.queue).is_some() { &blind.unplaced } else { &blind.all };
        let strangers = strangers.get(&message.protocol).copied().unwrap_or_default();
        let is_after = |until: Option<Time>, time: Option<Time>| until.is_some() && until >= time;
        // A delivery can precede the answer to the producer.
        let published = message.producer.and_then(|at| at.time);
        if message.deliveries.is_empty() {
            let until = apps().map(|(_, unseen)| unseen.delivery).fold(strangers.delivery, Option::max);
            return match message.answer {
                Some(_) if !message.is_accepted() => Fate::Refused,
                Some(_) if !is_after(until, published) => Fate::Accepted,
                _ => Fate::Unknown,
            };
        }
        let verdicts = self.verdicts(message);
        let is_guessed = |one: &Delivery| self.clients.consumers[one.consumer].app.is_none();
        // A consumer whose application is unknown may have settled it for another one, or the other way round.
        let is_mixed = message.deliveries.iter().any(is_guessed)
            && verdicts.iter().any(|one| one.settled.is_some())
            && verdicts.iter().any(|one| !matches!(one.app, App::Named("") | App::Position(_)));
        let of_app = |verdict: &Verdict<'_>| {
            let own = apps().find(|(app, _)| App::Named(app) == verdict.app);
            let until = own.and_then(|(_, unseen)| unseen.both).max(strangers.both);
            match (verdict.settled, verdict.open) {
                (Some((_, Fate::Confirmed)), _) => Fate::Confirmed,
                (_, Some(open @ (Fate::Unknown | Fate::Delivered))) => open,
                _ if is_after(until, verdict.last_delivery) => Fate::Unknown,
                (Some((_, settled)), _) => settled,
                (None, _) if is_mixed => Fate::Unknown,
                (None, _) => Fate::Unconfirmed,
            }
        };
        let may_have_got = |(app, unseen): &(Box<str>, Unseen)| {
            let is_seen = verdicts.iter().take(NEAR).any(|verdict| verdict.app == App::Named(app));
            !app.is_empty() && !is_seen && is_after(unseen.delivery, published)
        };
        let fates = verdicts.iter().map(of_app).chain(apps().any(may_have_got).then_some(Fate::Unknown));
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
