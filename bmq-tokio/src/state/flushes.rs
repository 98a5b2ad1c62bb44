//! The calls of `flush`, and the sends for which they wait.
//!
//! Each call ends an epoch, and waits for the sends of that epoch and all earlier ones. So the calls finish in their order, and
//! a turn of the driver looks only at the first.

use std::collections::BTreeMap;

use tokio::sync::oneshot;

use super::wakes::Wakes;

/// Counts the sends without a result.
#[derive(Default)]
pub(super) struct Epochs {
    current: u64,
    /// The number of such sends in each epoch that has any.
    unfinished: BTreeMap<u64, usize>,
    /// The epochs of the session's messages, by the first number of each run. An entry for each message would cost memory.
    runs: BTreeMap<u64, Run>,
}

/// Messages with consecutive numbers and the same epoch.
struct Run {
    epoch: u64,
    unfinished: usize,
}

impl Epochs {
    pub(super) const fn current(&self) -> u64 {
        self.current
    }

    /// Returns the epoch of all sends so far, and starts the next one.
    pub(super) const fn end(&mut self) -> u64 {
        self.current += 1;
        self.current - 1
    }

    pub(super) fn add(&mut self, epoch: u64) {
        *self.unfinished.entry(epoch).or_default() += 1;
    }

    pub(super) fn finish(&mut self, epoch: u64) {
        match self.unfinished.get_mut(&epoch) {
            Some(count) if *count > 1 => *count -= 1,
            _ => _ = self.unfinished.remove(&epoch),
        }
    }

    /// Adds a message that the session has just accepted.
    pub(super) fn add_message(&mut self, number: u64, epoch: u64) {
        match self.runs.last_entry().filter(|run| run.get().epoch == epoch) {
            Some(run) => run.into_mut().unfinished += 1,
            None => _ = self.runs.insert(number, Run { epoch, unfinished: 1 }),
        }
        self.add(epoch);
    }

    pub(super) fn finish_message(&mut self, number: u64) {
        let Some((&first, run)) = self.runs.range_mut(..=number).next_back() else { return };
        let epoch = run.epoch;
        run.unfinished -= 1;
        if run.unfinished == 0 {
            self.runs.remove(&first);
        }
        self.finish(epoch);
    }

    /// Returns true if all sends up to an epoch have their results.
    pub(super) fn has_finished(&self, epoch: u64) -> bool {
        self.unfinished.first_key_value().is_none_or(|(first, _)| *first > epoch)
    }
}

/// The calls that wait, by their epochs.
#[derive(Default)]
pub(crate) struct Flushes(BTreeMap<u64, Flush>);

struct Flush {
    /// The transmission that contains the last earlier confirmation; `None` while the session holds confirmations back.
    transmission: Option<u64>,
    /// Dropping this wakes the call.
    _done: oneshot::Sender<()>,
}

impl Flushes {
    pub(super) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    pub(super) fn add(&mut self, epoch: u64) -> oneshot::Receiver<()> {
        let (_done, done) = oneshot::channel();
        self.0.insert(epoch, Flush { transmission: None, _done });
        done
    }

    pub(crate) fn remove(&mut self, epoch: u64) {
        self.0.remove(&epoch);
    }

    /// Records that all confirmations so far are in this transmission, or in an earlier one.
    pub(super) fn await_transmission(&mut self, number: u64) {
        for flush in self.0.values_mut().rev().take_while(|flush| flush.transmission.is_none()) {
            flush.transmission = Some(number);
        }
    }

    /// Records a lost connection, which gives the confirmations after the transmission `written` back to the session.
    pub(super) fn connection_lost(&mut self, written: u64) {
        for flush in self.0.values_mut() {
            flush.transmission.take_if(|number| *number > written);
        }
    }

    /// Wakes the calls whose confirmations are written, and whose sends have their results.
    pub(super) fn wake(&mut self, written: u64, epochs: &Epochs, wakes: &mut Wakes) {
        while let Some(first) = self.0.first_entry()
            && first.get().transmission.is_some_and(|number| number <= written)
            && epochs.has_finished(*first.key())
        {
            wakes.close(first.remove());
        }
    }
}
