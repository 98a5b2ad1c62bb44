//! The progress of the server through the requests of a connection, which it answers one at a time.

use core::time::Duration;

/// The answers that show whether a request may still be in line.
#[derive(Debug, Default)]
pub(super) struct Line {
    /// The latest transmission that contained a request which has its answer.
    answered_transmission: u64,
    /// The time of the last answer that was no failure.
    moved_at: Option<Duration>,
    /// The requests that have timed out and can still get an answer. Only so many late answers count, so that a server cannot
    /// prolong a wait forever.
    overdue: usize,
}

impl Line {
    /// Records the answer to an open request. A failure has no time.
    pub(super) fn answered(&mut self, transmission: u64, worked_at: Option<Duration>) {
        self.answered_transmission = self.answered_transmission.max(transmission);
        self.moved_at = worked_at.or(self.moved_at);
    }

    /// Records that a request has timed out.
    pub(super) const fn timed_out(&mut self) {
        self.overdue = self.overdue.saturating_add(1);
    }

    /// Records an answer without an open request.
    pub(super) fn answered_late(&mut self, worked_at: Option<Duration>) {
        if let Some(others) = self.overdue.checked_sub(1) {
            self.overdue = others;
            self.moved_at = worked_at.or(self.moved_at);
        }
    }

    /// Returns true if a request of a later transmission has its answer.
    pub(super) const fn has_passed(&self, transmission: u64) -> bool {
        transmission < self.answered_transmission
    }

    /// Returns the rest of a timeout that starts again with each answer that is no failure.
    pub(super) fn left_of(&self, timeout: Duration, now: Duration) -> Option<Duration> {
        self.moved_at?.saturating_add(timeout).checked_sub(now).filter(|left| !left.is_zero())
    }
}
