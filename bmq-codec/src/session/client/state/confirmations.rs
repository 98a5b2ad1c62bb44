//! The confirmations that concern more than one connection.

use crate::MessageGuid;
use alloc::collections::BTreeSet;
use core::mem;

/// The confirmations of one queue. Only [`ConfirmationTotals`] adds to them, so its numbers are always right.
#[derive(Debug, Default)]
pub(crate) struct Confirmations {
    /// Those that wait until the queue is open again.
    held: BTreeSet<MessageGuid>,
    /// Those that were sent for messages of an earlier connection. The broker may already have sent a copy.
    late: BTreeSet<MessageGuid>,
}

impl Confirmations {
    pub(crate) fn contains(&self, guid: &MessageGuid) -> bool {
        self.late.contains(guid) || self.held.contains(guid)
    }

    pub(crate) fn held(&self) -> usize {
        self.held.len()
    }

    pub(crate) fn forget_late(&mut self) {
        self.late.clear();
    }
}

/// The totals of all queues.
#[derive(Debug, Default)]
pub(crate) struct ConfirmationTotals {
    held: usize,
    lost: u64,
    has_late: bool,
}

impl ConfirmationTotals {
    pub(crate) const fn held(&self) -> usize {
        self.held
    }

    pub(crate) const fn lost(&self) -> u64 {
        self.lost
    }

    /// Returns false until a message of an earlier connection is confirmed. This saves a lookup for each message.
    pub(crate) const fn has_late(&self) -> bool {
        self.has_late
    }

    pub(crate) fn hold(&mut self, queue: &mut Confirmations, guid: MessageGuid) {
        let is_new = queue.held.insert(guid);
        self.held = self.held.saturating_add(is_new.into());
        self.has_late = true;
    }

    pub(crate) fn take_held(&mut self, queue: &mut Confirmations) -> BTreeSet<MessageGuid> {
        self.held = self.held.saturating_sub(queue.held.len());
        mem::take(&mut queue.held)
    }

    pub(crate) fn sent_late(&mut self, queue: &mut Confirmations, guid: MessageGuid) {
        queue.late.insert(guid);
        self.has_late = true;
    }

    pub(crate) fn lose(&mut self, count: usize) {
        self.lost = self.lost.saturating_add(codec_common::invariant::lossless(count));
    }
}
