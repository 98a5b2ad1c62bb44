//! The timeouts of commands, and the detection of a dead broker.

use core::time::Duration;

use super::Output;
use super::commands::Purpose;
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
        let now = self.guard.set_time(now);
        self.running.start(now);
        if len > 0 {
            self.silence = Silence::new(now);
        }
    }

    pub(super) fn run_timers(&mut self) {
        let now = self.guard.now();
        if let Err(overrun) = self.guard.check_unfinished() {
            return self.fail(overrun.into());
        }
        while let Some((id, command)) = self.running.expire(now) {
            // The response may wait in the socket, and giving up would end the connection.
            if self.guard.is_paused() && matches!(command.purpose, Purpose::Restore(_)) {
                self.running.insert(id, command, self.settings.timeout);
                continue;
            }
            let is_dead = command.purpose.is_internal()
                || (!self.guard.is_paused() && self.silence.timed_out(now, self.settings.timeout));
            self.give_up(id, command.purpose, command.len, false);
            if is_dead {
                self.fail(Fatal::Silent);
            }
        }
        self.proceed();
    }
}
