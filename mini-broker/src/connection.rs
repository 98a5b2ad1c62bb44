//! The loop that serves a connection of any protocol.

use std::io;
use std::time::{Duration, Instant};

use anyhow::Result;
use codec_common::session::{Connection, Progress, Session, Wait};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpStream;
use tokio::time::{sleep, timeout_at};

use crate::START;
use crate::queues::Delivery;

/// How long a client may leave sent bytes unread.
const WRITE_TIMEOUT: Duration = Duration::from_secs(30);

/// The state of a client, which differs between the protocols.
pub trait Peer<S: Session> {
    /// Answers an event.
    fn handle(&mut self, event: S::Event<'_>, output: &mut S);

    /// Waits for a message of the queues.
    fn next_delivery(&mut self) -> impl Future<Output = Option<Delivery>> + Send;

    /// Delivers `first`, and further messages that wait, while the connection has room. It has room for `first`.
    fn deliver_batch(&mut self, first: Option<Delivery>, connection: &mut Connection<S>);

    /// Returns the time at which to call `timed_out`.
    fn deadline(&self) -> Option<Duration> {
        None
    }

    /// Takes back the messages that were not settled in time.
    fn timed_out(&mut self) {}
}

/// The socket of a client.
pub struct Socket {
    pub number: u32,
    stream: TcpStream,
    /// The start of the time in which bytes have waited, and the client has not accepted any.
    stalled_since: Option<Instant>,
}

impl Socket {
    pub fn new(stream: TcpStream, number: u32) -> Self {
        // This fails only if the client has gone, which the first read reports.
        let _ = stream.set_nodelay(true);
        Self { number, stream, stalled_since: None }
    }

    /// Serves the client until the connection has ended.
    pub async fn serve<S: Session>(mut self, session: (S::Input, S), mut peer: impl Peer<S>) -> Result<()> {
        let mut connection = Connection::new(session);
        let mut delivery = None;
        while !connection.is_closing() {
            // A new consumer gets the waiting messages before the client can send anything else.
            if connection.has_room() {
                peer.deliver_batch(delivery.take(), &mut connection);
            }
            let has_room = connection.has_room();
            let Some(mut wait) = connection.wait(START.elapsed())? else { return Ok(()) };
            if let Some(deadline) = peer.deadline() {
                wait.timeout = wait.timeout.min(deadline.saturating_sub(START.elapsed()));
            }
            tokio::select! {
                () = self.transfer(wait) => {}
                Some(next) = peer.next_delivery(), if has_room => delivery = Some(next),
            }
            while let Some((event, session)) = connection.next_event() {
                match event {
                    Ok(event) => peer.handle(event, session),
                    Err(error) => eprintln!("connection {}: skipped an event: {error}", self.number),
                }
            }
            if peer.deadline().is_some_and(|deadline| deadline <= START.elapsed()) {
                peer.timed_out();
            }
        }
        // Other consumers need not wait for the last bytes.
        drop(peer);
        while let Some(wait) = connection.wait(START.elapsed())? {
            self.transfer(wait).await;
        }
        Ok(())
    }

    /// Does one of the things that `wait` offers, whichever is possible first.
    async fn transfer(&mut self, mut wait: Wait<'_>) {
        match self.progress(&mut wait).await {
            Ok(Some(progress)) => wait.report(progress, START.elapsed()),
            Ok(None) => {}
            Err(error) => {
                eprintln!("connection {}: {error}", self.number);
                wait.report(Progress::Failed, START.elapsed());
            }
        }
    }

    async fn progress(&mut self, wait: &mut Wait<'_>) -> io::Result<Option<Progress>> {
        // A timer would delay the events that wait by a millisecond.
        if wait.timeout.is_zero() {
            return Ok(None);
        }
        let (mut reader, mut writer) = self.stream.split();
        if wait.shut_down {
            return writer.shutdown().await.map(|()| Some(Progress::ShutDown));
        }
        let stalled_since = self.stalled_since.unwrap_or_else(Instant::now);
        self.stalled_since = (!wait.write.is_empty()).then_some(stalled_since);
        let write = timeout_at((stalled_since + WRITE_TIMEOUT).into(), writer.write(wait.write));
        tokio::select! {
            len = reader.read(wait.read), if !wait.read.is_empty() => {
                // The official BlazingMQ client sends long messages in pieces, and waits for the acknowledgement of one piece
                // before it sends the next. Linux delays them by 40 ms on connections that are also written to.
                #[cfg(target_os = "linux")]
                let _ = reader.as_ref().set_quickack(true);
                Ok(Some(Progress::Read(len?)))
            }
            len = write, if !wait.write.is_empty() => {
                self.stalled_since = None;
                Ok(Some(Progress::Wrote(len??)))
            }
            () = sleep(wait.timeout) => Ok(None),
        }
    }
}
