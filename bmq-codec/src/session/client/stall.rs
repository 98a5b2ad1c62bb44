//! Leaving a node that answers only heartbeats, as one does that is cut off from its cluster.

use super::connection::Link;
use super::output::Output;
use super::queue::{Goal, Queue, Stage};
use crate::session::Handle;
use core::mem;
use core::time::Duration;

/// The number of checks into which the timeout is divided. Counting them adds up the waits of calls that time out
/// earlier, and a stall of the application counts only once.
const CHECKS: u32 = 10;

/// The number of checks after all other nodes have failed at the same work.
const PATIENT_CHECKS: u32 = 10 * CHECKS;

const REASON: &str = "the node has answered only heartbeats while a message or a request to open waited";

/// The settings, and the search for a node that works. Both outlast a connection.
#[derive(Debug, Default)]
pub(super) struct Stalls {
    /// 0 if the session never leaves a node.
    nodes: usize,
    timeout: Option<Duration>,
    /// The number of nodes that were left without any progress in between.
    left: usize,
    /// The work for which the last node was left.
    cause: Option<Work>,
    pub(super) is_changing_node: bool,
    /// The number of the transmission at the last login. Messages of an earlier one are repetitions.
    pub(super) login_transmission: u64,
    pub(super) silence: Silence,
}

/// The answer for which a queue waits.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Work {
    Open(Handle),
    Send(Handle),
}

/// The time since the node last sent anything but heartbeats.
#[derive(Debug, Default)]
pub(super) struct Silence {
    pub(super) is_broken: bool,
    /// True if a call has timed out since the last check.
    pub(super) has_timeout: bool,
    /// The queue of the last sent message that has timed out.
    pub(super) lost_message: Option<Handle>,
    pub(super) next_check: Option<Duration>,
    /// The number of checks that have found waiting work.
    checks: u32,
    /// The number of those that have found it in a queue that has worked on this node.
    new_trouble_checks: u32,
    /// The number of the transmission at the last check.
    transmission: Option<u64>,
}

/// # Clusters
impl Output {
    /// Lets the session leave a node that has sent nothing but heartbeats for `timeout` while a message or a request
    /// to open waited. A node that is cut off from its cluster behaves like that. By default, the session stays.
    ///
    /// `nodes` is the number of addresses among which you change. Once it has reached the last of them for the same
    /// work, the session waits ten times as long. A `timeout` of `None` means the broker's heartbeat limit, and 0 means never.
    ///
    /// The session disconnects in order, and then reports a fatal error: reconnect to the next address. It stays
    /// during a slow write, and while a message waits that it could not send again, unless one has already timed out.
    pub const fn leave_stalled_nodes(&mut self, nodes: usize, timeout: Option<Duration>) {
        self.stalls.nodes = nodes;
        self.stalls.timeout = timeout;
    }

    /// Returns true from the moment that the session [leaves a node](Self::leave_stalled_nodes) until the next login.
    #[must_use]
    pub const fn is_changing_node(&self) -> bool {
        self.stalls.is_changing_node
    }

    /// Runs the checks that are due. This must precede the heartbeat, which resets the progress of a write.
    pub(super) fn watch_node(&mut self) {
        let timeout = self.stalls.timeout.unwrap_or(self.broker.heartbeat_limit);
        if self.stalls.nodes == 0 || timeout.is_zero() || self.link != Link::Open || self.guard.is_paused() {
            self.stalls.silence = Silence::default();
            return;
        }
        let is_slow_write =
            self.guard.has_progress() && self.stalls.silence.transmission == Some(self.transmission);
        if self.stalls.silence.is_broken || is_slow_write {
            self.stalls.silence = Silence::default();
            self.note_progress();
        }
        let now = self.guard.now();
        if self.stalls.silence.next_check.take_if(|due| *due <= now).is_some() {
            self.check_node();
        }
        let silence = &mut self.stalls.silence;
        if !self.unacknowledged.messages.is_empty() || !self.requests.is_empty() {
            // The floor keeps a tiny timeout from making the deadline due forever.
            let step = timeout.checked_div(CHECKS).unwrap_or(timeout).max(Duration::from_millis(1));
            silence.next_check.get_or_insert(now.saturating_add(step));
        }
    }

    /// Ends the search if this node has done the work for which the last one was left.
    fn note_progress(&mut self) {
        let is_done = self.stalls.cause.is_some_and(|work| match work {
            Work::Open(handle) => {
                self.queues.get(handle).is_some_and(|queue| queue.remote.stage == Stage::Ready)
            }
            Work::Send(handle) => self.queues.get(handle).is_some_and(|queue| queue.remote.has_ack),
        });
        if is_done {
            self.stalls.cause = None;
            self.stalls.left = 0;
        }
    }

    #[cold]
    fn check_node(&mut self) {
        let mut cause = None;
        let mut is_new_trouble = false;
        let mut must_stay = false;
        let has_timeout = mem::take(&mut self.stalls.silence.has_timeout);
        for handle in self.queues.handles() {
            let Some(queue) = self.queues.get(handle) else { continue };
            let has_timed_out = has_timeout && self.stalls.silence.lost_message == Some(handle);
            if !has_timed_out && !waits_for_node(queue) {
                continue;
            }
            let has_sends = has_timed_out || !queue.backlog.is_empty();
            let work = if has_sends { Work::Send(handle) } else { Work::Open(handle) };
            // All queues wait on a node that is cut off. A healthy one must not end the search for a stuck one.
            if cause.is_none() || self.stalls.cause == Some(work) {
                cause = Some(work);
            }
            is_new_trouble |= queue.remote.has_ack;
            must_stay |= self.would_lose_messages(queue);
        }
        let stalls = &mut self.stalls;
        stalls.silence.transmission = Some(self.transmission);
        if !has_timeout && cause.is_none() {
            return;
        }
        // A single check can meet a healthy message in flight.
        stalls.silence.new_trouble_checks =
            stalls.silence.new_trouble_checks.saturating_add(is_new_trouble.into());
        if stalls.silence.new_trouble_checks >= CHECKS {
            stalls.left = 0;
        }
        stalls.silence.checks = stalls.silence.checks.saturating_add(1);
        // The round ends on the last node. The first may be a leader without a quorum, which would acknowledge the
        // repetition of a message that only it has stored. With the default times, the long wait outlasts that message.
        let is_round_over = stalls.left >= stalls.nodes.saturating_sub(1).max(1);
        let needed = if is_round_over { PATIENT_CHECKS } else { CHECKS };
        if stalls.silence.checks >= needed && !must_stay {
            stalls.left = stalls.left.saturating_add(1);
            stalls.cause = cause.or(stalls.cause);
            stalls.is_changing_node = true;
            self.abandon(REASON);
        }
    }

    /// Returns true if the end of the connection would fail messages of a queue that the node may still store.
    fn would_lose_messages(&self, queue: &Queue) -> bool {
        if queue.backlog.is_empty() {
            return false;
        }
        // Closing has its own timeout. Other messages could keep the session here forever, although they all fail.
        queue.goal == Goal::Close
            || (queue.remote.stage == Stage::Ready
                && !self.can_repeat(queue)
                && self.stalls.silence.lost_message.is_none())
    }
}

/// Returns true if the application waits for an acknowledgement, or for the answer that opens the queue.
fn waits_for_node(queue: &Queue) -> bool {
    match queue.remote.stage {
        Stage::Ready => !queue.backlog.is_empty(),
        Stage::Closed | Stage::Accepted => queue.goal != Goal::Forget && queue.remote.request.is_some(),
        Stage::Released => false,
    }
}
