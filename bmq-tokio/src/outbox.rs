//! The sends that wait for room in the session, or for their acknowledgement.

use std::collections::BTreeMap;

use bmq_codec::OwnedProperty;
use bmq_codec::session::client::{Ack, Output};
use bmq_codec::session::{self, Handle};
use rustc_hash::FxHashMap;
use tokio::sync::oneshot;

use crate::{Bytes, Error, MessageGuid, NewProperty, PutError, Receipt};

/// The driver moves waiting sends into the session. If their futures did that, one that is not polled would block
/// all later ones.
#[derive(Default)]
pub(crate) struct Outbox {
    pub(crate) waiting: BTreeMap<u64, Waiting>,
    last_ticket: u64,
    receipts: FxHashMap<u64, oneshot::Sender<Result<MessageGuid, PutError>>>,
}

pub(crate) struct Waiting {
    pub(crate) handle: Handle,
    pub(crate) properties: Vec<OwnedProperty>,
    pub(crate) payload: Bytes,
    pub(crate) accepted: oneshot::Sender<Result<Receipt, Error>>,
}

impl Outbox {
    /// Returns `None` if the session is full.
    pub(crate) fn put(
        &mut self,
        output: &mut Output,
        handle: Handle,
        properties: &[NewProperty<'_>],
        payload: &[u8],
    ) -> Option<Result<Receipt, Error>> {
        let number = match output.put(handle, properties, payload) {
            Ok(number) => number,
            Err(session::Error::Full) => return None,
            Err(error) => return Some(Err(error.into())),
        };
        let (sender, receiver) = oneshot::channel();
        self.receipts.insert(number, sender);
        Some(Ok(Receipt(receiver)))
    }

    /// Adds a send to the end of the line, and returns its key.
    pub(crate) fn wait(&mut self, send: Waiting) -> u64 {
        self.last_ticket += 1;
        self.waiting.insert(self.last_ticket, send);
        self.last_ticket
    }

    /// Passes waiting sends to the session while it has room.
    pub(crate) fn proceed(&mut self, output: &mut Output) {
        while !output.is_full()
            && let Some((ticket, send)) = self.waiting.pop_first()
        {
            let properties: Vec<_> = send.properties.iter().map(OwnedProperty::as_new).collect();
            let Some(result) = self.put(output, send.handle, &properties, &send.payload) else {
                self.waiting.insert(ticket, send);
                return;
            };
            let _ = send.accepted.send(result);
        }
    }

    pub(crate) fn acknowledge(&mut self, ack: &Ack, output: &Output) -> Option<()> {
        self.receipts.remove(&ack.number)?.send(output.outcome(ack)).ok()
    }
}
