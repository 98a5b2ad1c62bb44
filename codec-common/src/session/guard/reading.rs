//! Whether a session wants input, and how long its peer takes to finish a frame.
//!
//! The time for a frame counts only while the session would read. Otherwise the delay is not the peer's fault.

use crate::session::SessionLimits;
use core::time::Duration;

/// The number of received bytes with which the default [`SessionLimits::input_timeout`] starts again.
const PROGRESS_BYTES: usize = 64 * 1024;

/// The state of reading.
#[derive(Debug)]
pub struct Reading {
    /// This is the application's choice, so it outlasts a connection.
    is_paused: bool,
    /// True if reading was stopped at some point since the time was last set.
    was_stopped: bool,
    is_closed: bool,
    /// True from a read until `next` needs more bytes.
    has_input: bool,
    /// True while received bytes wait for the answer to the login.
    holds_input: bool,
    buffered: usize,
    unfinished: Option<Unfinished>,
}

/// The oldest input that the peer has begun and not finished.
#[derive(Clone, Copy, Debug)]
struct Unfinished {
    offset: u64,
    waited: Duration,
    /// The bytes that have arrived since the timeout last started.
    arrived: usize,
}

impl Reading {
    pub(super) const START: Self = Self {
        is_paused: false,
        was_stopped: false,
        is_closed: false,
        has_input: false,
        holds_input: false,
        buffered: 0,
        unfinished: None,
    };

    /// Forgets the input of a connection. With `is_closed`, the session wants no input until the next reset.
    pub(super) const fn reset(&mut self, is_closed: bool) {
        *self = Self { is_paused: self.is_paused, was_stopped: self.was_stopped, is_closed, ..Self::START };
    }

    #[inline]
    pub(super) const fn pass_time(&mut self, time: Duration) {
        if let Some(unfinished) = &mut self.unfinished
            && !self.was_stopped
            && !self.has_input
        {
            unfinished.waited = unfinished.waited.saturating_add(time);
        }
        self.was_stopped = self.is_paused;
    }

    /// Records that a congested server has not read for a while.
    #[inline]
    pub(super) const fn was_congested(&mut self) {
        self.was_stopped = true;
    }

    /// Records a read of `len` bytes, after which `buffered` bytes wait.
    #[inline]
    pub(super) const fn received(&mut self, len: usize, buffered: usize, limits: &SessionLimits) {
        self.has_input |= len > 0;
        self.buffered = buffered;
        if let Some(unfinished) = &mut self.unfinished {
            unfinished.arrived = unfinished.arrived.saturating_add(len);
            if unfinished.arrived >= PROGRESS_BYTES && !limits.is_input_timeout_set() {
                unfinished.arrived %= PROGRESS_BYTES;
                unfinished.waited = Duration::ZERO;
            }
        }
    }

    /// Records that the input is handled. Returns true if the last read ended inside a frame.
    #[inline]
    pub(super) fn input_handled(&mut self, buffered: usize, unfinished: Option<u64>) -> bool {
        self.buffered = buffered;
        if self.unfinished_input() != unfinished {
            self.unfinished =
                unfinished.map(|offset| Unfinished { offset, waited: Duration::ZERO, arrived: 0 });
        }
        core::mem::take(&mut self.has_input) && unfinished.is_some()
    }

    /// Returns what remains of the time to finish a frame; `None` if that time does not run.
    #[inline]
    pub(super) const fn time_left(&self, limits: &SessionLimits) -> Option<Duration> {
        let Some(Unfinished { waited, .. }) = self.unfinished else { return None };
        if limits.input_timeout().is_zero() || !self.wants_input() {
            return None;
        }
        Some(limits.input_timeout().saturating_sub(waited))
    }

    #[inline]
    pub(super) const fn is_closed(&self) -> bool {
        self.is_closed
    }

    #[inline]
    pub(super) const fn buffered(&self) -> usize {
        self.buffered
    }

    /// Returns the offset of the oldest frame or operation that has begun to arrive, and is not complete.
    #[must_use]
    #[inline]
    pub const fn unfinished_input(&self) -> Option<u64> {
        let Some(Unfinished { offset, .. }) = self.unfinished else { return None };
        Some(offset)
    }

    /// Records that `buffered` bytes wait for the answer to the login. The session asks for no more, because more
    /// bytes would reach a limit and end it. `input_timeout` does not run, because the client did not cause the wait.
    pub fn hold_input(&mut self, buffered: usize) {
        self.input_handled(buffered, None);
        self.holds_input = buffered > 0;
    }

    /// Records that input which had to wait, for example for the answer to a login, can be handled now.
    #[inline]
    pub const fn release_input(&mut self) {
        self.holds_input = false;
        self.has_input |= self.buffered > 0;
    }

    /// Returns true if input waits, and the application is expected to call `next`.
    ///
    /// The deadline is then due, and the timers of a client wait, because the input may contain an answer.
    #[inline]
    #[must_use]
    pub const fn expects_next(&self) -> bool {
        self.has_input && !self.is_paused
    }

    /// Returns true if a read would not add to input that waits.
    #[inline]
    #[must_use]
    pub const fn wants_input(&self) -> bool {
        !self.has_input && !self.holds_input && !self.is_paused && !self.is_closed
    }

    /// Pauses or resumes reading.
    #[inline]
    pub const fn set_paused(&mut self, is_paused: bool) {
        self.is_paused = is_paused;
        self.was_stopped |= is_paused;
    }

    /// Returns true while the application does not read.
    #[inline]
    #[must_use]
    pub const fn is_paused(&self) -> bool {
        self.is_paused
    }

    /// Returns true if received bytes wait for the end of a pause.
    #[inline]
    pub(crate) const fn has_paused_input(&self) -> bool {
        self.is_paused && self.has_input
    }
}
