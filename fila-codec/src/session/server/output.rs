//! Answers and deliveries to bytes.

use super::subscriptions::{Stage, Subscription};
use super::{ServerEvent, Settings, Unanswered};
use crate::connection::VERSION;
use crate::message::{self, DeliveredMessage, Delivery, Disconnect, Handshake, HandshakeOk, Message};
use crate::metadata::LEADER_ADDR;
use crate::session::incoming::refusal;
use crate::session::peer::{CAPABILITIES, Peer, body_len};
use crate::session::{Error, Request, new_guard};
use crate::wire::field;
use crate::{
    Capabilities, EncodeError, ErrorCode, Layout, MaxFrame, Opcode, RequestId, RequestIds, truncate,
};
use alloc::collections::{BTreeMap, VecDeque};
use alloc::vec::Vec;
use codec_common::Secret;
use codec_common::frame::PREFIX;
use codec_common::invariant::lossless;
use codec_common::session::{Guard, Heartbeat};
use core::time::Duration;

pub(super) const ID_IN_USE: &str = "the request id belongs to a subscription";

/// The session of a server, which answers requests and delivers messages.
#[derive(Debug)]
pub struct Output {
    pub(super) guard: Guard,
    pub(super) outgoing: Secret<Vec<u8>>,
    pub(super) settings: Settings,
    pub(super) peer: Peer,
    pub(super) has_handshake: bool,
    pub(super) state: State,
    pub(super) ids: RequestIds,
    pub(super) subscriptions: BTreeMap<RequestId, Subscription>,
    pub(super) arrivals: u64,
    pub(super) last_accepted: RequestId,
    pub(super) events: VecDeque<ServerEvent<'static>>,
    pub(super) heartbeat: Heartbeat,
    /// The delivered messages, less the items of accepted `Ack`s and `Nack`s.
    pub(super) unsettled: usize,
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

impl Output {
    pub(super) fn new(settings: Settings, now: Duration) -> Self {
        Self {
            guard: new_guard(now),
            outgoing: Secret::default(),
            settings,
            // The messages before the handshake are the same in all layouts.
            peer: Peer::new(Layout::SPECIFIED, MaxFrame::DEFAULT, Capabilities::empty()),
            has_handshake: false,
            state: State::New,
            ids: RequestIds::server(),
            subscriptions: BTreeMap::new(),
            arrivals: 0,
            last_accepted: RequestId::HANDSHAKE,
            events: VecDeque::new(),
            heartbeat: Heartbeat::new(settings.timeout, 0, now),
            unsettled: 0,
        }
    }
}

/// # Answering requests
impl Output {
    /// Accepts a client, unless the session has ended.
    #[doc(alias("accept"))]
    pub fn welcome(&mut self, request: Unanswered<Handshake<'static>>) {
        self.answered(&request);
        if self.state != State::Deciding {
            return;
        }
        let limit = u32::try_from(self.guard.limits.get().max_frame()).unwrap_or(u32::MAX);
        let limit = MaxFrame::advertised(limit.max(MaxFrame::LEAST.get())).unwrap_or_default();
        let max_frame = self.peer.max_frame.min(limit);
        // A client of the deployed layout may get a longer frame, because it may be unable to join short ones.
        if !self.peer.is_deployed() {
            self.peer.max_frame = max_frame;
        }
        let answer = HandshakeOk {
            negotiated_version: VERSION,
            node_id: self.settings.node_id,
            max_frame_size: max_frame.get(),
            server_capabilities: CAPABILITIES,
        };
        self.emit(answer, request.id());
        self.state = State::Ready;
        let interval = if self.peer.is_deployed() { Duration::ZERO } else { self.settings.ping_interval };
        self.heartbeat = Heartbeat::new(interval, 1, self.guard.now());
        self.guard.logged_in();
    }

    /// Answers a request with its result.
    ///
    /// If the result cannot be sent, or has another number of items than the request, the client gets an `InternalError` instead.
    pub fn accept<R: Request<'static>>(&mut self, request: Unanswered<R>, result: &R::Result<'_>) {
        let id = request.id();
        let result = R::result_to_message(result);
        if R::OPCODE == Opcode::CONSUME && self.stage(id) == Some(Stage::Failed) {
            self.send_error(id, &refusal(ErrorCode::InvalidFrame, ID_IN_USE));
        } else if !request.is_answered_by(&result) || self.send(&result, id).is_err() {
            return self.refuse(request, ErrorCode::InternalError, "the result cannot be sent");
        }
        self.answered(&request);
        if R::OPCODE == Opcode::CONSUME {
            self.subscribed(id);
        } else if matches!(R::OPCODE, Opcode::ACK | Opcode::NACK) {
            self.unsettled = self.unsettled.saturating_sub(request.token.count.unwrap_or(0));
        }
    }

    /// Answers a request with an error. Refusing a [`Connect`](ServerEvent::Connect) ends the session.
    pub fn refuse<R>(&mut self, request: Unanswered<R>, code: ErrorCode, description: &str) {
        self.refuse_with(request, &refusal(code, description));
    }

    /// Answers a request with an error that can have [metadata](crate::metadata). If it is too long, the client gets only its code.
    pub fn refuse_with<R>(&mut self, request: Unanswered<R>, error: &message::Error<'_>) {
        self.answered(&request);
        self.fail(request.id(), error);
        if request.token.opcode == Opcode::CONSUME {
            self.subscriptions.remove(&request.id());
        }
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
        let is_accepted = self.stage(subscription) == Some(Stage::Accepted);
        if is_accepted {
            self.send_error(subscription, error);
            if error.error_code != ErrorCode::CreditExhausted {
                self.unsubscribe(subscription, Stage::Failed);
            }
        }
        is_accepted
    }
}

/// # Delivering
impl Output {
    /// Delivers a message to a subscription. Ask [`has_room`](crate::session::Connection::has_room) before each one.
    ///
    /// Returns false, and sends nothing, if the subscription has ended or has no credit left.
    /// [`ServerEvent::Credit`] reports new credit.
    ///
    /// # Errors
    /// [`Error::Encode`] if a value is too long, or the message exceeds
    /// [`max_message`](crate::session::SessionLimits::max_message). For a client of the deployed layout, it
    /// must fit into [one frame](Settings::max_frame).
    pub fn deliver(
        &mut self,
        subscription: RequestId,
        message: &DeliveredMessage<'_>,
    ) -> Result<bool, Error> {
        let state = self.subscriptions.get(&subscription);
        if !state.is_some_and(|state| state.stage == Stage::Accepted && !state.credit.is_exhausted()) {
            return Ok(false);
        }
        let delivery = Delivery { messages: core::slice::from_ref(message).into() }.into();
        let len = body_len(&delivery)?;
        let max_message = self.guard.limits.get().max_message();
        if len > max_message {
            return Err(EncodeError::too_long(len, max_message, field!(Delivery.messages)).into());
        }
        self.send(&delivery, subscription)?;
        self.unsettled = self.unsettled.saturating_add(1);
        if let Some(state) = self.subscriptions.get_mut(&subscription) {
            state.credit.take(1);
        }
        Ok(true)
    }

    /// Returns how many more messages a subscription can receive. `None` means any number.
    #[must_use]
    pub fn credit(&self, subscription: RequestId) -> Option<u32> {
        let state = self.subscriptions.get(&subscription).filter(|state| state.is_wanted());
        state.map_or(Some(0), |state| state.credit.balance())
    }
}

/// # The end
impl Output {
    /// Tells the client that the server closes the connection. Continue the loop until it ends. Later answers are not sent.
    pub fn disconnect(&mut self) {
        if self.state.is_open() || self.state == State::ClientLeft {
            self.emit(Disconnect {}, RequestId::HANDSHAKE);
            self.end(State::Ended);
        }
    }

    /// Returns true if no further request arrives, and all events were taken. You may still owe
    /// [answers](Self::fill). A `Connection` asks this for you.
    #[must_use]
    pub fn has_ended(&self) -> bool {
        !self.state.is_open() && !self.has_event()
    }

    pub(super) fn has_event(&self) -> bool {
        !self.events.is_empty() || matches!(self.state, State::Failing(_))
    }

    /// Checks that the client reads its answers. Call this before the session answers by itself.
    pub(super) fn check_unsent(&self) -> Result<(), Error> {
        self.guard.check_unsent(self.outgoing.0.len()).map_err(Error::overrun)
    }

    const fn answered<R>(&mut self, request: &Unanswered<R>) {
        self.guard.unanswered.remove(request.token.len);
    }

    pub(super) const fn unsent_len(&self) -> usize {
        self.outgoing.0.len()
    }

    pub(super) fn max_frame(&self) -> usize {
        lossless::<usize>(self.peer.max_frame.get())
    }

    pub(super) fn end(&mut self, state: State) {
        self.state = state;
        self.guard.close();
        self.subscriptions.clear();
        self.heartbeat.restart(Duration::ZERO, 0);
    }

    /// Sends an error. The client takes it as the end of a subscription with this id.
    pub(super) fn fail(&mut self, id: RequestId, error: &message::Error<'_>) {
        self.send_error(id, error);
        self.unsubscribe(id, Stage::Failed);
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
