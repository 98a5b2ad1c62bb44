//! The sends that wait for room in the session, or for their acknowledgement.

use std::collections::BTreeMap;
use std::time::Duration;

use bmq_codec::OwnedProperty;
use bmq_codec::session::client::{Output, PutOptions};
use bmq_codec::session::{self, Handle};
use rustc_hash::FxHashMap;
use tokio::sync::oneshot;
use tokio::time::Instant;

use super::receipt::Failure;
use crate::{Bytes, Error, MessageGuid, NewProperty, PutError, Receipt};

/// The number of receipts for which an idle client keeps room.
const KEPT_RECEIPTS: usize = 4096;

pub(crate) type Outcome = Result<MessageGuid, Box<Failure>>;
pub(crate) type ResultSender = oneshot::Sender<Outcome>;

/// Each queue has its own line of waiting sends, so that it stops no other.
///
/// The driver moves waiting sends into the session. If their futures did that, one that is not polled would block
/// all later ones.
#[derive(Default)]
pub(crate) struct Outbox {
    /// The sends by their queue and their ticket, each with its epoch.
    waiting: BTreeMap<(Handle, u64), (Waiting, u64)>,
    /// The first ticket of each line.
    heads: BTreeMap<u64, Handle>,
    last_ticket: u64,
    /// The senders of the results by the number of the message, each with its epoch.
    receipts: FxHashMap<u64, (ResultSender, u64)>,
    /// The number of calls of `flush`. Each waits for the sends of its own and earlier epochs.
    epoch: u64,
    /// The number of sends without a result in each epoch that has any.
    unfinished: BTreeMap<u64, usize>,
    /// The number of messages that the session has accepted.
    pub(crate) sent: u64,
}

pub(crate) struct Waiting {
    pub(crate) properties: Vec<OwnedProperty>,
    pub(crate) payload: Bytes,
    /// The length in the session; 0 until a first attempt has shown it.
    pub(crate) len: usize,
    pub(crate) deadline: Option<Instant>,
    pub(crate) accepted: oneshot::Sender<Result<Receipt, Error>>,
}

impl Outbox {
    /// Passes a message to the session, unless it would overtake a waiting one.
    pub(crate) fn put(
        &mut self,
        session: &mut Output,
        handle: Handle,
        properties: &[NewProperty<'_>],
        payload: &Bytes,
        timeout: Duration,
    ) -> Result<Receipt, Error> {
        if self.head(handle).is_some() {
            return Err(Error::Full);
        }
        match session.put_shared(handle, properties, payload, PutOptions::default().timeout(timeout)) {
            Ok(number) => Ok(self.receipt(number, self.epoch)),
            Err(session::Error::Full) => Err(Error::Full),
            Err(error) => Err(error.into()),
        }
    }

    fn receipt(&mut self, number: u64, epoch: u64) -> Receipt {
        let (sender, receiver) = oneshot::channel();
        self.receipts.insert(number, (sender, epoch));
        self.sent += 1;
        *self.unfinished.entry(epoch).or_default() += 1;
        Receipt(receiver)
    }

    /// Adds a send to the end of its line, and returns its ticket.
    pub(crate) fn wait(&mut self, handle: Handle, send: Waiting) -> u64 {
        self.last_ticket += 1;
        if self.head(handle).is_none() {
            self.heads.insert(self.last_ticket, handle);
        }
        self.waiting.insert((handle, self.last_ticket), (send, self.epoch));
        *self.unfinished.entry(self.epoch).or_default() += 1;
        self.last_ticket
    }

    fn head(&self, handle: Handle) -> Option<u64> {
        self.waiting.range((handle, 0)..=(handle, u64::MAX)).next().map(|((_, ticket), _)| *ticket)
    }

    /// Removes a send from its line.
    pub(crate) fn withdraw(&mut self, handle: Handle, ticket: u64) -> Option<Waiting> {
        let (send, epoch) = self.waiting.remove(&(handle, ticket))?;
        if self.heads.remove(&ticket).is_some()
            && let Some(next) = self.head(handle)
        {
            self.heads.insert(next, handle);
        }
        self.finish(epoch);
        Some(send)
    }

    /// Fails the waiting sends of a queue, and returns their number.
    pub(crate) fn fail_waiting(&mut self, handle: Handle, error: &Error) -> u64 {
        let mut count = 0;
        while let Some(send) = self.head(handle).and_then(|ticket| self.withdraw(handle, ticket)) {
            let _ = send.accepted.send(Err(error.clone()));
            count += 1;
        }
        count
    }

    /// Passes waiting sends to the session, oldest first. Returns the number of those that have timed out.
    pub(crate) fn proceed(&mut self, session: &mut Output, now: Instant) -> u64 {
        if self.receipts.capacity() > KEPT_RECEIPTS && self.receipts.capacity() / 8 > self.receipts.len() {
            self.receipts.shrink_to_fit();
        }
        let mut expired = 0;
        let mut next = 0;
        while let Some((&ticket, &handle)) = self.heads.range(next..).next() {
            next = ticket + 1;
            let Some((send, epoch)) = self.waiting.get_mut(&(handle, ticket)) else { continue };
            let epoch = *epoch;
            let result = if send.deadline.is_some_and(|deadline| deadline <= now) {
                expired += 1;
                Err(PutError::NeverSent.into())
            } else if let Some(result) = send.put(session, handle, now) {
                result.map(|number| self.receipt(number, epoch))
            } else {
                continue;
            };
            if let Some(send) = self.withdraw(handle, ticket) {
                let _ = send.accepted.send(result);
            }
        }
        expired
    }

    /// Returns the end of the oldest waiting send. All have the same timeout.
    pub(crate) fn deadline(&self) -> Option<Instant> {
        let (ticket, handle) = self.heads.first_key_value()?;
        self.waiting.get(&(*handle, *ticket))?.0.deadline
    }

    /// Counts a send as finished, and returns the way to its receipt.
    pub(crate) fn take_sender(&mut self, number: u64) -> Option<ResultSender> {
        let (sender, epoch) = self.receipts.remove(&number)?;
        self.finish(epoch);
        Some(sender)
    }

    fn finish(&mut self, epoch: u64) {
        match self.unfinished.get_mut(&epoch) {
            Some(count) if *count > 1 => *count -= 1,
            _ => _ = self.unfinished.remove(&epoch),
        }
    }

    /// Returns the epoch of all sends so far, and starts the next one.
    pub(crate) fn end_epoch(&mut self) -> u64 {
        self.epoch += 1;
        self.epoch - 1
    }

    /// Returns true if all sends up to an epoch have their results.
    pub(crate) fn has_finished(&self, epoch: u64) -> bool {
        self.unfinished.first_key_value().is_none_or(|(first, _)| *first > epoch)
    }
}

impl Waiting {
    /// Returns the number of the message; `None` if it does not fit yet.
    fn put(&mut self, session: &mut Output, handle: Handle, now: Instant) -> Option<Result<u64, Error>> {
        // Encoding a long message in each turn would cost far more.
        if !session.fits(handle, self.len.max(1)) {
            return None;
        }
        let properties: Vec<_> = self.properties.iter().map(OwnedProperty::as_new).collect();
        let timeout = self.deadline.map_or(Duration::ZERO, |deadline| deadline - now);
        match session.put_shared(handle, &properties, &self.payload, PutOptions::default().timeout(timeout)) {
            Err(session::Error::Full) => {
                self.len = session.refused_len();
                None
            }
            result => Some(result.map_err(Error::from)),
        }
    }
}
