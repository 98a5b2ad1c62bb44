//! The waits of the driver between its turns: for the stream, the timer, the bell and new credentials.

use std::future::{pending, poll_fn};
use std::mem;
use std::pin::pin;
use std::sync::{Arc, mpsc};
use std::task::Poll;
use std::time::Duration;

use bmq_codec::session::client::Input;
use tokio::task::{coop, yield_now};
use tokio::time::{Instant, sleep, timeout};

use super::address::Addresses;
use super::events::{CLOSED_OFFLINE, Events, Success};
use super::login::{Fresh, catch_panic};
use super::outgoing::Outgoing;
use super::transport::{Transport, lost, not_at_end};
use crate::Error;
use crate::options::FreshCredentials;
use crate::state::{ClientState, Place, Shared};

/// The most bytes that are read before due timers run. Sockets buffer less.
const CATCH_UP: usize = 16 << 20;

/// The most bytes that are read before other tasks run.
const IN_A_ROW: usize = 256 * 1024;

/// The time without a turn after which the next one counts as late.
const LATE_TURN: Duration = Duration::from_millis(50);

/// The longest wait for bytes after a failed write, during which no timer runs. A broken socket ends that wait at once, but
/// another transport may stay silent.
const LAST_READ: Duration = Duration::from_millis(100);

pub(super) struct Io {
    events: Events,
    outgoing: Outgoing,
    shared: Arc<Shared>,
    /// Ends the wait of the last drop.
    last_drop: mpsc::Sender<()>,
}

impl Io {
    pub(super) fn new(input: Input, shared: Arc<Shared>, last_drop: mpsc::Sender<()>) -> Self {
        Self { events: Events::new(input, shared.clone()), outgoing: Outgoing::default(), shared, last_drop }
    }

    /// Uses a connection until it ends.
    pub(super) async fn attempt<A: Addresses>(
        &mut self,
        fresh: Fresh<A::Stream>,
        place: Place,
        address: String,
    ) -> Result<!, Error> {
        let Fresh { stream, credentials, login, opened_at } = fresh;
        self.events.reconnect(credentials, place, address)?;
        for answer in login {
            // The node has already got this part of the handshake.
            drop(self.shared.lock().session.transmit());
            self.events.space()[..answer.len()].copy_from_slice(&answer);
            self.turn(answer.len(), Instant::now(), false)?;
        }
        // The lifetime of the credentials began with that login, before the disconnect from the old node.
        self.shared.lock().session.renew_earlier(opened_at.elapsed());
        let stream = Transport::<A>::new(stream);
        let Err(error) = self.online(&stream).await;
        // The broker's silence can end a close before its time is up.
        if self.outgoing.is_writing() && self.shared.lock().has_disconnected() {
            self.outgoing.hand_over(&stream);
        }
        stream.shut_down().await;
        Err(error)
    }

    /// The loop of the session. It reads while it writes, because a broker may stop reading until its answers were read.
    async fn online(&mut self, stream: &Transport<impl Addresses>) -> Result<!, Error> {
        let mut received = 0;
        let mut in_a_row = 0;
        let (mut renews_at, mut renewal) = (None, self.renewal(None));
        loop {
            let mut now = Instant::now();
            let mut caught_up = Ok(());
            if self.events.has_timeout(now) {
                now = refresh_readiness().await;
                caught_up = self.catch_up(stream, mem::take(&mut received), now).await;
            }
            in_a_row += received;
            // Messages must not count as sent on a connection that is known to have ended.
            self.turn(mem::take(&mut received), now, caught_up.is_ok())?;
            caught_up?;
            // #[gamma::skip(cond.always_true, stmt, reason = "only speed")]
            if in_a_row >= IN_A_ROW {
                // Consumers drop these messages before the next ones arrive, so the same memory serves for all.
                yield_now().await;
                in_a_row = 0;
            }
            let (next, is_giving_up) = {
                let state = self.shared.lock();
                (state.session.renews_at(), state.is_giving_up())
            };
            if is_giving_up {
                self.hand_over(stream);
            }
            if next.is_some() && next != renews_at {
                (renews_at, renewal) = (next, self.renewal(next));
            }
            let unwritten = self.outgoing.remaining();
            let holds_reads = self.events.holds_reads();
            let (space, timer) = self.events.space_and_timer();
            tokio::select! {
                result = self.outgoing.write(stream), if self.outgoing.is_writing() => {
                    if let Err(error) = result {
                        self.read_last_answers(stream).await?;
                        return Err(error.into());
                    }
                }
                len = stream.read(space), if !holds_reads => received = not_at_end(len)?,
                () = self.shared.bell.rung() => {
                    // The call that has rung may wait for bytes, such as an acknowledgement.
                    if holds_reads {
                        self.shared.lock().pace.resume_reads();
                    }
                    // Further tasks of the application get their turn first, so that their messages share one write.
                    if !self.shared.options.is_paced {
                        yield_now().await;
                        in_a_row = 0;
                    }
                }
                () = timer => {}
                fresh = &mut renewal => {
                    renewal = self.renewal(None);
                    match fresh {
                        Ok(credentials) => self.shared.lock().session.set_credentials(credentials),
                        Err(_) => tracing::warn!(client = &*self.shared.name, "cannot get new credentials"),
                    }
                }
            }
            self.outgoing.note_progress(unwritten);
        }
    }

    /// Fills the send buffer. A last drop that waits for this returns once no further bytes can be handed over.
    fn hand_over(&mut self, stream: &Transport<impl Addresses>) {
        let is_done = !self.outgoing.is_writing() || !self.outgoing.hand_over(stream);
        if is_done && mem::take(&mut self.shared.lock().connection.awaits_hand_over) {
            let _ = self.last_drop.send(());
        }
    }

    /// Handles the bytes that had arrived when a write failed. `is_writing` stays true, so that the confirmations of that
    /// transmission go back to the session.
    async fn read_last_answers(&mut self, stream: &Transport<impl Addresses>) -> Result<(), Error> {
        // `refresh_readiness` is not enough: another thread may still be about to report that the socket is readable.
        let Ok(Ok(len)) = timeout(LAST_READ, stream.read(self.events.space())).await else { return Ok(()) };
        let now = Instant::now();
        let settled = self.shared.lock().connection.settled_confirmations;
        // The error of the write says more than the end of the stream.
        let _ = self.catch_up(stream, len, now).await;
        // These bytes do not show that the node is alive, so a drain must not take them as proof of earlier confirmations.
        self.shared.lock().connection.settled_confirmations = settled;
        self.turn(0, now, false)
    }

    /// Reads all bytes that have arrived. After a late turn, they may contain the answers whose timeouts are due.
    ///
    /// `Connection` solves the same problem in `codec-common/src/session/connection/timers.rs`. A fix here may be needed there too.
    async fn catch_up(
        &mut self,
        stream: &Transport<impl Addresses>,
        mut len: usize,
        now: Instant,
    ) -> Result<(), Error> {
        let shared = self.shared.clone();
        let mut total = 0;
        loop {
            self.events.receive(len, now, &mut shared.lock());
            total += len;
            if total >= CATCH_UP {
                return Ok(());
            }
            let mut read = pin!(coop::unconstrained(stream.read(self.events.space())));
            match poll_fn(|context| Poll::Ready(read.as_mut().poll(context))).await {
                Poll::Ready(result) => len = not_at_end(result)?,
                Poll::Pending => return Ok(()),
            }
        }
    }

    /// Waits for a future without a connection. Messages still expire, and queues and the client can be closed.
    pub(super) async fn offline<T>(&mut self, future: impl Future<Output = T>) -> Result<T, Error> {
        let mut future = pin!(future);
        loop {
            self.turn(0, Instant::now(), false).map_err(|_| lost(CLOSED_OFFLINE))?;
            tokio::select! {
                value = &mut future => return Ok(value),
                () = self.shared.bell.rung() => {}
                () = self.events.timer() => {}
            }
        }
    }

    /// Returns how far the last connection has come.
    pub(super) fn take_success(&mut self) -> Success {
        self.events.take_success()
    }

    pub(super) fn lose_connection(&mut self, state: &mut ClientState) {
        self.events.lose_connection(state, &mut self.outgoing);
    }

    /// Loses the last connection, and handles the events that follow.
    pub(super) fn end(&mut self, state: &mut ClientState, now: Instant) {
        self.lose_connection(state);
        let _ = self.events.handle(state, now, &mut self.outgoing);
    }

    fn turn(&mut self, received: usize, now: Instant, is_online: bool) -> Result<(), Error> {
        self.events.turn(received, now, is_online, &mut self.outgoing)
    }

    /// Returns a future that gets credentials before the session needs them.
    fn renewal(&self, needed_at: Option<Duration>) -> FreshCredentials {
        let Some((get, at)) = self.shared.options.credentials.clone().zip(needed_at) else {
            return Box::pin(pending());
        };
        let wait = sleep(at.saturating_sub(self.events.elapsed()) / 4 * 3);
        Box::pin(catch_panic(async move {
            wait.await;
            get().await
        }))
    }
}

/// Lets the runtime learn which sockets are readable. Returns a time at which that knowledge is fresh.
async fn refresh_readiness() -> Instant {
    // The process can be paused again, or another task can block the thread. But timers must run in the end.
    for _ in 0..3 {
        let before = Instant::now();
        yield_now().await;
        // #[gamma::skip(cond.always_false, loop, reason = "only speed")]
        if before.elapsed() < LATE_TURN {
            break;
        }
    }
    Instant::now()
}
