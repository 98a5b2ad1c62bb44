//! The producer that gives the example `fila_tokio` something to do. A worker of your own does not need it.

use std::collections::{HashMap, HashSet};

use fila_codec::RequestId;
use fila_codec::message::{Enqueue, EnqueueMessage};
use fila_codec::session::client::{ClientEvent, Output};

use crate::{QUEUE, Result};

#[derive(Default)]
pub(crate) struct Greetings {
    count: usize,
    pub(crate) has_queue: bool,
    unsent: Vec<Vec<u8>>,
    unanswered: HashMap<RequestId, Vec<u8>>,
    missing: HashSet<Vec<u8>>,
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

    pub(crate) fn send(&mut self, session: &mut Output) -> Result<()> {
        // Requests that wait for a connection would delay the clean end.
        if !self.has_queue || session.layout().is_none() || session.has_ended() {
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
            ClientEvent::Response(id, Ok(_)) => _ = self.unanswered.remove(&id),
            ClientEvent::Response(id, Err(error)) if self.unanswered.contains_key(&id) => Err(error)?,
            // Sending it again can cause a duplicate, unless `was_never_sent` is true.
            ClientEvent::Unanswered(id) => self.unsent.extend(self.unanswered.remove(&id)),
            _ => {}
        }
        Ok(())
    }
}
