//! The producer that gives the example `fila_tokio` something to do. A worker of your own does not need it.

use std::collections::{HashMap, HashSet};
use std::future::pending;
use std::pin::Pin;
use std::time::Duration;

use fila_codec::RequestId;
use fila_codec::message::{self, Enqueue, EnqueueMessage};
use fila_codec::metadata::Advice;
use fila_codec::session::client::{ClientEvent, Output};
use tokio::time::{Sleep, sleep};

use crate::{QUEUE, Result};

#[derive(Default)]
pub(crate) struct Greetings {
    count: usize,
    pub(crate) has_queue: bool,
    unsent: Vec<Vec<u8>>,
    unanswered: HashMap<RequestId, Vec<u8>>,
    missing: HashSet<Vec<u8>>,
    /// The pause after a refusal. Its length doubles until a request succeeds.
    rest: Option<Pin<Box<Sleep>>>,
    rest_ms: u64,
    pub(crate) received: usize,
}

impl Greetings {
    pub(crate) fn new(count: usize) -> Self {
        let unsent: Vec<_> = (0..count).map(|number| format!("hello {number}").into_bytes()).collect();
        let missing = unsent.iter().cloned().collect();
        Self { count, unsent, missing, ..Self::default() }
    }

    pub(crate) fn arrived(&mut self, payload: &[u8]) {
        if self.count == 0 || self.missing.remove(payload) {
            self.received += 1;
        }
    }

    pub(crate) fn is_done(&self) -> bool {
        self.count > 0 && self.missing.is_empty()
    }

    /// Returns at the end of a pause, and never without one.
    pub(crate) async fn rested(&mut self) {
        let Some(rest) = &mut self.rest else { return pending().await };
        rest.await;
        self.rest = None;
    }

    pub(crate) fn send(&mut self, session: &mut Output) -> Result<()> {
        if !self.has_queue || self.rest.is_some() {
            return Ok(());
        }
        while self.unanswered.len() < 100 {
            let Some(text) = self.unsent.pop() else { break };
            let payload = text[..].into();
            let message = EnqueueMessage { queue: QUEUE.into(), payload, ..EnqueueMessage::default() };
            // A cluster keeps only the first message of a batch.
            let id = session.send(&Enqueue { messages: [message][..].into() })?;
            self.unanswered.insert(id, text);
        }
        Ok(())
    }

    pub(crate) fn handle(&mut self, event: ClientEvent<'_>) -> Result<()> {
        match event {
            ClientEvent::Response(id, Ok(_)) if self.unanswered.remove(&id).is_some() => self.rest_ms = 0,
            ClientEvent::Response(id, Err(error)) if self.unanswered.contains_key(&id) => {
                self.refused(id, error)?
            }
            // Sending it again can cause a duplicate, unless `was_never_sent` is true.
            ClientEvent::Unanswered(id) => self.unsent.extend(self.unanswered.remove(&id)),
            _ => {}
        }
        Ok(())
    }

    /// Plans another attempt if the error may pass. That can cause a duplicate, because an old leader may have stored the message.
    fn refused(&mut self, id: RequestId, error: message::Error<'_>) -> Result<()> {
        let least_ms = match error.advice() {
            Advice::RetryAfter { ms } => ms.unwrap_or(0),
            // The subscription leads the worker to the new leader.
            Advice::Redirect { .. } => 0,
            _ => return Err(error.into()),
        };
        self.unsent.extend(self.unanswered.remove(&id));
        if self.rest.is_none() {
            self.rest_ms = (self.rest_ms * 2).clamp(100, 5000);
            eprintln!("sending again later: {error}");
            self.rest = Some(Box::pin(sleep(Duration::from_millis(self.rest_ms.max(least_ms)))));
        }
        Ok(())
    }
}
