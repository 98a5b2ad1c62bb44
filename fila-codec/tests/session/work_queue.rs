//! The example server, with our client.

#[path = "../../examples/work_queue.rs"]
#[allow(dead_code, reason = "the tests do not call `main`")]
mod example;

use fila_codec::message::*;
use fila_codec::session::client::{ClientEvent, Output, Settings, Unsettled, connect};
use fila_codec::session::{Connection, Request};
use fila_codec::{ErrorCode, OwnedMessage};
use std::collections::VecDeque;
use std::net::SocketAddr;
use std::time::{Duration, Instant};
use tokio::net::{TcpListener, TcpStream};

/// A lease that no test outlasts.
const LONG_MS: u64 = 3_600_000;

struct Client {
    socket: TcpStream,
    connection: Connection<Output>,
    start: Instant,
    answers: VecDeque<Result<(), ErrorCode>>,
    delivered: VecDeque<(Unsettled, OwnedMessage)>,
}

impl Client {
    async fn new(address: SocketAddr) -> Self {
        let socket = TcpStream::connect(address).await.unwrap();
        let connection = Connection::new(connect(Settings::default(), Duration::ZERO));
        Self {
            socket,
            connection,
            start: Instant::now(),
            answers: VecDeque::new(),
            delivered: VecDeque::new(),
        }
    }

    async fn consumer(address: SocketAddr, credit: u32) -> Self {
        let mut client = Self::new(address).await;
        client.call(&Consume { queue: "jobs".into(), credit, ..Default::default() }).await.unwrap();
        client
    }

    async fn turn(&mut self) {
        assert!(self.start.elapsed() < Duration::from_secs(120), "the server does not answer");
        let mut wait = self.connection.wait(self.start.elapsed()).unwrap().unwrap();
        assert!(codec_io::tokio::transfer(&mut wait, &mut self.socket, self.start).await.is_none());
        while let Some((event, _)) = self.connection.next_event() {
            match event.unwrap() {
                ClientEvent::Connected(_) => {}
                ClientEvent::Response(_, result) => {
                    self.answers.push_back(result.map(drop).map_err(|error| error.error_code));
                }
                ClientEvent::Delivered(unsettled, message) => {
                    self.delivered.push_back((unsettled, message.into()))
                }
                other => panic!("{other:?}"),
            }
        }
    }

    async fn call<'m>(&mut self, request: &impl Request<'m>) -> Result<(), ErrorCode> {
        self.connection.session_mut().send(request).unwrap();
        while self.answers.is_empty() {
            self.turn().await;
        }
        self.answers.pop_front().unwrap()
    }

    async fn ack(&mut self, message: &OwnedMessage) -> Result<(), ErrorCode> {
        let items = [AckItem { queue: "jobs".into(), message_id: message.message_id }];
        self.call(&Ack { items: items[..].into() }).await
    }

    async fn next(&mut self) -> (Unsettled, OwnedMessage) {
        while self.delivered.is_empty() {
            self.turn().await;
        }
        self.delivered.pop_front().unwrap()
    }

    /// Returns the number of messages that the server has sent before it answers another request.
    async fn backlog(&mut self) -> usize {
        assert_eq!(self.call(&ListQueues {}).await, Err(ErrorCode::InvalidFrame));
        self.delivered.len()
    }
}

/// Starts a server whose queue `jobs` has `count` messages. Returns its address and its producer.
async fn start(visibility_timeout_ms: u64, count: u8) -> (SocketAddr, Client) {
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let address = listener.local_addr().unwrap();
    tokio::spawn(async { example::run(listener).await.unwrap() });
    let mut producer = Client::new(address).await;
    let queue = "jobs".into();
    producer.call(&CreateQueue { name: queue, visibility_timeout_ms, ..Default::default() }).await.unwrap();
    for number in 0..count {
        let headers = [("tenant".into(), "acme".into())];
        let payload = [number];
        let message = EnqueueMessage {
            queue,
            headers: headers[..].into(),
            payload: payload[..].into(),
            ..Default::default()
        };
        producer.call(&Enqueue { messages: [message][..].into() }).await.unwrap();
    }
    (address, producer)
}

#[tokio::test]
async fn delivers_each_message_once_within_the_credit_and_the_limit_of_leases() {
    for (credit, window) in [(3, 3), (0, 16)] {
        let (address, mut producer) = start(LONG_MS, 40).await;
        let mut consumer = Client::consumer(address, credit).await;
        assert_eq!(consumer.backlog().await, window);
        for number in 0..40 {
            let (_, message) = consumer.next().await;
            assert_eq!((&message.payload[..], message.attempt_count), (&[number][..], 1));
            assert_eq!(message.headers, [("tenant".into(), "acme".into())]);
            // Without credit, another connection can settle the messages, as users of the Python SDK do.
            let settler = if credit == 0 { &mut producer } else { &mut consumer };
            assert_eq!(settler.ack(&message).await, Ok(()));
            assert_eq!(settler.ack(&message).await, Err(ErrorCode::MessageNotFound));
        }
        drop(consumer);
        assert_eq!(Client::consumer(address, 0).await.backlog().await, 0);
    }
}

#[tokio::test]
async fn takes_back_a_rejected_message_and_those_of_a_lost_consumer() {
    let (address, _producer) = start(LONG_MS, 1).await;
    let mut first = Client::consumer(address, 0).await;
    let (unsettled, _) = first.next().await;
    first.connection.session_mut().nack(unsettled, "failed");
    assert_eq!(first.next().await.1.attempt_count, 2);
    let mut second = Client::consumer(address, 0).await;
    assert_eq!(second.backlog().await, 0);
    drop(first);
    assert_eq!(second.next().await.1.attempt_count, 3);
}

#[tokio::test]
async fn an_expired_lease_goes_to_another_consumer_and_a_late_ack_counts() {
    let (address, _producer) = start(1, 1).await;
    let mut slow = Client::consumer(address, 1).await;
    let (_, message) = slow.next().await;
    let (_, copy) = Client::consumer(address, 1).await.next().await;
    assert_eq!((copy.message_id, copy.attempt_count), (message.message_id, 2));
    assert_eq!(slow.ack(&message).await, Ok(()));
    assert_eq!(Client::consumer(address, 0).await.backlog().await, 0);
}

#[tokio::test]
async fn refuses_what_it_would_not_obey() {
    let (_, mut client) = start(LONG_MS, 0).await;
    let plain = EnqueueMessage { queue: "jobs".into(), ..Default::default() };
    for (message, code) in [
        (EnqueueMessage { queue: "other".into(), ..plain }, ErrorCode::QueueNotFound),
        (EnqueueMessage { delay_ms: Some(1), ..plain }, ErrorCode::InvalidFrame),
        (EnqueueMessage { idempotency_key: Some("once".into()), ..plain }, ErrorCode::InvalidFrame),
    ] {
        assert_eq!(client.call(&Enqueue { messages: [message][..].into() }).await, Err(code));
    }
    let create = CreateQueue { name: "other".into(), max_attempts: 3, ..Default::default() };
    assert_eq!(client.call(&create).await, Err(ErrorCode::InvalidFrame));
    let consume = Consume { queue: "other".into(), ..Default::default() };
    assert_eq!(client.call(&consume).await, Err(ErrorCode::QueueNotFound));
    let items = [NackItem { retry_after_ms: Some(1), ..Default::default() }];
    assert_eq!(client.call(&Nack { items: items[..].into() }).await, Err(ErrorCode::InvalidFrame));
}
