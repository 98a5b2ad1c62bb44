//! The confirmations that concern more than one connection.

use crate::MessageGuid;
use alloc::collections::BTreeSet;

/// The confirmations of one queue that concern more than one connection.
#[derive(Debug, Default)]
pub(crate) struct Confirmations {
    /// Those that wait until the queue is open again.
    pub(crate) held: BTreeSet<MessageGuid>,
    /// Those that were sent for messages of an earlier connection. The broker may already have sent a copy.
    pub(crate) late: BTreeSet<MessageGuid>,
}

impl Confirmations {
    pub(crate) fn contains(&self, guid: &MessageGuid) -> bool {
        self.late.contains(guid) || self.held.contains(guid)
    }
}
