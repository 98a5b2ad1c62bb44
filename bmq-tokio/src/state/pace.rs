//! Keeps a driver on its own thread in step with the application, so that they wake each other once for each batch.
//!
//! Waking another thread costs as much as dozens of short messages. So after a write, the driver promises another turn, and until
//! then posts and confirmations can gather without waking it. If a consumer falls behind, the driver also stops reading, until
//! that turn or until the bell rings.
//!
//! All this only saves time. The promised turn ends every wait, so it also hides a missing wake-up. The laws in
//! `tests/client/simulation/wakeups.rs` say who may wait for it.

use std::mem;
use std::time::Duration;

use tokio::time::Instant;

/// The time until a promised turn. tokio's timers add up to a millisecond.
const PAUSE: Duration = Duration::from_millis(1);

pub(crate) struct Pace {
    is_on: bool,
    promised_turn: Option<Instant>,
    holds_reads: bool,
    /// True if the last post was the only message in flight.
    was_alone: bool,
}

impl Pace {
    pub(super) const fn new(is_on: bool) -> Self {
        Self { is_on, promised_turn: None, holds_reads: false, was_alone: true }
    }

    pub(crate) fn start_turn(&mut self, now: Instant) {
        if self.promised_turn.take_if(|time| *time <= now).is_some() {
            self.holds_reads = false;
        }
    }

    /// Records that nothing is left to gather. Later writes must not prolong a pause of the reads.
    pub(crate) fn took_bytes(&mut self, has_any: bool, now: Instant) {
        if self.holds_reads {
            self.promised_turn.get_or_insert(now + PAUSE);
        } else if has_any && self.is_on {
            self.promised_turn = Some(now + PAUSE);
        }
    }

    pub(crate) const fn promised_turn(&self) -> Option<Instant> {
        self.promised_turn
    }

    /// Returns true if the application seems to send one message at a time, so that no batch will follow this post.
    pub(crate) const fn count_post(&mut self, in_flight: usize) -> bool {
        let is_alone = in_flight <= 1;
        mem::replace(&mut self.was_alone, is_alone) && is_alone
    }

    pub(super) const fn hold_reads(&mut self) {
        self.holds_reads = self.is_on;
    }

    pub(crate) const fn resume_reads(&mut self) {
        self.holds_reads = false;
    }

    /// Reads are held only while a promised turn ends that.
    pub(crate) const fn holds_reads(&self) -> bool {
        self.holds_reads && self.promised_turn.is_some()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn writes_cannot_keep_the_reads_waiting() {
        let mut pace = Pace::new(true);
        let start = Instant::now();
        pace.hold_reads();
        for (tenths, holds_reads) in [(0, true), (5, true), (9, true), (10, false)] {
            let now = start + PAUSE * tenths / 10;
            pace.start_turn(now);
            pace.took_bytes(true, now);
            assert_eq!(pace.holds_reads(), holds_reads);
        }
    }

    #[test]
    fn reads_go_on_if_a_blocked_write_has_left_no_promised_turn() {
        let mut pace = Pace::new(true);
        pace.hold_reads();
        assert!(!pace.holds_reads());
    }

    #[test]
    fn an_idle_driver_promises_no_turn() {
        let mut pace = Pace::new(true);
        let start = Instant::now();
        pace.took_bytes(true, start);
        assert_eq!(pace.promised_turn(), Some(start + PAUSE));
        pace.start_turn(start + PAUSE);
        pace.took_bytes(false, start + PAUSE);
        assert_eq!(pace.promised_turn(), None);
    }

    #[test]
    fn only_posts_of_a_program_that_sends_one_at_a_time_leave_at_once() {
        let mut pace = Pace::new(true);
        let leaves = [1, 2, 3, 1, 2, 1, 1].map(|in_flight| pace.count_post(in_flight));
        assert_eq!(leaves, [true, false, false, false, false, false, true]);
    }
}
