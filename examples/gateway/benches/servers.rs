//! The rate at which the examples `bmq_work_queue` and the gateway store messages, next to mini-broker in the same run.
//!
//! `cargo bench -p gateway [-- TEXT]` prints the rows whose titles contain the text.

#[path = "../../../bmq-codec/examples/bmq_work_queue.rs"]
#[allow(dead_code, reason = "the benchmark does not call `main`")]
mod work_queue;

use std::net::SocketAddr;
use std::time::Instant;

use bmq_tokio::Bytes;
use gateway::Limits;
use mini_broker::MiniBroker;
use tokio::net::TcpListener;
use tokio::sync::oneshot;
use tokio::task::JoinSet;

/// This is also Fila's queue `orders` in mini-broker.
const QUEUE: &str = "bmq://bmq.test.mem.priority/orders";

/// No consumer takes the messages, so each round must fit into a new server.
const ROUND_BYTES: usize = 50 << 20;

fn main() {
    // `cargo test` only checks that everything runs.
    let is_bench = std::env::args().any(|argument| argument == "--bench");
    let (rounds, max_messages, many) = if is_bench { (5, 10_000, 100) } else { (1, 4, 2) };
    let filter = std::env::args().skip(1).find(|argument| !argument.starts_with('-')).unwrap_or_default();
    for clients in [1, many] {
        for len in [100, 4 << 10, 256 << 10] {
            let title = format!("stored messages each second, {len} bytes, {clients} clients");
            if !title.contains(&filter) {
                continue;
            }
            let each = (ROUND_BYTES / len).min(max_messages) / clients;
            let mut best = [0.0; 3];
            for _ in 0..rounds {
                for (rate, best) in round(clients, each, len).into_iter().zip(&mut best) {
                    *best = rate.max(*best);
                }
            }
            let [broker, queue, gateway] = best;
            let (queue, gateway) = (queue / broker, gateway / broker);
            println!("{title}: mini-broker {broker:.0}, bmq_work_queue {queue:.2} ×, gateway {gateway:.2} ×");
        }
    }
}

/// Returns the rates of mini-broker, the work queue and the gateway.
fn round(clients: usize, each: usize, len: usize) -> [f64; 3] {
    let measure = |address| rate(address, clients, each, len);
    let mini_broker = MiniBroker::start().unwrap();
    let broker = measure(mini_broker.bmq_address());
    drop(mini_broker);
    let store = work_queue::Store::new(ROUND_BYTES * 2, 1_000_000);
    let queue = with_server(measure, async |listener, stop| {
        work_queue::run(listener, store, async { _ = stop.await }).await.unwrap();
    });
    let fila = MiniBroker::start().unwrap();
    // The gateway creates no queue.
    rate(fila.bmq_address(), 1, 1, 1);
    let fila_address = fila.fila_address().to_string();
    let limits = Limits { connections: clients, ..Limits::default() };
    let gateway = with_server(measure, async |listener, stop| {
        gateway::run(listener, &fila_address, limits, async { _ = stop.await }).await.unwrap();
    });
    [broker, queue, gateway]
}

/// Runs a server on one thread, as its own `main` does, and measures it.
fn with_server(
    measure: impl FnOnce(SocketAddr) -> f64,
    serve: impl AsyncFnOnce(TcpListener, oneshot::Receiver<()>) + Send,
) -> f64 {
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().unwrap();
    let listener = runtime.block_on(TcpListener::bind("127.0.0.1:0")).unwrap();
    let address = listener.local_addr().unwrap();
    std::thread::scope(|scope| {
        let (_running, stop) = oneshot::channel();
        scope.spawn(move || runtime.block_on(serve(listener, stop)));
        measure(address)
    })
}

/// Lets each client send its messages one at a time. Returns the messages for each second.
#[tokio::main(flavor = "current_thread")]
async fn rate(address: SocketAddr, clients: usize, each: usize, len: usize) -> f64 {
    let payload = Bytes::from(vec![b'x'; len]);
    let mut producers = Vec::new();
    for _ in 0..clients {
        let client = bmq_tokio::connect(address).await.unwrap();
        producers.push((client.producer(QUEUE).await.unwrap(), client));
    }
    let start = Instant::now();
    let mut sending = JoinSet::new();
    for (producer, _) in &producers {
        let producer = producer.clone();
        let payload = payload.clone();
        sending.spawn(async move {
            for _ in 0..each {
                producer.send(payload.clone()).await.unwrap();
            }
        });
    }
    sending.join_all().await;
    let seconds = start.elapsed().as_secs_f64();
    for (_, client) in producers {
        client.close().await.unwrap();
    }
    (clients * each) as f64 / seconds
}
