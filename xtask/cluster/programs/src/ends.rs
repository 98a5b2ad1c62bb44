//! Ends connections at each step of an open, a configure and a close. No node may crash.

use std::error::Error;
use std::io::ErrorKind;
use std::net::{Shutdown, SocketAddr};
use std::sync::Mutex;
use std::time::Duration;

use bmq_tokio::{Client, Options, Subscription};
use tokio::net::TcpStream;
use tokio::sync::watch;
use tokio::task::{JoinSet, spawn_blocking};
use tokio::time::sleep;
use tokio_util::io::InspectWriter;

/// A crash is a race between the broker's threads, so they need other work.
const CLIENTS_AT_ONCE: usize = 3;

/// The end follows a request within this time, which is about a round trip to the leader.
const SPREAD_MICROS: u64 = 15_000;

type Failure = Box<dyn Error + Send + Sync>;

/// A call that sends one request after the other.
#[derive(Clone, Copy, Debug)]
pub enum Exchange {
    FirstReceive,
    FurtherApplication,
    OpenOfBroadcasts,
    OpenWith,
    Configure,
    /// The queue has two ids, so it sends two closes.
    Close,
}

impl Exchange {
    pub const ALL: [Self; 6] = [
        Self::FirstReceive,
        Self::FurtherApplication,
        Self::OpenOfBroadcasts,
        Self::OpenWith,
        Self::Configure,
        Self::Close,
    ];
}

#[derive(Clone, Copy, Debug)]
pub enum End {
    /// The client disconnects.
    InOrder,
    /// The socket closes, like that of a killed process.
    Reset,
}

/// Ends `tries` connections at each step. Returns an error if the node has ended.
pub async fn run(node: SocketAddr, exchange: Exchange, end: End, tries: usize) -> Result<(), Failure> {
    let mut clients = JoinSet::new();
    for _ in 0..CLIENTS_AT_ONCE {
        clients.spawn(async move {
            let name = fastrand::u64(..);
            for round in 0..tries / CLIENTS_AT_ONCE {
                for step in 1.. {
                    let result = try_once(node, name, exchange, step, end).await;
                    if !result.map_err(|error| format!("{error}, at try {}", round * CLIENTS_AT_ONCE + 1))? {
                        break;
                    }
                }
            }
            Ok(())
        });
    }
    clients.join_all().await.into_iter().collect::<Result<(), Failure>>()?;
    // The next case must not get the blame for a crash at the last try.
    sleep(Duration::from_millis(500)).await;
    Ok(bmq_tokio::connect(node).await?.close().await?)
}

/// Ends a new connection soon after the request with the number `step`. Returns false if the exchange has fewer, and ends it then.
async fn try_once(
    node: SocketAddr,
    name: u64,
    exchange: Exchange,
    step: usize,
    end: End,
) -> Result<bool, Failure> {
    let uri = |domain| format!("bmq://bmq.test.{domain}/end-{name:x}");
    let priority = uri("persistent.priority");
    let all = [Subscription::default()];
    let victim = Victim::connect(node).await?;
    let client = &victim.client;
    match exchange {
        Exchange::FirstReceive => {
            // Unlike a receive, this returns when its requests are answered.
            let (_producer, consumer) = client.open(&priority).await?;
            victim.interrupt(consumer.configure(&all), step, end).await
        }
        Exchange::FurtherApplication => {
            let [first, second] = ["foo", "bar"].map(|app| format!("{}?id={app}", uri("persistent.fanout")));
            let _first = client.consumer(&first).await?;
            victim.interrupt(client.consumer(&second), step, end).await
        }
        Exchange::OpenOfBroadcasts => victim.interrupt(client.open(&uri("mem.broadcast")), step, end).await,
        Exchange::OpenWith => victim.interrupt(client.open_with(&priority, &all), step, end).await,
        Exchange::Configure => {
            let (_producer, consumer) = client.open(&priority).await?;
            consumer.configure(&all).await?;
            victim.interrupt(consumer.configure(&[]), step, end).await
        }
        Exchange::Close => {
            let (producer, consumer) = client.open(&priority).await?;
            consumer.configure(&all).await?;
            let close = async {
                producer.close().await;
                Ok(())
            };
            victim.interrupt(close, step, end).await
        }
    }
}

/// A client that never reconnects.
struct Victim {
    client: Client,
    socket: std::net::TcpStream,
    /// Each request awaits the answer to the last one, so each has its own write.
    writes: watch::Receiver<usize>,
}

impl Victim {
    async fn connect(node: SocketAddr) -> Result<Self, Failure> {
        let socket = TcpStream::connect(node).await?.into_std()?;
        socket.set_nodelay(true)?;
        let unused = Mutex::new(Some(socket.try_clone()?));
        let (counter, writes) = watch::channel(0);
        let open = move || {
            let socket = unused.lock().unwrap().take();
            let counter = counter.clone();
            async move {
                let socket = TcpStream::from_std(socket.ok_or(ErrorKind::NotConnected)?)?;
                Ok(InspectWriter::new(socket, move |_: &[u8]| counter.send_modify(|count| *count += 1)))
            }
        };
        let client = Options::new().max_reconnects(1).connect_with(open).await?;
        Ok(Self { client, socket, writes })
    }

    async fn interrupt<T>(
        &self,
        call: impl Future<Output = Result<T, bmq_tokio::Error>>,
        step: usize,
        end: End,
    ) -> Result<bool, Failure> {
        let mut writes = self.writes.clone();
        let before = *writes.borrow();
        let mut call = std::pin::pin!(call);
        let (has_step, _handles) = tokio::select! {
            biased;
            _ = writes.wait_for(|count| *count >= before + step) => (true, None),
            handles = &mut call => (false, Some(handles?)),
        };
        // The timers of tokio know only milliseconds. The shift makes short delays as likely as long ones.
        let delay = Duration::from_micros(fastrand::u64(..SPREAD_MICROS) >> fastrand::u32(..8));
        spawn_blocking(move || std::thread::sleep(delay)).await?;
        match end {
            End::InOrder => self.client.close().await?,
            End::Reset => {
                self.socket.shutdown(Shutdown::Both)?;
                let _ = self.client.close().await;
            }
        }
        Ok(has_step)
    }
}
