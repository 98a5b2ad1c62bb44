//! Counts the commands that start or end a consumer.
//!
//! A command is *open* until it has its result: one of the application from its call, and one of the session from its start. It is
//! *running* from its start until its response or its timeout.

use alloc::collections::{BTreeMap, BTreeSet};
use alloc::string::String;

use crate::session::client::commands::Purpose;

/// The number of open commands, by their purpose.
#[derive(Debug, Default)]
pub(super) struct OpenCounts {
    consumes: usize,
    cancels: usize,
    restores: usize,
    stops: usize,
}

impl OpenCounts {
    pub(super) fn add(&mut self, purpose: &Purpose) {
        self.change(purpose, 1);
    }

    pub(super) fn remove(&mut self, purpose: &Purpose) {
        self.change(purpose, -1);
    }

    pub(super) const fn consumes(&self) -> usize {
        self.consumes
    }

    pub(super) const fn has_restore(&self) -> bool {
        self.restores > 0
    }

    pub(super) const fn is_empty(&self) -> bool {
        self.consumes == 0 && self.cancels == 0 && self.restores == 0 && self.stops == 0
    }

    fn change(&mut self, purpose: &Purpose, change: isize) {
        let count = match purpose {
            Purpose::Consume(_) => &mut self.consumes,
            Purpose::Cancel(_) => &mut self.cancels,
            Purpose::Restore(_) => &mut self.restores,
            Purpose::Stop(..) => &mut self.stops,
            _ => return,
        };
        *count = count.saturating_add_signed(change);
    }
}

/// The number of running commands.
#[derive(Debug, Default)]
pub(super) struct RunningCounts {
    /// The number of `CONSUME` commands for each queue, with those that restore.
    consumes: BTreeMap<String, usize>,
    /// Those of these queues for which the application has sent one of them.
    renewing: BTreeSet<String>,
    /// The number of `CANCEL` commands of the application.
    cancels: usize,
}

impl RunningCounts {
    pub(super) fn add(&mut self, purpose: &Purpose) {
        match purpose {
            Purpose::Consume(queue) => _ = self.renewing.insert(queue.clone()),
            Purpose::Cancel(_) => self.cancels = self.cancels.saturating_add(1),
            _ => {}
        }
        if let Purpose::Consume(queue) | Purpose::Restore(queue) = purpose {
            let count = self.consumes.entry(queue.clone()).or_default();
            *count = count.saturating_add(1);
        }
    }

    pub(super) fn remove(&mut self, purpose: &Purpose) {
        match purpose {
            Purpose::Consume(queue) | Purpose::Restore(queue) => match self.consumes.get_mut(queue) {
                Some(count @ 2..) => *count = count.saturating_sub(1),
                _ => {
                    self.consumes.remove(queue);
                    self.renewing.remove(queue);
                }
            },
            Purpose::Cancel(_) => self.cancels = self.cancels.saturating_sub(1),
            _ => {}
        }
    }

    pub(super) fn consumes(&self, queue: &str) -> usize {
        self.consumes.get(queue).copied().unwrap_or(0)
    }

    pub(super) fn has_consume(&self) -> bool {
        !self.consumes.is_empty()
    }

    pub(super) const fn has_cancel(&self) -> bool {
        self.cancels > 0
    }

    /// Returns true if a `CONSUME` of the application runs.
    pub(super) fn is_renewing(&self, queue: &str) -> bool {
        self.renewing.contains(queue)
    }
}
