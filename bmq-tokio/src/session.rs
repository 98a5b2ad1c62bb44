//! The session of the codec, with the calls and consumers that wait for its events.

use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::sync::Arc;

use bmq_codec::PushMessage;
use bmq_codec::session::Handle;
use bmq_codec::session::client::{Ack, ClientEvent, Output, Unconfirmed};
use tokio::time::Instant;

use crate::ending::{Drain, Losses};
use crate::inbox::Unclaimed;
use crate::outbox::Outbox;
use crate::slot::Slot;
use crate::{Counters, Error, Options, PutError, Refusal};

pub(crate) struct Session {
    /// The name of the client in log lines.
    pub(crate) name: Arc<str>,
    pub(crate) output: Output,
    pub(crate) link: Link,
    pub(crate) outbox: Outbox,
    pub(crate) queues: BTreeMap<Handle, Slot>,
    /// The newest slot of each URI.
    pub(crate) uris: HashMap<Arc<str>, Handle>,
    /// The queues without handles that close after their remaining work.
    pub(crate) lingering: BTreeSet<Handle>,
    pub(crate) closing: BTreeSet<Handle>,
    pub(crate) unclaimed: Unclaimed,
    pub(crate) counters: Counters,
    /// The sends that were given up while closing, or without anyone to tell.
    pub(crate) lost_sends: u64,
    /// The losses that `flush` has reported.
    pub(crate) reported: Losses,
    /// The failed reopens that are in the log.
    logged_reopens: u64,
    pub(crate) drain: Option<Drain>,
    /// The error for all further calls.
    pub(crate) end: Option<Error>,
}

/// What the driver knows of the connection.
#[derive(Default)]
pub(crate) struct Link {
    pub(crate) is_connected: bool,
    /// The number of connections and attempts that have ended.
    pub(crate) ended: u64,
    /// The number of transmissions that the driver has taken.
    pub(crate) taken: u64,
    /// The number of those that it has written, or lost with their connection.
    pub(crate) finished: u64,
}

impl Session {
    pub(crate) fn new(output: Output, name: Arc<str>) -> Self {
        Self {
            name,
            output,
            link: Link::default(),
            outbox: Outbox::default(),
            queues: BTreeMap::new(),
            uris: HashMap::new(),
            lingering: BTreeSet::new(),
            closing: BTreeSet::new(),
            unclaimed: Unclaimed::default(),
            counters: Counters::default(),
            lost_sends: 0,
            reported: Losses::default(),
            logged_reopens: 0,
            drain: None,
            end: None,
        }
    }

    pub(crate) fn slot(&mut self, handle: Handle) -> Result<&mut Slot, Error> {
        let slot = self.queues.get_mut(&handle).ok_or(Error::Closed)?;
        match &slot.end {
            Some(error) => Err(error.clone()),
            None => Ok(slot),
        }
    }

    /// Does the work that the events of a turn have made possible. Returns the time at which more is due.
    pub(crate) fn proceed(&mut self, now: Instant) -> Option<Instant> {
        let expired = self.outbox.proceed(&mut self.output, now);
        self.counters.never_sent += expired;
        if self.drain.is_some() {
            self.lost_sends += expired;
        }
        self.log_failed_reopens();
        self.close_lingering();
        let drain = self.continue_drain(now);
        let unclaimed = self.unclaimed.check(&mut self.queues, now);
        [self.outbox.deadline(), drain, unclaimed].into_iter().flatten().min()
    }

    fn log_failed_reopens(&mut self) {
        if self.logged_reopens == self.output.failed_reopens() {
            return;
        }
        self.logged_reopens = self.output.failed_reopens();
        for (handle, slot) in &mut self.queues {
            if let Some(refusal) = self.output.queue_status(*handle).and_then(|status| status.refusal)
                && !std::mem::replace(&mut slot.has_logged_refusal, true)
            {
                tracing::warn!(client = &*self.name, uri = &*slot.uri, %refusal, "a queue is not restored yet");
            }
        }
    }

    pub(crate) fn connection_lost(&mut self) {
        self.link.is_connected = false;
        self.link.ended += 1;
        self.link.finished = self.link.taken;
        for slot in self.queues.values_mut() {
            slot.inbox.discard_repeatable();
            slot.window = Default::default();
            slot.confirmed_in = 0;
        }
    }

    /// Passes an event to the call or the consumer that waits for it, unless that was dropped.
    pub(crate) fn dispatch(&mut self, event: ClientEvent<'_>, options: &Options) {
        match event {
            ClientEvent::Ack(ack) => self.acknowledged(&ack),
            ClientEvent::Delivered(unconfirmed, message) => self.delivered(unconfirmed, &message, options),
            ClientEvent::Opened(handle, result) => self.opened(handle, result),
            ClientEvent::Configured(handle, result) => {
                if let Some(sender) =
                    self.queues.get_mut(&handle).and_then(|slot| slot.configured.pop_front())
                {
                    let _ = sender.send(result);
                }
            }
            ClientEvent::Closed(handle) => _ = self.closing.remove(&handle),
            ClientEvent::Connected(_) | ClientEvent::Refused(_) | ClientEvent::Disconnected => {}
        }
    }

    fn acknowledged(&mut self, ack: &Ack) {
        let outcome = self.output.outcome(ack);
        *match outcome {
            Ok(_) => &mut self.counters.acknowledged,
            Err(PutError::Refused(_)) => &mut self.counters.refused,
            Err(PutError::NeverSent) => &mut self.counters.never_sent,
            Err(_) => &mut self.counters.unknown,
        } += 1;
        let is_heard = self.outbox.acknowledge(ack.number, outcome);
        if ack.status.is_none()
            && (self.end.is_some() || self.drain.is_some() || (!is_heard && self.slot(ack.handle).is_err()))
        {
            self.lost_sends += 1;
        }
    }

    fn delivered(&mut self, unconfirmed: Unconfirmed, message: &PushMessage<'_>, options: &Options) {
        let handle = unconfirmed.queue();
        let Some(slot) = self.queues.get_mut(&handle).filter(|slot| !slot.inbox.is_stopped()) else { return };
        let limit = self.output.is_broadcast(handle).then_some(options.max_broadcast_bytes);
        slot.window.delivered(message.bytes().len());
        slot.inbox.push((unconfirmed, self.output.copy_message(message)), limit);
        self.unclaimed.watch(handle, &mut slot.inbox);
    }

    fn opened(&mut self, handle: Handle, result: Result<(), Refusal>) {
        let Some(slot) = self.queues.get_mut(&handle) else { return };
        for sender in slot.opened.drain(..) {
            let _ = sender.send(result.clone());
        }
        match result {
            Ok(()) => {
                tracing::debug!(client = &*self.name, uri = &*slot.uri, "opened a queue");
                slot.was_open = true;
                slot.has_logged_refusal = false;
            }
            Err(refusal) => {
                tracing::warn!(client = &*self.name, uri = &*slot.uri, %refusal, "cannot open a queue");
                self.end_queue(handle, &Error::Queue(refusal));
                self.release(handle);
            }
        }
    }
}
