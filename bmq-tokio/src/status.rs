//! Snapshots of a client for health checks and metrics.

use bmq_codec::session::{Handle, client};

use crate::session::Session;
use crate::slot::Slot;
use crate::{Error, Refusal};

/// The totals of a client, from [`Client::counters`](crate::Client::counters).
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct Counters {
    /// The messages that the client has accepted for sending. A repetition after a reconnect does not count.
    pub sent: u64,
    /// The messages that the broker has stored.
    pub acknowledged: u64,
    /// The messages that the broker has refused.
    pub refused: u64,
    /// The messages that the broker may or may not have stored.
    pub unknown: u64,
    /// The messages that were given up before they were sent, also while they waited for room.
    pub never_sent: u64,
    /// The messages that consumers have handed out, unreadable ones included.
    pub delivered: u64,
    /// The delivered messages that are neither confirmed nor dropped at this moment.
    pub in_work: u64,
    /// The confirmations that the client has accepted. Broadcast messages need none.
    pub confirmed: u64,
    /// The confirmations that were never written, accepted or not.
    pub lost_confirmations: u64,
    /// The messages that were dropped without the confirmation that they need.
    pub dropped: u64,
    /// The connections after the first one.
    pub reconnects: u64,
}

/// A queue of a client, from [`Client::queues`](crate::Client::queues).
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct QueueInfo {
    /// The URI, as you have opened it.
    pub uri: String,
    /// The state.
    pub state: QueueState,
}

/// The state of a queue.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub enum QueueState {
    /// The call that opens the queue is waiting.
    Opening,
    /// The queue sends and receives.
    Open,
    /// The queue opens again after a lost connection. If the broker has refused that so far, this has the reason,
    /// or `E_TIMEOUT` if its answer is overdue.
    Restoring(Option<Refusal>),
    /// The queue was given up for this reason. Drop its handles, and open it again.
    Failed(Error),
    /// The queue or the client was closed.
    Closed,
}

impl Session {
    pub(crate) fn counters(&self) -> Counters {
        Counters {
            sent: self.outbox.sent,
            lost_confirmations: self.output.lost_confirmations(),
            ..self.counters
        }
    }

    pub(crate) fn is_ready(&self) -> bool {
        let is_down =
            |(_, state): (&Slot, _)| matches!(state, QueueState::Restoring(_) | QueueState::Failed(_));
        self.link.is_connected
            && self.end.is_none()
            && self.drain.is_none()
            && !self.queue_states().any(is_down)
    }

    pub(crate) fn queue_states(&self) -> impl Iterator<Item = (&Slot, QueueState)> {
        let wanted = self.queues.iter().filter(|(_, slot)| slot.is_wanted());
        wanted.map(|(handle, slot)| (slot, self.queue_state(*handle, slot)))
    }

    fn queue_state(&self, handle: Handle, slot: &Slot) -> QueueState {
        match (&slot.end, self.output.queue_status(handle)) {
            (Some(Error::Closed), _) => QueueState::Closed,
            (Some(error), _) => QueueState::Failed(error.clone()),
            _ if !slot.was_open => QueueState::Opening,
            (None, Some(status)) if status.state != client::QueueState::Opening => QueueState::Open,
            (None, status) => QueueState::Restoring(status.and_then(|status| status.refusal.cloned())),
        }
    }
}
