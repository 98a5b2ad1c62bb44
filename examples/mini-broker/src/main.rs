//! A message broker in memory. It speaks several protocols, and shows how to embed the codecs.
//!
//! [`queues`] stores messages, [`routing`] chooses their consumers, and [`message`] converts a message if its consumer speaks another
//! protocol than its producer. [`bmq`], [`fila`] and [`mx`] each serve one connection of their protocol.

mod bmq;
mod exchanges;
mod fila;
mod message;
mod mx;
mod queues;
mod routing;

use std::collections::VecDeque;
use std::sync::atomic::{AtomicU32, Ordering};
use std::sync::{Arc, LazyLock, Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};

use anyhow::{Context, Result, bail};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::{TcpListener, TcpStream};
use tokio::task::JoinSet;
use tokio::time::{timeout, timeout_at};

use exchanges::Exchanges;
use queues::Queues;

const USAGE: &str = "usage: mini-broker [--bmq ADDRESS] [--fila ADDRESS] [--mx ADDRESS]

Listens for clients of BlazingMQ, Fila and MessageX. An address is like 127.0.0.1:30114. Port 0 chooses a free port.";

/// The time 0 of all sessions.
static START: LazyLock<Instant> = LazyLock::new(Instant::now);

/// How long a client may leave sent bytes unread.
const WRITE_TIMEOUT: Duration = Duration::from_secs(30);

/// The maximum length of the answers that wait for a client. The broker reads no further requests until then.
const MAX_ANSWERS: usize = 1 << 20;

/// What all connections share.
#[derive(Default)]
struct Broker {
    queues: Mutex<Queues>,
    exchanges: Mutex<Exchanges>,
    connections: AtomicU32,
}

#[derive(Clone, Copy)]
enum Protocol {
    Bmq,
    Fila,
    Mx,
}

#[tokio::main]
async fn main() -> Result<()> {
    let args: Vec<String> = std::env::args().skip(1).collect();
    let broker = Arc::new(Broker::default());
    let mut listeners = JoinSet::new();
    for pair in args.chunks(2) {
        let (protocol, address) = match pair {
            [option, address] if option == "--bmq" => (Protocol::Bmq, address),
            [option, address] if option == "--fila" => (Protocol::Fila, address),
            [option, address] if option == "--mx" => (Protocol::Mx, address),
            [option, ..] if option == "--help" || option == "-h" => {
                println!("{USAGE}");
                return Ok(());
            }
            _ => bail!(USAGE),
        };
        let listener =
            TcpListener::bind(address).await.with_context(|| format!("cannot listen on {address}"))?;
        println!("{} listening on {}", pair[0].trim_start_matches('-'), listener.local_addr()?);
        listeners.spawn(listen(listener, protocol, broker.clone()));
    }
    if listeners.is_empty() {
        bail!(USAGE);
    }
    listeners.join_all().await;
    Ok(())
}

/// Accepts connections forever.
async fn listen(listener: TcpListener, protocol: Protocol, broker: Arc<Broker>) {
    loop {
        match listener.accept().await {
            Ok((stream, _)) => _ = tokio::spawn(serve(stream, protocol, broker.clone())),
            // For example, there may be too many open files.
            Err(error) => {
                eprintln!("cannot accept a connection: {error}");
                tokio::time::sleep(Duration::from_millis(100)).await;
            }
        }
    }
}

async fn serve(stream: TcpStream, protocol: Protocol, broker: Arc<Broker>) {
    let number = broker.connections.fetch_add(1, Ordering::Relaxed);
    let connection = Connection::new(stream);
    let result = match protocol {
        Protocol::Bmq => bmq::serve(connection, number, &broker.queues).await,
        Protocol::Fila => fila::serve(connection, number, &broker.queues).await,
        Protocol::Mx => mx::serve(connection, number, &broker.queues, &broker.exchanges).await,
    };
    if let Err(error) = result {
        eprintln!("connection {number}: {error}");
    }
}

/// A connection, and the bytes that its client has not accepted yet.
struct Connection {
    stream: TcpStream,
    unsent: VecDeque<u8>,
    /// The length of `unsent` at which the broker stops reading.
    max_unsent: usize,
    /// The last time when the client accepted bytes.
    accepted: Instant,
}

impl Connection {
    fn new(stream: TcpStream) -> Self {
        // This fails only if the client has gone, which the first read reports.
        let _ = stream.set_nodelay(true);
        Self { stream, unsent: VecDeque::new(), max_unsent: MAX_ANSWERS, accepted: Instant::now() }
    }

    /// Returns true if the client has accepted all bytes. Only then it gets further messages.
    fn is_idle(&self) -> bool {
        self.unsent.is_empty()
    }

    /// Adds bytes to send.
    fn send(&mut self, bytes: Vec<u8>) {
        if self.unsent.is_empty() {
            self.max_unsent = bytes.len() + MAX_ANSWERS;
            self.accepted = Instant::now();
        }
        self.unsent.extend(bytes);
    }

    /// Sends or receives some bytes, whichever is possible first. Returns the number of received bytes, or `None` at the end.
    ///
    /// A client may send many messages before it reads the answers. If the broker waited for it to read, both would wait.
    async fn transfer(&mut self, space: &mut [u8]) -> Result<Option<usize>> {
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
    async fn close(mut self) -> Result<()> {
        Ok(timeout(WRITE_TIMEOUT, self.stream.write_all_buf(&mut self.unsent)).await??)
    }
}

/// The start of the URIs of Fila and MessageX queues, which have only a name in their protocols.
const DOMAIN: &str = "bmq://bmq.test.mem.priority/";

/// Returns the URI of a Fila or MessageX queue.
fn uri(name: &str) -> String {
    format!("{DOMAIN}{name}")
}

fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}
