//! The sends that wait for room in the session, or for their acknowledgement.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use bmq_codec::OwnedProperty;
use bmq_codec::session::client::{Ack, Output, PutOptions};
use bmq_codec::session::{self, Handle};
use tokio::sync::oneshot;
use tokio::time::Instant;

use super::flushes::Epochs;
use super::heads::{Head, Heads};
use super::results::Results;
use super::wakes::Wakes;
use crate::{Bytes, Error, NewProperty, PutError, Receipt};

/// Each queue has its own line of waiting sends, so that it stops no other.
///
/// The driver moves waiting sends into the session. If their futures did that, one that is not polled would block
/// all later ones.
#[derive(Default)]
pub(crate) struct Outbox {
    /// The sends by their queue and their ticket, each with its epoch.
    waiting: BTreeMap<(Handle, u64), (Waiting, u64)>,
    /// The sends whose timeouts start in the next turn.
    unstarted: Vec<((Handle, u64), Duration)>,
    heads: Heads,
    last_ticket: u64,
    pub(super) results: Arc<Results>,
    pub(super) epochs: Epochs,
    /// The number of messages that the session has accepted.
    pub(super) sent: u64,
}

pub(crate) struct Waiting {
    pub(crate) properties: Vec<OwnedProperty>,
    pub(crate) payload: Bytes,
    /// The length in the session. It is 1 until an attempt has shown it.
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
            Ok(number) => Ok(self.receipt(number, self.epochs.current())),
            Err(session::Error::Full) => Err(Error::Full),
            Err(error) => Err(error.into()),
        }
    }

    fn receipt(&mut self, number: u64, epoch: u64) -> Receipt {
        self.sent += 1;
        self.epochs.add_message(number, epoch);
        Receipt { results: Some(self.results.clone()), number }
    }

    /// Adds a send to the end of its line, and returns its ticket.
    pub(crate) fn wait(&mut self, session: &Output, handle: Handle, send: Waiting, timeout: Duration) -> u64 {
        self.last_ticket += 1;
        if !timeout.is_zero() {
            self.unstarted.push(((handle, self.last_ticket), timeout));
        }
        self.waiting.insert((handle, self.last_ticket), (send, self.epochs.current()));
        self.epochs.add(self.epochs.current());
        self.update_head(session, handle);
        self.last_ticket
    }

    fn head(&self, handle: Handle) -> Option<Head> {
        let (&(_, ticket), (send, _)) = self.waiting.range((handle, 0)..=(handle, u64::MAX)).next()?;
        Some(Head { handle, ticket, len: send.len })
    }

    /// Call this when the first send of a line changes, its length becomes known, or its queue may have become idle.
    fn update_head(&mut self, session: &Output, handle: Handle) {
        if let Some(head) = self.head(handle) {
            let is_idle = session.queue_status(handle).is_some_and(|status| status.pending_messages == 0);
            self.heads.insert(head, is_idle);
        }
    }

    /// Removes a send from its line.
    pub(crate) fn withdraw(&mut self, session: &Output, handle: Handle, ticket: u64) -> Option<Waiting> {
        let (send, epoch) = self.waiting.remove(&(handle, ticket))?;
        self.heads.remove(ticket);
        self.update_head(session, handle);
        self.epochs.finish(epoch);
        Some(send)
    }

    /// Fails the waiting sends of a queue, and returns their number.
    pub(super) fn fail_waiting(
        &mut self,
        session: &Output,
        handle: Handle,
        error: &Error,
        wakes: &mut Wakes,
    ) -> u64 {
        let mut count = 0;
        while let Some(send) = self.head(handle).and_then(|head| self.withdraw(session, handle, head.ticket))
        {
            wakes.send(send.accepted, Err(error.clone()));
            count += 1;
        }
        count
    }

    /// Fails the waiting sends whose time is up, and returns their number.
    pub(super) fn expire(&mut self, session: &Output, now: Instant, wakes: &mut Wakes) -> u64 {
        for (key, timeout) in std::mem::take(&mut self.unstarted) {
            if let Some((send, _)) = self.waiting.get_mut(&key) {
                send.deadline = now.checked_add(timeout);
            }
        }
        let mut count = 0;
        while self.deadline().is_some_and(|deadline| deadline <= now)
            && let Some(send) =
                self.heads.oldest().and_then(|head| self.withdraw(session, head.handle, head.ticket))
        {
            wakes.send(send.accepted, Err(PutError::NeverSent.into()));
            count += 1;
        }
        count
    }

    /// Passes the waiting sends that fit to the session. Call `expire` first.
    pub(super) fn proceed(&mut self, session: &mut Output, now: Instant, wakes: &mut Wakes) {
        while let Some(Head { handle, ticket, .. }) =
            self.heads.next(|head| session.fits(head.handle, head.len))
            && let Some((send, epoch)) = self.waiting.get_mut(&(handle, ticket))
        {
            let epoch = *epoch;
            match send.put(session, handle, now) {
                Err(session::Error::Full) => {
                    // With its real length, the send is encoded again only when it fits.
                    send.len = session.refused_len();
                    self.update_head(session, handle);
                }
                result => {
                    let result = result.map(|number| self.receipt(number, epoch)).map_err(Error::from);
                    if let Some(send) = self.withdraw(session, handle, ticket) {
                        wakes.send(send.accepted, result);
                    }
                }
            }
        }
    }

    /// Returns the end of the oldest waiting send. All have the same timeout.
    pub(super) fn deadline(&self) -> Option<Instant> {
        let Head { handle, ticket, .. } = self.heads.oldest()?;
        self.waiting.get(&(handle, ticket))?.0.deadline
    }

    /// Counts a message as finished.
    pub(super) fn finish_message(&mut self, session: &Output, ack: &Ack) {
        self.epochs.finish_message(ack.number);
        self.update_head(session, ack.handle);
    }
}

impl Waiting {
    fn put(&self, session: &mut Output, handle: Handle, now: Instant) -> Result<u64, session::Error> {
        let properties: Vec<_> = self.properties.iter().map(OwnedProperty::as_new).collect();
        let timeout = self.deadline.map_or(Duration::ZERO, |deadline| deadline - now);
        session.put_shared(handle, &properties, &self.payload, PutOptions::default().timeout(timeout))
    }
}
