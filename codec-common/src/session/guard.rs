//! The state with which all sessions keep the contract.

use super::{Fill, Heartbeat, SessionLimits};
use crate::frame::{FrameDecoder, FrameHeader};
use core::time::Duration;

/// The longest frame of a client that is not logged in.
pub const LOGIN_FRAME: usize = 128 * 1024;

/// The most bytes that wait for a client that is not logged in.
pub const LOGIN_UNSENT: usize = 1 << 20;

/// The number of unsent bytes from which a server stops reading.
const CONGESTED: usize = 1 << 20;

/// A limit that the peer exceeded, which ends the session.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Overrun {
    /// [`SessionLimits::max_unsent`].
    Unsent,
    /// [`SessionLimits::max_buffered`].
    Buffered,
    /// [`SessionLimits::input_timeout`].
    Unfinished,
}

impl Overrun {
    /// Returns the text of the error.
    #[must_use]
    pub const fn text(self) -> &'static str {
        match self {
            Self::Unsent => "too many bytes wait to be sent to the client",
            Self::Buffered => "too many received bytes wait to be handled",
            Self::Unfinished => "the peer did not finish a message in time",
        }
    }

    /// Returns true if this is the text of an overrun.
    #[must_use]
    pub fn has_text(text: &str) -> bool {
        [Self::Unsent, Self::Buffered, Self::Unfinished].iter().any(|overrun| overrun.text() == text)
    }
}

/// The time, the limits and the state of reading of one session.
#[derive(Debug)]
pub struct Guard {
    /// The limits that the application has set.
    pub limits: SessionLimits,
    now: Duration,
    is_paused: bool,
    is_closed: bool,
    /// True if reading was stopped at some point since `now`.
    was_stopped: bool,
    /// True if the peer has taken bytes since the last [`ask`](Self::ask).
    has_progress: bool,
    /// True from a read until `next` needs more bytes.
    has_input: bool,
    buffered: usize,
    unfinished: Option<Unfinished>,
}

/// The oldest input that the peer has begun and not finished.
#[derive(Clone, Copy, Debug)]
struct Unfinished {
    offset: u64,
    waited: Duration,
}

impl Guard {
    /// Creates the state of a new session.
    #[must_use]
    pub const fn new(now: Duration) -> Self {
        Self {
            limits: SessionLimits::new(),
            now,
            is_paused: false,
            is_closed: false,
            was_stopped: false,
            has_progress: false,
            has_input: false,
            buffered: 0,
            unfinished: None,
        }
    }

    /// Forgets the input of a connection that has ended. The limits and a pause remain.
    pub const fn reset(&mut self) {
        self.is_closed = false;
        self.has_input = false;
        self.buffered = 0;
        self.unfinished = None;
    }

    /// Records that the session reads no more, until the next [`reset`](Self::reset).
    ///
    /// It wants no input. A server is not congested either, so that the loop takes its last events and its
    /// error, although the client does not read.
    pub const fn close(&mut self) {
        self.reset();
        self.is_closed = true;
    }

    /// Returns the latest time that the session was given.
    #[inline]
    #[must_use]
    pub const fn now(&self) -> Duration {
        self.now
    }

    /// Advances the time, and returns it. An earlier time is ignored.
    #[inline]
    pub const fn set_time(&mut self, now: Duration) -> Duration {
        let passed = now.saturating_sub(self.now);
        if !passed.is_zero() {
            if let Some(unfinished) = &mut self.unfinished
                && !self.was_stopped
                && !self.has_input
            {
                unfinished.waited = unfinished.waited.saturating_add(passed);
            }
            self.now = now;
        }
        self.was_stopped = self.is_paused;
        self.now
    }

    /// Records that `len` bytes were added to `frames`. Set the time first.
    ///
    /// # Errors
    /// If too much input waits.
    #[inline]
    pub fn received<H: FrameHeader>(&mut self, len: usize, frames: &FrameDecoder<H>) -> Result<(), Overrun> {
        self.has_input |= len > 0;
        self.buffered = frames.buffered();
        let max = self.limits.max_buffered();
        // A read that the session asked for must fit, however low the limit is.
        if self.buffered > max && frames.backlog() > max.max(len) { Err(Overrun::Buffered) } else { Ok(()) }
    }

    /// Records that `next` has handled all that it can, and that `buffered` bytes remain.
    ///
    /// `unfinished` is the offset in the stream of the oldest frame or operation that the peer has to finish.
    #[inline]
    pub fn drained(&mut self, buffered: usize, unfinished: Option<u64>) {
        self.has_input = false;
        self.buffered = buffered;
        if self.unfinished.map(|known| known.offset) != unfinished {
            self.unfinished = unfinished.map(|offset| Unfinished { offset, waited: Duration::ZERO });
        }
    }

    /// Records that input which had to wait, for example for the answer to a login, can be handled now.
    #[inline]
    pub const fn release_input(&mut self) {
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
        !self.has_input && !self.is_paused && !self.is_closed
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

    /// Returns true if a heartbeat request is due. A peer that is not read cannot answer, so it stays alive.
    #[inline]
    pub fn ask(&mut self, heartbeat: &mut Heartbeat) -> bool {
        if core::mem::take(&mut self.has_progress) {
            heartbeat.excuse();
        }
        if !self.is_paused {
            return heartbeat.ask(self.now);
        }
        heartbeat.excuse();
        let is_due = heartbeat.ask(self.now);
        heartbeat.excuse();
        is_due
    }

    /// Returns true if a server with this many unsent bytes should stop reading.
    #[inline]
    #[must_use]
    pub const fn is_congested(&self, unsent: usize) -> bool {
        (unsent > CONGESTED || unsent > self.limits.max_unsent() / 2) && !self.is_closed
    }

    /// Records that a server's unsent bytes are moved to `buffer`. Call this before you move them.
    ///
    /// A congested server does not read, so a client shows that it lives by taking its bytes.
    #[inline]
    pub fn transmitting(&mut self, unsent: usize, buffer: &[u8], heartbeat: Option<&mut Heartbeat>) {
        if buffer.is_empty() && self.is_congested(unsent) {
            self.was_stopped = true;
            if let Some(heartbeat) = heartbeat {
                heartbeat.excuse();
            }
        }
    }

    /// Records that the peer has taken a part of the transmitted bytes. A heartbeat request waits after the rest.
    #[inline]
    pub const fn wrote_part(&mut self, is_congested: bool) {
        self.has_progress = true;
        self.was_stopped |= is_congested;
    }

    /// Checks the unsent bytes of a server. Call this for each read, and before the session answers by itself.
    ///
    /// # Errors
    /// If too many wait.
    #[inline]
    pub fn check_unsent(&self, unsent: usize, is_logged_in: bool) -> Result<(), Overrun> {
        let max = self.limits.max_unsent();
        let max = if is_logged_in { max } else { max.min(LOGIN_UNSENT) };
        if unsent > max { Err(Overrun::Unsent) } else { Ok(()) }
    }

    /// Returns the time at which unfinished input has waited too long.
    #[inline]
    #[must_use]
    pub const fn input_deadline(&self) -> Option<Duration> {
        let Some(Unfinished { waited, .. }) = self.unfinished else { return None };
        let timeout = self.limits.input_timeout();
        if timeout.is_zero() || !self.wants_input() {
            return None;
        }
        Some(self.now.saturating_add(timeout.saturating_sub(waited)))
    }

    /// Checks how long unfinished input has waited. Call this with the other timers, and after `drained`.
    ///
    /// # Errors
    /// If it has waited too long.
    #[inline]
    pub fn check_unfinished(&self) -> Result<(), Overrun> {
        if self.input_deadline().is_some_and(|due| due <= self.now) {
            Err(Overrun::Unfinished)
        } else {
            Ok(())
        }
    }

    /// Returns the fill level of the session.
    #[inline]
    #[must_use]
    pub const fn fill(&self, pending: usize, stored_bytes: usize, unsent_bytes: usize) -> Fill {
        Fill { pending, stored_bytes, unsent_bytes, buffered_bytes: self.buffered }
    }
}
