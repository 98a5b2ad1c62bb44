//! Sending messages.

use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll};

use tokio::sync::oneshot;

use crate::outbox::Waiting;
use crate::queue::Queue;
use crate::shared::Shared;
use crate::{Bytes, Error, MessageGuid, NewProperty, PutError};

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
    /// This waits only while the client is [full](crate::Options::max_unacknowledged_bytes). Dropping the future
    /// withdraws a message that still waits for room.
    ///
    /// # Errors
    /// If the message is empty or invalid, or the queue is closed. Nothing is sent then.
    pub async fn post(
        &self,
        properties: &[NewProperty<'_>],
        payload: impl Into<Bytes>,
    ) -> Result<Receipt, Error> {
        let (shared, handle, payload) = (self.0.shared(), self.0.handle, payload.into());
        let started = shared.call(|session| {
            session.slot(handle)?;
            if session.outbox.waiting.is_empty()
                && let Some(result) = session.outbox.put(&mut session.output, handle, properties, &payload)
            {
                return result.map(Started::Accepted);
            }
            let (accepted, answer) = oneshot::channel();
            let properties = properties.iter().map(|property| (*property).into()).collect();
            Ok(Started::Waiting(
                session.outbox.wait(Waiting { handle, properties, payload, accepted }),
                answer,
            ))
        });
        match started? {
            Started::Accepted(receipt) => {
                // A loop of sends must give the driver its turns.
                tokio::task::coop::consume_budget().await;
                Ok(receipt)
            }
            Started::Waiting(ticket, answer) => {
                let _place = Place(shared, ticket);
                answer.await.unwrap_or(Err(Error::Closed))
            }
        }
    }

    /// Closes the queue for all its handles, after its messages have their results.
    pub async fn close(&self) {
        self.0.close().await;
    }
}

enum Started {
    Accepted(Receipt),
    Waiting(u64, oneshot::Receiver<Result<Receipt, Error>>),
}

/// Withdraws a waiting send when its future is dropped.
struct Place<'s>(&'s Shared, u64);

impl Drop for Place<'_> {
    fn drop(&mut self) {
        self.0.lock().outbox.waiting.remove(&self.1);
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
        Pin::new(&mut tokio::task::coop::unconstrained(&mut self.0))
            .poll(context)
            .map(|result| Ok(result.unwrap_or(Err(PutError::Unknown))?))
    }
}
