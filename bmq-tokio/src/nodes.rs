//! The turns among the addresses, and the search for another node while this one has stalled.

use std::io::{self, ErrorKind};
use std::time::Duration;

use tokio::time::timeout;

use crate::shared::Shared;
use crate::{Error, Options};

pub(crate) struct Nodes<O> {
    /// Connects to the address with this index.
    open: O,
    count: usize,
    /// The index of the address that follows the current one.
    next: usize,
}

impl<O: FnMut(usize) -> F, F: Future<Output = io::Result<S>>, S> Nodes<O> {
    pub(crate) const fn new(open: O, count: usize) -> Self {
        Self { open, count, next: 0 }
    }

    pub(crate) fn connect_next(&mut self) -> F {
        let index = self.next;
        self.next = (index + 1) % self.count;
        (self.open)(index)
    }

    /// Waits for a stall, and returns a connection to another node once the session has begun to leave.
    ///
    /// The new connection comes first. A client that found no other node would have to come back, and repeat its
    /// messages to a leader that may have no quorum.
    pub(crate) async fn replace_stalled(&mut self, shared: &Shared) -> S {
        let client = &*shared.name;
        let mut failures = 0_u64;
        loop {
            shared.stalled.notified().await;
            let count = std::mem::take(&mut shared.lock().link.nodes_to_try);
            for skipped in 0..count {
                let index = (self.next + skipped) % self.count;
                let connecting = (self.open)(index);
                match in_time(&shared.options, async { Ok(connecting.await?) }).await {
                    Ok(stream) if shared.call(|session| session.leave_node(skipped)) => {
                        tracing::warn!(client, "leaving a node that answers only heartbeats");
                        self.next = (index + 1) % self.count;
                        return stream;
                    }
                    Ok(_) => break,
                    Err(error) => {
                        failures += 1;
                        if failures.is_power_of_two() {
                            tracing::warn!(client, %error, "cannot leave a node that answers only heartbeats");
                        }
                    }
                }
            }
        }
    }
}

/// Applies the `connect_timeout`.
pub(crate) async fn in_time<S>(
    options: &Options,
    connecting: impl Future<Output = Result<S, Error>>,
) -> Result<S, Error> {
    let limit = if options.connect_timeout.is_zero() { Duration::MAX } else { options.connect_timeout };
    let too_slow = |_| io::Error::new(ErrorKind::TimedOut, "connecting took too long");
    timeout(limit, connecting).await.map_err(too_slow)?
}
