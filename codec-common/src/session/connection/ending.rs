//! The end of a connection, and the start of a client's next one.

use super::timers::LAST_CHANCE;
use super::wait::{Plan, Socket};
use super::{Connection, Phase, Session};
use alloc::vec::Vec;
use core::mem;
use core::time::Duration;
use thiserror::Error;

/// The longest time for which a client reads after a failed write.
const LAST_READS: Duration = Duration::from_secs(1);

/// The reason why a connection did not end cleanly, from [`Connection::wait`].
#[derive(Clone, Copy, Debug, PartialEq, Eq, Error)]
#[non_exhaustive]
pub enum ConnectionError<E> {
    /// The session had a fatal error: the peer sent something invalid, exceeded a limit or does not respond.
    #[error(transparent)]
    Session(E),
    /// The socket failed, or the peer ended the connection early. For a client, that includes a refused login, and a
    /// disconnect that a BlazingMQ broker did not answer.
    #[error("the connection was lost, or the peer ended it")]
    Lost,
    /// The peer did not take the last bytes, or you did not give the last answers, within the
    /// [closing timeout](Connection::set_closing_timeout).
    #[error("the last bytes were not sent in time")]
    TimedOut,
}

/// The side of a session, with what a [`Connection`] must know about its end.
#[derive(Clone, Copy, Debug)]
pub enum Role {
    /// A server.
    Server {
        /// False if the session drops further answers.
        can_answer: bool,
    },
    /// A client.
    Client {
        /// True after the application has called `disconnect`.
        has_disconnected: bool,
        /// True if the server has yet to confirm that it has read everything.
        lacks_answer: bool,
    },
}

/// # The end
impl<S: Session> Connection<S> {
    /// Continues a client on a new socket. It logs in again, restores its subscriptions, and sends the calls that have
    /// waited. The codec's module `session::client` says what is restored and what is repeated.
    ///
    /// You can call this at any time: before the first socket, after an error, or to leave a working connection. The
    /// remaining events of the old connection come first. A `disconnect` before you have taken them cancels the reconnect.
    ///
    /// A call counts as transmitted as soon as a `Wait` has offered its bytes. If they were not written, its result is still
    /// "unknown". BlazingMQ's confirmations have no result, so they are sent again.
    ///
    /// Returns false, and does nothing, for a server and after `disconnect`.
    pub fn reconnect(&mut self, now: Duration) -> bool {
        if !self.may_reconnect() {
            return false;
        }
        self.lost(now);
        if self.phase == Phase::Closed {
            self.restart(now);
        } else {
            self.reconnects = true;
        }
        true
    }

    /// Gives up the socket, or an attempt to get one. Nothing more is read or written.
    ///
    /// Call it if a client cannot connect. Its calls then wait for [`reconnect`](Self::reconnect) without a handshake, and
    /// `disconnect` gives them their results at once. Their time limits run with the times that you pass here, so take the
    /// events after each attempt.
    pub fn lost(&mut self, now: Duration) {
        self.apply_reports();
        self.socket.has_failed = true;
        self.end_last_chance();
        self.reconnects = false;
        // Received results must become events before the session forgets its input.
        let has_input = self.has_events && !self.session.wants_input();
        if self.phase == Phase::Open && !has_input {
            self.start_closing(now);
        }
        self.pass_offline_time(now);
    }

    /// Ends a server's connection in order, for example at SIGTERM. Continue the loop for [the end](Self#the-end).
    ///
    /// The session gets no further input. You still get the events that were read, also during a pause, and the client gets
    /// your answers and earlier deliveries. [`wait`](Self::wait) then returns `Ok(None)`. The client sees the end of the
    /// stream, as if the connection was lost.
    ///
    /// Returns false, and does nothing, for a client. Call its session's `disconnect` instead.
    #[doc(alias = "shutdown")]
    pub fn close(&mut self, now: Duration) -> bool {
        if self.is_client() {
            return false;
        }
        self.apply_reports();
        self.session.resume_reading();
        if self.phase == Phase::Open && !self.is_over() {
            self.has_closed = true;
            self.start_closing(now.max(self.session_time));
        }
        true
    }

    /// Returns true if the connection is closing or closed, and you have taken its events.
    ///
    /// A server can then give the client's unsettled messages to other consumers. Continue the loop for the last bytes.
    #[must_use]
    pub fn is_closing(&self) -> bool {
        self.phase != Phase::Open && !self.has_events
    }

    /// Sets how long a closing connection waits without writing a byte: for the answers that you owe, and for a peer that
    /// does not read. It also limits how long a server discards input. The default is 30 seconds; 0 means forever.
    pub const fn set_closing_timeout(&mut self, timeout: Duration) {
        self.closing_timeout = timeout;
    }

    pub(super) fn is_over(&self) -> bool {
        self.socket.has_failed || self.socket.is_at_end || self.session.has_ended()
    }

    /// Reads what has arrived before a write failed, for as long as each read brings bytes.
    pub(super) fn plan_last_reads(&mut self, now: Duration) -> Option<Plan> {
        let is_in_time = now.saturating_sub(self.socket.wrote_at) < LAST_READS;
        if mem::take(&mut self.socket.may_have_input) && is_in_time && self.wants_input() {
            return Some(Plan {
                reads: true,
                shuts_down: false,
                deadline: Some(now.saturating_add(LAST_CHANCE)),
            });
        }
        self.socket.has_failed = true;
        self.end_last_chance();
        None
    }

    /// Returns true if a client has an event that no read or timer has announced. A call or a write can cause one, such
    /// as the end of a disconnect. It must come first, because it decides whether the end is clean.
    pub(super) fn has_last_events(&mut self) -> bool {
        // Passing the time starts the timeouts of new calls, whose deadline would look like an event.
        self.pass_offline_time(self.session_time);
        self.is_client() && self.has_late_events()
    }

    pub(super) fn start_closing(&mut self, now: Duration) {
        if self.reconnects && self.may_reconnect() {
            return self.restart(now);
        }
        self.phase = Phase::Closing;
        self.end_last_chance();
        self.socket.wrote_at = now;
        if let Role::Client { has_disconnected, lacks_answer } = self.session.connection_role() {
            let is_clean = has_disconnected && !lacks_answer && self.session.has_ended();
            if !is_clean || self.fatal_error().is_some() {
                self.finish(Some(ConnectionError::Lost), now);
            }
        }
    }

    pub(super) fn plan_closing(&mut self, now: Duration) -> Option<Plan> {
        // A pause must not hide the last requests.
        if self.has_closed {
            self.session.resume_reading();
        }
        if self.has_late_events() {
            self.has_events = true;
            if self.takes_events() {
                return None;
            }
        }
        let is_finished = self.socket.is_shut_down || self.has_sent_all();
        let deadline = (!self.closing_timeout.is_zero())
            .then(|| self.socket.wrote_at.saturating_add(self.closing_timeout));
        let error = if self.socket.has_failed {
            // A client has all its results by now. A server whose session goes on has lost its client.
            let is_orderly = self.session.has_ended() || self.socket.is_at_end || self.has_closed;
            let is_clean = self.is_client() || (is_finished && is_orderly);
            (!is_clean).then_some(ConnectionError::Lost)
        } else if deadline.is_some_and(|deadline| deadline <= now) {
            (!self.socket.is_shut_down).then_some(ConnectionError::TimedOut)
        } else if self.socket.is_shut_down && (self.socket.is_at_end || self.is_client()) {
            None
        } else {
            // The input is discarded. A peer that cannot write may not read either.
            let reads = !self.socket.is_at_end;
            return Some(Plan { reads, shuts_down: is_finished && !self.socket.is_shut_down, deadline });
        };
        // `close` can come in the middle of a frame.
        let is_truncated =
            !self.has_closed && !self.session.has_ended() && self.session.fill().buffered_bytes > 0;
        self.finish(error.or(is_truncated.then_some(ConnectionError::Lost)), now);
        None
    }

    /// Returns true if the session has an event although it gets no more input. An answer can cause one.
    fn has_late_events(&self) -> bool {
        !self.session.has_ended() && self.session.deadline().is_some_and(|due| due <= self.session_time)
    }

    /// Returns true if everything is written, and nothing more will be sent.
    fn has_sent_all(&self) -> bool {
        let fill = self.session.fill();
        let can_answer = matches!(self.session.connection_role(), Role::Server { can_answer: true });
        let owes_answers = can_answer && fill.pending > 0;
        self.is_written() && fill.unsent_bytes == 0 && !owes_answers
    }

    fn fatal_error(&mut self) -> Option<S::Error> {
        if self.session.has_ended() { self.session.next(&mut self.input).err() } else { None }
    }

    /// Gives the socket up. A fatal error of the session is a better reason than `error`.
    fn finish(&mut self, error: Option<ConnectionError<S::Error>>, now: Duration) {
        self.error = self.fatal_error().map(ConnectionError::Session).or(error);
        self.lose_socket(now);
        self.phase = Phase::Closed;
        self.has_events |= self.is_client() && !self.session.has_ended();
    }

    fn lose_socket(&mut self, now: Duration) {
        let unwritten = if self.is_written() { &[][..] } else { &self.transmission };
        self.session_time = self.session_time.max(now);
        self.session.end_connection(&mut self.input, unwritten, self.session_time);
        self.transmission = Vec::new();
        self.socket = Socket { has_failed: true, ..Socket::default() };
        self.reconnects = false;
    }

    fn may_reconnect(&self) -> bool {
        matches!(self.session.connection_role(), Role::Client { has_disconnected: false, .. })
    }

    fn restart(&mut self, now: Duration) {
        self.lose_socket(now);
        self.session.start_connection(&mut self.input, self.session_time);
        self.socket = Socket::default();
        self.phase = Phase::Open;
        self.has_events = true;
        self.deadline = None;
        self.error = None;
    }

    /// Runs the timers of a client without a connection. Returns true if there may be events.
    pub(super) fn has_offline_events(&mut self, now: Duration) -> bool {
        let Role::Client { has_disconnected, .. } = self.session.connection_role() else { return false };
        let is_due = self.session.deadline().is_some_and(|deadline| deadline <= now);
        if is_due {
            self.session_time = now;
            self.session.timed_out(now);
        }
        self.has_events = is_due || (has_disconnected && !self.session.has_ended());
        self.has_events
    }

    pub(super) fn result(&mut self) -> Result<(), ConnectionError<S::Error>> {
        match self.error.take() {
            Some(error) => {
                // Only a client that can continue can still give up cleanly.
                self.error = (!self.may_reconnect()).then_some(ConnectionError::Lost);
                Err(error)
            }
            None if self.may_reconnect() => Err(ConnectionError::Lost),
            None => Ok(()),
        }
    }
}
