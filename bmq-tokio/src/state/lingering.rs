//! The queues without handles that close after their remaining work.

use std::collections::BTreeSet;

use bmq_codec::session::Handle;

/// Checking all of them in each turn would take quadratic time, so each change that can end a wait must ask for a check.
#[derive(Default)]
pub(super) struct Lingering {
    queues: BTreeSet<Handle>,
    /// The queues to check, each with the transmission that must be written first.
    checks: BTreeSet<(u64, Handle)>,
}

impl Lingering {
    /// Adds a queue. If it waits for a write, `transmission` is the number of that.
    pub(super) fn insert(&mut self, handle: Handle, transmission: Option<u64>) {
        self.queues.insert(handle);
        self.checks.extend(transmission.map(|number| (number, handle)));
    }

    pub(super) fn remove(&mut self, handle: Handle) {
        self.queues.remove(&handle);
    }

    #[inline]
    pub(super) fn check(&mut self, handle: Handle) {
        // #[gamma::skip(cond.always_true, reason = "only speed")]
        if self.queues.contains(&handle) {
            self.checks.insert((0, handle));
        }
    }

    pub(super) fn check_all(&mut self) {
        self.checks.extend(self.queues.iter().map(|handle| (0, *handle)));
    }

    /// Returns a queue whose check is due.
    pub(super) fn take_due(&mut self, written: u64) -> Option<Handle> {
        let (_, handle) = self.checks.first().copied().filter(|(number, _)| *number <= written)?;
        self.checks.pop_first();
        Some(handle)
    }
}
