//! Answers and deliveries to bytes.

use super::{ServerEvent, Settings, Unanswered};
use crate::connection::VERSION;
use crate::message::{self, DeliveredMessage, Delivery, Disconnect, Handshake, HandshakeOk, Message, Ping};
use crate::metadata::LEADER_ADDR;
use crate::session::incoming::refusal;
use crate::session::peer::{CAPABILITIES, Peer, body_len};
use crate::session::{Error, Request};
use crate::wire::field;
use crate::{
    Capabilities, CreditLedger, EncodeError, ErrorCode, LIMITS, Layout, MaxFrame, Opcode, RequestId,
    RequestIds, truncate,
};
use alloc::collections::{BTreeMap, VecDeque};
use alloc::vec::Vec;
use codec_common::Secret;
use codec_common::frame::PREFIX;
use codec_common::invariant::lossless;
use codec_common::session::{Heartbeat, transmit_into};
use core::time::Duration;

/// The state of a connection, and the bytes to send.
#[derive(Debug)]
pub struct Output {
    outgoing: Secret<Vec<u8>>,
    pub(super) settings: Settings,
    pub(super) max_message: usize,
    pub(super) peer: Peer,
    pub(super) state: State,
    ids: RequestIds,
    pub(super) subscriptions: BTreeMap<RequestId, Subscription>,
    pub(super) arrivals: u64,
    pub(super) events: VecDeque<ServerEvent<'static>>,
    pub(super) heartbeat: Heartbeat,
    /// The receive buffer contains frames that were not handled yet.
    pub(super) has_input: bool,
    /// The latest known time.
    now: Duration,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum State {
    /// Waits for the handshake.
    New,
    /// Waits for the application's answer to the handshake.
    Deciding,
    Ready,
    /// The client only waits for its last answers.
    ClientLeft,
    /// The server has sent its last message.
    Ended,
    /// The application does not know the error yet.
    Failing(Error),
    Failed(Error),
}

impl State {
    /// Returns true if the session still reads.
    pub(super) const fn is_open(&self) -> bool {
        matches!(self, Self::New | Self::Deciding | Self::Ready)
    }
}

/// A `Consume` that was neither refused nor cancelled.
#[derive(Clone, Copy, Debug)]
pub(super) struct Subscription {
    pub credit: CreditLedger,
    pub is_accepted: bool,
    /// Its number among the `Consume`s of the connection.
    pub arrival: u64,
}

/// # The loop
impl Output {
    pub(super) fn new(settings: Settings, now: Duration) -> Self {
        Self {
            outgoing: Secret::default(),
            settings,
            max_message: LIMITS.max_message(),
            // The messages before the handshake are the same in all layouts.
            peer: Peer::new(Layout::SPECIFIED, MaxFrame::DEFAULT, Capabilities::empty()),
            state: State::New,
            ids: RequestIds::server(),
            subscriptions: BTreeMap::new(),
            arrivals: 0,
            events: VecDeque::new(),
            heartbeat: Heartbeat::new(settings.timeout, 0, now),
            has_input: false,
            now,
        }
    }

    /// Removes and returns the bytes to send.
    #[must_use = "the session does not keep the bytes"]
    pub fn transmit(&mut self) -> Vec<u8> {
        core::mem::take(&mut self.outgoing.0)
    }

    /// Moves the bytes to send to the end of `buffer`. Reusing it saves allocations.
    pub fn transmit_into(&mut self, buffer: &mut Vec<u8>) {
        transmit_into(&mut self.outgoing.0, buffer);
    }

    /// Returns the time at which to call [`timed_out`](Self::timed_out) if no bytes arrive before. It is due while an event waits.
    #[must_use]
    pub fn deadline(&self) -> Option<Duration> {
        if self.has_event() { Some(self.now) } else { self.heartbeat.deadline() }
    }

    /// Sends a `Ping` if one is due, and detects a silent client. You can call it at any time.
    pub fn timed_out(&mut self, now: Duration) {
        self.now = now;
        if self.heartbeat.ask(now)
            && let Some(id) = self.ids.next_free(|_| false)
        {
            self.emit(Ping {}, id);
        }
        if self.heartbeat.is_dead() {
            self.end(State::Failing(Error::Silent));
        }
    }
}

/// # Answering requests
impl Output {
    /// Accepts a client, unless the session has ended.
    pub fn welcome(&mut self, request: Unanswered<Handshake<'static>>) {
        if self.state != State::Deciding {
            return;
        }
        let answer = HandshakeOk {
            negotiated_version: VERSION,
            node_id: self.settings.node_id,
            max_frame_size: self.peer.max_frame.get(),
            server_capabilities: CAPABILITIES,
        };
        self.emit(answer, request.id());
        self.state = State::Ready;
        let interval = if self.peer.is_deployed() { Duration::ZERO } else { self.settings.ping_interval };
        self.heartbeat = Heartbeat::new(interval, 1, self.now);
    }

    /// Answers a request with its result.
    ///
    /// If the result cannot be sent, or has another number of items than the request, the client gets an `InternalError` instead.
    pub fn accept<R: Request<'static>>(&mut self, request: Unanswered<R>, result: &R::Result<'_>) {
        let result = R::result_to_message(result);
        if !request.is_answered_by(&result) || self.send(&result, request.id()).is_err() {
            return self.refuse(request, ErrorCode::InternalError, "the result cannot be sent");
        }
        if R::OPCODE == Opcode::CONSUME {
            self.subscribed(request.id());
        }
    }

    /// Answers a request with an error. Close the connection after the refusal of a [`Connect`](ServerEvent::Connect).
    pub fn refuse<R>(&mut self, request: Unanswered<R>, code: ErrorCode, description: &str) {
        self.refuse_with(request, &refusal(code, description));
    }

    /// Answers a request with an error that can have [metadata](crate::metadata). If it is too long, the client gets only its code.
    pub fn refuse_with<R>(&mut self, request: Unanswered<R>, error: &message::Error<'_>) {
        self.fail(request.id(), error);
        if self.state == State::Deciding {
            self.end(State::Ended);
        }
    }

    /// Answers a request with the address of the node that leads the queue.
    pub fn redirect<R>(&mut self, request: Unanswered<R>, leader_addr: &str) {
        let metadata = [(LEADER_ADDR.into(), truncate(leader_addr))];
        let error = refusal(ErrorCode::NotLeader, "another node leads the queue");
        self.refuse_with(request, &message::Error { metadata: metadata[..].into(), ..error });
    }

    /// Sends an error to an accepted subscription. Returns false, and sends nothing, if there is none with this id.
    ///
    /// The subscription continues after `CreditExhausted`. Other codes end it, and [`ServerEvent::Cancel`] follows.
    pub fn report(&mut self, subscription: RequestId, error: &message::Error<'_>) -> bool {
        let is_accepted = self.subscriptions.get(&subscription).is_some_and(|state| state.is_accepted);
        if is_accepted {
            self.send_error(subscription, error);
            if error.error_code != ErrorCode::CreditExhausted {
                self.unsubscribe(subscription);
            }
        }
        is_accepted
    }
}

/// # Delivering
impl Output {
    /// Delivers a message to a subscription.
    ///
    /// Returns false, and sends nothing, if the subscription has ended or has no credit left.
    /// [`ServerEvent::Credit`] reports new credit.
    ///
    /// # Errors
    /// [`Error::Encode`] if a value or [the message](Self::set_max_message) is too long. For a client of the deployed layout, it
    /// must fit into [one frame](Settings::max_frame).
    pub fn deliver(
        &mut self,
        subscription: RequestId,
        message: &DeliveredMessage<'_>,
    ) -> Result<bool, Error> {
        let state = self.subscriptions.get(&subscription);
        if !state.is_some_and(|state| state.is_accepted && !state.credit.is_exhausted()) {
            return Ok(false);
        }
        let delivery = Delivery { messages: core::slice::from_ref(message).into() }.into();
        let len = body_len(&delivery)?;
        if len > self.max_message {
            return Err(EncodeError::too_long(len, self.max_message, field!(Delivery.messages)).into());
        }
        self.send(&delivery, subscription)?;
        if let Some(state) = self.subscriptions.get_mut(&subscription) {
            state.credit.take(1);
        }
        Ok(true)
    }

    /// Returns how many more messages a subscription can receive. `None` means any number.
    #[must_use]
    pub fn credit(&self, subscription: RequestId) -> Option<u32> {
        self.subscriptions.get(&subscription).map_or(Some(0), |state| state.credit.balance())
    }
}

/// # Limits
impl Output {
    /// Limits the body of a request or a delivery. A longer request is refused. The default is 64 MiB.
    pub const fn set_max_message(&mut self, bytes: usize) {
        self.max_message = bytes;
    }
}

/// # The end
impl Output {
    /// Tells the client that the server closes the connection. Transmit the pending bytes, then close it. Later answers are not sent.
    pub fn disconnect(&mut self) {
        if self.state.is_open() || self.state == State::ClientLeft {
            self.emit(Disconnect {}, RequestId::HANDSHAKE);
            self.end(State::Ended);
        }
    }

    /// Returns true if no further request arrives, and all events were taken. Answer the open requests, transmit, and close.
    #[must_use]
    pub fn has_ended(&self) -> bool {
        !self.state.is_open() && !self.has_event()
    }

    fn has_event(&self) -> bool {
        !self.events.is_empty()
            || matches!((self.state, self.has_input), (State::Failing(_), _) | (State::Ready, true))
    }

    pub(super) fn max_frame(&self) -> usize {
        lossless::<usize>(self.peer.max_frame.get())
    }

    pub(super) fn end(&mut self, state: State) {
        self.state = state;
        self.subscriptions.clear();
        self.heartbeat.restart(Duration::ZERO, 0);
    }

    /// Records that a `Consume` was accepted.
    fn subscribed(&mut self, id: RequestId) {
        let Some(state) = self.subscriptions.remove(&id) else {
            // The client has already cancelled it.
            return self.events.push_back(ServerEvent::Cancel(id));
        };
        // In the deployed layout, a new subscription replaces the previous one.
        if self.peer.is_deployed()
            && let Some((&previous, other)) = self.subscriptions.iter().find(|(_, state)| state.is_accepted)
        {
            if other.arrival > state.arrival {
                return self.events.push_back(ServerEvent::Cancel(id));
            }
            self.unsubscribe(previous);
        }
        self.subscriptions.insert(id, Subscription { is_accepted: true, ..state });
    }

    pub(super) fn unsubscribe(&mut self, id: RequestId) {
        if self.subscriptions.remove(&id).is_some_and(|state| state.is_accepted) {
            self.events.push_back(ServerEvent::Cancel(id));
        }
    }

    /// Sends an error. The client takes it as the end of a subscription with this id.
    pub(super) fn fail(&mut self, id: RequestId, error: &message::Error<'_>) {
        self.send_error(id, error);
        self.unsubscribe(id);
    }

    fn send_error(&mut self, id: RequestId, error: &message::Error<'_>) {
        if self.send(&Message::Error(*error), id).is_err() {
            self.emit(refusal(error.error_code, "the details cannot be sent"), id);
        }
    }

    /// Sends a message that every client can read.
    pub(super) fn emit(&mut self, message: impl Into<Message<'static>>, id: RequestId) {
        let result = self.send(&message.into(), id);
        debug_assert!(result.is_ok(), "{result:?}");
    }

    fn send(&mut self, message: &Message<'_>, id: RequestId) -> Result<(), Error> {
        let peer = match self.state {
            State::Ended => return Ok(()),
            // The answer to a handshake cannot be split.
            State::Deciding => Peer { max_frame: MaxFrame::DEFAULT, ..self.peer },
            _ => self.peer,
        };
        let start = self.outgoing.0.len();
        peer.encode(message, id, &mut self.outgoing.0)?;
        let len = self.outgoing.0.len().saturating_sub(start).saturating_sub(PREFIX);
        // Not all clients of the deployed layout can join frames.
        if len > self.max_frame() && peer.is_deployed() {
            self.outgoing.0.truncate(start);
            return Err(EncodeError::too_long(len, self.max_frame(), field!(frame.body)).into());
        }
        Ok(())
    }
}
