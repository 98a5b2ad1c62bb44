//! The loop that serves a connection of any protocol.

use std::time::{Duration, Instant};

use anyhow::Result;
use codec_common::session::Session;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpStream;
use tokio::time::{sleep_until, timeout, timeout_at};

use crate::START;
use crate::queues::Delivery;

/// The number of bytes of messages that are passed to the session at once. With fewer, a client that consumes long
/// messages wakes for each one.
pub const BATCH: usize = 256 * 1024;

/// How long a client may leave sent bytes unread.
const WRITE_TIMEOUT: Duration = Duration::from_secs(30);

/// The state of a client, which differs between the protocols.
pub trait Peer<S: Session> {
    /// Answers an event.
    fn handle(&mut self, event: S::Event<'_>, output: &mut S);

    /// Waits for a message of the queues.
    fn next_delivery(&mut self) -> impl Future<Output = Option<Delivery>> + Send;

    /// Passes `first`, and a batch of the messages that wait, to the session.
    fn deliver_batch(&mut self, first: Option<Delivery>, output: &mut S);

    /// Returns the time at which to call `timed_out`.
    fn deadline(&self) -> Option<Duration> {
        None
    }

    /// Takes back the messages that were not settled in time.
    fn timed_out(&mut self) {}
}

/// An accepted connection, and the bytes that its client has not accepted yet.
pub struct Connection {
    pub number: u32,
    stream: TcpStream,
    unsent: Vec<u8>,
    written: usize,
    /// The last time when the client accepted bytes.
    accepted: Instant,
}

impl Connection {
    pub fn new(stream: TcpStream, number: u32) -> Self {
        // This fails only if the client has gone, which the first read reports.
        let _ = stream.set_nodelay(true);
        Self { number, stream, unsent: Vec::new(), written: 0, accepted: Instant::now() }
    }

    /// Serves the client until one side closes the connection.
    pub async fn serve<S: Session>(
        mut self,
        (mut input, mut output): (S::Input, S),
        mut peer: impl Peer<S>,
    ) -> Result<()> {
        let mut delivery = None;
        let result = loop {
            if let Err(error) = self.handle_events(&mut input, &mut output, &mut peer) {
                break Err(error);
            }
            if output.has_ended() {
                break Ok(());
            }
            // A new consumer gets the waiting messages before the client can send anything else.
            if self.unsent.is_empty() {
                peer.deliver_batch(delivery.take(), &mut output);
                output.transmit_into(&mut self.unsent);
                self.accepted = Instant::now();
            }
            let is_idle = self.unsent.is_empty();
            let in_an_hour = START.elapsed() + Duration::from_secs(3600);
            let deadline = output.deadline().into_iter().chain(peer.deadline()).fold(in_an_hour, Ord::min);
            let space = output.wants_input().then(|| S::space(&mut input));
            tokio::select! {
                len = self.transfer(space) => match len? {
                    Some(len) => {
                        if len == 0 && self.written > 0 {
                            output.wrote_part();
                        }
                        output.received(&mut input, len, START.elapsed());
                    }
                    None => break Ok(()),
                },
                Some(next) = peer.next_delivery(), if is_idle => delivery = Some(next),
                () = sleep_until((*START + deadline).into()) => {
                    output.timed_out(START.elapsed());
                    peer.timed_out();
                }
            }
        };
        // Other consumers need not wait for the last bytes.
        drop(peer);
        // A client that has only closed its writing side still reads the answers, or the reason for the end.
        output.transmit_into(&mut self.unsent);
        let _ = timeout(WRITE_TIMEOUT, self.stream.write_all(&self.unsent[self.written..])).await;
        result
    }

    fn handle_events<S: Session>(
        &self,
        input: &mut S::Input,
        output: &mut S,
        peer: &mut impl Peer<S>,
    ) -> Result<()> {
        while !output.is_congested() || output.has_ended() {
            match output.next(input) {
                Ok(Some(event)) => peer.handle(event, output),
                Ok(None) => break,
                Err(error) if S::is_fatal(&error) => return Err(error.into()),
                Err(error) => eprintln!("connection {}: skipped an event: {error}", self.number),
            }
        }
        Ok(())
    }

    /// Sends or receives some bytes, whichever is possible first. Returns the number of received bytes, or `None`
    /// at the end of the stream.
    async fn transfer(&mut self, space: Option<&mut [u8]>) -> Result<Option<usize>> {
        let (mut reader, mut writer) = self.stream.split();
        let reads = space.is_some();
        let unsent = &self.unsent[self.written..];
        let write = timeout_at((self.accepted + WRITE_TIMEOUT).into(), writer.write(unsent));
        tokio::select! {
            len = reader.read(space.unwrap_or_default()), if reads => {
                // The official BlazingMQ client sends long messages in pieces, and waits for the acknowledgement of one piece
                // before it sends the next. Linux delays them by 40 ms on connections that are also written to.
                #[cfg(target_os = "linux")]
                let _ = reader.as_ref().set_quickack(true);
                Ok(Some(len?).filter(|len| *len > 0))
            }
            len = write, if !unsent.is_empty() => {
                self.written += len??;
                self.accepted = Instant::now();
                if self.written == self.unsent.len() {
                    // An idle connection keeps no buffer.
                    self.unsent = Vec::new();
                    self.written = 0;
                }
                Ok(Some(0))
            }
            // Events wait, which the next turn handles.
            else => Ok(Some(0)),
        }
    }
}
