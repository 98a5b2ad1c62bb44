//! The lock around the state. Handles change the state directly, and then wake the driver.

use std::mem;
use std::ops::{Deref, DerefMut};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use bmq_codec::session::client::Output;
use tokio::sync::{Notify, watch};

use super::ClientState;
use super::wakes::Wakes;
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

/// The locked state. Dropping it unlocks the state, and then wakes tasks and logs.
pub(crate) struct Locked<'s> {
    state: MutexGuard<'s, ClientState>,
    // Fields are dropped in this order.
    unlocked: Option<Unlocked<'s>>,
    client: &'s Arc<str>,
}

/// The work that follows the end of the lock. Dropping this value does it.
struct Unlocked<'s> {
    wakes: Wakes,
    lines: Vec<LogLine>,
    client: &'s str,
}

impl Shared {
    pub(crate) fn new(session: Output, options: Options, id: String) -> Self {
        Self {
            state: Mutex::new(ClientState::new(session, &options)),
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
        Locked { state, unlocked: None, client: &self.name }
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
        let ClientState { wakes, log, .. } = &mut *self.state;
        // #[gamma::skip(cond.always_true, reason = "only speed")]
        if !wakes.is_empty() || !log.is_empty() {
            self.unlocked =
                Some(Unlocked { wakes: mem::take(wakes), lines: mem::take(log), client: self.client });
        }
    }
}

impl Drop for Unlocked<'_> {
    fn drop(&mut self) {
        self.wakes.wake_all();
        if !self.lines.is_empty() {
            self.lines.drain(..).for_each(|line| line(self.client));
        }
    }
}
