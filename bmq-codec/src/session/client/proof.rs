//! Proving that a node has a quorum, after the session has left another one.
//!
//! A leader without a quorum acknowledges a GUID that it knows, although no other node has the message. With strong
//! consistency, it normally acknowledges no new one. So each queue first repeats only its oldest message, under a new GUID: the
//! probe. New GUIDs for all messages could store all of them twice.
//!
//! The exception is a domain with subscriptions. The leader drops a message that no subscription matches, and acknowledges
//! it without a quorum. The session cannot see that, and takes the answer for the proof.

use super::output::Output;
use crate::session::Handle;
use crate::{AckMessage, AckStatus};
use core::mem;

impl Output {
    /// Makes each queue prove the quorum before it repeats messages, on any later connection.
    pub(super) fn demand_proof(&mut self) {
        for handle in self.queues.handles() {
            if let Some(queue) = self.queues.get_mut(handle) {
                queue.needs_proof = true;
            }
        }
    }

    /// Sends the probe of a queue that needs one. Returns true if its other messages must wait.
    pub(super) fn send_probe(&mut self, handle: Handle) -> bool {
        let Some(queue) = self.queues.get_mut(handle).filter(|queue| queue.needs_proof) else { return false };
        queue.remote.unproven = queue.backlog.count_sent(&self.unacknowledged);
        if queue.remote.unproven == 0 {
            return false;
        }
        if let Some(event) = queue.backlog.rename_oldest(&mut self.unacknowledged, self.guard.now()) {
            self.channel.outgoing.put(event);
        }
        true
    }

    /// Handles an acknowledgement that may answer a probe. That counts even if the probe itself has expired.
    #[inline(never)]
    pub(super) fn acknowledged_after_leaving(&mut self, ack: &AckMessage) {
        let handle = Handle { queue_id: ack.queue_id, sub_queue_id: 0 };
        let Some(queue) = self.queues.get_mut(handle) else { return self.finish_message(ack) };
        let is_stored = ack.status == AckStatus::SUCCESS;
        // The node that the session is leaving proves nothing about the next one.
        if is_stored && self.link.is_up() {
            queue.needs_proof = false;
        }
        if mem::take(&mut queue.remote.unproven) == 0 {
            return self.finish_message(ack);
        }
        // A refusal concerns only the new GUID. The cluster may have the message under its old one.
        let status = if is_stored { ack.status } else { AckStatus::UNKNOWN };
        self.finish_message(&AckMessage { status, ..*ack });
        self.resume_sending(handle);
    }

    /// Records that a sent message has expired. Returns true if it was the last one that needed the probe's answer.
    pub(super) fn forget_repetition(&mut self, handle: Handle) -> bool {
        let Some(queue) = self.queues.get_mut(handle) else { return false };
        let was_last = queue.remote.unproven == 1;
        queue.remote.unproven = queue.remote.unproven.saturating_sub(1);
        was_last
    }

    /// Sends the messages that waited for a probe.
    pub(super) fn resume_sending(&mut self, handle: Handle) {
        self.send_backlog(handle);
        // A closing queue may have waited only for messages that need no acknowledgement.
        self.advance(handle);
    }
}
