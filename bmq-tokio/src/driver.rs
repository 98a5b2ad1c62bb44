//! The task that connects, moves the bytes, and tells the session the time.

use std::convert::Infallible;
use std::future::pending;
use std::io::{self, Cursor, ErrorKind};
use std::pin::{Pin, pin};
use std::sync::Arc;
use std::time::Duration;

use bmq_codec::session::client::{Ack, ClientEvent, Input};
use tokio::io::{AsyncRead, AsyncReadExt, AsyncWrite, AsyncWriteExt};
use tokio::time::{Instant, Sleep, sleep, timeout};

use crate::options::FreshCredentials;
use crate::shared::{Session, Shared};
use crate::{Error, State, transport};

/// The longest sleep, so that no sum of times overflows.
const IDLE: Duration = Duration::from_secs(3600);

/// The age at which a connection counts as working, even without an acknowledgement.
const STABLE: Duration = Duration::from_secs(1);

const CLOSED_OFFLINE: &str = "the client was closed without a connection";

pub(crate) struct Driver {
    input: Input,
    shared: Arc<Shared>,
    start: Instant,
    timer: Pin<Box<Sleep>>,
    /// The failed attempts since the last login; `None` before the first one.
    failures: Option<u32>,
    /// The waits since a connection last worked. A broker may accept each login, and then close.
    waits: u32,
    /// The result of `Client::close` if the task ends now.
    result: Result<(), Error>,
}

impl Driver {
    pub(crate) fn new(input: Input, shared: Arc<Shared>) -> Self {
        let (start, timer) = (Instant::now(), Box::pin(sleep(IDLE)));
        Self {
            input,
            shared,
            start,
            timer,
            failures: None,
            waits: 0,
            result: Err(lost("the task of the client was stopped")),
        }
    }

    pub(crate) async fn run<F, S>(mut self, mut open: impl FnMut() -> F)
    where
        F: Future<Output = io::Result<S>>,
        S: AsyncRead + AsyncWrite,
    {
        let shared = self.shared.clone();
        loop {
            let Err(error) = self.attempt(open()).await;
            if shared.lock().output.is_disconnect_answered() {
                self.result = Ok(());
                return;
            }
            // The broker's text may repeat the credentials.
            match &error {
                Error::Login(refusal) => {
                    tracing::warn!(category = ?refusal.category, "the login was refused")
                }
                Error::Credentials(_) => tracing::warn!("cannot get credentials"),
                _ => tracing::warn!(%error, "no connection"),
            }
            self.result = Err(error.clone());
            self.lose_connection(&mut shared.lock());
            let may_retry = |failures: &u32| shared.options.max_reconnects.is_none_or(|max| *failures < max);
            let Some(failures) = self.failures.filter(may_retry) else { return };
            self.failures = Some(failures.saturating_add(1));
            shared.state.send_replace(State::Reconnecting(error));
            let delay = shared.options.delay(self.waits);
            self.waits = self.waits.saturating_add(1);
            if self.offline(sleep(delay)).await.is_err() {
                return;
            }
        }
    }

    /// Opens a connection, and uses it until it ends.
    async fn attempt<S: AsyncRead + AsyncWrite>(
        &mut self,
        stream: impl Future<Output = io::Result<S>>,
    ) -> Result<Infallible, Error> {
        let shared = self.shared.clone();
        let limit = Some(shared.options.connect_timeout).filter(|time| !time.is_zero());
        let opening = timeout(limit.unwrap_or(Duration::MAX), async {
            if let Some(get) = &shared.options.credentials {
                let credentials = get().await?;
                shared.lock().output.set_credentials(credentials);
            }
            Ok::<_, Error>(stream.await?)
        });
        let too_slow = |_| io::Error::new(ErrorKind::TimedOut, "connecting took too long");
        let mut stream = pin!(self.offline(opening).await?.map_err(too_slow)??);
        self.reconnect()?;
        let opened = Instant::now();
        let result = self.online(&mut stream).await;
        if self.failures == Some(0) && opened.elapsed() >= STABLE {
            self.waits = 0;
        }
        // TLS announces the end. A dead peer must not delay the next attempt.
        let _ = timeout(Duration::ZERO, stream.shutdown()).await;
        result
    }

    /// The loop of the session. It reads while it writes, because a broker may stop reading until its answers were read.
    async fn online(&mut self, stream: impl AsyncRead + AsyncWrite) -> Result<Infallible, Error> {
        let (mut reader, mut writer) = tokio::io::split(stream);
        let (mut unwritten, mut received) = (Cursor::new(Vec::new()), 0);
        let (mut renews_at, mut renewal) = (None, self.renewal(None));
        loop {
            let buffer = Some(unwritten.get_mut()).filter(|buffer| buffer.is_empty());
            self.turn(std::mem::take(&mut received), buffer)?;
            let next = self.shared.lock().output.renews_at();
            if next.is_some() && next != renews_at {
                (renews_at, renewal) = (next, self.renewal(next));
            }
            tokio::select! {
                result = transport::write(&mut writer, &mut unwritten), if !unwritten.get_ref().is_empty() => result?,
                len = reader.read(self.input.space()) => match len? {
                    0 => return Err(lost("the broker closed the connection")),
                    len => received = len,
                },
                // Further tasks get their turn first, so that their messages share one write.
                () = self.shared.called.notified() => tokio::task::yield_now().await,
                () = &mut self.timer => {}
                fresh = &mut renewal => {
                    renewal = self.renewal(None);
                    match fresh {
                        Ok(credentials) => self.shared.lock().output.set_credentials(credentials),
                        Err(_) => tracing::warn!("cannot get new credentials"),
                    }
                }
            }
        }
    }

    /// Waits for a future without a connection. Messages still expire, and queues and the client can be closed.
    async fn offline<T>(&mut self, future: impl Future<Output = T>) -> Result<T, Error> {
        let mut future = pin!(future);
        loop {
            self.turn(0, None).map_err(|_| lost(CLOSED_OFFLINE))?;
            tokio::select! {
                value = &mut future => return Ok(value),
                () = self.shared.called.notified() => {}
                () = &mut self.timer => {}
            }
        }
    }

    /// Passes bytes and time to the session, handles its events, and takes the bytes to send.
    fn turn(&mut self, received: usize, buffer: Option<&mut Vec<u8>>) -> Result<(), Error> {
        let (shared, now) = (self.shared.clone(), self.start.elapsed());
        let mut session = shared.lock();
        self.input.received(received, now, &mut session.output);
        let has_logged_in = self.handle_events(&mut session)?;
        let Session { outbox, output, .. } = &mut *session;
        outbox.proceed(output);
        if let Some(buffer) = buffer {
            output.transmit_into(buffer);
        }
        let deadline = self.start + session.output.deadline().unwrap_or(Duration::MAX).min(now + IDLE);
        drop(session);
        // Waking early is cheaper than moving the timer in each turn.
        if deadline < self.timer.deadline() || self.timer.is_elapsed() {
            self.timer.as_mut().reset(deadline);
        }
        if has_logged_in {
            self.failures = Some(0);
            shared.state.send_replace(State::Connected);
        }
        shared.changed.notify_waiters();
        Ok(())
    }

    /// Returns true if the broker has accepted the client, or the error that ends the connection.
    fn handle_events(&mut self, session: &mut Session) -> Result<bool, Error> {
        let mut has_logged_in = false;
        let error = loop {
            match self.input.next(&mut session.output) {
                Ok(None) if session.output.has_ended() => {
                    return Err(lost("the broker did not answer the disconnect"));
                }
                Ok(None) => return Ok(has_logged_in),
                Ok(Some(ClientEvent::Connected(broker))) => {
                    tracing::info!(host = ?broker.host_name, "connected");
                    has_logged_in = true;
                }
                Ok(Some(ClientEvent::Refused(refusal))) => break Error::Login(refusal),
                Ok(Some(event)) => {
                    if matches!(event, ClientEvent::Ack(Ack { status: Some(_), .. })) {
                        self.waits = 0;
                    }
                    session.dispatch(event, &self.shared.options);
                }
                Err(error) if error.is_fatal() => break error.into(),
                Err(error) => tracing::warn!(%error, "skipped an event"),
            }
        };
        // A refused session would fail the calls that should wait for the next attempt.
        self.lose_connection(session);
        Err(error)
    }

    fn lose_connection(&mut self, session: &mut Session) {
        self.input.connection_lost(self.start.elapsed(), &mut session.output);
        session.queues.values_mut().for_each(|slot| slot.inbox.discard_repeatable());
    }

    /// Starts the handshake, unless the client was closed since the last turn.
    fn reconnect(&mut self) -> Result<(), Error> {
        let mut session = self.shared.lock();
        if session.end.is_some() {
            return Err(lost(CLOSED_OFFLINE));
        }
        self.input.reconnect(self.start.elapsed(), &mut session.output);
        Ok(())
    }

    /// Returns a future that gets credentials before the session needs them.
    fn renewal(&self, needed_at: Option<Duration>) -> FreshCredentials {
        let Some((get, at)) = self.shared.options.credentials.clone().zip(needed_at) else {
            return Box::pin(pending());
        };
        let wait = sleep(at.saturating_sub(self.start.elapsed()) / 4 * 3);
        Box::pin(async move {
            wait.await;
            get().await
        })
    }
}

/// Gives every call its result, also if the runtime ends or a function of the application panics.
impl Drop for Driver {
    fn drop(&mut self) {
        let shared = self.shared.clone();
        let mut session = shared.lock();
        session.finish(self.result.clone().err().unwrap_or(Error::Closed));
        self.lose_connection(&mut session);
        let _ = self.handle_events(&mut session);
        drop(session);
        shared.changed.notify_waiters();
        shared.state.send_replace(State::Closed(self.result.clone()));
    }
}

fn lost(reason: &str) -> Error {
    io::Error::new(ErrorKind::ConnectionAborted, reason).into()
}
