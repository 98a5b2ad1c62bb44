//! The turns among the addresses, and the search for another node while this one has stalled.

use std::io::{self, ErrorKind};
use std::mem;
use std::pin::Pin;
use std::time::Duration;

use bmq_codec::session::client::{self, ClientEvent, Settings};
use tokio::io::{AsyncRead, AsyncReadExt, AsyncWrite, AsyncWriteExt};
use tokio::time::timeout;

use crate::shared::Shared;
use crate::transport::{lost, not_at_end};
use crate::{Credentials, Error, Options};

/// The most bytes of one read during a login. They fit into the receive buffer of any session.
const LOGIN_READ_BYTES: usize = 256;

/// The most reads during a login. A broker's answers have a few hundred bytes.
const LOGIN_READS: usize = 4096;

pub(crate) struct Nodes<O> {
    /// Connects to the address with this index.
    open: O,
    count: usize,
    /// The index of the address that follows the current one.
    next: usize,
}

/// A connection that the session has not used yet.
pub(crate) struct Fresh<S> {
    pub(crate) stream: Pin<Box<S>>,
    pub(crate) credentials: Option<Credentials>,
    /// If the login has already happened, the bytes of each of its reads. The session must get them too.
    pub(crate) login: Vec<Vec<u8>>,
}

impl<O, F, S> Nodes<O>
where
    O: FnMut(usize) -> F,
    F: Future<Output = io::Result<S>>,
    S: AsyncRead + AsyncWrite,
{
    pub(crate) const fn new(open: O, count: usize) -> Self {
        Self { open, count, next: 0 }
    }

    /// Starts to connect to the next address.
    pub(crate) fn take_turn(&mut self) -> F {
        let index = self.next;
        self.next = (index + 1) % self.count;
        (self.open)(index)
    }

    /// Waits for a stall, and returns a connection to another node once the session has begun to leave.
    ///
    /// The new login comes first. A client that found no other node would have to come back, and repeat its messages
    /// to a leader that may have no quorum.
    pub(crate) async fn replace_stalled(&mut self, shared: &Shared) -> Fresh<S> {
        let client = &*shared.name;
        let mut failures = 0_u64;
        loop {
            shared.stalled.notified().await;
            let count = mem::take(&mut shared.lock().link.nodes_to_try);
            for skipped in 0..count {
                let index = (self.next + skipped) % self.count;
                let Ok(fresh) = log_in((self.open)(index), &shared.options).await else {
                    failures += 1;
                    if failures.is_power_of_two() {
                        tracing::warn!(
                            client,
                            index,
                            "the node answers only heartbeats, and another address fails"
                        );
                    }
                    continue;
                };
                if !shared.call(|session| session.leave_node(skipped)) {
                    break;
                }
                tracing::warn!(client, "leaving a node that answers only heartbeats");
                self.next = (index + 1) % self.count;
                return fresh;
            }
        }
    }
}

/// Gets credentials and a connection.
pub(crate) async fn connect<S>(
    stream: impl Future<Output = io::Result<S>>,
    options: &Options,
) -> Result<Fresh<S>, Error> {
    let connecting = async {
        let credentials = match &options.credentials {
            Some(get) => Some(get().await?),
            None => None,
        };
        Ok(Fresh { stream: Box::pin(stream.await?), credentials, login: Vec::new() })
    };
    in_time(connecting, options).await
}

/// Logs in with a second session that has the same identity, because the client's own still uses the old node.
async fn log_in<S: AsyncRead + AsyncWrite>(
    stream: impl Future<Output = io::Result<S>>,
    options: &Options,
) -> Result<Fresh<S>, Error> {
    let mut fresh = connect(stream, options).await?;
    let settings = Settings { credentials: fresh.credentials.clone(), ..options.settings.clone() };
    let (mut input, mut output) = client::connect(settings, Duration::ZERO);
    let login = async {
        while fresh.login.len() < LOGIN_READS {
            fresh.stream.write_all(&output.transmit()).await?;
            fresh.stream.flush().await?;
            let space = &mut input.space()[..LOGIN_READ_BYTES];
            let len = not_at_end(fresh.stream.read(space).await)?;
            fresh.login.push(space[..len].to_vec());
            input.received(len, Duration::ZERO, &mut output);
            match input.next(&mut output)? {
                Some(ClientEvent::Connected(_)) => return Ok(fresh),
                Some(_) => break,
                None => {}
            }
        }
        Err(lost("the node did not accept the client"))
    };
    in_time(login, options).await
}

async fn in_time<T>(step: impl Future<Output = Result<T, Error>>, options: &Options) -> Result<T, Error> {
    let limit = if options.connect_timeout.is_zero() { Duration::MAX } else { options.connect_timeout };
    let too_slow = |_| io::Error::new(ErrorKind::TimedOut, "connecting took too long");
    timeout(limit, step).await.map_err(too_slow)?
}
