//! Measures a consumer: its unconfirmed messages over time, and how long its window was full.

use super::record::{Delivery, Fate};
use crate::time::Time;

/// The maximum number of windows of a consumer that are listed.
const WINDOWS: usize = 16;

/// The limits on the unconfirmed messages of a consumer.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) struct Window {
    pub(super) messages: u64,
    pub(super) bytes: Option<u64>,
}

/// A change of a consumer.
#[derive(Clone, Copy)]
pub(super) enum Change {
    /// A message of this size arrives, or no longer counts.
    Delivered(u32),
    Released(u32),
    /// The consumer sets its window, or stops consuming.
    Window(Option<Window>),
    /// Fila: the server may send this many more messages.
    Credit(u32),
}

#[derive(Default)]
pub(super) struct Consumer {
    pub(super) client: usize,
    pub(super) queue: usize,
    /// The queue of its messages, if any connection names it. Its own may show only a number.
    pub(super) named_queue: Option<usize>,
    /// The application, if known.
    pub(super) app: Option<Box<str>>,
    /// The latest windows, in order.
    pub(super) windows: Vec<Window>,
    pub(super) deliveries: u64,
    pub(super) confirmed: u64,
    pub(super) rejected: u64,
    pub(super) unknown: u64,
    /// The number, the sum and the maximum of the times to confirm, in nanoseconds.
    pub(super) latency: (u64, u128, u64),
    pub(super) unconfirmed: u64,
    pub(super) most_unconfirmed: u64,
    /// The nanoseconds with a full window.
    pub(super) full: u64,
    /// The time up to which the changes are applied.
    pub(super) now: Option<Time>,
    /// The changes that are not applied yet, in any order.
    changes: Vec<(Time, Change)>,
    window: Option<Window>,
    credit: Option<u64>,
    bytes: u64,
}

impl Consumer {
    pub(super) fn new(client: usize, queue: usize, app: Option<Box<str>>) -> Self {
        Self { client, queue, app, ..Self::default() }
    }

    pub(super) fn change(&mut self, time: Option<Time>, change: Change) {
        match time {
            Some(time) => self.changes.push((time, change)),
            None => self.apply(change),
        }
    }

    /// Counts a delivery. It `is_released` if it was settled, or if the same application got the message again.
    pub(super) fn count(&mut self, delivery: &Delivery, size: usize, is_released: bool) {
        self.deliveries += 1;
        self.confirmed += u64::from(delivery.outcome == Fate::Confirmed);
        self.rejected += u64::from(delivery.outcome == Fate::Rejected);
        self.unknown += u64::from(delivery.outcome == Fate::Unknown);
        if let (Fate::Confirmed, Some(nanos)) = (delivery.outcome, delivery.latency()) {
            let (count, sum, max) = self.latency;
            self.latency = (count + 1, sum + u128::from(nanos), max.max(nanos));
        }
        if !delivery.is_seen || matches!(delivery.outcome, Fate::Delivered | Fate::Unknown) {
            return;
        }
        let size = u32::try_from(size).unwrap_or(u32::MAX);
        self.change(delivery.at.time, Change::Delivered(size));
        if is_released {
            self.change(delivery.until.max(delivery.at.time), Change::Released(size));
        }
    }

    /// Applies the changes up to a time.
    pub(super) fn advance(&mut self, until: Option<Time>) {
        let mut changes = std::mem::take(&mut self.changes);
        changes.sort_by_key(|(time, _)| *time);
        let due = changes.partition_point(|(time, _)| Some(*time) <= until);
        for (time, change) in changes.drain(..due) {
            self.wait(time);
            self.apply(change);
        }
        self.changes = changes;
    }

    /// Applies the changes up to the end of the connection. Later ones are redeliveries to others.
    pub(super) fn finish(&mut self, end: Option<Time>) {
        let own = self.changes.iter().filter(|(_, change)| matches!(change, Change::Delivered(_)));
        let end = end.max(own.map(|(time, _)| *time).max());
        self.advance(end);
        self.changes = Vec::new();
        end.into_iter().for_each(|end| self.wait(end));
    }

    fn wait(&mut self, until: Time) {
        let is_full = match (self.credit, self.window) {
            (_, None) => false,
            (Some(credit), _) => credit == 0,
            (None, Some(Window { messages, bytes })) => {
                self.unconfirmed > 0
                    && (self.unconfirmed >= messages || bytes.is_some_and(|most| self.bytes >= most))
            }
        };
        if let (true, Some(now)) = (is_full, self.now) {
            self.full += until.since(now);
        }
        self.now = self.now.max(Some(until));
    }

    fn apply(&mut self, change: Change) {
        match change {
            Change::Delivered(size) => {
                self.unconfirmed += 1;
                self.bytes += u64::from(size);
                self.most_unconfirmed = self.most_unconfirmed.max(self.unconfirmed);
                self.credit = self.credit.map(|credit| credit.saturating_sub(1));
            }
            Change::Released(size) => {
                self.unconfirmed = self.unconfirmed.saturating_sub(1);
                self.bytes = self.bytes.saturating_sub(size.into());
            }
            Change::Window(window) => {
                self.window = window;
                self.credit = None;
                if window.is_some() && window.as_ref() != self.windows.last() {
                    self.windows.drain(..self.windows.len() / WINDOWS);
                    self.windows.extend(window);
                }
            }
            Change::Credit(more) => self.credit = Some(self.credit.unwrap_or(0) + u64::from(more)),
        }
    }
}
