//! The session, and the calls that wait for its events. Handles call it directly, and then wake the driver.

use std::collections::{BTreeMap, VecDeque};
use std::sync::{Mutex, MutexGuard, PoisonError};

use bmq_codec::session::Handle;
use bmq_codec::session::client::{ClientEvent, Output};
use tokio::sync::{Notify, oneshot, watch};

use crate::inbox::Inbox;
use crate::outbox::Outbox;
use crate::{Error, Options, Refusal, State};

pub(crate) struct Shared {
    session: Mutex<Session>,
    pub(crate) options: Options,
    pub(crate) state: watch::Sender<State>,
    /// Wakes the driver after a call.
    pub(crate) called: Notify,
    /// Wakes waiting calls after a turn of the driver.
    pub(crate) changed: Notify,
    /// Handles can be dropped outside the runtime.
    pub(crate) runtime: tokio::runtime::Handle,
}

pub(crate) struct Session {
    pub(crate) output: Output,
    pub(crate) outbox: Outbox,
    /// The queues that have handles.
    pub(crate) queues: BTreeMap<Handle, Slot>,
    /// The URIs that cannot be opened again yet.
    pub(crate) closing: BTreeMap<Handle, String>,
    /// The error for all further calls.
    pub(crate) end: Option<Error>,
}

#[derive(Default)]
pub(crate) struct Slot {
    pub(crate) uri: String,
    pub(crate) opened: Option<oneshot::Sender<Result<(), Refusal>>>,
    pub(crate) configured: VecDeque<oneshot::Sender<Result<(), Refusal>>>,
    /// The number of calls of `configure`.
    pub(crate) configurations: u64,
    pub(crate) inbox: Inbox,
    /// The error for all further calls.
    pub(crate) end: Option<Error>,
}

impl Shared {
    pub(crate) fn new(output: Output, options: Options) -> Self {
        let (outbox, queues, closing, end) = Default::default();
        Self {
            session: Mutex::new(Session { output, outbox, queues, closing, end }),
            options,
            state: watch::Sender::new(State::Connecting),
            called: Notify::new(),
            changed: Notify::new(),
            runtime: tokio::runtime::Handle::current(),
        }
    }

    pub(crate) fn lock(&self) -> MutexGuard<'_, Session> {
        self.session.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Makes a call that may have bytes to send.
    pub(crate) fn call<T>(&self, call: impl FnOnce(&mut Session) -> T) -> T {
        let result = call(&mut self.lock());
        self.called.notify_one();
        result
    }

    /// Repeats a call after each turn of the driver, until it has a result.
    pub(crate) async fn retry<T>(
        &self,
        mut call: impl FnMut(&mut Session) -> Result<Option<T>, Error>,
    ) -> Result<T, Error> {
        loop {
            // This comes first, so that no change is missed.
            let changed = self.changed.notified();
            let result = call(&mut self.lock())?;
            if let Some(value) = result {
                self.called.notify_one();
                return Ok(value);
            }
            changed.await;
        }
    }
}

impl Session {
    pub(crate) fn slot(&mut self, handle: Handle) -> Result<&mut Slot, Error> {
        let slot = self.queues.get_mut(&handle).ok_or(Error::Closed)?;
        match &slot.end {
            Some(error) => Err(error.clone()),
            None => Ok(slot),
        }
    }

    pub(crate) fn disconnect(&mut self) {
        self.finish(Error::Closed);
    }

    /// Ends all consumers at once, because their further messages could not be confirmed.
    pub(crate) fn finish(&mut self, error: Error) {
        let error = self.end.get_or_insert(error);
        self.queues.values_mut().for_each(|slot| slot.finish(error.clone()));
        self.outbox.waiting.clear();
        self.output.disconnect();
    }

    /// Passes an event to the call or the consumer that waits for it, unless that was dropped.
    pub(crate) fn dispatch(&mut self, event: ClientEvent<'_>, options: &Options) -> Option<()> {
        match event {
            ClientEvent::Ack(ack) => self.outbox.acknowledge(&ack, &self.output),
            ClientEvent::Delivered(unconfirmed, message) => {
                let handle = unconfirmed.queue();
                let limit = self.output.is_broadcast(handle).then_some(options.max_broadcast_bytes);
                self.slot(handle).ok()?.inbox.push((unconfirmed, message.bytes().into()), limit);
                Some(())
            }
            ClientEvent::Opened(handle, result) => {
                let slot = self.queues.get_mut(&handle)?;
                match &result {
                    Ok(()) => tracing::debug!(uri = slot.uri, "opened a queue"),
                    Err(refusal) => {
                        tracing::warn!(uri = slot.uri, %refusal, "cannot open a queue");
                        slot.finish(Error::Queue(refusal.clone()));
                    }
                }
                slot.opened.take()?.send(result).ok()
            }
            ClientEvent::Configured(handle, result) => {
                self.queues.get_mut(&handle)?.configured.pop_front()?.send(result).ok()
            }
            ClientEvent::Closed(handle) => self.closing.remove(&handle).map(drop),
            ClientEvent::Connected(_) | ClientEvent::Refused(_) | ClientEvent::Disconnected => None,
        }
    }
}

impl Slot {
    pub(crate) fn finish(&mut self, error: Error) {
        self.end.get_or_insert(error);
        self.inbox.discard_repeatable();
        self.inbox.wake();
    }
}
