//! A socket that reads while it writes.

use std::collections::VecDeque;
use std::time::{Duration, Instant};

use anyhow::Result;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpStream;
use tokio::time::{timeout, timeout_at};

/// How long a client may leave sent bytes unread.
const WRITE_TIMEOUT: Duration = Duration::from_secs(30);

/// The maximum length of the answers that wait for a client. The broker reads no further requests until then.
const MAX_ANSWERS: usize = 1 << 20;

/// A connection, and the bytes that its client has not accepted yet.
pub struct Connection {
    stream: TcpStream,
    unsent: VecDeque<u8>,
    /// The length of `unsent` at which the broker stops reading.
    max_unsent: usize,
    /// The last time when the client accepted bytes.
    accepted: Instant,
}

impl Connection {
    pub fn new(stream: TcpStream) -> Self {
        // This fails only if the client has gone, which the first read reports.
        let _ = stream.set_nodelay(true);
        Self { stream, unsent: VecDeque::new(), max_unsent: MAX_ANSWERS, accepted: Instant::now() }
    }

    /// Returns true if the client has accepted all bytes. Only then it gets further messages.
    pub fn is_idle(&self) -> bool {
        self.unsent.is_empty()
    }

    /// Adds bytes to send.
    pub fn send(&mut self, bytes: Vec<u8>) {
        if self.unsent.is_empty() {
            self.max_unsent = bytes.len() + MAX_ANSWERS;
            self.accepted = Instant::now();
        }
        self.unsent.extend(bytes);
    }

    /// Sends or receives some bytes, whichever is possible first. Returns the number of received bytes, or `None` at the end.
    ///
    /// A client may send many messages before it reads the answers. If the broker waited for it to read, both would wait.
    pub async fn transfer(&mut self, space: &mut [u8]) -> Result<Option<usize>> {
        let (mut reader, mut writer) = self.stream.split();
        tokio::select! {
            len = reader.read(space), if self.unsent.len() < self.max_unsent => {
                // The official BlazingMQ client sends long messages in pieces, and waits for the acknowledgement of one piece
                // before it sends the next. Linux delays them by 40 ms on connections that are also written to.
                #[cfg(target_os = "linux")]
                let _ = reader.as_ref().set_quickack(true);
                Ok(Some(len?).filter(|len| *len > 0))
            }
            len = timeout_at((self.accepted + WRITE_TIMEOUT).into(), writer.write_buf(&mut self.unsent)), if !self.unsent.is_empty() => {
                len??;
                if self.unsent.is_empty() {
                    // An idle connection keeps no buffer.
                    self.unsent = VecDeque::new();
                }
                self.accepted = Instant::now();
                Ok(Some(0))
            }
        }
    }

    /// Sends the remaining bytes, and closes the connection.
    pub async fn close(mut self) -> Result<()> {
        Ok(timeout(WRITE_TIMEOUT, self.stream.write_all_buf(&mut self.unsent)).await??)
    }
}
