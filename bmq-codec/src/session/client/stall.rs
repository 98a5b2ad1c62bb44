//! Leaving a node that is alive but makes no progress, as one does that is cut off from its cluster.

use super::output::Output;
use super::state::{Link, Observation, Silence};
use crate::session::Handle;
use core::time::Duration;

const REASON: &str = "the node has made no progress while a message or a request to open waited";

/// # Clusters
///
/// A node that is cut off from its cluster still answers heartbeats. To leave it, call `detect_stalls` once. Whenever
/// `take_stall` returns more than 0, try the next addresses, and call `leave_node` when one of them works.
///
/// **Leave nodes only if all your domains have strong consistency, and none has `subscriptions` in its configuration.**
/// Otherwise you can lose acknowledged messages: see [`leave_node`](Self::leave_node).
impl Output {
    /// Makes the session notice a node that has made no progress for `timeout` while a message or a request to open
    /// waited.
    ///
    /// Progress is a delivery, the answer to a step of opening, an acknowledgement other than `UNKNOWN`, or a slow
    /// transfer. A broadcast counts neither as progress nor as waiting.
    ///
    /// `nodes` is the number of addresses among which you change. A `timeout` of 0 means never, and `None` means the
    /// broker's heartbeat limit. Prefer a longer time, such as 45 seconds: a cluster needs a little more than that limit
    /// to replace a silent leader.
    pub const fn detect_stalls(&mut self, nodes: usize, timeout: Option<Duration>) {
        self.stalls.detect(nodes, timeout);
    }

    /// Returns how many of the following addresses you should try, or 0 to stay. While a stall lasts, the session
    /// reports it again after each tenth of the timeout.
    ///
    /// The number leaves out the addresses on which the same message or request has already stalled. It includes them
    /// again after ten times the timeout, or once you have skipped an address.
    pub fn take_stall(&mut self) -> usize {
        self.channel.silence.take_nodes_to_try()
    }

    /// Leaves a node that has stalled. `skipped` is the number of addresses that you could not reach.
    ///
    /// The session disconnects in order, and then reports a fatal error: reconnect to the new node. It returns
    /// false and stays if the stall has ended meanwhile.
    ///
    /// Each queue then repeats only its oldest message, under a new GUID, and the others wait for the acknowledgement of this
    /// *trial message*. **The cluster can store that message twice**. Each connection makes such a copy until a node has stored
    /// one. [`Ack::guid`](super::Ack::guid) is that of the last copy.
    ///
    /// **A leader without a quorum passes this trial in two cases**, and the messages that follow are lost when it is
    /// replaced. With eventual consistency, it acknowledges every message. If the domain's configuration has
    /// `subscriptions`, it acknowledges a message that no subscription matches, also with strong consistency.
    ///
    /// The proof of a quorum works in both cases. Before you call this method, open a queue that does not exist yet on the new
    /// connection: only a node with a quorum answers that. bmq-tokio's `prove_quorum` does so.
    pub fn leave_node(&mut self, skipped: usize) -> bool {
        if self.link != Link::Open || !self.stalls.leave(&self.channel.silence, &self.queues, skipped) {
            return false;
        }
        self.demand_trial();
        self.abandon(REASON);
        true
    }

    #[inline]
    pub(super) fn note_delivery(&mut self, handle: Handle) {
        // #[gamma::skip(cond.always_false, logical, reason = "only speed: this saves a lookup for each message")]
        if !self.stalls.is_detecting() || self.channel.silence.has_progress() {
            return;
        }
        // A leader without a quorum still passes broadcasts on, so they are no progress.
        if !self.is_broadcast(handle) {
            self.channel.silence.note_progress();
        }
    }

    /// Runs the checks that are due. This must precede the heartbeat, which resets the progress of a write.
    pub(super) fn watch_node(&mut self) {
        // A session that does not read cannot see progress, so a pause starts the time again.
        let can_watch = self.link == Link::Open && !self.guard.reading.is_paused();
        match self.stalls.timeout(self.channel.broker.heartbeat_limit) {
            Some(timeout) if can_watch => {
                let seen = Observation {
                    now: self.guard.now(),
                    transmission: self.transmission.get(),
                    has_written: self.guard.has_progress(),
                    has_work: !self.unacknowledged.is_empty() || !self.channel.requests.is_empty(),
                };
                self.stalls.watch(&mut self.channel.silence, &self.queues, timeout, &seen);
            }
            _ => self.channel.silence = Silence::default(),
        }
    }
}
