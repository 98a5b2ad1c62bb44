//! Receiving and confirming messages.

use std::future::poll_fn;
use std::ops::Deref;
use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll};

use bmq_codec::compression::Inflater;
use bmq_codec::session::client::Unconfirmed;
use bmq_codec::{PushMessage, limits};
use futures_core::Stream;

use crate::inbox::Delivery;
use crate::queue::{self, Queue};
use crate::{Error, MessageGuid, OwnedMessage, Subscription};

/// A stream of the messages of a queue. Each message goes to one of the clones.
///
/// It continues after [`Error::Lagged`] and [`Error::Unreadable`], and ends after any other error or when it is closed.
///
/// Dropping the last clone stops the deliveries. The broker takes unconfirmed messages back when the queue closes.
#[derive(Debug)]
pub struct Consumer {
    queue: Arc<Queue>,
    /// The key among the readers of the inbox.
    id: u64,
    inflater: Inflater,
    has_ended: bool,
}

impl Consumer {
    pub(crate) fn new(queue: Arc<Queue>) -> Self {
        let mut id = 0;
        if let Some(slot) = queue.shared().lock().queues.get_mut(&queue.handle) {
            id = slot.inbox.readers.last_key_value().map_or(0, |(last, _)| last + 1);
            slot.inbox.readers.insert(id, None);
        }
        Self { queue, id, inflater: Inflater::new(), has_ended: false }
    }

    /// Returns the next message. Dropping the future loses none.
    ///
    /// # Errors
    /// Those of the stream, and [`Error::Closed`] at its end.
    pub async fn receive(&mut self) -> Result<Message, Error> {
        poll_fn(|context| Pin::new(&mut *self).poll_next(context)).await.unwrap_or(Err(Error::Closed))
    }

    /// Replaces the subscriptions. Without any, the broker stops delivering. If you drop the future, the change may
    /// still happen.
    ///
    /// # Errors
    /// If an expression is invalid, the broker refuses, a later call replaces this one, or the queue is closed.
    pub async fn configure(&self, subscriptions: &[Subscription]) -> Result<(), Error> {
        queue::configure(self.queue.shared(), self.queue.handle, subscriptions).await
    }

    /// Confirms a message that was reported as [`Error::Unreadable`], so that the broker deletes it.
    pub fn discard(&self, guid: MessageGuid) {
        self.queue.shared().call(|session| {
            let Some(slot) = session.queues.get_mut(&self.queue.handle) else { return };
            for message in slot.inbox.unreadable.extract_if(.., |message| message.id() == guid) {
                session.output.confirm(message);
            }
        });
    }

    /// Closes the queue for all its handles. Confirm your messages first.
    pub async fn close(&self) {
        self.queue.close().await;
    }

    fn poll_delivery(&mut self, context: &Context<'_>) -> Poll<Option<Result<Delivery, Error>>> {
        let mut session = self.queue.shared().lock();
        let Some(slot) = session.queues.get_mut(&self.queue.handle).filter(|_| !self.has_ended) else {
            return Poll::Ready(None);
        };
        Poll::Ready(match (slot.inbox.pop(), &slot.end) {
            (None, None) => {
                slot.inbox.readers.insert(self.id, Some(context.waker().clone()));
                return Poll::Pending;
            }
            (None, Some(Error::Closed)) => None,
            (None, Some(error)) => {
                self.has_ended = true;
                Some(Err(error.clone()))
            }
            (delivery, _) => delivery,
        })
    }

    fn read(&mut self, (unconfirmed, bytes): Delivery) -> Result<Message, Error> {
        let message = PushMessage::decode(&bytes)
            .and_then(|message| OwnedMessage::new(&message, &mut self.inflater, limits::PAYLOAD_SOFT_MAX));
        match message {
            Ok(message) => Ok(Message { message, unconfirmed, queue: self.queue.clone() }),
            Err(error) => {
                let guid = unconfirmed.id();
                if let Ok(slot) = self.queue.shared().lock().slot(self.queue.handle) {
                    slot.inbox.set_aside(unconfirmed);
                }
                Err(Error::Unreadable(guid, error))
            }
        }
    }
}

impl Stream for Consumer {
    type Item = Result<Message, Error>;

    fn poll_next(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<Option<Self::Item>> {
        // A loop over waiting messages must give the driver its turns.
        let budget = std::task::ready!(tokio::task::coop::poll_proceed(context));
        let delivery = std::task::ready!(self.poll_delivery(context));
        budget.made_progress();
        Poll::Ready(delivery.map(|delivery| self.read(delivery?)))
    }
}

impl Clone for Consumer {
    fn clone(&self) -> Self {
        Self::new(self.queue.clone())
    }
}

impl Drop for Consumer {
    fn drop(&mut self) {
        let (shared, handle) = (self.queue.shared().clone(), self.queue.handle);
        let was_last = shared.lock().slot(handle).is_ok_and(|slot| {
            slot.inbox.readers.remove(&self.id);
            slot.inbox.readers.is_empty()
        });
        // A producer or a message keeps the queue open.
        if was_last && Arc::strong_count(&self.queue) > 1 {
            self.queue.shared().runtime.spawn(async move { queue::configure(&shared, handle, &[]).await });
        }
    }
}

/// A delivered message, which any task can confirm. It keeps its queue open.
///
/// If you drop it, it counts towards the subscription's limit until the queue or the connection closes. The broker then
/// delivers it again.
#[derive(Debug)]
#[must_use = "the broker delivers an unconfirmed message again"]
pub struct Message {
    message: OwnedMessage,
    unconfirmed: Unconfirmed,
    queue: Arc<Queue>,
}

impl Message {
    /// Returns your id of the matching subscription.
    #[must_use]
    pub fn subscription(&self) -> u32 {
        self.unconfirmed.subscription()
    }

    /// Tells the broker to delete the message. There is no answer: if the connection is lost, it may be delivered again.
    pub fn confirm(self) {
        self.queue.shared().call(|session| session.output.confirm(self.unconfirmed));
    }
}

impl Deref for Message {
    type Target = OwnedMessage;

    fn deref(&self) -> &OwnedMessage {
        &self.message
    }
}
