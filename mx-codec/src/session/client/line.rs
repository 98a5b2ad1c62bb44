//! The order in which stored commands leave.

use alloc::collections::VecDeque;

use super::CommandId;
use super::commands::Stored;

/// The commands that wait for their turn.
#[derive(Debug, Default)]
pub(super) struct Line {
    /// Commands in the order of their ids.
    ordered: VecDeque<Stored>,
    /// `ACK` and `NACK` that overtake them.
    urgent: VecDeque<Stored>,
    /// The last command that does not settle a message.
    last: Option<CommandId>,
    /// The number of urgent commands that may still overtake the first ordered one. Each `ACK` brings the next
    /// message, so without a limit a long queue would stop all other commands.
    quota: Option<usize>,
}

impl Line {
    pub(super) fn push(&mut self, command: Stored) {
        self.last = Some(command.id);
        self.ordered.push_back(command);
    }

    /// Adds an `ACK` or `NACK`. It does not overtake a command that may be the result of its message.
    pub(super) fn push_settlement(&mut self, command: Stored, arrived_after: CommandId) {
        let is_waiting = |id| self.ordered.front().is_some_and(|first| first.id <= id);
        if self.last.is_some_and(|last| last > arrived_after && is_waiting(last)) {
            self.ordered.push_back(command);
        } else {
            self.urgent.push_back(command);
        }
    }

    /// Removes the next command. A change of consumers waits until the restored ones have their new tags.
    pub(super) fn pop(&mut self, is_restoring: bool) -> Option<Stored> {
        if self.ordered.front().is_none_or(|first| is_restoring && first.purpose.changes_consumers()) {
            self.quota = None;
            return self.urgent.pop_front();
        }
        self.quota = self.quota.unwrap_or(self.urgent.len()).checked_sub(1);
        if self.quota.is_some() { self.urgent.pop_front() } else { self.ordered.pop_front() }
    }
}
