//! The commands of the setup that outlast their connection.
//!
//! The application may send a command again that was given up. If the session had kept a later command of the setup, that one
//! would then run first: a `CONSUME` before the `QUEUE_DELETE` that ends it, or a `BIND` before its `UNBIND`. So if a command of
//! the setup or a removal is given up, the open ones after it become ordinary commands.

use alloc::collections::BTreeSet;

use super::CommandId;
use super::commands::Purpose;

#[derive(Debug, Default)]
pub(super) struct Setup {
    /// The commands of the setup that have no result, and follow none that was given up.
    lasting: BTreeSet<CommandId>,
}

impl Setup {
    /// Records a command of the application.
    pub(super) fn called(&mut self, id: CommandId, purpose: &Purpose) {
        if purpose.is_setup() {
            self.lasting.insert(id);
        }
    }

    /// Records that a command has a response, or that its consumer is restored instead.
    pub(super) fn done(&mut self, id: CommandId, purpose: &Purpose) {
        if purpose.is_setup() {
            self.lasting.remove(&id);
        }
    }

    pub(super) fn given_up(&mut self, id: CommandId, purpose: &Purpose) {
        if purpose.is_setup() || purpose.removes() {
            while self.lasting.last().is_some_and(|last| *last >= id) {
                self.lasting.pop_last();
            }
        }
    }

    pub(super) fn lasts(&self, id: CommandId) -> bool {
        self.lasting.contains(&id)
    }
}
