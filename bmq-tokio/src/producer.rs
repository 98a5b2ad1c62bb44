//! Sending messages.

use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll};

use bmq_codec::session;
use tokio::sync::oneshot;

use crate::queue::Queue;
use crate::{Error, MessageGuid, NewProperty, PutError};

/// Sends messages to a queue, in the order in which the calls are first polled.
#[derive(Clone, Debug)]
pub struct Producer(pub(crate) Arc<Queue>);

impl Producer {
    /// Sends a message, and waits until the broker has stored it. If you drop the future, it may still be sent.
    ///
    /// # Errors
    /// Those of [`post`](Self::post), and [`Error::Put`].
    pub async fn send(&self, payload: impl AsRef<[u8]>) -> Result<MessageGuid, Error> {
        self.post(&[], payload).await?.await
    }

    /// Sends a message with properties, and returns a future for its acknowledgement. Many can be in flight.
    ///
    /// This waits only while the client is [full](crate::Options::max_unacknowledged_bytes). If you drop the future
    /// in that time, nothing is sent.
    ///
    /// # Errors
    /// If the message is empty or invalid, or the queue is closed. Nothing is sent then.
    pub async fn post(
        &self,
        properties: &[NewProperty<'_>],
        payload: impl AsRef<[u8]>,
    ) -> Result<Receipt, Error> {
        let (shared, handle, payload) = (self.0.shared(), self.0.handle, payload.as_ref());
        let _first = shared.sending.lock().await;
        let mut was_full = false;
        let put = shared.retry(|session| {
            session.slot(handle)?;
            // Asking is cheaper than building the message again.
            if std::mem::replace(&mut was_full, true) && session.output.is_full() {
                return Ok(None);
            }
            let number = match session.output.put(handle, properties, payload) {
                Err(session::Error::Full) => return Ok(None),
                result => result?,
            };
            let (sender, receiver) = oneshot::channel();
            session.receipts.insert(number, sender);
            Ok(Some(Receipt(receiver)))
        });
        put.await
    }

    /// Closes the queue for all its handles, after its messages have their results.
    pub async fn close(&self) {
        self.0.close().await;
    }
}

/// A future for the GUID of a stored message, or [`Error::Put`]. Dropping it does not affect the message.
#[derive(Debug)]
#[must_use = "only the receipt says whether the message was stored"]
pub struct Receipt(oneshot::Receiver<Result<MessageGuid, PutError>>);

impl Future for Receipt {
    type Output = Result<MessageGuid, Error>;

    fn poll(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<Self::Output> {
        Pin::new(&mut self.0).poll(context).map(|result| Ok(result.unwrap_or(Err(PutError::Unknown))?))
    }
}
