//! The turns among the addresses, and the search for another node while this one has stalled.

use std::io::{self, ErrorKind};
use std::mem;
use std::pin::Pin;
use std::time::Duration;

use bmq_codec::session::client::{self, ClientEvent, Settings};
use tokio::io::{AsyncRead, AsyncReadExt, AsyncWrite, AsyncWriteExt};
use tokio::time::{Instant, sleep, timeout};

use super::address::Addresses;
use super::transport::{lost, not_at_end};
use crate::state::Shared;
use crate::{Credentials, Error, Options};

/// The most bytes of one read during a login. They fit into the receive buffer of any session.
const LOGIN_READ_BYTES: usize = 256;

/// The most reads during a login. A broker's answers have a few hundred bytes.
const LOGIN_READS: usize = 4096;

pub(crate) struct Nodes<A> {
    addresses: A,
    /// The index of the address that follows the current one.
    next: usize,
}

/// A connection that the session has not used yet.
pub(crate) struct Fresh<S> {
    pub(crate) stream: Pin<Box<S>>,
    pub(crate) credentials: Option<Credentials>,
    /// If the login has already happened, the bytes of each of its reads. The session must get them too.
    pub(crate) login: Vec<Vec<u8>>,
    pub(crate) opened_at: Instant,
}

impl<A: Addresses> Nodes<A> {
    pub(crate) const fn new(addresses: A) -> Self {
        Self { addresses, next: 0 }
    }

    /// Starts to connect to the next address.
    pub(crate) fn take_turn(&mut self) -> impl Future<Output = io::Result<A::Stream>> + Send {
        let index = self.next;
        self.next = (index + 1) % self.addresses.count();
        self.addresses.open(index)
    }

    fn current(&self) -> usize {
        self.next.checked_sub(1).unwrap_or(self.addresses.count() - 1)
    }

    /// Gives the current name another turn if one of its addresses was never tried. Returns false otherwise.
    pub(crate) fn try_rest_of_name(&mut self) -> bool {
        let has_turn = self.addresses.take_extra_turn(self.current());
        if has_turn {
            self.next = self.current();
        }
        has_turn
    }

    /// Gives the current node the next turn. Another one may be a leader without a quorum, which would acknowledge
    /// the repeated messages and lose them.
    pub(crate) fn stay(&mut self) {
        self.next = self.current();
        self.addresses.prefer_last(self.next);
    }

    /// Waits for a stall, and returns a connection to another node once the session has begun to leave.
    ///
    /// The new login comes first, so that a client that finds no other node keeps its connection.
    pub(crate) async fn replace_stalled(&mut self, shared: &Shared) -> Fresh<A::Stream> {
        let client = &*shared.name;
        let mut failures = 0_u64;
        let mut failed_rounds = 0_u32;
        'stalls: loop {
            shared.stalled.notified().await;
            let count = mem::take(&mut shared.lock().connection.nodes_to_try);
            for skipped in 0..count {
                let index = (self.next + skipped) % self.addresses.count();
                match log_in(self.addresses.open(index), &shared.options).await {
                    Ok(fresh) if shared.call(|state| state.leave_node(skipped)) => {
                        tracing::warn!(client, "leaving a node that makes no progress");
                        self.next = (index + 1) % self.addresses.count();
                        return fresh;
                    }
                    Ok(_) => continue 'stalls,
                    Err(error) => {
                        failures += 1;
                        if failures.is_power_of_two() {
                            let reason = reason_for_log(&error);
                            tracing::warn!(
                                client,
                                index,
                                reason,
                                "the node makes no progress, and another address fails"
                            );
                        }
                    }
                }
            }
            if count > 0 {
                sleep(shared.options.delay(failed_rounds)).await;
                failed_rounds = failed_rounds.saturating_add(1);
                // The stall may have ended meanwhile. Otherwise the session reports it again.
                shared.lock().connection.nodes_to_try = 0;
            }
        }
    }
}

/// Leaves out the texts of the broker and of the application, which may repeat the credentials.
fn reason_for_log(error: &Error) -> String {
    match error {
        Error::Login(refusal) => format!("the login was refused: {:?}", refusal.category),
        Error::Credentials(_) => "cannot get credentials".into(),
        _ => error.to_string(),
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
        let stream = Box::pin(stream.await?);
        Ok(Fresh { stream, credentials, login: Vec::new(), opened_at: Instant::now() })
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
    let (mut input, mut session) = client::connect(settings, Duration::ZERO);
    let login = async {
        while fresh.login.len() < LOGIN_READS {
            fresh.stream.write_all(&session.transmit()).await?;
            fresh.stream.flush().await?;
            let space = &mut input.space()[..LOGIN_READ_BYTES];
            let len = not_at_end(fresh.stream.read(space).await)?;
            fresh.login.push(space[..len].to_vec());
            input.received(len, Duration::ZERO, &mut session);
            match input.next(&mut session)? {
                Some(ClientEvent::Connected(_)) => return Ok(fresh),
                Some(ClientEvent::Refused(refusal)) => return Err(Error::Login(refusal)),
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
