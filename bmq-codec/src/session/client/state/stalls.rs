//! Noticing a node that makes no progress, and counting the nodes that were left for the same work.
//!
//! While work waits, the session checks its queues after each tenth of the timeout. Any progress starts a new [`Silence`].
//! From the tenth check that finds work in one silence, the node has stalled, and each check asks for a change of node.
//!
//! A queue can also be stuck on every node. So [`Stalls`] remembers the work for which the last node was left, and a search
//! visits each address only once for that work.

use super::queue::{Goal, Queue, Stage};
use super::queues::Queues;
use crate::session::Handle;
use core::mem;
use core::time::Duration;

/// The number of checks into which the timeout is divided. With a count instead of one deadline, the waits of calls that time out
/// earlier add up, and a late turn counts as only one check.
const CHECKS: u32 = 10;

/// The number of checks after which the client may go back to a node that has failed at the same work.
const PATIENT_CHECKS: u32 = 10 * CHECKS;

/// The settings, and the search for a node that works. Both outlast a connection.
#[derive(Debug, Default)]
pub(crate) struct Stalls {
    /// The number of addresses; 0 if the session does not look for stalls.
    nodes: usize,
    timeout: Option<Duration>,
    /// The number of nodes in a row that were left without any progress in between.
    nodes_left: usize,
    /// The work for which the last node was left.
    cause: Option<Work>,
    /// False until the first node is left.
    has_left: bool,
}

/// The answer for which a queue waits.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Work {
    Open(Handle),
    Send(Handle),
}

/// The facts that the session passes to each call of [`Stalls::watch`].
pub(crate) struct Observation {
    pub(crate) now: Duration,
    /// The number of the transmission that the session is collecting.
    pub(crate) transmission: u64,
    /// True if the loop has recently written part of a transmission.
    pub(crate) has_written: bool,
    /// True if any message or request waits for its answer.
    pub(crate) has_work: bool,
}

/// The time since the last progress of the node.
#[derive(Debug, Default)]
pub(crate) struct Silence {
    /// True if the node has made progress. The next call of [`Stalls::watch`] then starts a new silence.
    has_progress: bool,
    /// True if a call has timed out since the last check.
    has_timeout: bool,
    /// The queue of the last sent message that has timed out.
    expired_queue: Option<Handle>,
    next_check: Option<Duration>,
    /// The number of checks that have found waiting work.
    checks: u32,
    /// The number of those that have found it in a queue that has worked on this node.
    new_trouble_checks: u32,
    /// The work that the last of them has found.
    work: Option<Work>,
    /// The number of the transmission at the last check.
    checked_transmission: Option<u64>,
    /// The position in the stream of the event that is arriving.
    unfinished: Option<u64>,
    /// That position at the last check.
    checked_unfinished: Option<u64>,
    /// The next result of `take_stall`.
    nodes_to_try: usize,
}

impl Silence {
    pub(crate) const fn has_progress(&self) -> bool {
        self.has_progress
    }

    pub(crate) const fn note_progress(&mut self) {
        self.has_progress = true;
    }

    /// Counts a slow download as progress, because the answers wait after it. Any event can arrive in two pieces, so
    /// it must have lasted through a check.
    #[inline]
    pub(crate) fn received(&mut self, len: usize) {
        self.has_progress |=
            len > 0 && self.unfinished.is_some() && self.unfinished == self.checked_unfinished;
    }

    /// Records the position of the event of which only a part has arrived.
    pub(crate) const fn set_unfinished(&mut self, position: Option<u64>) {
        self.unfinished = position;
    }

    /// Records that a request to open has timed out. The next check counts it, although its queue no longer waits.
    pub(crate) const fn open_expired(&mut self) {
        self.has_timeout = true;
    }

    /// Records that a sent message has timed out. The next check counts it, although it no longer waits.
    pub(crate) const fn message_expired(&mut self, handle: Handle) {
        self.has_timeout = true;
        self.expired_queue = Some(handle);
    }

    pub(crate) const fn deadline(&self) -> Option<Duration> {
        self.next_check
    }

    pub(crate) fn take_nodes_to_try(&mut self) -> usize {
        mem::take(&mut self.nodes_to_try)
    }

    /// Returns true if the end of the connection would fail messages of a queue that the node may still store.
    fn would_lose_messages(&self, queue: &Queue) -> bool {
        let cannot_repeat = queue.remote.stage == Stage::Ready && !queue.can_repeat;
        // Closing has its own timeout. Other messages keep the session here only until one of them has expired, because
        // new ones could follow forever.
        !queue.backlog.is_empty()
            && (queue.goal == Goal::Close || (cannot_repeat && self.expired_queue.is_none()))
    }
}

impl Stalls {
    pub(crate) const fn detect(&mut self, nodes: usize, timeout: Option<Duration>) {
        self.nodes = nodes;
        self.timeout = timeout;
    }

    pub(crate) const fn is_detecting(&self) -> bool {
        self.nodes > 0
    }

    pub(crate) const fn has_left(&self) -> bool {
        self.has_left
    }

    /// Returns the time after which a node has stalled; `None` if that never happens.
    pub(crate) fn timeout(&self, heartbeat_limit: Duration) -> Option<Duration> {
        let timeout = self.timeout.unwrap_or(heartbeat_limit);
        (self.is_detecting() && !timeout.is_zero()).then_some(timeout)
    }

    /// Starts a new silence after progress, runs the check that is due, and plans the next one.
    pub(crate) fn watch(
        &mut self,
        silence: &mut Silence,
        queues: &Queues,
        timeout: Duration,
        seen: &Observation,
    ) {
        // The loop takes the next transmission only when it has written the last one. So if the number is the same as at the
        // last check, the node is reading a long upload.
        let is_slow_upload = seen.has_written && silence.checked_transmission == Some(seen.transmission);
        if silence.has_progress || is_slow_upload {
            *silence = Silence { unfinished: silence.unfinished, ..Silence::default() };
            self.end_search_if_done(queues);
        }
        if silence.next_check.take_if(|due| *due <= seen.now).is_some() {
            silence.checked_transmission = Some(seen.transmission);
            silence.checked_unfinished = silence.unfinished;
            self.check(silence, queues);
        }
        if seen.has_work {
            // The floor keeps a tiny timeout from making the deadline due forever.
            let step = timeout.checked_div(CHECKS).unwrap_or(timeout).max(Duration::from_millis(1));
            silence.next_check.get_or_insert(seen.now.saturating_add(step));
        }
    }

    /// Records that the session leaves its node. Returns false, and changes nothing, if the stall has ended.
    pub(crate) fn leave(&mut self, silence: &Silence, queues: &Queues, skipped: usize) -> bool {
        if silence.has_progress || self.nodes_to_try(silence, queues) == 0 {
            return false;
        }
        // The session tells its loop only how many of the next addresses to try, so it cannot name one that was skipped.
        // It starts the count again instead, and the search goes round until that address has had its turn.
        self.nodes_left = if skipped == 0 { self.nodes_left.saturating_add(1) } else { 0 };
        self.cause = silence.work.or(self.cause);
        self.has_left = true;
        true
    }

    /// Ends the search if this node has done the work for which the last one was left.
    fn end_search_if_done(&mut self, queues: &Queues) {
        let is_done = self.cause.is_some_and(|work| match work {
            Work::Open(handle) => queues.get(handle).is_some_and(|queue| queue.remote.stage == Stage::Ready),
            Work::Send(handle) => queues.get(handle).is_some_and(|queue| queue.remote.has_ack),
        });
        if is_done {
            self.cause = None;
            self.nodes_left = 0;
        }
    }

    /// Looks for work that waits for the node, and counts the check if there is any.
    #[cold]
    fn check(&mut self, silence: &mut Silence, queues: &Queues) {
        let mut found = None;
        let mut is_new_trouble = false;
        let has_timeout = mem::take(&mut silence.has_timeout);
        for (handle, queue) in
            queues.handles().into_iter().filter_map(|handle| Some((handle, queues.get(handle)?)))
        {
            let has_timed_out = has_timeout && silence.expired_queue == Some(handle);
            if !has_timed_out && !waits_for_node(queue) {
                continue;
            }
            let has_sends = has_timed_out || !queue.backlog.is_empty();
            let work = if has_sends { Work::Send(handle) } else { Work::Open(handle) };
            // On a node that is cut off, all queues wait. The search keeps its cause there. If it took a healthy queue as the
            // cause instead, the next node would end the search, and the stuck queue would start it again forever.
            if found.is_none() || self.cause == Some(work) {
                found = Some(work);
            }
            is_new_trouble |= queue.remote.has_ack;
        }
        if !has_timeout && found.is_none() {
            return;
        }
        silence.work = found;
        silence.checks = silence.checks.saturating_add(1);
        // If a queue stops that has worked here, this node has new trouble, and a new search begins. That takes a whole
        // timeout too, because a single check can meet a healthy message in flight.
        silence.new_trouble_checks = silence.new_trouble_checks.saturating_add(is_new_trouble.into());
        if silence.new_trouble_checks >= CHECKS {
            self.nodes_left = 0;
        }
        silence.nodes_to_try = self.nodes_to_try(silence, queues);
    }

    fn nodes_to_try(&self, silence: &Silence, queues: &Queues) -> usize {
        if silence.checks < CHECKS || queues.any(|queue| silence.would_lose_messages(queue)) {
            return 0;
        }
        // A name or a load balancer can lead to another node each time, so even a single address is worth one attempt.
        let others = self.nodes.saturating_sub(1).max(1);
        if silence.checks >= PATIENT_CHECKS { others } else { others.saturating_sub(self.nodes_left) }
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
