//! A client that reads only while a test waits for events, and whose clock a test can advance.
//!
//! Events are described as text: `ack m0` is the success of the message with this payload, `got m0` is its
//! delivery, and `foo got m0` is its delivery to an application of a fan-out queue.

use std::collections::{HashMap, VecDeque};
use std::io::{ErrorKind, Read, Write};
use std::mem;
use std::net::TcpStream;
use std::time::{Duration, Instant};

use bmq_codec::compression::Inflater;
use bmq_codec::schema::QueueFlags;
use bmq_codec::session::client::{
    ClientEvent, Input, Output, PutError, PutOptions, Settings, Unconfirmed, connect,
};
use bmq_codec::session::{Handle, Subscription};
use bmq_codec::{NewProperty, PushMessage, limits};
use uuid::Uuid;

use crate::Queue;

/// The timeout of requests, and the time to wait for an event. It is below the limit for missed heartbeats.
pub const TIMEOUT: Duration = Duration::from_secs(15);
/// The time to wait for an event that must not come.
const QUIET: Duration = Duration::from_millis(50);

pub fn settings() -> Settings {
    let id = *Uuid::new_v4().as_bytes().first_chunk().unwrap();
    Settings { timeout: TIMEOUT, ..Settings::new(id) }
}

pub struct Client<'q> {
    queue: &'q Queue,
    stream: TcpStream,
    input: Input,
    pub output: Output,
    began: Instant,
    skipped: Duration,
    apps: HashMap<Handle, &'static str>,
    /// The labels of messages without a result, by number.
    pending: HashMap<u64, String>,
    events: Vec<String>,
    delivered: Vec<Vec<u8>>,
    unconfirmed: VecDeque<Unconfirmed>,
}

impl<'q> Client<'q> {
    /// Connects, but does not wait for the negotiation.
    pub fn start(queue: &'q Queue, settings: Settings) -> Self {
        let (input, output) = connect(settings, Duration::ZERO);
        Self {
            queue,
            stream: queue.broker.connect(),
            input,
            output,
            began: Instant::now(),
            skipped: Duration::ZERO,
            apps: HashMap::new(),
            pending: HashMap::new(),
            events: Vec::new(),
            delivered: Vec::new(),
            unconfirmed: VecDeque::new(),
        }
    }

    #[track_caller]
    pub fn producer(queue: &'q Queue) -> (Self, Handle) {
        Self::opened(queue, QueueFlags::WRITE, &[])
    }

    #[track_caller]
    pub fn consumer(queue: &'q Queue) -> (Self, Handle) {
        Self::subscriber(queue, &[Subscription::default()])
    }

    #[track_caller]
    pub fn subscriber(queue: &'q Queue, subscriptions: &[Subscription]) -> (Self, Handle) {
        Self::opened(queue, QueueFlags::READ, subscriptions)
    }

    #[track_caller]
    fn opened(queue: &'q Queue, flags: QueueFlags, subscriptions: &[Subscription]) -> (Self, Handle) {
        let mut client = Self::start(queue, settings());
        let handle = client.open(flags, subscriptions);
        while !client.events.iter().any(|event| event.contains("opened")) {
            assert!(client.began.elapsed() < TIMEOUT, "the queue did not open: {:?}", client.events);
            client.poll();
        }
        // Waiting messages may have arrived already.
        let deliveries = client.events.extract_if(.., |event| event.starts_with("got")).collect();
        assert_eq!(mem::replace(&mut client.events, deliveries), ["connected", "opened"]);
        (client, handle)
    }

    pub fn open(&mut self, flags: QueueFlags, subscriptions: &[Subscription]) -> Handle {
        self.output.open(&self.queue.uri, flags, subscriptions).unwrap()
    }

    pub fn open_app(&mut self, app: &'static str) -> Handle {
        let uri = format!("{}?id={app}", self.queue.uri);
        let handle = self.output.open(&uri, QueueFlags::READ, &[Subscription::default()]).unwrap();
        self.apps.insert(handle, app);
        handle
    }

    /// Sends each word as a message.
    pub fn put(&mut self, handle: Handle, payloads: &str) {
        payloads.split(' ').for_each(|payload| self.put_message(handle, &[], payload));
    }

    pub fn put_message(&mut self, handle: Handle, properties: &[NewProperty<'_>], payload: &str) {
        let number = self.output.put(handle, properties, payload.as_bytes()).unwrap();
        self.pending.insert(number, label(payload.as_bytes()));
    }

    pub fn put_with(&mut self, handle: Handle, payload: &str, options: PutOptions) {
        let number = self.output.put_with(handle, &[], payload.as_bytes(), options).unwrap();
        self.pending.insert(number, label(payload.as_bytes()));
    }

    /// Sends each word as a message, and waits for the ACKs.
    #[track_caller]
    pub fn store(&mut self, handle: Handle, payloads: &str) {
        self.put(handle, payloads);
        self.expect(&format!("ack {}", payloads.replace(' ', ", ack ")));
    }

    /// Confirms the oldest messages.
    pub fn confirm(&mut self, count: usize) {
        self.unconfirmed.drain(..count).for_each(|message| self.output.confirm(message));
        self.flush();
    }

    pub fn delivered(&self, index: usize) -> PushMessage<'_> {
        PushMessage::decode(&self.delivered[index]).unwrap()
    }

    /// Sends and returns the pending bytes. Scenarios send too little to fill the socket.
    pub fn flush(&mut self) -> Vec<u8> {
        self.output.timed_out(self.now());
        let mut bytes = Vec::new();
        self.output.transmit_into(&mut bytes);
        self.stream.write_all(&bytes).unwrap();
        bytes
    }

    /// Advances the clock without reading or writing.
    pub fn skip(&mut self, time: Duration) {
        self.skipped += time;
    }

    /// Sends the pending requests, and lets them time out before their answers are read.
    pub fn time_out(&mut self) {
        self.flush();
        self.skip(TIMEOUT);
        self.flush();
    }

    /// Drops the connection with all unread bytes, and makes a new one.
    pub fn reconnect(&mut self) {
        self.stream = self.queue.broker.connect();
        self.input.reconnect(self.now(), &mut self.output);
    }

    /// Waits for this number of events, and returns all that came.
    pub fn events(&mut self, count: usize) -> Vec<String> {
        let start = Instant::now();
        self.handle_events();
        while self.events.len() < count && start.elapsed() < TIMEOUT {
            self.poll();
        }
        mem::take(&mut self.events)
    }

    /// Asserts the next events in their order.
    #[track_caller]
    pub fn expect(&mut self, events: &str) {
        assert_eq!(self.events(events.split(", ").count()).join(", "), events);
    }

    /// Asserts the next events where the broker may choose the order.
    #[track_caller]
    pub fn expect_unordered(&mut self, events: &str) {
        let mut expected: Vec<_> = events.split(", ").collect();
        let mut found = self.events(expected.len());
        expected.sort_unstable();
        found.sort_unstable();
        assert_eq!(found, expected);
    }

    #[track_caller]
    pub fn expect_nothing(&mut self) {
        while self.poll() {}
        assert!(self.events.is_empty(), "unexpected events: {:?}", self.events);
    }

    /// Confirms everything and disconnects. No other event may come, and no message may lack its result.
    #[track_caller]
    pub fn finish(mut self) {
        self.confirm(self.unconfirmed.len());
        self.output.disconnect();
        self.expect("disconnected");
        assert!(self.pending.is_empty(), "messages without a result: {:?}", self.pending);
    }

    fn now(&self) -> Duration {
        self.began.elapsed() + self.skipped
    }

    /// Writes and reads once. Returns false if the broker was quiet.
    fn poll(&mut self) -> bool {
        self.flush();
        self.stream.set_read_timeout(Some(QUIET)).unwrap();
        let len = match self.stream.read(self.input.space()) {
            Ok(0) => panic!("the broker closed the connection after {:?}", self.events),
            Err(error) if matches!(error.kind(), ErrorKind::WouldBlock | ErrorKind::TimedOut) => 0,
            result => result.unwrap(),
        };
        self.input.received(len, self.now(), &mut self.output);
        self.handle_events();
        len > 0
    }

    fn handle_events(&mut self) {
        while let Some(event) = self.input.next(&mut self.output).unwrap() {
            let app = |handle| self.apps.get(&handle).map(|app| format!("{app} ")).unwrap_or_default();
            self.events.push(match event {
                ClientEvent::Connected(_) => "connected".into(),
                ClientEvent::Refused(refusal) => panic!("the broker refused the client: {refusal}"),
                ClientEvent::Opened(handle, Ok(())) => format!("{}opened", app(handle)),
                ClientEvent::Opened(handle, Err(refusal)) => {
                    // Shown if the test fails, for example because the domain is missing.
                    println!("cannot open {}: {}", self.queue.uri, refusal.message);
                    format!("{}not opened {:?}", app(handle), refusal.category)
                }
                ClientEvent::Configured(_, Ok(())) => "configured".into(),
                ClientEvent::Configured(_, Err(refusal)) => format!("not configured {:?}", refusal.category),
                ClientEvent::Closed(handle) => format!("{}closed", app(handle)),
                ClientEvent::Disconnected => "disconnected".into(),
                ClientEvent::Ack(ack) => {
                    let label = self.pending.remove(&ack.number).expect("a result that nobody waits for");
                    match self.output.outcome(&ack) {
                        Ok(_) => format!("ack {label}"),
                        Err(PutError::NeverSent) => format!("never sent {label}"),
                        Err(PutError::Unknown) => format!("unknown {label}"),
                        Err(error) => format!("{error:?} {label}"),
                    }
                }
                ClientEvent::Delivered(unconfirmed, message) => {
                    let mut inflater = Inflater::new();
                    let payload = message.contents(&mut inflater, limits::PAYLOAD_SOFT_MAX).unwrap().payload;
                    let text = format!("{}got {}", app(unconfirmed.queue()), label(payload));
                    let subscription = unconfirmed.subscription();
                    self.delivered.push(message.bytes().to_vec());
                    self.unconfirmed.push_back(unconfirmed);
                    if subscription == 0 { text } else { format!("{text} for {subscription}") }
                }
            });
        }
    }
}

/// Returns the first word of a payload.
fn label(payload: &[u8]) -> String {
    str::from_utf8(payload).unwrap().split(' ').next().unwrap().to_owned()
}
