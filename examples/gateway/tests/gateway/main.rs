//! The gateway between real producers and a store. The tests count what arrives.

mod bounds;
mod consumer;
mod held;
#[cfg(unix)]
mod program;
mod relay;
mod results;
mod stop;
mod traffic;

use std::net::SocketAddr;
use std::ops::Range;
use std::time::Duration;

use bmq_tokio::{Client, Error, MessageGuid, Options, Producer, Receipt};
use gateway::Limits;
use tokio::net::TcpListener;
use tokio::sync::oneshot;
use tokio::task::JoinHandle;
use tokio::time::timeout;

const URI: &str = "bmq://shop/orders";

/// Ends a test that would hang. A healthy test needs a small part of this time.
const PATIENCE: Duration = Duration::from_secs(120);

struct Gateway {
    address: SocketAddr,
    stop: oneshot::Sender<()>,
    task: JoinHandle<anyhow::Result<()>>,
}

impl Gateway {
    async fn start(fila: SocketAddr, limits: Limits) -> Self {
        let (listener, address) = listen().await;
        let (stop, stopped) = oneshot::channel();
        let task = tokio::spawn(async move {
            gateway::run(listener, &fila.to_string(), limits, async { _ = stopped.await }).await
        });
        Self { address, stop, task }
    }

    /// Asks the gateway to stop at once, and returns a future of its result.
    fn stop(self) -> impl Future<Output = anyhow::Result<()>> {
        self.stop.send(()).unwrap();
        async { soon(self.task).await.unwrap() }
    }
}

/// The default limits, with enough time to log in and to stop on an overloaded machine.
fn limits() -> Limits {
    Limits { login_time: PATIENCE, stop_time: PATIENCE, ..Limits::default() }
}

async fn listen() -> (TcpListener, SocketAddr) {
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let address = listener.local_addr().unwrap();
    (listener, address)
}

async fn soon<T>(future: impl Future<Output = T>) -> T {
    timeout(PATIENCE, future).await.expect("the test hangs")
}

/// Checks that a future stays pending for a moment. A slow machine cannot make this fail.
async fn assert_waits(future: impl Future) {
    assert!(timeout(Duration::from_millis(300), future).await.is_err(), "it should have waited");
}

/// Options for a producer that reconnects quickly, and leaves without waiting for its ACKs.
fn options() -> Options {
    let moment = Duration::from_millis(20);
    Options::new().backoff(moment, moment).close_timeout(moment).connect_timeout(PATIENCE)
}

async fn connect(address: SocketAddr) -> (Client, Producer) {
    let client = soon(options().connect(address)).await.unwrap();
    let producer = soon(client.producer(URI)).await.unwrap();
    (client, producer)
}

/// Posts a message for each number, with that number as its payload.
async fn post(producer: &Producer, numbers: Range<usize>) -> Vec<Receipt> {
    let mut receipts = Vec::new();
    for number in numbers {
        receipts.push(producer.post(&[], number.to_string()).await.unwrap());
    }
    receipts
}

async fn results(receipts: Vec<Receipt>) -> Vec<Result<MessageGuid, Error>> {
    let mut results = Vec::new();
    for receipt in receipts {
        results.push(soon(receipt).await);
    }
    results
}

async fn assert_stored(receipts: Vec<Receipt>) {
    let results = results(receipts).await;
    let failures: Vec<_> = results.iter().filter_map(|result| result.as_ref().err()).collect();
    assert!(failures.is_empty(), "{} messages failed, the first with: {}", failures.len(), failures[0]);
}

/// Returns when the gateway has read all earlier posts. It answers a request only after it has read what precedes it.
async fn wait_until_read(client: &Client) {
    soon(client.producer("bmq://shop/other")).await.unwrap();
}
