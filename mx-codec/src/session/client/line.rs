//! The order in which stored commands leave.

use alloc::collections::VecDeque;
use alloc::vec::Vec;
use core::mem;

use super::CommandId;
use super::commands::Stored;

/// The commands that wait for their turn.
#[derive(Debug, Default)]
pub(super) struct Line {
    /// Commands in the order of the calls.
    ordered: VecDeque<Stored>,
    /// `ACK` and `NACK` that overtake them.
    urgent: VecDeque<Stored>,
    /// The last command that does not settle a message, while it waits.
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

    /// Adds commands before all others.
    pub(super) fn prepend(&mut self, commands: Vec<Stored>) {
        commands.into_iter().rev().for_each(|command| self.ordered.push_front(command));
    }

    /// Adds an `ACK` or `NACK`. It does not overtake a command that may be the result of its message.
    pub(super) fn push_settlement(&mut self, command: Stored, arrived_after: CommandId) {
        if self.last.is_some_and(|last| last > arrived_after) {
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
        if self.quota.is_some() {
            return self.urgent.pop_front();
        }
        let command = self.ordered.pop_front()?;
        self.last.take_if(|last| *last == command.id);
        Some(command)
    }

    /// Removes all commands.
    pub(super) fn drain(&mut self) -> impl Iterator<Item = Stored> + use<> {
        let Self { urgent, ordered, .. } = mem::take(self);
        urgent.into_iter().chain(ordered)
    }

    pub(super) fn shrink_to(&mut self, len: usize) {
        self.ordered.shrink_to(len);
        self.urgent.shrink_to(len);
    }
}
