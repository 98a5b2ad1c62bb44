//! The example `bmq_work_queue`, with a scripted client that has no session. The tests of mini-broker run its checks on it too.

#[path = "../../examples/bmq_work_queue.rs"]
#[allow(dead_code, reason = "the tests do not call `main`")]
mod example;

use std::assert_matches;
use std::io::{Read, Write};
use std::net::{SocketAddr, TcpStream};
use std::panic::catch_unwind;
use std::sync::{Arc, Mutex};
use std::thread::{self, JoinHandle};
use std::time::{Duration, Instant};

use bmq_codec::session::{Connection, Progress, broker};
use bmq_codec::{
    AckStatus, Body, ConfirmBuilder, ConfirmMessage, Event, MessageGuid, NewPut, PushFlags, PutBuilder,
    PutFlags, PutMessage, Split, limits, split_frame,
};
use example::Store;
use tokio::sync::oneshot;

const URI: &str = "bmq://domain/jobs";
const READ: u8 = 2;
const WRITE: u8 = 4;
const PAYLOAD_LEN: usize = 101;
const WIDE: i64 = 1 << 20;
const NO_JOBS: [u8; 0] = [];
const LOGIN: &str =
    r#"{"clientIdentity":{"clientType":"E_TCPCLIENT","guidInfo":{"clientId":"0123456789AB"}}}"#;

fn unlimited() -> Arc<Mutex<Store>> {
    Store::new(usize::MAX, usize::MAX)
}

/// The example on its own thread. It stops when `stop` is dropped.
struct Server {
    address: SocketAddr,
    stop: oneshot::Sender<()>,
    is_clean: JoinHandle<bool>,
}

impl Server {
    fn start() -> Self {
        Self::with(unlimited())
    }

    fn with(store: Arc<Mutex<Store>>) -> Self {
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().unwrap();
        let listener = runtime.block_on(tokio::net::TcpListener::bind("127.0.0.1:0")).unwrap();
        let address = listener.local_addr().unwrap();
        let (stop, stopped) = oneshot::channel();
        let run = example::run(listener, store, async { _ = stopped.await });
        Self { address, stop, is_clean: thread::spawn(move || runtime.block_on(run).is_ok()) }
    }

    fn client(&self, flags: u8) -> Client {
        let socket = TcpStream::connect(self.address).unwrap();
        socket.set_nodelay(true).unwrap();
        socket.set_read_timeout(Some(Duration::from_secs(20))).unwrap();
        let mut client = Client { socket, acks: Vec::new(), jobs: Vec::new(), redelivered: Vec::new() };
        client.call(LOGIN);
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

fn control_event(json: &str) -> Vec<u8> {
    let padding = 4 - json.len() % 4;
    let len = ((8 + json.len() + padding) as u32).to_be_bytes();
    [&len, &[0x41, 2, 0x20, 0], json.as_bytes(), &vec![padding as u8; padding]].concat()
}

fn put_event(job: u8, payload: &[u8]) -> Vec<u8> {
    let mut event = PutBuilder::new(Vec::new());
    event
        .push(&NewPut { guid: guid(job), flags: PutFlags::ACK_REQUESTED, payload, ..NewPut::default() })
        .unwrap();
    event.into_buffer()
}

/// Stores a job without a connection.
fn store_job(store: &Mutex<Store>, uri: &str, job: u8, len: usize, now: Instant) -> AckStatus {
    let event = put_event(job, &vec![job; len]);
    store.lock().unwrap().put(uri, guid(job), &PutMessage::decode(&event[8..]).unwrap(), now)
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
        self.socket.write_all(&control_event(json)).unwrap();
        loop {
            if let Some(answer) = self.read() {
                // Only the session uses this category, for admin commands. For a queue, it can abort the official client.
                assert_eq!(answer.contains("E_NOT_SUPPORTED"), json.contains("adminCommand"), "{answer}");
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
        self.socket.write_all(&put_event(job, &[job; PAYLOAD_LEN])).unwrap();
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
fn refuses_what_it_would_not_obey_and_keeps_the_old_subscription() {
    let server = Server::start();
    let mut consumer = server.consumer(1, WIDE);
    assert!(!consumer.configure(&[subscription(2, 9, WIDE, 0, "price > 10")]));
    assert!(!consumer.configure(&[subscription(2, 9, WIDE, 1, "")]));
    assert!(!consumer.configure(&[subscription(2, -1, WIDE, 0, "")]));
    assert!(!consumer.configure(&[subscription(2, 9, WIDE, 0, ""), subscription(3, 9, WIDE, 0, "")]));
    let application = r#""qId":1,"subIdInfo":{"subId":1,"appId":"foo"},"flags":2,"readCount":1"#;
    assert!(!consumer.call(&format!(
        r#"{{"rId":1,"openQueue":{{"handleParameters":{{"uri":"{URI}?id=foo",{application}}}}}}}"#
    )));
    server.put(1..=2);
    assert_eq!(consumer.take(), [1]);
}

#[test]
fn refuses_jobs_at_its_limit_of_bytes_until_one_is_confirmed() {
    let len = put_event(0, &[0; PAYLOAD_LEN]).len() - 8;
    let server = Server::with(Store::new(2 * len, usize::MAX));
    let mut client = server.client(READ | WRITE);
    for job in 1..=3 {
        client.put(job);
    }
    client.subscribe(WIDE, WIDE);
    assert_eq!(client.take(), [1, 2]);
    // The second confirmation frees nothing, and the refused job does not count as a repetition.
    client.confirm(1);
    client.confirm(1);
    client.put(3);
    client.put(4);
    assert_eq!(client.take(), [3]);
    let [stored, refused] = [AckStatus::SUCCESS, AckStatus::LIMIT_BYTES];
    assert_eq!(client.acks, [stored, stored, refused, stored, refused]);
}

#[test]
fn refuses_jobs_at_its_limit_of_guids_until_one_is_five_minutes_old() {
    let store = Store::new(usize::MAX, 2);
    let start = Instant::now();
    let put = |job, seconds| store_job(&store, URI, job, 1, start + Duration::from_secs(seconds));
    assert_eq!([put(1, 0), put(2, 100)], [AckStatus::SUCCESS; 2]);
    assert_eq!(put(3, 300), AckStatus::LIMIT_MESSAGES);
    assert_eq!(put(1, 300), AckStatus::SUCCESS, "a repetition needs no room");
    assert_eq!(put(3, 301), AckStatus::SUCCESS);
    assert_eq!(put(4, 301), AckStatus::LIMIT_MESSAGES);
}

/// Returns a client without a socket that has subscribed to these queues, each with its index as its id.
fn subscriber(store: &Arc<Mutex<Store>>, uris: &[&str]) -> (example::Client, Connection<broker::Output>) {
    let mut requests = vec![LOGIN.to_owned()];
    for (id, uri) in uris.iter().enumerate() {
        let handle = format!(r#"{{"uri":"{uri}","qId":{id},"flags":2,"readCount":1}}"#);
        requests.push(format!(r#"{{"rId":1,"openQueue":{{"handleParameters":{handle}}}}}"#));
        let stream = format!(r#"{{"subscriptions":[{}]}}"#, subscription(1, WIDE, i64::MAX, 0, ""));
        requests.push(format!(r#"{{"rId":1,"configureStream":{{"qId":{id},"streamParameters":{stream}}}}}"#));
    }
    let mut client = example::Client::new(0, store.clone());
    let mut connection = Connection::new(broker::accept(broker::Settings::new([1; 6]), Duration::ZERO));
    for request in requests {
        let event = control_event(&request);
        let mut wait = connection.wait(Duration::ZERO).unwrap().unwrap();
        wait.read[..event.len()].copy_from_slice(&event);
        wait.report(Progress::Read(event.len()), Duration::ZERO);
        while let Some((event, session)) = connection.next_event() {
            client.handle(event.unwrap(), session);
        }
        written_jobs(&mut connection);
    }
    (client, connection)
}

/// Writes all that waits, and returns the jobs in it.
fn written_jobs(connection: &mut Connection<broker::Output>) -> Vec<u8> {
    let mut jobs = Vec::new();
    let mut wait = connection.wait(Duration::ZERO).unwrap().unwrap();
    let mut bytes = wait.write;
    while let Ok(Split::Frame { frame, rest }) = split_frame(bytes, &limits::client()) {
        bytes = rest;
        if let Body::Push(messages) = Event::decode(frame.bytes()).unwrap().body().unwrap() {
            jobs.extend(messages.map(|message| message.unwrap().guid().0[15]));
        }
    }
    if !wait.write.is_empty() {
        wait.report(Progress::Wrote(wait.write.len()), Duration::ZERO);
    }
    jobs
}

#[test]
fn the_queues_of_a_client_take_turns() {
    let store = unlimited();
    let uris = ["bmq://domain/a", "bmq://domain/b", "bmq://domain/c"];
    // Each job fills the connection.
    for (queue, job) in [(0, 1), (0, 2), (0, 3), (1, 11), (1, 12), (1, 13), (2, 21)] {
        store_job(&store, uris[queue], job, 300_000, Instant::now());
    }
    let (mut client, mut connection) = subscriber(&store, &uris);
    let mut jobs = Vec::new();
    for _ in 0..7 {
        client.deliver(&mut connection);
        // A turn of the loop without room must not cost a queue its turn.
        client.deliver(&mut connection);
        jobs.extend(written_jobs(&mut connection));
    }
    assert_eq!(jobs, [11, 21, 1, 12, 2, 13, 3]);
}

/// A second panic in the `Drop` of the client would abort this process.
#[test]
fn a_panic_under_the_lock_reaches_the_fuzzer() {
    let store = unlimited();
    let result = catch_unwind(|| {
        let _consumer = subscriber(&store, &[URI]);
        let _lock = store.lock();
        panic!("planted");
    });
    assert_matches!(result.unwrap_err().downcast_ref::<&str>(), Some(&"planted"));
}

#[test]
fn a_panic_outside_the_lock_returns_the_jobs() {
    let store = unlimited();
    store_job(&store, URI, 1, PAYLOAD_LEN, Instant::now());
    _ = catch_unwind(|| {
        let _consumer = subscriber(&store, &[URI]);
        panic!("planted");
    });
    assert_eq!(Server::with(store).consumer(WIDE, WIDE).take(), [1]);
}

#[test]
fn the_server_fails_at_the_next_connection_after_a_panic_under_the_lock() {
    let store = unlimited();
    let server = Server::with(store.clone());
    _ = catch_unwind(|| {
        let _lock = store.lock();
        panic!("planted");
    });
    let mut socket = TcpStream::connect(server.address).unwrap();
    socket.set_read_timeout(Some(Duration::from_secs(20))).unwrap();
    _ = socket.read(&mut [0]);
    drop(server.stop);
    assert!(!server.is_clean.join().unwrap());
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
        let mut client = example::Client::new(0, unlimited());
        let settings = broker::Settings::new([1; 6]);
        bmq_codec::generate::fuzz_handler(&data, settings, None, URI, |event, session| client.handle(event, session))?;
    }
}
