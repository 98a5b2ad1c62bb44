//! The handle of a connection.

use std::fmt;
use std::sync::Arc;

use bmq_codec::schema::QueueFlags;
use tokio::sync::watch;

use crate::queue::Queue;
use crate::shared::{Session, Shared};
use crate::{Consumer, Error, Fill, Producer, Subscription};

/// A connection to a broker, which is restored when it is lost. Clones share it.
///
/// It closes in the background after the last client, producer, consumer and message was dropped. Call
/// [`close`](Self::close) before the runtime ends.
#[derive(Clone)]
pub struct Client(Arc<Owner>);

/// The driver also has the shared state, so its count does not show when the last handle is dropped.
struct Owner(Arc<Shared>);

impl Drop for Owner {
    fn drop(&mut self) {
        self.0.call(Session::disconnect);
    }
}

/// The state of a connection.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub enum State {
    /// The first attempt is running.
    Connecting,
    /// The broker has accepted the client.
    Connected,
    /// The connection or the last attempt failed for this reason. Calls wait for the next connection.
    Reconnecting(Error),
    /// The client has ended, with the result of [`Client::close`].
    Closed(Result<(), Error>),
}

impl Client {
    pub(crate) fn new(shared: Arc<Shared>) -> Self {
        Self(Arc::new(Owner(shared)))
    }

    /// Opens a queue for sending and for receiving all its messages.
    ///
    /// # Errors
    /// If the URI is invalid or already open, the broker refuses it, or the client is closed.
    pub async fn open(&self, uri: &str) -> Result<(Producer, Consumer), Error> {
        self.open_with(uri, &[Subscription::default()]).await
    }

    /// Opens a queue for sending and for receiving the messages of these subscriptions.
    ///
    /// # Errors
    /// As for [`consumer_with`](Self::consumer_with).
    pub async fn open_with(
        &self,
        uri: &str,
        subscriptions: &[Subscription],
    ) -> Result<(Producer, Consumer), Error> {
        let queue = Queue::open(self, uri, QueueFlags::READ | QueueFlags::WRITE, subscriptions).await?;
        Ok((Producer(queue.clone()), Consumer::new(queue)))
    }

    /// Opens a queue for sending.
    ///
    /// # Errors
    /// As for [`open`](Self::open).
    pub async fn producer(&self, uri: &str) -> Result<Producer, Error> {
        Queue::open(self, uri, QueueFlags::WRITE, &[]).await.map(Producer)
    }

    /// Opens a queue for receiving all its messages. The URI of a fan-out queue ends with `?id=` and an application.
    ///
    /// # Errors
    /// As for [`open`](Self::open).
    pub async fn consumer(&self, uri: &str) -> Result<Consumer, Error> {
        self.consumer_with(uri, &[Subscription::default()]).await
    }

    /// Opens a queue for receiving, with expressions, priorities and limits.
    ///
    /// # Errors
    /// As for [`open`](Self::open), or if an expression is invalid.
    pub async fn consumer_with(&self, uri: &str, subscriptions: &[Subscription]) -> Result<Consumer, Error> {
        Queue::open(self, uri, QueueFlags::READ, subscriptions).await.map(Consumer::new)
    }

    /// Returns the state of the connection, and its changes.
    #[must_use]
    pub fn state(&self) -> watch::Receiver<State> {
        self.shared().state.subscribe()
    }

    /// Returns the number and the size of the messages that wait for their acknowledgement.
    #[must_use]
    pub fn fill(&self) -> Fill {
        self.shared().lock().output.fill()
    }

    /// Waits for all acknowledgements, and then for the broker's answer to the disconnect. Afterwards every send has
    /// its result, consumers end, and the calls of all clones fail. Without a connection, it returns at once.
    ///
    /// # Errors
    /// If the broker did not answer, so that it may have missed confirmations.
    pub async fn close(&self) -> Result<(), Error> {
        self.shared().call(Session::disconnect);
        match self.wait_for(|state| matches!(state, State::Closed(_))).await {
            State::Closed(result) => result,
            _ => Err(Error::Closed),
        }
    }

    pub(crate) fn shared(&self) -> &Arc<Shared> {
        &self.0.0
    }

    pub(crate) async fn wait_for(&self, is_wanted: fn(&State) -> bool) -> State {
        self.state()
            .wait_for(is_wanted)
            .await
            .map_or(State::Closed(Err(Error::Closed)), |state| state.clone())
    }
}

impl fmt::Debug for Client {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        // The text of a refused login may repeat the credentials.
        f.debug_struct("Client").finish_non_exhaustive()
    }
}
