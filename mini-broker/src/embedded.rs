//! A broker inside the program that tests it.

use std::io;
use std::net::{Ipv4Addr, SocketAddr};
use std::sync::mpsc;
use std::thread::{self, JoinHandle};

use tokio::net::TcpListener;
use tokio::sync::mpsc::{UnboundedSender, unbounded_channel};

use crate::listen::{self, Cut, Protocol};

/// A broker for all protocols on free loopback ports. Dropping it closes its ports and connections.
///
/// It has its own thread, so it works with any runtime or none. It uses the real clock, so do not pause tokio's.
#[derive(Debug)]
pub struct MiniBroker {
    addresses: Vec<SocketAddr>,
    running: Option<(UnboundedSender<Cut>, JoinHandle<io::Result<()>>)>,
}

impl MiniBroker {
    /// Starts an empty broker.
    ///
    /// # Errors
    /// If the system has no further port or thread.
    pub fn start() -> io::Result<Self> {
        let ((cut, cuts), (announce, addresses)) = (unbounded_channel(), mpsc::channel());
        let thread = thread::Builder::new().name("mini-broker".into()).spawn(move || {
            tokio::runtime::Builder::new_current_thread().enable_all().build()?.block_on(async {
                let mut listeners = Vec::new();
                for protocol in [Protocol::Bmq, Protocol::Fila, Protocol::Mx] {
                    listeners.push((protocol, TcpListener::bind((Ipv4Addr::LOCALHOST, 0)).await?));
                }
                let addresses = listeners.iter().map(|(_, listener)| listener.local_addr());
                announce.send(addresses.collect::<io::Result<_>>()?).map_err(io::Error::other)?;
                listen::run(&listeners, cuts).await;
                Ok(())
            })
        })?;
        match addresses.recv() {
            Ok(addresses) => Ok(Self { addresses, running: Some((cut, thread)) }),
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

    /// Closes all accepted connections without a word, and returns when they are closed. Queues and messages remain.
    pub fn cut_connections(&self) {
        let (cut, done) = mpsc::channel();
        if self.running.as_ref().is_some_and(|(cuts, _)| cuts.send(cut).is_ok()) {
            let _ = done.recv();
        }
    }
}

impl Drop for MiniBroker {
    fn drop(&mut self) {
        if let Some((cuts, thread)) = self.running.take() {
            drop(cuts);
            let _ = thread.join();
        }
    }
}
