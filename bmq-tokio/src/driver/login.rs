//! The steps on a new connection that come before the client's session uses it.

use std::future::poll_fn;
use std::io::{self, ErrorKind};
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::pin::{Pin, pin};
use std::task::Poll;
use std::time::Duration;

use bmq_codec::session::client::{self, ClientEvent, Settings};
use bmq_codec::{Split, limits, session, split_frame};
use tokio::io::{AsyncRead, AsyncReadExt, AsyncWrite, AsyncWriteExt};
use tokio::time::{Instant, timeout};

use super::transport::{lost, not_at_end};
use crate::{Credentials, Error, Options};

/// The most bytes that a session gets at once during a login. They fit into the receive buffer of any session.
const PIECE_BYTES: usize = 256;

/// The most pieces of a login. A broker's answers have a few hundred bytes.
const MAX_PIECES: usize = 4096;

/// A connection that the session has not used yet.
pub(super) struct Fresh<S> {
    pub(super) stream: Pin<Box<S>>,
    pub(super) credentials: Option<Credentials>,
    /// If the login has already happened, the node's answers in pieces. The session must get them too.
    pub(super) login: Vec<Vec<u8>>,
    pub(super) opened_at: Instant,
}

impl<S: AsyncRead + AsyncWrite> Fresh<S> {
    /// Gets credentials and a connection. A panic only fails the attempt: tokio panics if it has no thread to look a name up.
    pub(super) async fn connect<F: Future<Output = io::Result<S>>>(
        open: impl FnOnce() -> F,
        options: &Options,
    ) -> Result<Self, Error> {
        let connecting = async {
            let stream = open();
            let credentials = match &options.credentials {
                Some(get) => Some(get().await?),
                None => None,
            };
            let stream = Box::pin(stream.await?);
            Ok(Self { stream, credentials, login: Vec::new(), opened_at: Instant::now() })
        };
        in_time("connecting", catch_panic(connecting), options.connect_timeout).await
    }

    /// Logs in, and returns the host name of the node.
    ///
    /// A second session with the same identity does that. The client's own may still use the old node, and it would send
    /// its messages right after the login.
    pub(super) async fn log_in(&mut self, options: &Options) -> Result<String, Error> {
        let settings = Settings { credentials: self.credentials.clone(), ..options.settings.clone() };
        let (mut input, mut output) = client::connect(settings, Duration::ZERO);
        let login = async {
            while self.login.len() < MAX_PIECES {
                self.write(&output.transmit()).await?;
                for piece in self.read_event().await?.chunks(PIECE_BYTES) {
                    self.login.push(piece.to_vec());
                    input.space()[..piece.len()].copy_from_slice(piece);
                    input.received(piece.len(), Duration::ZERO, &mut output);
                    match input.next(&mut output)? {
                        Some(ClientEvent::Connected(broker)) => return Ok(broker.host_name),
                        Some(ClientEvent::Refused(refusal)) => return Err(Error::Login(refusal)),
                        _ => {}
                    }
                }
            }
            Err(lost("the node did not accept the client"))
        };
        in_time("the login", login, options.connect_timeout).await
    }

    pub(super) async fn write(&mut self, bytes: &[u8]) -> io::Result<()> {
        self.stream.write_all(bytes).await?;
        self.stream.flush().await
    }

    /// Reads one event and not a byte more, so that the session can go on reading at the start of the next one.
    pub(super) async fn read_event(&mut self) -> Result<Vec<u8>, Error> {
        let limits = limits::client().with_max_frame(MAX_PIECES * PIECE_BYTES);
        let mut event = Vec::new();
        while let Split::NeedMore { at_least } = split_frame(&event, &limits).map_err(session::Error::from)? {
            not_at_end((&mut self.stream).take(at_least as u64).read_buf(&mut event).await)?;
        }
        Ok(event)
    }
}

/// Limits the time of a step. 0 means never.
pub(super) async fn in_time<T>(
    name: &str,
    step: impl Future<Output = Result<T, Error>>,
    limit: Duration,
) -> Result<T, Error> {
    let limit = if limit.is_zero() { Duration::MAX } else { limit };
    let too_slow = |_| io::Error::new(ErrorKind::TimedOut, format!("{name} took too long"));
    timeout(limit, step).await.map_err(too_slow)?
}

/// Turns a panic into an error. Only the panic hook gets its text, which may contain credentials.
pub(super) async fn catch_panic<T>(step: impl Future<Output = Result<T, Error>>) -> Result<T, Error> {
    let mut step = pin!(step);
    let failure = |_| Poll::Ready(Err(io::Error::other("the attempt to connect has panicked").into()));
    poll_fn(|context| catch_unwind(AssertUnwindSafe(|| step.as_mut().poll(context))).unwrap_or_else(failure))
        .await
}
