//! Opening, configuring and closing a queue.

use std::sync::Arc;

use bmq_codec::schema::{QueueFlags, StatusCategory};
use bmq_codec::session::Handle;
use tokio::sync::oneshot;

use crate::shared::{Session, Shared, Slot};
use crate::{Client, Error, Refusal, Subscription};

/// Keeps a queue and its client open. Producers, consumers and messages share it.
#[derive(Debug)]
pub(crate) struct Queue {
    client: Client,
    pub(crate) handle: Handle,
}

impl Queue {
    pub(crate) async fn open(
        client: &Client,
        uri: &str,
        flags: QueueFlags,
        subscriptions: &[Subscription],
    ) -> Result<Arc<Self>, Error> {
        let request = client.shared().retry(|session| {
            session.end.clone().map_or(Ok(()), Err)?;
            let handle = match session.output.open(uri, flags, subscriptions) {
                Err(error) if error.is_busy() => return Ok(None),
                Err(error) if error.is_already_open() => return Err(Error::AlreadyOpen),
                result => result?,
            };
            let (sender, answer) = oneshot::channel();
            session.queues.insert(handle, Slot { uri: uri.into(), opened: Some(sender), ..Slot::default() });
            Ok(Some((handle, answer)))
        });
        let (handle, answer) = request.await?;
        // From here on, dropping the future closes the queue.
        let queue = Self { client: client.clone(), handle };
        answer.await.map_err(|_| Error::Closed)?.map_err(Error::Queue)?;
        Ok(Arc::new(queue))
    }

    pub(crate) fn shared(&self) -> &Arc<Shared> {
        self.client.shared()
    }

    pub(crate) async fn close(&self) {
        self.shared().call(|session| {
            session.outbox.waiting.retain(|_, send| send.handle != self.handle);
            self.start_closing(session);
        });
        let is_closed =
            |session: &mut Session| Ok((!session.closing.contains_key(&self.handle)).then_some(()));
        let _ = self.shared().retry(is_closed).await;
        // A client that is closing takes no further calls, and waits for the acknowledgements itself.
        if self.shared().lock().end.is_some() {
            let _ = self.client.close().await;
        }
    }

    fn start_closing(&self, session: &mut Session) {
        let Some(slot) = session.queues.get_mut(&self.handle) else { return };
        slot.finish(Error::Closed);
        // This fails only if the queue or the session has ended already.
        if session.output.close(self.handle).is_ok() {
            session.closing.insert(self.handle, slot.uri.clone());
        }
    }
}

impl Drop for Queue {
    fn drop(&mut self) {
        self.shared().call(|session| {
            self.start_closing(session);
            session.queues.remove(&self.handle)
        });
    }
}

pub(crate) async fn configure(
    shared: &Shared,
    handle: Handle,
    subscriptions: &[Subscription],
) -> Result<(), Error> {
    let number = shared.lock().slot(handle).map(|slot| {
        slot.configurations += 1;
        slot.configurations
    })?;
    loop {
        let request = shared.retry(|session| {
            if session.slot(handle)?.configurations != number {
                let message = "a later call replaced the subscriptions".into();
                return Err(Error::Queue(Refusal { category: StatusCategory::E_CANCELED, message }));
            }
            match session.output.configure(handle, subscriptions) {
                Err(error) if error.is_busy() => return Ok(None),
                result => result?,
            }
            let (sender, answer) = oneshot::channel();
            session.slot(handle)?.configured.push_back(sender);
            Ok(Some(answer))
        });
        let result = request.await?.await.map_err(|_| Error::Closed)?;
        // After a lost connection, the session keeps the repeated call for the next one.
        if !result.as_ref().is_err_and(|refusal| refusal.category == StatusCategory::E_NOT_CONNECTED) {
            return result.map_err(Error::Queue);
        }
        // A broker can answer with the same category.
        tokio::time::sleep(shared.options.delay(0)).await;
    }
}
