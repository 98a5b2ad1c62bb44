//! The timeouts of commands, and the detection of a dead broker.

use core::time::Duration;

use super::Output;
use crate::session::error::Fatal;

/// The number of timeouts without any byte after which a broker counts as dead.
const MAX_SILENT_TIMEOUTS: u8 = 3;

/// Counts the timeouts since the broker's last byte. The protocol has no heartbeats.
#[derive(Debug)]
pub(super) struct Silence {
    timeouts: u8,
    since: Duration,
}

impl Silence {
    pub(super) const fn new(now: Duration) -> Self {
        Self { timeouts: 0, since: now }
    }

    /// Records a timeout, and returns true if the broker is dead. Commands that ran together count once.
    fn timed_out(&mut self, now: Duration, timeout: Duration) -> bool {
        if now.saturating_sub(self.since) >= timeout {
            *self = Self { timeouts: self.timeouts.saturating_add(1), since: now };
        }
        self.timeouts >= MAX_SILENT_TIMEOUTS
    }
}

impl Output {
    pub(super) fn received(&mut self, len: usize, now: Duration) {
        self.now = now;
        self.running.start(now);
        if len > 0 {
            self.silence = Silence::new(now);
        }
    }

    pub(super) fn run_timers(&mut self) {
        while let Some((id, command)) = self.running.expire(self.now) {
            let is_dead =
                command.purpose.is_internal() || self.silence.timed_out(self.now, self.settings.timeout);
            self.give_up(id, command.purpose, command.len, false);
            if is_dead {
                self.fail(Fatal::Silent);
            }
        }
        self.proceed();
    }
}
