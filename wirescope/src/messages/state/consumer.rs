//! Measures a consumer: its unconfirmed messages over time, and how long its window was full.
//!
//! A message is *overdue* if it has waited much longer than the slowest confirmation of its consumer took, or else of its
//! queue. So a busy worker with a large window is not stuck. `docs/inspector/messages.md` has the times.
//!
//! `clients` lists the consumers in this order:
//!
//! 1. those that still hold stuck messages;
//! 2. those that may hold some, because they have deliveries with an unknown outcome: they have confirmed nothing, or they
//!    are connected and such a delivery is overdue;
//! 3. those that have left with unconfirmed messages, by `oldest`;
//! 4. the others, by the deliveries that they have not confirmed, and then by `held back`.

use super::ids::{ClientId, QueueId};
use super::record::{Delivery, Fate};
use crate::time::Time;

/// The maximum number of windows of a consumer that are listed.
const WINDOWS: usize = 16;

/// The maximum number of deliveries with an unknown outcome that count for the rank of a consumer.
const DOUBTFUL: usize = 1024;

/// The nanoseconds after which a message is stuck at the earliest, and at the latest if others are confirmed fast.
pub(crate) const PATIENCE: [u64; 2] = [100_000_000, 1_000_000_000];

/// The limits on the unconfirmed messages of a consumer.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) struct Window {
    pub(crate) messages: u64,
    pub(crate) bytes: Option<u64>,
}

/// A change of a consumer.
#[derive(Clone, Copy)]
pub(crate) enum Change {
    /// A message of this size arrives, or no longer counts.
    Delivered(u32),
    Released(u32),
    /// The consumer sets its window, or stops consuming.
    Window(Option<Window>),
    /// Fila: the server may send this many more messages.
    Credit(u32),
}

/// Whether a consumer still holds a delivery.
#[derive(Clone, Copy, PartialEq)]
pub(crate) enum Hold {
    Open,
    /// It has settled the delivery, or another consumer has confirmed the message for it.
    Settled,
    /// The same application got the message again.
    HandedBack,
}

/// The times to confirm, in nanoseconds.
#[derive(Default)]
pub(crate) struct Latency {
    count: u64,
    sum: u128,
    pub(crate) max: Option<u64>,
}

impl Latency {
    fn add(&mut self, nanos: u64) {
        self.count += 1;
        self.sum += u128::from(nanos);
        self.max = self.max.max(Some(nanos));
    }

    pub(crate) fn mean(&self) -> Option<u64> {
        self.sum.checked_div(self.count.into())?.try_into().ok()
    }
}

#[derive(Default)]
pub(crate) struct Consumer {
    pub(crate) client: ClientId,
    pub(crate) queue: QueueId,
    /// The application, if known.
    pub(crate) app: Option<Box<str>>,
    /// True if it is known to exist. A request alone may be refused.
    pub(crate) is_granted: bool,
    /// BlazingMQ: the queue id of its last `openQueue`, if that was captured.
    pub(crate) queue_id: Option<u64>,
    /// BlazingMQ: true if it has closed its queue.
    pub(crate) is_closed: bool,
    /// The latest windows, in order.
    pub(crate) windows: Vec<Window>,
    pub(crate) deliveries: u64,
    pub(crate) confirmed: u64,
    pub(crate) rejected: u64,
    pub(crate) unknown: u64,
    pub(crate) latency: Latency,
    /// The least number of nanoseconds that its slowest settlement of a delivery before the capture has taken.
    pub(crate) slowest_unseen: Option<u64>,
    /// The number of deliveries that are unconfirmed unless its queue is a broadcast.
    pub(crate) unanswered: u64,
    pub(crate) unconfirmed: u64,
    pub(crate) most_unconfirmed: u64,
    /// The nanoseconds with a full window.
    pub(crate) full: u64,
    /// The nanoseconds during which the window kept the broker from sending.
    pub(crate) held_back: u64,
    is_held_back: bool,
    /// The number of unconfirmed deliveries that are not merely in flight.
    pub(crate) stuck: u64,
    /// The number of those that it no longer holds.
    pub(crate) handed_back: u64,
    /// The number of deliveries that it still holds, but that are not overdue.
    pub(crate) recent: u64,
    /// The age of the oldest unconfirmed delivery at the end, in nanoseconds.
    pub(crate) oldest: Option<u64>,
    /// The times of the deliveries that are unconfirmed, and were not repeated.
    open: Vec<Time>,
    /// The times of such deliveries whose outcome is unknown, and the number of them that would be stuck and held.
    doubtful: Vec<Time>,
    maybe_held: u64,
    /// The time up to which the changes are applied.
    pub(crate) now: Option<Time>,
    /// The changes that are not applied yet, in any order.
    changes: Vec<(Time, Change)>,
    window: Option<Window>,
    credit: Option<u64>,
    bytes: u64,
}

impl Consumer {
    pub(crate) fn new(client: ClientId, queue: QueueId, app: Option<Box<str>>) -> Self {
        Self { client, queue, app, ..Self::default() }
    }

    pub(crate) fn change(&mut self, time: Option<Time>, change: Change) {
        match time {
            Some(time) => self.changes.push((time, change)),
            None => self.apply(change),
        }
    }

    /// Counts a delivery.
    pub(crate) fn count(&mut self, delivery: &Delivery, size: usize, hold: Hold) {
        self.deliveries += 1;
        self.confirmed += u64::from(delivery.outcome == Fate::Confirmed);
        self.rejected += u64::from(delivery.outcome == Fate::Rejected);
        self.unknown += u64::from(delivery.outcome == Fate::Unknown);
        if let (Fate::Confirmed, Some(nanos)) = (delivery.outcome, delivery.latency()) {
            self.latency.add(nanos);
        }
        let is_doubtful = delivery.is_seen && delivery.outcome == Fate::Unknown && hold == Hold::Open;
        if is_doubtful && self.doubtful.len() < DOUBTFUL {
            self.doubtful.extend(delivery.at.time);
        }
        if !delivery.is_seen || matches!(delivery.outcome, Fate::Delivered | Fate::Unknown) {
            return;
        }
        let size = u32::try_from(size).unwrap_or(u32::MAX);
        self.change(delivery.at.time, Change::Delivered(size));
        if hold != Hold::Open {
            self.change(delivery.until.max(delivery.at.time), Change::Released(size));
        }
        match (hold, delivery.at.time) {
            (Hold::Settled, _) => {}
            (Hold::Open, Some(time)) => self.open.push(time),
            (Hold::Open, None) => self.stuck += 1,
            (Hold::HandedBack, _) => {
                self.stuck += 1;
                self.handed_back += 1;
            }
        }
    }

    /// Applies the changes up to a time.
    pub(crate) fn advance(&mut self, until: Option<Time>) {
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
    pub(crate) fn finish(&mut self, end: Option<Time>) {
        let own = self.changes.iter().filter(|(_, change)| matches!(change, Change::Delivered(_)));
        let end = end.max(own.map(|(time, _)| *time).max());
        self.advance(end);
        self.changes = Vec::new();
        if let Some(end) = end {
            self.wait(end);
        }
    }

    /// Counts the deliveries that are stuck when it has finished. `usual` is the longest time to confirm in its queue.
    pub(crate) fn find_stuck(&mut self, has_ended: bool, usual: Option<u64>) {
        let [least, most] = PATIENCE;
        let usual = self.latency.max.or(usual).max(self.slowest_unseen);
        let patience = usual
            .map_or(most, |usual| usual.saturating_mul(10).clamp(least, most).max(usual.saturating_mul(2)));
        let has_left = has_ended || self.is_closed;
        let now = self.now.unwrap_or(Time(0));
        for time in std::mem::take(&mut self.open) {
            let age = now.since(time);
            self.oldest = self.oldest.max(Some(age));
            self.stuck += u64::from(has_left || age > patience);
            self.handed_back += u64::from(has_left);
            self.recent += u64::from(!has_left && age <= patience);
        }
        let doubtful = std::mem::take(&mut self.doubtful);
        let overdue = doubtful.iter().filter(|time| !has_left && now.since(**time) > patience).count();
        // It cannot hold more than its window, so the settlements of the others were lost. Credit is no such limit.
        let window = self.window.filter(|_| self.credit.is_none()).map_or(u64::MAX, |window| window.messages);
        self.maybe_held = window.min(overdue as u64);
    }

    /// Returns the numbers that rank it among the consumers that may hang, the most important first.
    pub(crate) fn trouble(&self) -> [u64; 7] {
        let held = self.stuck - self.handed_back;
        // In a late capture, the deliveries of a consumer that confirms nothing may all be unknown.
        let silent = if self.confirmed == 0 { self.unknown } else { 0 };
        let oldest = self.oldest.map_or(0, |nanos| nanos.saturating_add(1));
        // A consumer that hung until it was stopped has had its messages for longer than one that left in order.
        let waited = if self.stuck > 0 { oldest } else { 0 };
        let others = self.handed_back + self.rejected + self.unknown;
        [held, silent, self.maybe_held, waited, others, self.held_back, oldest]
    }

    fn is_full(&self) -> bool {
        match (self.credit, self.window) {
            (_, None) => false,
            (Some(credit), _) => credit == 0,
            (None, Some(Window { messages, bytes })) => {
                self.unconfirmed > 0
                    && (self.unconfirmed >= messages || bytes.is_some_and(|most| self.bytes >= most))
            }
        }
    }

    /// Returns true if BlazingMQ would not resume yet. It waits until 80 % of both limits, rounded up, are left in use.
    fn is_nearly_full(&self) -> bool {
        let is_above = |used: u64, limit: u64| used > limit - limit / 5;
        // Only BlazingMQ has a limit on bytes.
        let Some(Window { messages, bytes: Some(bytes) }) = self.window else { return false };
        is_above(self.unconfirmed, messages) || is_above(self.bytes, bytes)
    }

    fn wait(&mut self, until: Time) {
        let nanos = self.now.map_or(0, |now| until.since(now));
        self.full += if self.is_full() { nanos } else { 0 };
        self.held_back += if self.is_held_back { nanos } else { 0 };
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
        // A delivery shows that the broker has resumed.
        let still_waits = self.is_held_back && matches!(change, Change::Released(_)) && self.is_nearly_full();
        self.is_held_back = self.is_full() || still_waits;
    }
}
