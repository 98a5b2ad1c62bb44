//! The options of single calls.

use crate::schema::RoutingFlags;
use alloc::collections::BTreeMap;
use core::time::Duration;

/// The options of [`Output::accept_with`](super::Output::accept_with).
///
/// Each option applies to one kind of request, so one value can serve all requests.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
#[must_use]
pub struct AcceptOptions {
    pub(super) routing: RoutingFlags,
    pub(super) deduplication_time: Option<Duration>,
    pub(super) lifetime: Duration,
}

impl AcceptOptions {
    /// Returns the options of [`accept`](super::Output::accept).
    pub fn new() -> Self {
        Self::default()
    }

    /// For `Open`: announces how you deliver the messages of the queue. The default has no flags.
    ///
    /// The official broker sets `DELIVER_CONSUMER_PRIORITY`. It adds `HAS_MULTIPLE_SUB_STREAMS` for a fan-out
    /// queue, and `AT_MOST_ONCE` and `DELIVER_ALL` for a broadcast queue.
    pub const fn routing(self, routing: RoutingFlags) -> Self {
        Self { routing, ..self }
    }

    /// For `Open`: announces how long you recognise a repeated GUID. The default is 5 minutes. The protocol
    /// limits it to 24 days.
    pub const fn deduplication_time(self, time: Duration) -> Self {
        Self { deduplication_time: Some(time), ..self }
    }

    /// For `Authenticate`: ends the session unless you accept new credentials within this time. The default is
    /// 0, for never.
    ///
    /// It counts from the last time that the session was given. If you answer much later, call
    /// [`timed_out`](super::Output::timed_out) first.
    pub const fn lifetime(self, lifetime: Duration) -> Self {
        Self { lifetime, ..self }
    }
}

/// The options of [`Output::deliver_with`](super::Output::deliver_with).
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[must_use]
pub struct DeliverOptions {
    /// Subscriptions by sub-queue id.
    pub(super) others: BTreeMap<u32, u32>,
}

impl DeliverOptions {
    /// Returns the options of [`deliver`](super::Output::deliver).
    pub fn new() -> Self {
        Self::default()
    }

    /// Delivers the message to another application of the same queue too, in the same PUSH.
    ///
    /// An application gets a message once, so a second call for it replaces the subscription.
    pub fn also_to(mut self, sub_queue_id: u32, subscription: u32) -> Self {
        self.others.insert(sub_queue_id, subscription);
        self
    }
}
