//! Passes the time to the session, so that no timer overtakes bytes that have already arrived.

use super::{Connection, Session};
use core::time::Duration;

/// The time for which the loop reads before a timer runs.
///
/// After a stall of the program, the answer may wait in the socket while its timeout is due. A loop that finds both
/// ready, as `select!` does, could choose either.
const LAST_CHANCE: Duration = Duration::from_millis(10);

impl<S: Session> Connection<S> {
    /// Runs the timers that are due, after a last chance to read. Returns the next deadline.
    pub(super) fn run_timers(&mut self, now: Duration) -> Option<Duration> {
        let previous = self.session_time;
        let mut deadline = self.session.deadline();
        // A deadline that is not after the session's own time means that a new call needs the time, or that events wait.
        let is_timer_due = deadline.is_some_and(|deadline| previous < deadline && deadline <= now);
        if !is_timer_due {
            self.pass_time(now);
            deadline = self.session.deadline();
        }
        if deadline.is_none_or(|deadline| deadline > now) {
            self.last_chance = None;
            return deadline;
        }
        if self.last_chance.is_none() && now > previous {
            self.last_chance = Some(now.saturating_add(LAST_CHANCE));
        }
        if self.last_chance.is_some_and(|end| now < end) && self.session.wants_input() {
            return self.last_chance;
        }
        self.last_chance = None;
        self.session_time = now;
        self.session.timed_out(now);
        self.has_events = true;
        self.session.deadline()
    }

    fn pass_time(&mut self, now: Duration) {
        self.session_time = now;
        if self.is_client() && self.session.wants_input() {
            // This starts the timeouts of new calls, but runs no timer.
            self.session.received(&mut self.input, 0, now);
        } else {
            self.session.timed_out(now);
        }
    }
}
