//! The session of the codec, with the calls and consumers that wait for its events.

mod ending;
mod inbox;
mod losses;
mod outbox;
mod receipt;
mod shared;
mod slot;
mod status;
mod window;

use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::sync::Arc;

use bmq_codec::PushMessage;
use bmq_codec::session::Handle;
use bmq_codec::session::client::{Ack, ClientEvent, Output, Unconfirmed};
use tokio::time::Instant;

use crate::{Counters, Error, Options, PutError, Refusal};
use ending::Drain;
pub(crate) use ending::deadline;
use inbox::Unclaimed;
use losses::{Cause, Losses};
pub(crate) use outbox::Waiting;
use outbox::{Outbox, ResultSender};
pub use receipt::Receipt;
use receipt::{Failure, Unheard};
use shared::LogLine;
pub(crate) use shared::Shared;
pub(crate) use slot::Slot;

pub(crate) struct Session {
    pub(crate) log: Vec<LogLine>,
    pub(crate) output: Output,
    pub(crate) link: Link,
    pub(crate) outbox: Outbox,
    pub(crate) queues: BTreeMap<Handle, Slot>,
    /// The newest slot of each URI.
    pub(crate) uris: HashMap<Arc<str>, Handle>,
    /// The queues without handles that close after their remaining work.
    pub(crate) lingering: BTreeSet<Handle>,
    /// The queues that wait for the end of their `close`, with their URIs. Their slots may be gone.
    pub(crate) closing: BTreeMap<Handle, Arc<str>>,
    pub(crate) unclaimed: Unclaimed,
    pub(crate) counters: Counters,
    pub(crate) losses: Losses,
    pub(crate) unheard: Unheard,
    /// The number of confirmations that were passed to the session, accepted or not.
    pub(crate) confirmations: u64,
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
    /// The number of addresses that the search for another node should try next.
    pub(crate) nodes_to_try: usize,
    /// True from the moment that the client leaves a stalled node until the next login.
    pub(crate) is_changing_node: bool,
    /// The number of connections and attempts that have ended.
    pub(crate) ended: u64,
    /// The number of transmissions that the driver has taken.
    pub(crate) taken: u64,
    /// The number of those that it has written, or lost with their connection.
    pub(crate) finished: u64,
    /// The number of sent confirmations that a drain does not blame on this connection.
    pub(crate) settled_confirmations: u64,
}

impl Session {
    pub(crate) fn new(output: Output) -> Self {
        Self {
            log: Vec::new(),
            output,
            link: Link::default(),
            outbox: Outbox::default(),
            queues: BTreeMap::new(),
            uris: HashMap::new(),
            lingering: BTreeSet::new(),
            closing: BTreeMap::new(),
            unclaimed: Unclaimed::default(),
            counters: Counters::default(),
            losses: Losses::default(),
            unheard: Unheard::default(),
            confirmations: 0,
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
        self.losses.gave_up(expired, Cause::Failed);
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
                let uri = slot.uri.clone();
                let refusal = refusal.clone();
                self.log.push(Box::new(move |client| {
                    tracing::warn!(client, uri = &*uri, %refusal, "a queue is not restored yet");
                }));
            }
        }
    }

    /// Returns false if the stall has ended.
    pub(crate) fn leave_node(&mut self, skipped: usize) -> bool {
        self.link.is_changing_node = self.output.leave_node(skipped);
        self.link.is_changing_node
    }

    pub(crate) fn connection_lost(&mut self) {
        self.link.nodes_to_try = 0;
        self.count_unproven_confirmations();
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
    pub(crate) fn dispatch(&mut self, event: ClientEvent<'_>, shared: &Arc<Shared>) {
        match event {
            ClientEvent::Ack(ack) => self.acknowledged(&ack, shared),
            ClientEvent::Delivered(unconfirmed, message) => {
                self.delivered(unconfirmed, &message, &shared.options)
            }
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

    fn acknowledged(&mut self, ack: &Ack, shared: &Arc<Shared>) {
        let outcome = self.output.outcome(ack);
        *match outcome {
            Ok(_) => &mut self.counters.acknowledged,
            Err(PutError::Refused(_)) => &mut self.counters.refused,
            Err(PutError::NeverSent) => &mut self.counters.never_sent,
            Err(_) => &mut self.counters.unknown,
        } += 1;
        let sender = self.outbox.take_sender(ack.number);
        match outcome {
            Ok(guid) => drop(sender.map(|sender| sender.send(Ok(guid)))),
            Err(error) => self.failed(ack, error, sender, shared),
        }
    }

    #[cold]
    fn failed(&mut self, ack: &Ack, error: PutError, sender: Option<ResultSender>, shared: &Arc<Shared>) {
        let is_dropped = sender.as_ref().is_none_or(ResultSender::is_closed);
        let cause =
            if is_dropped && self.slot(ack.handle).is_err() { Cause::Orphaned } else { Cause::Failed };
        // An answer of the broker is no lost work.
        let is_uncounted = ack.status.is_none() && !self.losses.gave_up(1, cause);
        let uri = self.queues.get(&ack.handle).map(|slot| &slot.uri).or(self.closing.get(&ack.handle));
        let failure = Box::new(Failure {
            error,
            uri: uri.cloned().unwrap_or_default(),
            fails_drain: is_uncounted,
            client: Arc::downgrade(shared),
        });
        if let Some(Err(Err(failure))) = sender.map(|sender| sender.send(Err(failure))) {
            self.report_unheard(*failure);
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
        let uri = slot.uri.clone();
        match result {
            Ok(()) => {
                self.log.push(Box::new(move |client| tracing::debug!(client, uri = &*uri, "opened a queue")));
                slot.was_open = true;
                slot.has_logged_refusal = false;
            }
            Err(refusal) => {
                self.end_queue(handle, &Error::Queue(refusal.clone()));
                self.log.push(Box::new(move |client| {
                    tracing::warn!(client, uri = &*uri, %refusal, "cannot open a queue");
                }));
                self.release(handle);
            }
        }
    }
}
