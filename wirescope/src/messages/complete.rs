//! Draws the conclusions from the records, and counts each message for its clients.

use super::doubt::Doubt;
use super::record::{Fate, Message, NEAR};
use super::{Ledger, routing};

impl Ledger {
    /// Removes all messages, and returns them with their fates so far, in the order of their times.
    pub(super) fn judged(&mut self) -> Vec<Message> {
        let mut messages = self.records.take();
        sort(&mut messages);
        routing::connect(&mut messages);
        self.place_settlements(&mut messages);
        messages.iter().for_each(|message| self.clients.find_proxies(message));
        let elsewhere = self.clients.lacks_elsewhere();
        messages.retain_mut(|message| {
            self.clients.settle(message, elsewhere);
            // Other brokers get only copies.
            message.producer.is_some() || message.answer.is_some() || !message.deliveries.is_empty()
        });
        let blind = self.blind(&messages);
        messages.iter_mut().for_each(|message| message.fate = self.fate(message, &blind));
        sort(&mut messages);
        messages
    }

    /// Counts a message for its clients, and hands it out. `is_early` means that later frames may concern it.
    pub(super) fn complete(&mut self, mut message: Message, is_early: bool) {
        if is_early && !message.fate().is_final() {
            message.fate = Err(Doubt::Limit);
            let open = message.deliveries.iter_mut().filter(|one| one.outcome == Fate::Unconfirmed);
            open.for_each(|one| one.outcome = Fate::Unknown);
        }
        let is_copy = message.content.route.as_ref().is_some_and(|route| !route.seen.is_empty());
        if !is_copy && let Some(at) = message.producer.or(message.answer.as_ref().map(|answer| answer.at)) {
            self.clients.all[at.client].published += 1;
            self.clients.all[at.client].refused += u64::from(message.fate() == Fate::Refused);
        }
        if self.measures_consumers {
            self.measure(&mut message);
        }
        let first = self.done.len();
        match routing::other_queues(&message) {
            Some(queues) => {
                let copy = |queue| Message { queue: Some(queue), ..message.clone() };
                self.done.extend(queues.into_iter().map(copy));
            }
            None => self.done.push(message),
        }
        self.done[first..].iter().filter_map(|row| row.fate.err()).for_each(|doubt| self.doubts.add(doubt));
    }

    /// Counts the deliveries of a message for their consumers.
    fn measure(&mut self, message: &mut Message) {
        let is_fan_out = message.is_fan_out;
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
            if let Some(consumer) = delivery.consumer {
                self.clients.consumers[consumer].count(
                    delivery,
                    message.content.size.unwrap_or(0),
                    is_released,
                );
            }
            rest = later;
        }
    }
}

fn sort(messages: &mut [Message]) {
    // Records are large, and usually in order.
    if !messages.is_sorted_by_key(|message| message.time) {
        messages.sort_by_cached_key(|message| message.time);
    }
}
