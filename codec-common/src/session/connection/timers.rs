//! Passes the time to the session, so that no timer overtakes bytes that have already arrived.

use super::{Connection, Session};
use crate::session::{Guard, LARGE};
use core::time::Duration;

/// The time for which the loop reads before a timer runs.
///
/// After a stall of the program, the answer may wait in the socket while its timeout is due. A loop that finds both
/// ready, as `select!` does, could choose either.
pub(super) const LAST_CHANCE: Duration = Duration::from_millis(10);

/// The length from which a read suggests that more bytes wait. TLS libraries return little more than this at once.
const LONG_READ_BYTES: usize = 4000;

/// The longest time, and the most bytes, that a client reads after a stall before its timers run. Sockets buffer less.
const CATCH_UP: Duration = Duration::from_millis(250);
const CATCH_UP_BYTES: usize = 16 << 20;

impl<S: Session> Connection<S> {
    /// Runs the timers that are due, after a last chance to read. Returns the next deadline.
    pub(super) fn run_timers(&mut self, now: Duration) -> Option<Duration> {
        if self.catch_up_end.is_some() {
            if self.last_chance.is_some_and(|end| now < end) {
                return self.last_chance;
            }
            self.end_last_chance();
            return Some(now);
        }
        let previous = self.session_time;
        let mut deadline = self.session.deadline();
        // A deadline that is not after the session's own time means that a new call needs the time, or that events wait.
        let is_timer_due = deadline.is_some_and(|deadline| previous < deadline && deadline <= now);
        if !is_timer_due {
            self.pass_time(now);
            deadline = self.session.deadline();
        }
        self.deadline = deadline;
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

    /// Decides after a read of `len` bytes whether to read on before the events.
    ///
    /// A client runs its timers after the last received event. If a stall has made one overdue, one read is not enough: its
    /// answer can be anywhere in the socket's buffer. A timer that is only just due must not delay the events of a busy client.
    pub(super) fn catch_up(&mut self, len: usize) {
        let now = self.session_time;
        let has_stalled = self.deadline.is_some_and(|deadline| now.saturating_sub(deadline) > LAST_CHANCE);
        if !has_stalled || len < LONG_READ_BYTES || !self.is_client() {
            return self.end_last_chance();
        }
        let end = *self.catch_up_end.get_or_insert(now.saturating_add(CATCH_UP));
        let most = self.session.limits().max_buffered().min(CATCH_UP_BYTES);
        if now >= end || self.session.fill().buffered_bytes.saturating_add(LARGE) > most {
            return self.end_last_chance();
        }
        self.last_chance = Some(now.saturating_add(LAST_CHANCE));
    }

    pub(super) const fn end_last_chance(&mut self) {
        self.last_chance = None;
        self.catch_up_end = None;
    }

    pub(super) fn wants_input(&self) -> bool {
        let is_paused = self.session.shared_state().is_some_and(Guard::is_paused);
        self.session.wants_input() || (self.catch_up_end.is_some() && !is_paused)
    }

    /// Passes the time to a client without a socket. No answer can arrive, so its timers need no last chance to read.
    pub(super) fn pass_offline_time(&mut self, now: Duration) {
        if self.socket.has_failed && self.is_client() {
            self.session_time = self.session_time.max(now);
            // The timers that are due run after the received events.
            self.session.received(&mut self.input, 0, self.session_time);
        }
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
