//! Queues that do not open again after a reconnect. Their trouble must not reach the other queues.

use super::output::Output;
use super::state::Timer;
use super::{QueueStatus, Refusal};
use crate::schema::StatusCategory;
use crate::session::Handle;
use core::time::Duration;

/// The wait before a broker that was not ready is asked again.
const NOT_READY_WAIT: Duration = Duration::from_secs(1);

/// The shortest wait after another refusal.
const MIN_WAIT: Duration = Duration::from_millis(100);

/// The longest one.
const MAX_WAIT: Duration = Duration::from_secs(5);

/// # Watching queues
impl Output {
    /// Returns the state of a queue with its details; `None` if the handle is invalid.
    #[must_use]
    pub fn queue_status(&self, handle: Handle) -> Option<QueueStatus<'_>> {
        let queue = self.queues.get(handle)?;
        Some(QueueStatus {
            state: self.queue_state(handle)?,
            refusal: queue.remote.refusal.as_ref(),
            subscriptions: &queue.subscriptions,
            pending_messages: queue.backlog.len(),
            held_confirmations: queue.confirmations.held(),
        })
    }

    /// Asks again later if the refusal may pass, for example when the broker has noticed that the old consumer
    /// is gone. Returns false otherwise.
    pub(super) fn retry_later(&mut self, handle: Handle, refusal: &Refusal) -> bool {
        let now = self.guard.now();
        let Some(queue) = self.queues.get_mut(handle).filter(|queue| queue.is_restoring()) else {
            return false;
        };
        let wait = match refusal.category {
            StatusCategory::E_NOT_READY => NOT_READY_WAIT,
            StatusCategory::E_NOT_SUPPORTED | StatusCategory::E_INVALID_ARGUMENT => return false,
            _ => {
                let passed = now.saturating_sub(*queue.remote.refused_since.get_or_insert(now));
                let limit = if self.timeouts.open.is_zero() { Duration::MAX } else { self.timeouts.open };
                if passed >= limit {
                    return false;
                }
                // Waiting as long as the refusals have lasted doubles the wait each time.
                passed.clamp(MIN_WAIT, MAX_WAIT).min(limit.saturating_sub(passed))
            }
        };
        queue.remote.is_paused = true;
        queue.remote.refusal = Some(refusal.clone());
        self.failed_reopens = self.failed_reopens.saturating_add(1);
        self.channel.timers.insert(Timer::Retry(handle), (), wait);
        true
    }

    /// Keeps waiting for an overdue answer. A second request would open the queue twice, and a new connection
    /// would count against the messages of all other consumers.
    pub(super) fn keep_waiting(&mut self, handle: Handle) {
        if let Some(queue) = self.queues.get_mut(handle) {
            queue.remote.refusal = Some(Refusal::timeout());
        }
        self.failed_reopens = self.failed_reopens.saturating_add(1);
        self.fail_change(handle, &Refusal::timeout());
        // This also limits the wait of a later `configure`.
        self.channel.timers.insert(Timer::Request(handle), (), self.timeouts.open);
    }
}
