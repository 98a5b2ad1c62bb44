//! The waits between the attempts of a `Link`.

use std::hash::{BuildHasher, RandomState};
use std::time::Duration;

/// Without any wait, a loop whose attempts fail at once would never let another task run.
const MIN_WAIT: Duration = Duration::from_millis(1);

pub(super) struct Backoff {
    /// The longest wait before the next attempt.
    current: Duration,
    first: Duration,
    max: Duration,
}

impl Default for Backoff {
    fn default() -> Self {
        Self { current: Duration::ZERO, first: Duration::from_millis(100), max: Duration::from_secs(2) }
    }
}

impl Backoff {
    pub(super) fn set_limits(&mut self, first: Duration, max: Duration) {
        self.first = first.max(MIN_WAIT);
        self.max = max.max(MIN_WAIT);
    }

    pub(super) fn raise(&mut self) {
        self.current = self.current.saturating_mul(2).max(self.first).min(self.max);
    }

    /// Forgets all failures but one.
    pub(super) fn lower(&mut self) {
        self.current = self.current.min(self.first);
    }

    pub(super) const fn reset(&mut self) {
        self.current = Duration::ZERO;
    }

    /// Returns the wait before the next attempt. Its random part keeps the clients of a restarted broker apart.
    pub(super) fn wait(&self) -> Duration {
        // Each `RandomState` has a new key.
        let [random, ..] = RandomState::new().hash_one(()).to_le_bytes();
        let step = self.current.checked_div(512).unwrap_or_default();
        self.current.saturating_sub(step.saturating_mul(random.into()))
    }
}
