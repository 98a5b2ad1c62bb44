//! The turns of the driver. Each passes bytes and time to the session, hands its events to the state, and sets the timer.

use std::mem;
use std::pin::Pin;
use std::sync::Arc;
use std::time::Duration;

use bmq_codec::session::client::{Ack, ClientEvent, Input};
use tokio::time::{Instant, Sleep, sleep};

use super::outgoing::Outgoing;
use super::transport::lost;
use crate::state::{ClientState, Node, Place, Shared};
use crate::{Credentials, Error, State};

/// The longest sleep, so that no sum of times overflows.
const IDLE: Duration = Duration::from_secs(3600);

const UNANSWERED: &str = "the broker did not answer the disconnect";
pub(super) const CLOSED_OFFLINE: &str = "the client was closed without a connection";

/// How far a connection has come, which decides when the next attempt starts.
#[derive(Default)]
pub(super) struct Success {
    /// The time at which the broker has accepted the client.
    pub(super) logged_in_at: Option<Instant>,
    pub(super) has_acknowledged: bool,
}

pub(super) struct Events {
    input: Input,
    shared: Arc<Shared>,
    start: Instant,
    timer: Pin<Box<Sleep>>,
    /// The time of the next timeout. The timer may be earlier.
    due: Instant,
    /// The value of `Pace::holds_reads` in the last turn.
    holds_reads: bool,
    /// The place to which this connection leads.
    place: Place,
    /// The name of that place in log lines.
    address: String,
    success: Success,
}

impl Events {
    pub(super) fn new(input: Input, shared: Arc<Shared>) -> Self {
        let start = Instant::now();
        Self {
            input,
            shared,
            start,
            timer: Box::pin(sleep(IDLE)),
            due: start + IDLE,
            holds_reads: false,
            place: Place::default(),
            address: String::new(),
            success: Success::default(),
        }
    }

    /// Returns the buffer for the next read.
    pub(super) fn space(&mut self) -> &mut [u8] {
        self.input.space()
    }

    /// Returns that buffer together with the timer of the next turn, so that `select!` can wait for both.
    pub(super) fn space_and_timer(&mut self) -> (&mut [u8], Pin<&mut Sleep>) {
        (self.input.space(), self.timer.as_mut())
    }

    pub(super) fn timer(&mut self) -> Pin<&mut Sleep> {
        self.timer.as_mut()
    }

    /// Returns the session's time.
    pub(super) fn elapsed(&self) -> Duration {
        self.start.elapsed()
    }

    pub(super) fn has_timeout(&self, now: Instant) -> bool {
        now >= self.due
    }

    pub(super) const fn holds_reads(&self) -> bool {
        self.holds_reads
    }

    pub(super) fn take_success(&mut self) -> Success {
        mem::take(&mut self.success)
    }

    /// Passes bytes and time to the session, handles its events, and takes the bytes to send.
    pub(super) fn turn(
        &mut self,
        received: usize,
        now: Instant,
        is_online: bool,
        outgoing: &mut Outgoing,
    ) -> Result<(), Error> {
        let shared = self.shared.clone();
        let mut state = shared.lock();
        if !outgoing.is_writing() {
            state.connection.finished = state.connection.taken;
        }
        state.pace.start_turn(now);
        self.receive(received, now, &mut state);
        // This follows the time. Otherwise the write would count from the last turn, which may be a whole timeout ago.
        if outgoing.take_written_part() {
            state.session.wrote_part();
            state.connection.progress_at = Some(now);
        }
        let has_logged_in = self.handle(&mut state, now, outgoing)?;
        let deadline = state.proceed(now).unwrap_or(now + IDLE);
        if state.is_overdue() {
            return Err(lost(UNANSWERED));
        }
        // This starts the timeouts of new requests. Otherwise they are due at once, and `catch_up` reads ahead.
        // #[gamma::skip(stmt, reason = "only speed")]
        self.input.received(0, now - self.start, &mut state.session);
        if is_online && !outgoing.is_writing() {
            state.connection.taken = state.last_transmission();
            outgoing.fill(&mut state.session);
            state.pace.took_bytes(outgoing.is_writing(), now);
            shared.bell.set_owed(false);
        }
        let promised = state.pace.promised_turn();
        self.holds_reads = state.pace.holds_reads();
        if self.holds_reads {
            shared.bell.set_owed(true);
        }
        if let count @ 1.. = state.session.take_stall() {
            state.connection.nodes_to_try = count;
            shared.stalled.notify_one();
        }
        let timeout = state.session.deadline().unwrap_or(Duration::MAX).min(now - self.start + IDLE);
        drop(state);
        self.due = deadline.min(self.start + timeout);
        // The promised turn is no timeout. As `due`, it would make `catch_up` read far ahead of the consumers.
        let wake_at = promised.map_or(self.due, |end| end.min(self.due));
        // Waking early is cheaper than moving the timer in each turn.
        // #[gamma::skip(cond.always_true, reason = "only speed")]
        if wake_at < self.timer.deadline() || self.timer.is_elapsed() {
            self.timer.as_mut().reset(wake_at);
        }
        if has_logged_in {
            self.success.logged_in_at = Some(now);
            shared.published.send_replace(State::Connected);
        }
        shared.changed.notify_waiters();
        Ok(())
    }

    pub(super) fn receive(&mut self, len: usize, now: Instant, state: &mut ClientState) {
        self.input.received(len, now - self.start, &mut state.session);
        if len > 0 {
            state.heard_node();
        }
    }

    /// Returns true if the broker has accepted the client, or the error that ends the connection.
    pub(super) fn handle(
        &mut self,
        state: &mut ClientState,
        now: Instant,
        outgoing: &mut Outgoing,
    ) -> Result<bool, Error> {
        let mut has_logged_in = false;
        let error = loop {
            match self.input.next(&mut state.session) {
                Ok(None) if state.session.has_ended() => {
                    return Err(lost(UNANSWERED));
                }
                Ok(None) => return Ok(has_logged_in),
                Ok(Some(ClientEvent::Connected(broker))) => {
                    let node = Node { place: self.place, host_name: broker.host_name };
                    state.connected(node, self.address.clone());
                    has_logged_in = true;
                }
                Ok(Some(ClientEvent::Refused(refusal))) => break Error::Login(refusal),
                Ok(Some(event)) => {
                    if matches!(event, ClientEvent::Ack(Ack { status: Some(_), .. })) {
                        self.success.has_acknowledged = true;
                    }
                    state.connection.progress_at = Some(now);
                    state.dispatch(event, &self.shared);
                }
                Err(error) if error.is_fatal() => break error.into(),
                Err(error) => {
                    state
                        .log
                        .push(Box::new(move |client| tracing::warn!(client, %error, "skipped an event")));
                    // Its consumer reports a malformed message as unreadable, and counts it as the broker does.
                    for event in self.input.take_malformed(&mut state.session) {
                        state.dispatch(event, &self.shared);
                    }
                }
            }
        };
        // A refused session would fail the calls that should wait for the next attempt.
        self.lose_connection(state, outgoing);
        Err(error)
    }

    pub(super) fn lose_connection(&mut self, state: &mut ClientState, outgoing: &mut Outgoing) {
        outgoing.recall(&mut state.session);
        self.input.connection_lost(self.start.elapsed(), &mut state.session);
        state.connection_lost();
    }

    /// Starts the handshake, unless the client was closed since the last turn.
    pub(super) fn reconnect(
        &mut self,
        credentials: Option<Credentials>,
        place: Place,
        address: String,
    ) -> Result<(), Error> {
        self.place = place;
        self.address = address;
        let mut state = self.shared.lock();
        if state.has_disconnected() {
            return Err(lost(CLOSED_OFFLINE));
        }
        if let Some(credentials) = credentials {
            state.session.set_credentials(credentials);
        }
        self.input.reconnect(self.start.elapsed(), &mut state.session);
        Ok(())
    }
}
