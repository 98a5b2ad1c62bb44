//! The commands whose late response is still applied.
//!
//! A `CONSUME` or `QUEUE_DELETE` that timed out may still take effect. It stays here until its response arrives, until a later
//! result or a delivery replaces it, or until a reconnect.

use alloc::collections::BTreeMap;

use crate::session::client::CommandId;
use crate::session::client::commands::Purpose;

/// The number of commands that are remembered. A broker could leave any number unanswered.
const MAX_COMMANDS: usize = 1024;

#[derive(Debug, Default)]
pub(super) struct Late {
    commands: BTreeMap<CommandId, Purpose>,
}

impl Late {
    pub(super) fn insert(&mut self, id: CommandId, purpose: Purpose) {
        if self.commands.len() == MAX_COMMANDS {
            self.commands.pop_first();
        }
        self.commands.insert(id, purpose);
    }

    /// Returns the purpose of a command whose response has arrived, if that is still applied.
    pub(super) fn take(&mut self, id: CommandId) -> Option<Purpose> {
        self.commands.remove(&id)
    }

    pub(super) fn is_empty(&self) -> bool {
        self.commands.is_empty()
    }

    /// Returns the oldest `CONSUME` of a queue.
    pub(super) fn first_consume(&self, queue: &str) -> Option<CommandId> {
        let is_consume = |late: &Purpose| matches!(late, Purpose::Consume(name) if name == queue);
        self.commands.iter().find(|(_, late)| is_consume(late)).map(|(id, _)| *id)
    }

    /// Ignores the late responses for a queue.
    pub(super) fn forget(&mut self, queue: &str) {
        self.forget_up_to(queue, CommandId(u64::MAX));
    }

    /// Ignores the late responses for a queue, up to this command.
    pub(super) fn forget_up_to(&mut self, queue: &str, last: CommandId) {
        self.commands.retain(|id, late| {
            *id > last || !matches!(late, Purpose::Consume(name) | Purpose::Delete(name) if name == queue)
        });
    }
}
