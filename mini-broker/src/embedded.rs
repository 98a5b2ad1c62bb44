//! A broker inside the program that tests it.

use std::io;
use std::net::{Ipv4Addr, SocketAddr};
use std::sync::{Arc, mpsc};
use std::thread::{self, JoinHandle};

use bmq_codec::QueueUri;
use tokio::net::TcpListener;
use tokio::sync::mpsc::{UnboundedSender, unbounded_channel};

use crate::cut::Cut;
use crate::listen::{self, Broker, Order, Protocol, Trouble};
use crate::queues::MessageCounts;
use crate::{lock, uri};

/// A broker for all protocols on free loopback ports. Dropping it closes its ports and connections.
///
/// It has its own thread, so it works with any runtime or none. It uses the real clock, so do not pause tokio's.
///
/// A call that starts or ends a trouble returns when that is in effect, so a test needs no sleep.
#[derive(Debug)]
pub struct MiniBroker {
    addresses: Vec<SocketAddr>,
    broker: Arc<Broker>,
    running: Option<(UnboundedSender<Order>, JoinHandle<io::Result<()>>)>,
}

impl MiniBroker {
    /// Starts an empty broker.
    ///
    /// # Errors
    /// If the system has no further port or thread.
    pub fn start() -> io::Result<Self> {
        let ((order, orders), (announce, addresses)) = (unbounded_channel(), mpsc::channel());
        let broker = Arc::<Broker>::default();
        let shared = broker.clone();
        let thread = thread::Builder::new().name("mini-broker".into()).spawn(move || {
            tokio::runtime::Builder::new_current_thread().enable_all().build()?.block_on(async {
                let mut listeners = Vec::new();
                for protocol in [Protocol::Bmq, Protocol::Fila, Protocol::Mx] {
                    listeners.push((protocol, TcpListener::bind((Ipv4Addr::LOCALHOST, 0)).await?));
                }
                let addresses = listeners.iter().map(|(_, listener)| listener.local_addr());
                announce.send(addresses.collect::<io::Result<_>>()?).map_err(io::Error::other)?;
                listen::run(shared, &listeners, orders).await;
                Ok(())
            })
        })?;
        match addresses.recv() {
            Ok(addresses) => Ok(Self { addresses, broker, running: Some((order, thread)) }),
            Err(ended) => Err(thread.join().ok().and_then(Result::err).unwrap_or(io::Error::other(ended))),
        }
    }

    /// Returns the address for BlazingMQ clients.
    #[must_use]
    pub fn bmq_address(&self) -> SocketAddr {
        self.addresses[0]
    }

    /// Returns the address for Fila clients.
    #[must_use]
    pub fn fila_address(&self) -> SocketAddr {
        self.addresses[1]
    }

    /// Returns the address for MessageX clients.
    #[must_use]
    pub fn mx_address(&self) -> SocketAddr {
        self.addresses[2]
    }

    /// Counts the messages of a queue. Returns `None` if it does not exist, so that a misspelled name does not pass for an empty queue.
    ///
    /// `queue` is a BlazingMQ URI, or a name of Fila or MessageX. In a fan-out queue, a message counts once for each application,
    /// unless the URI names one (`?id=audit`). A broadcast queue keeps no messages.
    ///
    /// The counts include each request that the broker has answered. BlazingMQ's CONFIRM has no answer, so close its consumer first.
    #[must_use]
    pub fn count_messages(&self, queue: &str) -> Option<MessageCounts> {
        let queues = lock(&self.broker.queues);
        match QueueUri::parse(queue) {
            Ok(parsed) => queues.count(&parsed.canonical().to_string(), parsed.app_id()),
            Err(_) => queues.count(&uri(queue), None),
        }
    }

    /// Closes all connections without a word, and returns when they are closed. Queues and messages remain.
    pub fn cut_connections(&self) {
        self.cause(Trouble::CutAll);
    }

    /// Lets `byte` bytes pass on the next connection, and closes it without a word at the following one.
    ///
    /// The count includes both directions, in the order in which the broker reads and writes. The connection can have any protocol,
    /// and later ones work. Another call replaces a cut that still waits for its connection.
    ///
    /// To try each byte of a program's traffic, count up from 0 until the cut no longer [happens](Cut::has_happened).
    pub fn cut_next_connection_at(&self, byte: usize) -> Cut {
        let cut = Cut::at(byte);
        self.cause(Trouble::CutNext(cut.clone()));
        cut
    }

    /// Closes all connections without a word, and resets each new one until [`end_outage`](Self::end_outage). The addresses, queues
    /// and messages remain.
    ///
    /// The ports stay open, so that no other test can get them. So a TCP `connect` can succeed, and the first read or write then fails.
    pub fn start_outage(&self) {
        self.cause(Trouble::Outage(true));
    }

    /// Serves new connections again.
    pub fn end_outage(&self) {
        self.cause(Trouble::Outage(false));
    }

    /// Refuses each new message until [`end_refusals`](Self::end_refusals), as a real broker does if it cannot store one.
    ///
    /// | protocol | answer | as from |
    /// |---|---|---|
    /// | BlazingMQ | `LIMIT_MESSAGES` | a full queue |
    /// | Fila | `StorageError` | a failed disk |
    /// | MessageX | `ERR_PUBLISH_FAILED` | a failed database |
    ///
    /// Consumers still get the stored messages. The repetition of a stored BlazingMQ message is not new, so it succeeds.
    pub fn start_refusals(&self) {
        self.cause(Trouble::Refusals(true));
    }

    /// Stores new messages again.
    pub fn end_refusals(&self) {
        self.cause(Trouble::Refusals(false));
    }

    fn cause(&self, trouble: Trouble) {
        let (done, is_done) = mpsc::channel();
        if self.running.as_ref().is_some_and(|(orders, _)| orders.send((trouble, done)).is_ok()) {
            let _ = is_done.recv();
        }
    }
}

impl Drop for MiniBroker {
    fn drop(&mut self) {
        if let Some((orders, thread)) = self.running.take() {
            drop(orders);
            let _ = thread.join();
        }
    }
}
