//! Leaving a node that is alive but makes no progress, as one does that is cut off from its cluster.

use super::output::Output;
use super::state::{Goal, Link, Queue, Stage};
use crate::session::Handle;
use core::mem;
use core::time::Duration;

/// The number of checks into which the timeout is divided. Counting them adds up the waits of calls that time out
/// earlier, and a stall of the application counts only once.
const CHECKS: u32 = 10;

/// The number of checks after which the client may go back to a node that has failed at the same work.
const PATIENT_CHECKS: u32 = 10 * CHECKS;

const REASON: &str = "the node has made no progress while a message or a request to open waited";

/// The settings, and the search for a node that works. Both outlast a connection.
#[derive(Debug, Default)]
pub(super) struct Stalls {
    /// 0 if the session does not look for stalls.
    nodes: usize,
    timeout: Option<Duration>,
    /// The number of nodes in a row that were left without any progress in between.
    passed: usize,
    /// The work for which the last node was left.
    cause: Option<Work>,
    /// False until the first node is left. This saves a lookup for each acknowledgement.
    pub(super) has_left: bool,
    pub(super) silence: Silence,
}

/// The answer for which a queue waits.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Work {
    Open(Handle),
    Send(Handle),
}

/// The time since the last progress of the node.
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
    /// The work that the last of them has found.
    work: Option<Work>,
    /// The number of the transmission at the last check.
    transmission: Option<u64>,
    /// The position in the stream of the event that is arriving.
    pub(super) unfinished: Option<u64>,
    /// That position at the last check.
    checked_unfinished: Option<u64>,
    /// The next result of `take_stall`.
    nodes_to_try: usize,
}

impl Silence {
    /// Counts a slow download as progress, because the answers wait after it. Any event can arrive in two pieces, so
    /// it must have lasted through a check.
    #[inline]
    pub(super) fn received(&mut self, len: usize) {
        self.is_broken |= len > 0 && self.unfinished.is_some() && self.unfinished == self.checked_unfinished;
    }
}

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
        self.stalls.nodes = nodes;
        self.stalls.timeout = timeout;
    }

    /// Returns how many of the following addresses you should try, or 0 to stay. While a stall lasts, the session
    /// reports it again after each tenth of the timeout.
    ///
    /// The number leaves out the addresses on which the same message or request has already stalled. It includes them
    /// again after ten times the timeout, or once you have skipped an address.
    pub fn take_stall(&mut self) -> usize {
        mem::take(&mut self.stalls.silence.nodes_to_try)
    }

    /// Leaves a node that has stalled. `skipped` is the number of addresses that you could not reach.
    ///
    /// The session disconnects in order, and then reports a fatal error: reconnect to the new node. It returns
    /// false and stays if the stall has ended meanwhile.
    ///
    /// Each queue then repeats only its oldest message, under a new GUID, and the others wait for its acknowledgement. The
    /// session takes that as proof of a quorum. **The cluster can store that message twice**. Each connection makes such a copy until
    /// one has given the proof. [`Ack::guid`](super::Ack::guid) is that of the last copy.
    ///
    /// **A leader without a quorum passes this test in two cases**, and the messages that follow are lost when it is
    /// replaced. With eventual consistency, it acknowledges every message. If the domain's configuration has
    /// `subscriptions`, it acknowledges a message that no subscription matches, also with strong consistency.
    pub fn leave_node(&mut self, skipped: usize) -> bool {
        if self.link != Link::Open || self.stalls.silence.is_broken || self.nodes_to_try() == 0 {
            return false;
        }
        let stalls = &mut self.stalls;
        // A count cannot leave an address out, so the search goes round again until the skipped one is next.
        stalls.passed = if skipped == 0 { stalls.passed.saturating_add(1) } else { 0 };
        stalls.cause = stalls.silence.work.or(stalls.cause);
        self.demand_proof();
        self.abandon(REASON);
        true
    }

    #[inline]
    pub(super) fn note_delivery(&mut self, handle: Handle) {
        // A leader without a quorum still passes broadcasts on.
        if self.stalls.nodes > 0 && !self.stalls.silence.is_broken && !self.is_broadcast(handle) {
            self.stalls.silence.is_broken = true;
        }
    }

    /// Runs the checks that are due. This must precede the heartbeat, which resets the progress of a write.
    pub(super) fn watch_node(&mut self) {
        let timeout = self.stalls.timeout.unwrap_or(self.channel.broker.heartbeat_limit);
        if self.stalls.nodes == 0
            || timeout.is_zero()
            || self.link != Link::Open
            || self.guard.reading.is_paused()
        {
            self.stalls.silence = Silence::default();
            return;
        }
        let is_slow_write =
            self.guard.has_progress() && self.stalls.silence.transmission == Some(self.transmission);
        if self.stalls.silence.is_broken || is_slow_write {
            self.stalls.silence =
                Silence { unfinished: self.stalls.silence.unfinished, ..Silence::default() };
            self.note_progress();
        }
        let now = self.guard.now();
        if self.stalls.silence.next_check.take_if(|due| *due <= now).is_some() {
            self.check_node();
        }
        let silence = &mut self.stalls.silence;
        if !self.unacknowledged.messages.is_empty() || !self.channel.requests.is_empty() {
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
            self.stalls.passed = 0;
        }
    }

    #[cold]
    fn check_node(&mut self) {
        let mut found = None;
        let mut is_new_trouble = false;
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
            if found.is_none() || self.stalls.cause == Some(work) {
                found = Some(work);
            }
            is_new_trouble |= queue.remote.has_ack;
        }
        let silence = &mut self.stalls.silence;
        silence.transmission = Some(self.transmission);
        silence.checked_unfinished = silence.unfinished;
        if !has_timeout && found.is_none() {
            return;
        }
        silence.work = found;
        silence.checks = silence.checks.saturating_add(1);
        // A single check can meet a healthy message in flight.
        silence.new_trouble_checks = silence.new_trouble_checks.saturating_add(is_new_trouble.into());
        if silence.new_trouble_checks >= CHECKS {
            self.stalls.passed = 0;
        }
        self.stalls.silence.nodes_to_try = self.nodes_to_try();
    }

    fn nodes_to_try(&self) -> usize {
        let checks = self.stalls.silence.checks;
        if checks < CHECKS {
            return 0;
        }
        if self.queues.handles().into_iter().any(|handle| self.would_lose_messages(handle)) {
            return 0;
        }
        // A single address may lead to any node.
        let others = self.stalls.nodes.saturating_sub(1).max(1);
        if checks >= PATIENT_CHECKS { others } else { others.saturating_sub(self.stalls.passed) }
    }

    /// Returns true if the end of the connection would fail messages of a queue that the node may still store.
    fn would_lose_messages(&self, handle: Handle) -> bool {
        let Some(queue) = self.queues.get(handle).filter(|queue| !queue.backlog.is_empty()) else {
            return false;
        };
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
        Stage::Ready => !queue.backlog.is_empty() && !queue.is_broadcast,
        Stage::Closed | Stage::Accepted => queue.goal != Goal::Forget && queue.remote.request.is_some(),
        Stage::Released => false,
    }
}
