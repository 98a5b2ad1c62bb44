//! The consumers that wait to be restored.
//!
//! A stopped consumer that is wanted is in one of three places, until it is live or ends:
//!
//! ```text
//!                next_to_restore                   retry_later
//!   `queues` ──────────────────► a running restore ───────────► waiting for `retry_at`
//!       ▲                                                                  │
//!       └───────────────────────── retry, or a reconnect ──────────────────┘
//! ```
//!
//! Only its `Retries` show that it waits. There is no list of such queues, so ending a consumer also ends its wait.

use alloc::collections::BTreeSet;
use alloc::string::String;
use core::time::Duration;

/// The wait before a restore is repeated that has failed with `ERR_CONSUME_FAILED`.
const RETRY_WAIT: Duration = Duration::from_secs(1);

/// The number of such repetitions. The cause may be permanent, and the application must learn of that.
const MAX_RETRIES: u16 = 300;

#[derive(Debug, Default)]
pub(super) struct Restores {
    /// The queues whose consumers are stopped, and neither being restored nor waiting for `retry_at`.
    queues: BTreeSet<String>,
    /// The time at which the failed restores are repeated.
    retry_at: Option<Duration>,
}

/// The number of a consumer's failed restores on this connection since it was last live.
#[derive(Debug, Default)]
pub(super) struct Retries(u16);

impl Retries {
    pub(super) const fn has_failed(&self) -> bool {
        self.0 > 0
    }

    pub(super) const fn is_used_up(&self) -> bool {
        self.0 == MAX_RETRIES
    }
}

impl Restores {
    pub(super) fn insert(&mut self, queue: &str) {
        self.queues.insert(queue.into());
    }

    pub(super) fn remove(&mut self, queue: &str) {
        self.queues.remove(queue);
    }

    /// Replaces the queues, for a new connection.
    pub(super) fn reset(&mut self, queues: impl Iterator<Item = String>) {
        self.queues = queues.collect();
    }

    pub(super) fn is_empty(&self) -> bool {
        self.queues.is_empty()
    }

    pub(super) fn queues(&self) -> impl Iterator<Item = &String> {
        self.queues.iter()
    }

    /// Records that a restore has failed, and must be repeated.
    pub(super) const fn failed(&mut self, retries: &mut Retries, now: Duration) {
        retries.0 = retries.0.saturating_add(1);
        self.postpone(now);
    }

    pub(super) const fn postpone(&mut self, now: Duration) {
        self.retry_at = Some(now.saturating_add(RETRY_WAIT));
    }

    pub(super) const fn retry_at(&self) -> Option<Duration> {
        self.retry_at
    }

    /// Returns true, once, when the failed restores are due.
    pub(super) fn take_due(&mut self, now: Duration) -> bool {
        self.retry_at.take_if(|due| *due <= now).is_some()
    }
}
