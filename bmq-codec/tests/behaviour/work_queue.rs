//! The example `bmq_work_queue`, with a scripted client that has no session.

#[path = "../../examples/bmq_work_queue.rs"]
#[allow(dead_code, reason = "the tests do not call `main`")]
mod example;

use std::io::{Read, Write};
use std::net::{SocketAddr, TcpStream};
use std::thread::{self, JoinHandle};
use std::time::{Duration, Instant};

use bmq_codec::{
    AckStatus, Body, ConfirmBuilder, ConfirmMessage, Event, MessageGuid, NewPut, PushFlags, PutBuilder,
    PutFlags,
};
use tokio::sync::oneshot;

const URI: &str = "bmq://domain/jobs";
const READ: u8 = 2;
const WRITE: u8 = 4;
const PAYLOAD_LEN: usize = 101;
const WIDE: i64 = 1 << 20;
const NO_JOBS: [u8; 0] = [];

/// The example on its own thread. It stops when `stop` is dropped.
struct Server {
    address: SocketAddr,
    stop: oneshot::Sender<()>,
    is_clean: JoinHandle<bool>,
}

impl Server {
    fn start() -> Self {
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().unwrap();
        let listener = runtime.block_on(tokio::net::TcpListener::bind("127.0.0.1:0")).unwrap();
        let address = listener.local_addr().unwrap();
        let (stop, stopped) = oneshot::channel();
        let run = example::run(listener, async { _ = stopped.await });
        Self { address, stop, is_clean: thread::spawn(move || runtime.block_on(run).is_ok()) }
    }

    fn client(&self, flags: u8) -> Client {
        let socket = TcpStream::connect(self.address).unwrap();
        socket.set_nodelay(true).unwrap();
        socket.set_read_timeout(Some(Duration::from_secs(20))).unwrap();
        let mut client = Client { socket, acks: Vec::new(), jobs: Vec::new(), redelivered: Vec::new() };
        let guids = r#""guidInfo":{"clientId":"0123456789AB"}"#;
        client.call(&format!(r#"{{"clientIdentity":{{"clientType":"E_TCPCLIENT",{guids}}}}}"#));
        client.open(flags);
        client
    }

    fn consumer(&self, messages: i64, bytes: i64) -> Client {
        let mut client = self.client(READ);
        client.subscribe(messages, bytes);
        client
    }

    /// Stores jobs through a connection of their own.
    fn put(&self, jobs: impl IntoIterator<Item = u8>) {
        let mut producer = self.client(WRITE);
        let count = jobs.into_iter().map(|job| producer.put(job)).count();
        producer.take();
        assert_eq!(producer.acks, vec![AckStatus::SUCCESS; count]);
    }
}

/// A client with one queue. A job is a number, which is also the last byte of its GUID.
struct Client {
    socket: TcpStream,
    acks: Vec<AckStatus>,
    jobs: Vec<u8>,
    redelivered: Vec<u8>,
}

fn guid(job: u8) -> MessageGuid {
    let mut guid = [0x40; 16];
    guid[15] = job;
    MessageGuid(guid)
}

fn parameters(flags: u8) -> String {
    let (readers, writers) = (u8::from(flags & READ != 0), u8::from(flags & WRITE != 0));
    format!(
        r#""handleParameters":{{"uri":"{URI}","qId":0,"flags":{flags},"readCount":{readers},"writeCount":{writers}}}"#
    )
}

fn subscription(id: u32, messages: i64, bytes: i64, priority: i32, expression: &str) -> String {
    let window = format!(r#""maxUnconfirmedMessages":{messages},"maxUnconfirmedBytes":{bytes}"#);
    let consumer = format!(r#"{{{window},"consumerPriority":{priority},"consumerPriorityCount":1}}"#);
    format!(
        r#"{{"sId":{id},"expression":{{"version":"E_VERSION_1","text":"{expression}"}},"consumers":[{consumer}]}}"#
    )
}

impl Client {
    /// Reads an event, and returns the message of a control event as text.
    fn read(&mut self) -> Option<String> {
        let mut bytes = vec![0; 4];
        self.socket.read_exact(&mut bytes).unwrap();
        bytes.resize(u32::from_be_bytes(bytes[..].try_into().unwrap()) as usize, 0);
        self.socket.read_exact(&mut bytes[4..]).unwrap();
        match Event::decode(&bytes).unwrap().body().unwrap() {
            Body::Control(schema) => {
                return Some(format!("{:?}", schema.message(&mut Vec::new(), &mut |_| ()).unwrap()));
            }
            Body::Ack(acks) => self.acks.extend(acks.iter().map(|ack| ack.status)),
            Body::Push(messages) => {
                for message in messages.map(Result::unwrap) {
                    let job = message.guid().0[15];
                    assert_eq!(message.plain_payload().unwrap(), [job; PAYLOAD_LEN]);
                    self.jobs.push(job);
                    if message.flags().contains(PushFlags::OUT_OF_ORDER) {
                        self.redelivered.push(job);
                    }
                }
            }
            _ => {}
        }
        None
    }

    /// Sends a control message, and returns false if the server refuses it.
    fn call(&mut self, json: &str) -> bool {
        let padding = 4 - json.len() % 4;
        let len = ((8 + json.len() + padding) as u32).to_be_bytes();
        let event = [&len, &[0x41, 2, 0x20, 0], json.as_bytes(), &vec![padding as u8; padding]].concat();
        self.socket.write_all(&event).unwrap();
        loop {
            if let Some(answer) = self.read() {
                return !answer.contains("Status");
            }
        }
    }

    fn open(&mut self, flags: u8) {
        assert!(self.call(&format!(r#"{{"rId":1,"openQueue":{{{}}}}}"#, parameters(flags))));
    }

    fn close(&mut self, flags: u8, is_final: bool) {
        assert!(
            self.call(&format!(r#"{{"rId":1,"closeQueue":{{{},"isFinal":{is_final}}}}}"#, parameters(flags)))
        );
    }

    fn configure(&mut self, subscriptions: &[String]) -> bool {
        let parameters = format!(r#"{{"subscriptions":[{}]}}"#, subscriptions.join(","));
        self.call(&format!(r#"{{"rId":1,"configureStream":{{"qId":0,"streamParameters":{parameters}}}}}"#))
    }

    fn subscribe(&mut self, messages: i64, bytes: i64) {
        assert!(self.configure(&[subscription(1, messages, bytes, 0, "")]));
    }

    fn put(&mut self, job: u8) {
        let mut event = PutBuilder::new(Vec::new());
        let flags = PutFlags::ACK_REQUESTED;
        event
            .push(&NewPut { guid: guid(job), flags, payload: &[job; PAYLOAD_LEN], ..NewPut::default() })
            .unwrap();
        self.socket.write_all(&event.into_buffer()).unwrap();
    }

    fn confirm(&mut self, job: u8) {
        let mut event = ConfirmBuilder::new(Vec::new());
        event.push(&ConfirmMessage { queue_id: 0, guid: guid(job), sub_queue_id: 0 }).unwrap();
        self.socket.write_all(&event.into_buffer()).unwrap();
    }

    /// Returns the jobs that the server has given to this client since the last call.
    fn take(&mut self) -> Vec<u8> {
        // The server refuses these. It delivers after it has answered the first, and so before it answers the second.
        for _ in 0..2 {
            assert!(!self.call(r#"{"rId":1,"adminCommand":{"command":"help"}}"#));
        }
        std::mem::take(&mut self.jobs)
    }

    fn wait_for_a_job(&mut self) {
        let start = Instant::now();
        while self.jobs.is_empty() {
            // After 30 seconds, a closing connection ends and returns its jobs anyway.
            assert!(start.elapsed() < Duration::from_secs(20), "no job has returned");
            self.read();
        }
    }
}

#[test]
fn consumers_take_turns_and_a_full_one_is_skipped() {
    let server = Server::start();
    let mut consumers = [WIDE, 1, WIDE, WIDE].map(|window| server.consumer(window, WIDE));
    server.put(1..=10);
    assert_eq!(
        consumers.each_mut().map(Client::take),
        [vec![1, 5, 8], vec![2], vec![3, 6, 9], vec![4, 7, 10]]
    );
}

#[test]
fn keeps_to_the_window_of_messages() {
    let server = Server::start();
    server.put(1..=9);
    let mut consumer = server.consumer(3, WIDE);
    assert_eq!(consumer.take(), [1, 2, 3]);
    // Only the first of these makes room.
    [2, 2, 99].into_iter().for_each(|job| consumer.confirm(job));
    assert_eq!(consumer.take(), [4]);
    consumer.subscribe(4, WIDE);
    assert_eq!(consumer.take(), [5], "a new subscription keeps the count");
}

#[test]
fn keeps_to_the_window_of_bytes_without_headers_and_padding() {
    let len = PAYLOAD_LEN as i64;
    for (bytes, count) in [(0, 0), (1, 1), (2 * len, 2), (2 * len + 1, 3)] {
        let server = Server::start();
        server.put(1..=9);
        let mut consumer = server.consumer(WIDE, bytes);
        assert_eq!(consumer.take().len(), count, "{bytes} bytes");
        consumer.confirm(1);
        assert_eq!(consumer.take().len(), count.min(1), "{bytes} bytes");
    }
}

#[test]
fn a_handle_that_is_opened_again_for_reading_gets_nothing_until_its_window_opens() {
    let server = Server::start();
    let mut client = server.client(WRITE);
    client.put(1);
    client.open(READ);
    client.subscribe(0, WIDE);
    client.put(2);
    assert_eq!(client.take(), NO_JOBS);
    client.subscribe(WIDE, WIDE);
    assert_eq!(client.take(), [1, 2]);
    client.close(READ | WRITE, true);
    assert_eq!(server.consumer(WIDE, WIDE).take(), [1, 2]);
}

/// Checks that the unconfirmed jobs of a consumer return at once, in order, and before the job that has waited.
fn assert_jobs_return(leave: impl FnOnce(Client) -> Option<Client>) {
    let server = Server::start();
    let mut first = server.client(READ | WRITE);
    first.subscribe(5, WIDE);
    server.put(1..=5);
    assert_eq!(first.take(), [1, 2, 3, 4, 5]);
    first.confirm(2);
    assert!(first.configure(&[]));
    let mut second = server.consumer(1, WIDE);
    assert_eq!(second.take(), NO_JOBS, "a consumer without a subscription keeps its jobs");

    let _connected = leave(first);
    second.wait_for_a_job();
    server.put([6]);
    second.subscribe(WIDE, WIDE);
    assert_eq!(second.take(), [1, 3, 4, 5, 6]);
    assert_eq!(second.redelivered, [1, 3, 4, 5]);
}

#[test]
fn jobs_return_at_a_close() {
    assert_jobs_return(|mut client| {
        client.close(READ | WRITE, true);
        Some(client)
    });
}

#[test]
fn jobs_return_when_a_handle_stops_reading_and_goes_on_writing() {
    assert_jobs_return(|mut client| {
        client.close(READ, false);
        Some(client)
    });
}

/// The client keeps its socket open, so the server's loop goes on for longer than the test waits.
#[test]
fn jobs_return_while_a_connection_is_closing() {
    assert_jobs_return(|mut client| {
        assert!(client.call(r#"{"rId":1,"disconnect":{}}"#));
        Some(client)
    });
}

#[test]
fn jobs_return_after_a_crash() {
    assert_jobs_return(|mut client| {
        // Closing a socket with an unread answer resets it.
        client.socket.write_all(&bmq_codec::build::HEARTBEAT_REQ).unwrap();
        client.socket.peek(&mut [0]).unwrap();
        None
    });
}

#[test]
fn a_confirmation_on_a_new_connection_deletes_the_job() {
    let server = Server::start();
    server.put(1..=2);
    let mut old = server.consumer(WIDE, WIDE);
    assert_eq!(old.take(), [1, 2]);
    old.close(READ, true);
    let mut new = server.client(READ);
    new.confirm(1);
    new.subscribe(WIDE, WIDE);
    assert_eq!(new.take(), [2]);
}

#[test]
fn a_repeated_guid_is_acknowledged_and_stored_once() {
    let server = Server::start();
    server.put([1, 2, 1]);
    let mut consumer = server.consumer(WIDE, WIDE);
    assert_eq!(consumer.take(), [1, 2]);
    consumer.confirm(1);
    consumer.take();
    server.put([1, 2, 3]);
    assert_eq!(consumer.take(), [3]);
}

#[test]
fn refuses_what_it_would_not_obey_and_keeps_the_old_subscription() {
    let server = Server::start();
    let mut consumer = server.consumer(1, WIDE);
    assert!(!consumer.configure(&[subscription(2, 9, WIDE, 0, "price > 10")]));
    assert!(!consumer.configure(&[subscription(2, 9, WIDE, 1, "")]));
    assert!(!consumer.configure(&[subscription(2, -1, WIDE, 0, "")]));
    assert!(!consumer.configure(&[subscription(2, 9, WIDE, 0, ""), subscription(3, 9, WIDE, 0, "")]));
    server.put(1..=2);
    assert_eq!(consumer.take(), [1]);
}

#[test]
fn a_stop_closes_the_connections_and_does_not_wait_for_a_stranger() {
    let server = Server::start();
    let _silent = TcpStream::connect(server.address).unwrap();
    let mut consumer = server.consumer(1, WIDE);
    drop(server.stop);
    consumer.socket.read_to_end(&mut Vec::new()).unwrap();
    drop(consumer);
    assert!(server.is_clean.join().unwrap());
}

#[cfg(feature = "arbitrary")]
proptest::proptest! {
    #![proptest_config(proptest::test_runner::Config::with_cases(64))]

    #[test]
    fn survives_any_requests(data in proptest::collection::vec(proptest::prelude::any::<u8>(), 0..4096)) {
        let mut client = example::Client::new(0, Default::default());
        let settings = bmq_codec::session::broker::Settings::new([1; 6]);
        bmq_codec::generate::fuzz_handler(&data, settings, None, URI, |event, session| client.handle(event, session))?;
    }
}
