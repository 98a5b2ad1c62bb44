//! The work that the client has given up, and the part of it that `flush`, `close` and `drain` report.

use crate::Error;

/// The caller's view of a send that was given up.
#[derive(Clone, Copy)]
pub(crate) enum Cause {
    /// The caller can still get the error. That is enough, unless the client is ending.
    Failed,
    /// The queue has ended, and the receipt was dropped.
    Orphaned,
    /// The receipt was dropped with an unread error that has not counted yet. This fails only a drain.
    Unheard,
}

/// The totals that all three calls report.
#[derive(Clone, Copy, Default)]
pub(crate) struct Totals {
    sends: u64,
    confirmations: u64,
}

/// The confirmations that were never written are arguments here, because the codec's session counts them.
#[derive(Default)]
pub(crate) struct Losses {
    /// True from the start of a drain or a close.
    is_ending: bool,
    sends: u64,
    /// The totals that a flush has reported.
    flushed: Totals,
    unheard_sends: u64,
    /// The confirmations that a lost connection may have taken with it during a drain.
    pub(crate) doubtful_confirmations: u64,
    /// The messages that were still in progress at the end.
    pub(crate) abandoned_jobs: u64,
}

impl Losses {
    pub(crate) const fn start_ending(&mut self) {
        self.is_ending = true;
    }

    /// Records sends that were given up. Returns false if they do not count, because the caller gets their errors.
    pub(crate) const fn gave_up(&mut self, count: u64, cause: Cause) -> bool {
        match cause {
            Cause::Failed if !self.is_ending => return false,
            Cause::Failed | Cause::Orphaned => self.sends += count,
            Cause::Unheard => self.unheard_sends += count,
        }
        true
    }

    pub(crate) const fn flushed(&self) -> Totals {
        self.flushed
    }

    /// Returns the result of a flush, which had found the totals `earlier` at its start.
    pub(crate) fn flush(&mut self, earlier: Totals, confirmations: u64) -> Result<(), Error> {
        self.flushed = Totals { sends: self.sends, confirmations };
        check(self.sends - earlier.sends, confirmations - earlier.confirmations, 0)
    }

    pub(crate) fn close(&self, confirmations: u64) -> Result<(), Error> {
        check(self.sends, confirmations, 0)
    }

    pub(crate) fn drain(&self, confirmations: u64) -> Result<(), Error> {
        check(
            self.sends + self.unheard_sends,
            confirmations + self.doubtful_confirmations,
            self.abandoned_jobs,
        )
    }
}

fn check(sends: u64, confirmations: u64, in_work: u64) -> Result<(), Error> {
    if sends + confirmations + in_work == 0 {
        return Ok(());
    }
    Err(Error::Unfinished { sends, confirmations, in_work })
}
