//! The trial message, which tests a node for a quorum after the session has left another one.
//!
//! A leader without a quorum acknowledges a GUID that it knows, although no other node has the message. With strong
//! consistency, it normally acknowledges no new one. So each queue first repeats only its oldest message, under a new GUID: the
//! *trial message*. New GUIDs for all messages could store all of them twice.
//!
//! The exception is a domain with subscriptions. The leader drops a message that no subscription matches, and acknowledges
//! it without a quorum. The session cannot see that, and the node passes the trial.

use super::output::Output;
use crate::session::Handle;
use crate::{AckMessage, AckStatus};
use core::mem;

impl Output {
    /// Makes each queue send a trial message before it repeats the others, on any later connection.
    pub(super) fn demand_trial(&mut self) {
        for handle in self.queues.handles() {
            if let Some(queue) = self.queues.get_mut(handle) {
                queue.needs_trial = true;
            }
        }
    }

    /// Sends the trial message of a queue that needs one. Returns true if its other messages must wait.
    pub(super) fn send_trial(&mut self, handle: Handle) -> bool {
        let Some(queue) = self.queues.get_mut(handle).filter(|queue| queue.needs_trial) else { return false };
        queue.remote.awaiting_trial = queue.backlog.count_sent(&self.unacknowledged);
        if queue.remote.awaiting_trial == 0 {
            return false;
        }
        if let Some(event) = queue.backlog.rename_oldest(&mut self.unacknowledged, self.guard.now()) {
            self.channel.outgoing.put(event);
        }
        true
    }

    /// Handles an acknowledgement that may answer a trial message. That counts even if the message has expired.
    #[inline(never)]
    pub(super) fn acknowledged_after_leaving(&mut self, ack: &AckMessage) {
        let handle = Handle { queue_id: ack.queue_id, sub_queue_id: 0 };
        let Some(queue) = self.queues.get_mut(handle) else { return self.finish_message(ack) };
        let is_stored = ack.status == AckStatus::SUCCESS;
        // The node that the session is leaving says nothing about the next one.
        if is_stored && self.link.is_up() {
            queue.needs_trial = false;
        }
        if mem::take(&mut queue.remote.awaiting_trial) == 0 {
            return self.finish_message(ack);
        }
        // A refusal concerns only the new GUID. The cluster may have the message under its old one.
        let status = if is_stored { ack.status } else { AckStatus::UNKNOWN };
        self.finish_message(&AckMessage { status, ..*ack });
        self.resume_sending(handle);
    }

    /// Records that a sent message has expired. Returns true if it was the last one that needed the trial's result.
    pub(super) fn forget_repetition(&mut self, handle: Handle) -> bool {
        let Some(queue) = self.queues.get_mut(handle) else { return false };
        let was_last = queue.remote.awaiting_trial == 1;
        queue.remote.awaiting_trial = queue.remote.awaiting_trial.saturating_sub(1);
        was_last
    }

    /// Sends the messages that waited for the result of a trial.
    pub(super) fn resume_sending(&mut self, handle: Handle) {
        self.send_backlog(handle);
        // A closing queue may have waited only for messages that need no acknowledgement.
        self.advance(handle);
    }
}
