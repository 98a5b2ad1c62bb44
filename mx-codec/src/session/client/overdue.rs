//! The `CONSUME` and `CANCEL` commands that have timed out, and that the broker may still execute.
//!
//! The broker executes overlapping commands in any order. After an overdue `CONSUME`, a `CANCEL` could leave a consumer that the
//! client takes for ended. After an overdue `CANCEL`, a `CONSUME` could return the tag of a consumer that then ends. So the second
//! command is held back, and `run_timers` ends the connection unless the overdue response is among the received bytes.

use alloc::collections::{BTreeMap, BTreeSet};
use alloc::string::String;

use super::CommandId;

/// The number of commands that are remembered. A broker could leave any number unanswered.
const MAX_COMMANDS: usize = 1024;

/// The effect of a command on the consumer of its queue.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Effect {
    Start,
    End,
}

#[derive(Debug, Default)]
pub(super) struct Overdue {
    commands: BTreeMap<CommandId, (Effect, String)>,
    /// The queues whose only running `CONSUME` has been executed, as a delivery has shown.
    executed: BTreeSet<String>,
    /// True if the last `proceed` has held a command back.
    is_holding: bool,
}

impl Overdue {
    /// Records a timeout.
    pub(super) fn insert(&mut self, id: CommandId, effect: Effect, queue: &str) {
        if effect == Effect::Start && self.executed.contains(queue) {
            return;
        }
        if self.commands.len() == MAX_COMMANDS {
            self.commands.pop_first();
        }
        self.commands.insert(id, (effect, queue.into()));
    }

    /// Records a late response.
    pub(super) fn remove(&mut self, id: CommandId) {
        self.commands.remove(&id);
    }

    /// Records that a delivery has shown a new consumer, while `running` commands consume its queue.
    ///
    /// A busy broker delays the response to `CONSUME` for as long as it delivers, and that must not turn a pause into an error.
    /// But among several commands, nobody knows which one it has executed.
    pub(super) fn delivered(&mut self, queue: &str, running: usize) {
        let mut starts =
            self.commands.iter().filter(|(_, (effect, name))| *effect == Effect::Start && name == queue);
        match (starts.next().map(|(id, _)| *id), starts.next(), running) {
            (None, _, 1) => _ = self.executed.insert(queue.into()),
            (Some(id), None, 0) => self.remove(id),
            _ => {}
        }
    }

    /// Records that the running `CONSUME` commands of a queue have changed.
    pub(super) fn running_changed(&mut self, queue: &str) {
        self.executed.remove(queue);
    }

    /// Returns true if a command with this effect must not start.
    pub(super) fn holds_back(&mut self, effect: Effect, queue: &str) -> bool {
        let overlaps = self.commands.values().any(|(other, name)| *other != effect && name == queue);
        self.is_holding |= overlaps;
        overlaps
    }

    pub(super) fn is_empty(&self) -> bool {
        self.commands.is_empty()
    }

    pub(super) const fn is_holding(&self) -> bool {
        self.is_holding
    }

    /// Forgets the held commands, before they are all tried again.
    pub(super) const fn release(&mut self) {
        self.is_holding = false;
    }
}
