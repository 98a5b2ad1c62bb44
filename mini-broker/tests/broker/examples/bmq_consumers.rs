//! The BlazingMQ server example with a consumer that stops reading, or cannot get a message.

use std::io::{BufRead, BufReader, Lines};
use std::process::{ChildStderr, Stdio};
use std::time::{Duration, Instant};

use bmq_codec::schema::QueueFlags;
use bmq_codec::session::client::{ClientEvent, Output, Settings, connect};
use bmq_codec::session::{Connection, Handle, Subscription};
use bmq_codec::{NewProperty, PropertyValue};
use tokio::net::TcpStream;
use tokio::time::{sleep, timeout};

use super::{Running, command};

/// Far more messages than the sockets and the server's backlog of 1024 can hold.
const MESSAGES: usize = 16_000;

/// Short, so that a slow machine fills the backlog long before the server takes the consumer for stalled.
const PAYLOAD: &[u8] = &[b'x'; 1024];

const PATIENCE: Duration = Duration::from_secs(120);

/// A client with one queue.
struct Client {
    socket: TcpStream,
    start: Instant,
    connection: Connection<Output>,
    queue: Handle,
    is_open: bool,
    sent: usize,
    acknowledged: usize,
    received: usize,
}

impl Client {
    async fn open(
        address: &str,
        settings: Settings,
        flags: QueueFlags,
        subscriptions: &[Subscription],
    ) -> Self {
        let socket = TcpStream::connect(address).await.unwrap();
        socket.set_nodelay(true).unwrap();
        let start = Instant::now();
        let mut connection = Connection::new(connect(settings, start.elapsed()));
        let queue = connection.session_mut().open("bmq://d/q", flags, subscriptions).unwrap();
        let mut client =
            Self { socket, start, connection, queue, is_open: false, sent: 0, acknowledged: 0, received: 0 };
        while !client.is_open {
            assert!(client.turn().await);
        }
        client
    }

    /// Runs one turn of the loop. Returns false if the connection has ended.
    async fn turn(&mut self) -> bool {
        let Ok(Some(mut wait)) = self.connection.wait(self.start.elapsed()) else { return false };
        let _ = codec_io::tokio::transfer(&mut wait, &mut self.socket, self.start).await;
        while let Some((event, session)) = self.connection.next_event() {
            match event.unwrap() {
                ClientEvent::Opened(_, result) => self.is_open = result.is_ok(),
                ClientEvent::Ack(ack) => {
                    session.outcome(&ack).unwrap();
                    self.acknowledged += 1;
                }
                ClientEvent::Delivered(..) => self.received += 1,
                _ => {}
            }
        }
        true
    }

    /// Runs until the connection has ended.
    async fn run(&mut self) {
        while self.turn().await {}
    }

    /// Keeps 100 of `total` messages on their way, until one more is acknowledged.
    async fn produce(&mut self, total: usize) {
        let before = self.acknowledged;
        while self.acknowledged == before {
            while self.sent < total.min(before + 100) {
                self.connection.session_mut().put(self.queue, &[], PAYLOAD).unwrap();
                self.sent += 1;
            }
            assert!(self.turn().await, "the producer is disconnected");
        }
    }
}

/// Returns the server, its log and its address.
fn start_server() -> (Running, Lines<BufReader<ChildStderr>>, String) {
    let mut command = command("tokio_server", &["127.0.0.1:0"]);
    command.stdout(Stdio::null()).stderr(Stdio::piped());
    let mut server = Running(command.spawn().expect("the example is not built"));
    let mut log = BufReader::new(server.0.stderr.take().unwrap()).lines();
    let first_line = log.next().unwrap().unwrap();
    let address = first_line.strip_prefix("listening on ").unwrap();
    (server, log, address.to_owned())
}

/// Returns the server, its log, a producer and a consumer. The consumer sends heartbeats, but does not read.
async fn start() -> (Running, Lines<BufReader<ChildStderr>>, Client, Client) {
    let (server, log, address) = start_server();
    let mut consumer =
        Client::open(&address, Settings::new([1; 6]), QueueFlags::READ, &[Subscription::default()]).await;
    consumer.connection.session_mut().pause_reading();
    let producer = Client::open(&address, Settings::new([2; 6]), QueueFlags::WRITE, &[]).await;
    (server, log, producer, consumer)
}

#[tokio::test]
#[ignore = "needs the built examples: cargo xtask test --only programs"]
async fn the_server_waits_for_a_consumer_that_falls_behind() {
    let (_server, _log, mut producer, mut consumer) = start().await;
    let run = async {
        // The consumer reads only after the server has made the producer wait, or has acknowledged everything.
        while consumer.received < MESSAGES {
            tokio::select! {
                () = producer.produce(MESSAGES) => {}
                () = sleep(Duration::from_millis(200)) => {
                    consumer.connection.session_mut().resume_reading();
                    while consumer.received < producer.acknowledged {
                        assert!(consumer.turn().await, "disconnected after {} messages", consumer.received);
                    }
                    consumer.connection.session_mut().pause_reading();
                }
                () = consumer.run() => panic!("the consumer is disconnected"),
            }
        }
    };
    timeout(PATIENCE, run).await.unwrap();
}

#[tokio::test]
#[ignore = "needs the built examples: cargo xtask test --only programs"]
async fn the_server_disconnects_a_consumer_that_never_reads_and_continues() {
    let (server, mut log, mut producer, mut consumer) = start().await;
    let run = async {
        // The consumer does not read, so only a failed heartbeat shows it the end.
        loop {
            tokio::select! {
                () = producer.produce(usize::MAX) => {}
                () = consumer.run() => break,
            }
        }
        let total = producer.sent + 100;
        while producer.acknowledged < total {
            producer.produce(total).await;
        }
    };
    timeout(PATIENCE, run).await.unwrap();
    drop(server);
    assert_eq!(log.next().unwrap().unwrap(), "connection 0: the consumer is too slow");
}

#[tokio::test]
#[ignore = "needs the built examples: cargo xtask test --only programs"]
async fn the_server_delivers_nothing_to_a_window_of_0() {
    let (_server, _log, address) = start_server();
    let closed = [Subscription { max_unconfirmed_messages: 0, ..Subscription::default() }];
    let flags = QueueFlags::READ | QueueFlags::WRITE;
    let mut client = Client::open(&address, Settings::new([1; 6]), flags, &closed).await;
    let run = async {
        // A delivery would come long before the last of these round trips.
        for total in 1..=50 {
            client.produce(total).await;
        }
        assert_eq!(client.received, 0);
        client.connection.session_mut().configure(client.queue, &[Subscription::default()]).unwrap();
        while client.received == 0 {
            client.produce(client.sent + 1).await;
        }
    };
    timeout(PATIENCE, run).await.unwrap();
}

#[tokio::test]
#[ignore = "needs the built examples: cargo xtask test --only programs"]
async fn the_server_keeps_a_consumer_for_which_it_cannot_convert_a_message() {
    // Only for the Node.js SDK does the server inflate a message, and only up to 1 MiB.
    let node = "blazingmq-nodejs/1.0.0";
    for (user_agent, len, skipped) in [(node, 1 << 20, 0), ("other", 2 << 20, 0), (node, 2 << 20, 1)] {
        let (server, log, address) = start_server();
        let mut settings = Settings::new([1; 6]);
        settings.identity.user_agent = user_agent.into();
        let mut consumer =
            Client::open(&address, settings, QueueFlags::READ, &[Subscription::default()]).await;
        let settings = Settings { compresses: true, ..Settings::new([2; 6]) };
        let mut producer = Client::open(&address, settings, QueueFlags::WRITE, &[]).await;
        let properties = [NewProperty::new("n", PropertyValue::Int32(5))];
        let session = producer.connection.session_mut();
        session.put(producer.queue, &properties, &vec![0; len]).unwrap();
        session.put(producer.queue, &properties, PAYLOAD).unwrap();
        let run = async {
            while consumer.received + skipped < 2 {
                tokio::select! {
                    () = producer.run() => panic!("the producer is disconnected"),
                    is_connected = consumer.turn() => assert!(is_connected, "the consumer is disconnected"),
                }
            }
        };
        timeout(PATIENCE, run).await.unwrap();
        drop(server);
        let lines: Vec<_> = log.map(Result::unwrap).collect();
        assert_eq!(lines.len(), skipped, "{lines:?}");
        assert!(lines.iter().all(|line| line.starts_with("connection 0: cannot deliver")), "{lines:?}");
    }
}
