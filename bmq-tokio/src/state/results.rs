//! The way from an acknowledgement to its receipt. A channel for each message would be as large as a short message.

use std::fmt;
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::task::{Poll, Waker};

use rustc_hash::{FxHashMap, FxHashSet};

use super::receipt::Failure;
use super::wakes::Wakes;
use crate::MessageGuid;

/// The number of receipts for which an idle client keeps room.
const KEPT_RECEIPTS: usize = 4096;

pub(super) type Outcome = Result<MessageGuid, Box<Failure>>;

/// The receipts of a client. They have their own lock, so that polling one never waits for a turn of the driver.
///
/// Dropping a waker can drop another receipt, which takes this lock. So release it first.
#[derive(Default)]
pub(super) struct Results(Mutex<Table>);

/// Receipts by the numbers of their messages. One that has no result and was never polled has no entry.
#[derive(Default)]
struct Table {
    states: FxHashMap<u64, State>,
    dropped: FxHashSet<u64>,
    /// True if no further result comes.
    is_closed: bool,
}

enum State {
    Awaited(Waker),
    Done(Outcome),
}

impl Results {
    fn lock(&self) -> MutexGuard<'_, Table> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }

    pub(super) fn is_dropped(&self, number: u64) -> bool {
        self.lock().dropped.contains(&number)
    }

    /// Stores a result, or returns it if its receipt was dropped.
    pub(super) fn send(&self, number: u64, outcome: Outcome, wakes: &mut Wakes) -> Option<Outcome> {
        let mut table = self.lock();
        if table.dropped.remove(&number) {
            // #[gamma::skip(call, cond, stmt, reason = "only memory")]
            if is_sparse(table.dropped.len(), table.dropped.capacity()) {
                table.dropped.shrink_to_fit();
            }
            return Some(outcome);
        }
        if let Some(State::Awaited(waker)) = table.states.insert(number, State::Done(outcome)) {
            wakes.push(waker);
        }
        None
    }

    /// Takes a result; `None` if there will be none. Until then it stores the waker, or without one, records the receipt as
    /// dropped.
    pub(super) fn take(&self, number: u64, waker: Option<&Waker>) -> Poll<Option<Outcome>> {
        let mut table = self.lock();
        let old = table.states.remove(&number);
        // #[gamma::skip(call, cond, stmt, reason = "only memory")]
        if is_sparse(table.states.len(), table.states.capacity()) {
            table.states.shrink_to_fit();
        }
        if let Some(State::Done(outcome)) = old {
            return Poll::Ready(Some(outcome));
        }
        if table.is_closed {
            return Poll::Ready(None);
        }
        match waker {
            Some(waker) => _ = table.states.insert(number, State::Awaited(waker.clone())),
            None => _ = table.dropped.insert(number),
        }
        drop(table);
        Poll::Pending
    }

    /// Ends the wait of each receipt that has no result. A panic under the lock can leave such receipts.
    pub(super) fn close(&self, wakes: &mut Wakes) {
        let mut table = self.lock();
        table.is_closed = true;
        for (_, state) in table.states.extract_if(|_, state| matches!(state, State::Awaited(_))) {
            if let State::Awaited(waker) = state {
                wakes.push(waker);
            }
        }
    }
}

/// Returns true if a table has grown in a burst, and is now mostly empty.
const fn is_sparse(len: usize, capacity: usize) -> bool {
    capacity > KEPT_RECEIPTS && capacity / 8 > len
}

impl fmt::Debug for Results {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Results").finish_non_exhaustive()
    }
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;
    use std::task::Wake;

    use super::*;

    const GUID: MessageGuid = MessageGuid([7; 16]);

    /// A task that owns the receipt 9, and drops it when it ends.
    struct Task(Arc<Results>);

    impl Wake for Task {
        fn wake(self: Arc<Self>) {}
    }

    impl Drop for Task {
        fn drop(&mut self) {
            let _ = self.0.take(9, None);
        }
    }

    #[test]
    fn a_waker_may_own_a_receipt() {
        let ends: [fn(&Results); 3] = [
            |r| drop(r.send(1, Ok(GUID), &mut Wakes::default())),
            |r| drop(r.take(1, None)),
            |r| r.close(&mut Wakes::default()),
        ];
        for end in ends {
            let results = Arc::<Results>::default();
            assert!(results.take(1, Some(&Arc::new(Task(results.clone())).into())).is_pending());
            end(&results);
            assert_eq!(Arc::strong_count(&results), 1);
        }
    }

    #[test]
    fn closing_keeps_the_results_and_ends_the_other_waits() {
        let results = Results::default();
        assert!(results.send(1, Ok(GUID), &mut Wakes::default()).is_none());
        results.close(&mut Wakes::default());
        assert!(matches!(results.take(1, Some(Waker::noop())), Poll::Ready(Some(Ok(GUID)))));
        assert!(matches!(results.take(2, Some(Waker::noop())), Poll::Ready(None)));
    }
}
