//! Snapshots of a client for health checks and metrics.

use crate::{Error, Refusal};

/// The state of a connection.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub enum State {
    /// There was no connection yet.
    Connecting,
    /// The broker has accepted the client. [`Client::is_ready`](crate::Client::is_ready) says whether its queues are restored.
    Connected,
    /// The connection or the last attempt failed for this reason. Calls wait for the next connection.
    Reconnecting(Error),
    /// The client has ended, with the result of [`Client::close`](crate::Client::close).
    Closed(Result<(), Error>),
}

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
