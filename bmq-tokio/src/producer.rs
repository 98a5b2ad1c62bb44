//! Sending messages.

use std::future::poll_fn;
use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll};

use tokio::sync::oneshot;
use tokio::task::coop;

use crate::outbox::Waiting;
use crate::queue::Queue;
use crate::session::Session;
use crate::{Bytes, Error, MessageGuid, NewProperty, PutError, ending};

/// Sends messages to a queue, in the order in which the calls are first polled.
#[derive(Clone, Debug)]
pub struct Producer(pub(crate) Arc<Queue>);

impl Producer {
    /// Sends a message, and waits until the broker has stored it. If you drop the future, it may still be sent.
    ///
    /// # Errors
    /// Those of [`post`](Self::post), and [`Error::Put`].
    pub async fn send(&self, payload: impl Into<Bytes>) -> Result<MessageGuid, Error> {
        self.post(&[], payload).await?.await
    }

    /// Sends a message with properties, and returns a future for its acknowledgement. Many can be in flight.
    ///
    /// This waits only while the client is [full](crate::Options::max_unacknowledged_bytes), and never once the
    /// message is accepted. Dropping the future withdraws a message that still waits for room.
    ///
    /// The client keeps a long payload until it is written and has its result. It drops the payload under its lock,
    /// so the `Drop` of a [custom owner](Bytes::from_owner) must not use this client.
    ///
    /// # Errors
    /// If the message is empty or invalid, the queue is closed, or there was no room within the
    /// [`send_timeout`](crate::Options::send_timeout). Nothing is sent then.
    pub async fn post(
        &self,
        properties: &[NewProperty<'_>],
        payload: impl Into<Bytes>,
    ) -> Result<Receipt, Error> {
        let shared = self.0.shared();
        let payload = tight(payload.into());
        let started = shared.call(|session| match self.put(session, properties, &payload) {
            Err(Error::Full) => {
                let (accepted, answer) = oneshot::channel();
                let properties = properties.iter().map(|property| (*property).into()).collect();
                let deadline = ending::deadline(shared.options.send_timeout);
                let send = Waiting { properties, payload, len: 0, deadline, accepted };
                Started::Waiting(session.outbox.wait(self.0.handle, send), answer)
            }
            result => Started::Done(result),
        });
        match started {
            Started::Done(result) => {
                // A caller that drops a pending future would lose the receipt, so the task yields at a later point.
                let _ = poll_fn(|context| {
                    Poll::Ready(coop::poll_proceed(context).map(|used| used.made_progress()))
                })
                .await;
                result
            }
            Started::Waiting(ticket, answer) => {
                let _place = Place(&self.0, ticket);
                coop::unconstrained(answer).await.unwrap_or(Err(Error::Closed))
            }
        }
    }

    /// Like [`post`](Self::post), but does not wait for room.
    ///
    /// # Errors
    /// [`Error::Full`] if `post` would wait, or if the message is empty or invalid, or the queue is closed. Nothing
    /// is sent then.
    pub fn try_post(
        &self,
        properties: &[NewProperty<'_>],
        payload: impl Into<Bytes>,
    ) -> Result<Receipt, Error> {
        let payload = tight(payload.into());
        self.0.shared().call(|session| self.put(session, properties, &payload))
    }

    fn put(
        &self,
        session: &mut Session,
        properties: &[NewProperty<'_>],
        payload: &Bytes,
    ) -> Result<Receipt, Error> {
        session.slot(self.0.handle)?;
        if !session.takes_sends() {
            return Err(Error::Closed);
        }
        let timeout = self.0.shared().options.send_timeout;
        session.outbox.put(&mut session.output, self.0.handle, properties, payload, timeout)
    }

    /// Returns the URI of the queue.
    #[must_use]
    pub fn uri(&self) -> &str {
        &self.0.uri
    }

    /// Closes the queue for all its handles, after its messages have their results.
    pub async fn close(&self) {
        self.0.close().await;
    }
}

/// Copies a payload that fills less than half of its buffer, because the limit counts only its length.
fn tight(payload: Bytes) -> Bytes {
    // The session copies these anyway.
    if payload.len() < 256 {
        return payload;
    }
    match payload.try_into_mut() {
        Ok(buffer) if buffer.capacity() / 2 > buffer.len() => Bytes::copy_from_slice(&buffer),
        Ok(buffer) => buffer.freeze(),
        Err(shared) => shared,
    }
}

enum Started {
    Done(Result<Receipt, Error>),
    Waiting(u64, oneshot::Receiver<Result<Receipt, Error>>),
}

/// Withdraws a waiting send when its future is dropped.
struct Place<'s>(&'s Queue, u64);

impl Drop for Place<'_> {
    fn drop(&mut self) {
        // The next send may fit now. Dropping a payload can run the application's code, so that follows the lock.
        drop(self.0.shared().call(|session| session.outbox.withdraw(self.0.handle, self.1)));
    }
}

/// A future for the GUID of a stored message, or [`Error::Put`]. Dropping it does not affect the message.
#[derive(Debug)]
#[must_use = "only the receipt says whether the message was stored"]
pub struct Receipt(pub(crate) oneshot::Receiver<Result<MessageGuid, PutError>>);

impl Future for Receipt {
    type Output = Result<MessageGuid, Error>;

    fn poll(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<Self::Output> {
        // A result that has arrived costs no budget, so that the task does not yield in the middle of a batch.
        Pin::new(&mut coop::unconstrained(&mut self.0))
            .poll(context)
            .map(|result| Ok(result.unwrap_or(Err(PutError::Unknown))?))
    }
}
