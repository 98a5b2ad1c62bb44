//! The life of a subscription, from its `Consume` to its end.

use super::{Output, ServerEvent};
use crate::{CreditLedger, RequestId};

/// A `Consume` that is accepted or waits for its answer. No other `Consume` can use its id.
#[derive(Clone, Copy, Debug)]
pub(super) struct Subscription {
    pub credit: CreditLedger,
    pub stage: Stage,
    /// Its number among the `Consume`s of the connection.
    arrival: u64,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Stage {
    /// It waits for the application's answer.
    Waiting,
    /// The same, but the client has cancelled it.
    Cancelled,
    /// The same, but the client got an error with its id. It would take a `ConsumeOk` for the answer to a later request.
    Failed,
    Accepted,
}

impl Subscription {
    pub(super) const fn is_wanted(&self) -> bool {
        matches!(self.stage, Stage::Waiting | Stage::Accepted)
    }
}

impl Output {
    pub(super) fn stage(&self, id: RequestId) -> Option<Stage> {
        self.subscriptions.get(&id).map(|state| state.stage)
    }

    pub(super) fn subscribe(&mut self, id: RequestId, credit: u32) {
        self.arrivals = self.arrivals.wrapping_add(1);
        let credit = CreditLedger::new(credit, self.peer.has_credit);
        self.subscriptions.insert(id, Subscription { credit, stage: Stage::Waiting, arrival: self.arrivals });
    }

    /// Records that the application has accepted a `Consume`.
    pub(super) fn subscribed(&mut self, id: RequestId) {
        let Some(state) = self.subscriptions.remove(&id).filter(Subscription::is_wanted) else {
            return self.events.push_back(ServerEvent::Cancel(id));
        };
        // In the deployed layout, a new subscription replaces the previous one.
        if self.peer.is_deployed()
            && let Some(previous) = self.subscriptions.get(&self.last_accepted)
            && previous.stage == Stage::Accepted
        {
            if previous.arrival > state.arrival {
                return self.events.push_back(ServerEvent::Cancel(id));
            }
            self.unsubscribe(self.last_accepted, Stage::Cancelled);
        }
        self.last_accepted = id;
        self.subscriptions.insert(id, Subscription { stage: Stage::Accepted, ..state });
    }

    /// Ends a subscription. One that waits for its answer keeps its id until then, in this stage.
    pub(super) fn unsubscribe(&mut self, id: RequestId, stage: Stage) {
        let Some(state) = self.subscriptions.get_mut(&id) else { return };
        match state.stage {
            Stage::Accepted => {
                self.subscriptions.remove(&id);
                self.events.push_back(ServerEvent::Cancel(id));
            }
            Stage::Waiting | Stage::Cancelled => state.stage = stage,
            Stage::Failed => {}
        }
    }
}
