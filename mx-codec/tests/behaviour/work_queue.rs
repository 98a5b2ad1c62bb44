//! The example mx_server, with the client session.

#[allow(dead_code, reason = "the example has a main function")]
#[path = "../../examples/mx_server.rs"]
mod example;

use std::collections::VecDeque;
use std::net::SocketAddr;
use std::time::{Duration, Instant};

use mx_codec::OwnedMessage;
use mx_codec::json::{Object, Raw};
use mx_codec::names::*;
use mx_codec::payload::{Ack, Cancel, Consume, Publish, QueueDeclare, Request};
use mx_codec::session::Connection;
use mx_codec::session::client::{ClientEvent, Output, Settings, Unsettled, connect};
use tokio::net::{TcpListener, TcpStream};

/// A lease that no test outlasts.
const LONG: Duration = Duration::from_secs(3600);

async fn start(lease_time: Duration) -> SocketAddr {
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let address = listener.local_addr().unwrap();
    tokio::spawn(example::listen(listener, "secret".into(), lease_time));
    address
}

struct Client {
    connection: Connection<Output>,
    socket: TcpStream,
    start: Instant,
    /// The error code of each response, which is empty for a success.
    codes: VecDeque<String>,
    jobs: VecDeque<(Unsettled, OwnedMessage)>,
}

impl Client {
    async fn new(address: SocketAddr, password: &str) -> Self {
        let settings = Settings { username: "ada".into(), password: password.into(), ..Settings::default() };
        let connection = Connection::new(connect(settings, Duration::ZERO));
        let socket = TcpStream::connect(address).await.unwrap();
        Self { connection, socket, start: Instant::now(), codes: VecDeque::new(), jobs: VecDeque::new() }
    }

    async fn worker(address: SocketAddr) -> Self {
        let mut client = Self::new(address, "secret").await;
        assert_eq!(client.call(&Consume { queue_name: "jobs".into() }).await, "");
        client
    }

    async fn turn(&mut self) {
        assert!(self.start.elapsed() < Duration::from_secs(100), "nothing arrives");
        let mut wait = self.connection.wait(self.start.elapsed()).unwrap().unwrap();
        assert!(codec_io::tokio::transfer(&mut wait, &mut self.socket, self.start).await.is_none());
        while let Some((event, _)) = self.connection.next_event() {
            match event.unwrap() {
                ClientEvent::Response(_, Ok(_)) => self.codes.push_back(String::new()),
                ClientEvent::Response(_, Err(failure)) | ClientEvent::Refused(failure) => {
                    self.codes.push_back(failure.code.to_string());
                }
                ClientEvent::Delivered(unsettled, job) => self.jobs.push_back((unsettled, job.into())),
                ClientEvent::Connected | ClientEvent::Unanswered(_) => {}
            }
        }
    }

    async fn code(&mut self) -> String {
        while self.codes.is_empty() {
            self.turn().await;
        }
        self.codes.pop_front().unwrap()
    }

    async fn call(&mut self, request: &impl Request) -> String {
        self.connection.session_mut().send(request).unwrap();
        self.code().await
    }

    async fn publish(&mut self, exchange: &str, body: &str) -> String {
        let headers = Object::new(r#"{"h":1}"#).unwrap();
        let message = Raw::new(body).unwrap();
        self.call(&Publish { exchange_name: exchange.into(), routing_key: "key".into(), message, headers })
            .await
    }

    /// Waits for a job, and checks its body and the number of its deliveries.
    async fn take(&mut self, body: &str, deliveries: u32) -> Unsettled {
        while self.jobs.is_empty() {
            self.turn().await;
        }
        let (unsettled, job) = self.jobs.pop_front().unwrap();
        assert_eq!((job.body.as_raw().as_str(), job.delivery_count), (body, deliveries));
        assert_eq!((job.headers.as_raw().as_str(), &*job.routing_key), (r#"{"h":1}"#, "key"));
        assert_eq!(job.created_at.len(), "2026-03-01T09:30:00.125Z".len());
        unsettled
    }

    async fn ack(&mut self, job: Unsettled) {
        self.connection.session_mut().ack(job);
        assert_eq!(self.code().await, "");
    }

    async fn nack(&mut self, job: Unsettled, requeue: bool) {
        self.connection.session_mut().nack(job, requeue);
        assert_eq!(self.code().await, "");
    }
}

#[tokio::test]
async fn keeps_each_job_until_it_is_settled() {
    let address = start(LONG).await;
    let mut producer = Client::new(address, "secret").await;
    for body in ["1", "2", "3"] {
        assert_eq!(producer.publish("jobs", body).await, "");
    }
    let mut crashing = Client::worker(address).await;
    let first = crashing.take("1", 1).await;
    crashing.nack(first, true).await;
    let second = crashing.take("2", 1).await;
    crashing.nack(second, false).await;
    let _third = crashing.take("3", 1).await;

    let mut worker = Client::worker(address).await;
    let first = worker.take("1", 2).await;
    // Only the connection that has a job can settle it.
    assert_eq!(worker.call(&Ack { delivery_tag: "3-1".into() }).await, ERR_INVALID_DELIVERY_TAG);
    worker.ack(first).await;
    drop(crashing);
    let third = worker.take("3", 2).await;
    worker.ack(third).await;

    assert_eq!(producer.publish("jobs", "4").await, "");
    let fourth = worker.take("4", 1).await;
    // After a pause, a worker can settle its job, and gets no other.
    worker.connection.session_mut().pause();
    worker.ack(fourth).await;
    assert_eq!(producer.publish("jobs", "5").await, "");
    let _fifth = Client::worker(address).await.take("5", 1).await;
}

#[tokio::test]
async fn gives_the_job_of_a_hung_worker_to_another_and_accepts_a_late_ack() {
    let address = start(Duration::from_millis(50)).await;
    let mut hung = Client::worker(address).await;
    assert_eq!(hung.publish("jobs", "1").await, "");
    let late = hung.take("1", 1).await;
    // On a slow machine, the job could otherwise return to this worker.
    assert_eq!(hung.call(&Cancel { consumer_tag: "jobs".into() }).await, "");

    let mut other = Client::worker(address).await;
    while other.jobs.is_empty() {
        other.turn().await;
    }
    hung.ack(late).await;
    drop(other);
    // The first job does not return, although its second worker has not settled it.
    assert_eq!(hung.publish("jobs", "2").await, "");
    let _second = Client::worker(address).await.take("2", 1).await;
}

#[tokio::test]
async fn refuses_what_it_cannot_do() {
    let address = start(LONG).await;
    assert_eq!(Client::new(address, "wrong").await.code().await, ERR_AUTH_FAILED);
    let mut client = Client::new(address, "secret").await;
    assert_eq!(client.publish("other", "1").await, ERR_PUBLISH_FAILED);
    assert_eq!(client.call(&Consume { queue_name: "other".into() }).await, ERR_QUEUE_NOT_FOUND);
    assert_eq!(
        client.call(&QueueDeclare { name: "jobs".into(), ..QueueDeclare::default() }).await,
        ERR_UNKNOWN_COMMAND
    );
    for _ in 0..1000 {
        assert_eq!(client.publish("jobs", "1").await, "");
    }
    assert_eq!(client.publish("jobs", "1").await, ERR_PUBLISH_FAILED);
}
