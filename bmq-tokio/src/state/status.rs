//! The snapshots for health checks and metrics.

use bmq_codec::session::{Handle, client};

use super::{ClientState, Slot};
use crate::{Counters, Error, QueueState};

impl ClientState {
    pub(crate) fn counters(&self) -> Counters {
        Counters {
            sent: self.outbox.sent,
            lost_confirmations: self.session.lost_confirmations(),
            ..self.counters
        }
    }

    pub(crate) fn is_ready(&self) -> bool {
        let is_down =
            |(_, state): (&Slot, _)| matches!(state, QueueState::Restoring(_) | QueueState::Failed(_));
        self.connection.is_connected
            && self.end.is_none()
            && self.drain.is_none()
            && !self.queue_states().any(is_down)
    }

    pub(crate) fn queue_states(&self) -> impl Iterator<Item = (&Slot, QueueState)> {
        let wanted = self.queues.iter().filter(|(_, slot)| slot.is_wanted());
        wanted.map(|(handle, slot)| (slot, self.queue_state(*handle, slot)))
    }

    fn queue_state(&self, handle: Handle, slot: &Slot) -> QueueState {
        match (&slot.end, self.session.queue_status(handle)) {
            (Some(Error::Closed), _) => QueueState::Closed,
            (Some(error), _) => QueueState::Failed(error.clone()),
            _ if !slot.was_open => QueueState::Opening,
            (None, Some(status)) if status.state != client::QueueState::Opening => QueueState::Open,
            (None, status) => QueueState::Restoring(status.and_then(|status| status.refusal.cloned())),
        }
    }
}
