//! The lock around the state. Handles change the state directly, and then wake the driver.

use std::mem;
use std::ops::{Deref, DerefMut};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use bmq_codec::session::client::Output;
use tokio::sync::{Notify, watch};

use super::ClientState;
use crate::{Error, Options, State};

pub(crate) struct Shared {
    state: Mutex<ClientState>,
    /// The id in the GUIDs of this client, as hexadecimal digits.
    pub(crate) id: String,
    /// The name of the client in log lines.
    pub(crate) name: Arc<str>,
    pub(crate) options: Options,
    /// The state of the connection as the application sees it.
    pub(crate) published: watch::Sender<State>,
    /// Wakes the driver after a call.
    pub(crate) called: Notify,
    /// Wakes the calls of [`retry`](Self::retry) after a turn of the driver.
    pub(crate) changed: Notify,
    /// Wakes the search for another node.
    pub(crate) stalled: Notify,
    /// Handles can be dropped outside the runtime.
    pub(crate) runtime: tokio::runtime::Handle,
}

/// A call of `tracing` that waits for the end of the lock, because a subscriber may use this client. It gets the name
/// of the client.
pub(crate) type LogLine = Box<dyn FnOnce(&str) + Send>;

/// The locked state. Dropping it unlocks the state, and then logs.
pub(crate) struct Locked<'s> {
    state: MutexGuard<'s, ClientState>,
    // Fields are dropped in this order.
    log: Log<'s>,
}

struct Log<'s> {
    client: &'s str,
    lines: Vec<LogLine>,
}

impl Shared {
    pub(crate) fn new(session: Output, options: Options, id: String) -> Self {
        Self {
            state: Mutex::new(ClientState::new(session)),
            name: format!("{}/{id}", options.settings.identity.process_name).into(),
            id,
            options,
            published: watch::Sender::new(State::Connecting),
            called: Notify::new(),
            changed: Notify::new(),
            stalled: Notify::new(),
            runtime: tokio::runtime::Handle::current(),
        }
    }

    #[inline]
    pub(crate) fn lock(&self) -> Locked<'_> {
        let state = self.state.lock().unwrap_or_else(PoisonError::into_inner);
        Locked { state, log: Log { client: &self.name, lines: Vec::new() } }
    }

    /// Makes a call that may have bytes to send.
    pub(crate) fn call<T>(&self, call: impl FnOnce(&mut ClientState) -> T) -> T {
        let result = call(&mut self.lock());
        self.called.notify_one();
        result
    }

    /// Repeats a call after each turn of the driver, until it has a result. Each turn wakes all such calls, so this is
    /// only for the rare one that finds its queue busy.
    pub(crate) async fn retry<T>(
        &self,
        mut call: impl FnMut(&mut ClientState) -> Result<Option<T>, Error>,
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

impl Deref for Locked<'_> {
    type Target = ClientState;

    fn deref(&self) -> &ClientState {
        &self.state
    }
}

impl DerefMut for Locked<'_> {
    fn deref_mut(&mut self) -> &mut ClientState {
        &mut self.state
    }
}

impl Drop for Locked<'_> {
    #[inline]
    fn drop(&mut self) {
        if !self.state.log.is_empty() {
            self.log.lines = mem::take(&mut self.state.log);
        }
    }
}

impl Drop for Log<'_> {
    #[inline]
    fn drop(&mut self) {
        if !self.lines.is_empty() {
            self.lines.drain(..).for_each(|line| line(self.client));
        }
    }
}
