//! The messages that wait for a link, shared by their callers and the loop.
//!
//! A Fila or MessageX session cannot take a message back, so a message waits here until the loop can send it at once. The loop and
//! the caller both remove it under one lock, so the one that gets it knows that the other does not have it. A caller that gives
//! up leaves nothing behind.

use codec_common::session::SendError;
use std::collections::BTreeMap;
use std::sync::atomic::AtomicBool;
use std::sync::{Mutex, MutexGuard, PoisonError};
use tokio::sync::{Notify, oneshot};

pub(super) type Reply = oneshot::Sender<Result<(), SendError>>;

pub(super) struct Line<M> {
    waiting: Mutex<Waiting<M>>,
    /// Wakes the loop when the line is no longer empty.
    pub(super) arrived: Notify,
    /// What the link said in the loop's last turn.
    pub(super) is_ready: AtomicBool,
}

struct Waiting<M> {
    /// The keys are the numbers of the places, so the first entry is the oldest.
    messages: BTreeMap<u64, (M, Reply)>,
    last_number: u64,
    is_closed: bool,
}

/// A caller's place in the line. Dropping it removes the message, unless the loop has taken it.
pub(super) struct Place<'l, M> {
    line: &'l Line<M>,
    number: u64,
}

impl<M> Line<M> {
    pub(super) fn new() -> Self {
        let waiting = Waiting { messages: BTreeMap::new(), last_number: 0, is_closed: false };
        Self { waiting: Mutex::new(waiting), arrived: Notify::new(), is_ready: AtomicBool::new(false) }
    }

    /// Adds a message. Returns `None` if the loop has ended.
    pub(super) fn join(&self, message: M, reply: Reply) -> Option<Place<'_, M>> {
        let mut waiting = self.lock();
        if waiting.is_closed {
            return None;
        }
        let was_empty = waiting.messages.is_empty();
        let number = waiting.last_number.wrapping_add(1);
        waiting.last_number = number;
        waiting.messages.insert(number, (message, reply));
        drop(waiting);
        // The loop waits for this only after it has found the line empty.
        if was_empty {
            self.arrived.notify_one();
        }
        Some(Place { line: self, number })
    }

    pub(super) fn take_oldest(&self) -> Option<(M, Reply)> {
        self.lock().messages.pop_first().map(|(_, entry)| entry)
    }

    /// Accepts no further message, and tells the waiting callers.
    pub(super) fn close(&self) {
        self.lock().is_closed = true;
        while let Some((_, reply)) = self.take_oldest() {
            _ = reply.send(Err(SendError::NeverSent));
        }
    }

    fn lock(&self) -> MutexGuard<'_, Waiting<M>> {
        self.waiting.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl<M> Place<'_, M> {
    /// Removes the message. Returns false if the loop has taken it.
    pub(super) fn leave(&self) -> bool {
        // The message is dropped after the lock, because its `Drop` is the application's code.
        let entry = self.line.lock().messages.remove(&self.number);
        entry.is_some()
    }
}

impl<M> Drop for Place<'_, M> {
    fn drop(&mut self) {
        self.leave();
    }
}
