//! Our client, connected to a recording. It confirms every message and describes its events as text.

use super::broker::Broker;
use super::ids::Ids;
use super::request::{name, payload};
use bmq_codec::schema::QueueFlags;
use bmq_codec::session::client::{ClientEvent, Input, Output, PutOptions, Settings, connect};
use bmq_codec::session::{Handle, Subscription};
use bmq_codec::{AckStatus, MessageGuid, PushMessage};
use std::collections::HashMap;
use std::time::Duration;

pub(crate) fn settings() -> Settings {
    Settings { timeout: Duration::from_secs(1), ..Settings::new(*b"replay") }
}

pub(crate) struct Client {
    input: Input,
    pub(crate) output: Output,
    pub(crate) broker: Broker,
    recording: &'static str,
    ids: Ids,
    now: Duration,
    uris: HashMap<Handle, String>,
    /// The numbers of all messages. Events refer to a message by its index here.
    numbers: Vec<u64>,
    events: Vec<String>,
    delivered: Vec<Vec<u8>>,
    /// The confirmations that the broker must get on this connection.
    owed: Vec<(Handle, MessageGuid)>,
}

impl Client {
    pub(crate) fn start(recording: &'static str, connection: usize, settings: Settings) -> Self {
        let (input, output) = connect(settings, Duration::ZERO);
        Self {
            input,
            output,
            broker: Broker::new(recording, connection),
            recording,
            ids: Ids::default(),
            now: Duration::ZERO,
            uris: HashMap::new(),
            numbers: Vec::new(),
            events: Vec::new(),
            delivered: Vec::new(),
            owed: Vec::new(),
        }
    }

    #[track_caller]
    pub(crate) fn connected(recording: &'static str, connection: usize) -> Self {
        let mut client = Self::start(recording, connection, settings());
        client.expect("connected");
        client
    }

    /// Continues with another connection of the recording.
    pub(crate) fn reconnect(&mut self, connection: usize) {
        self.broker = Broker::new(self.recording, connection);
        self.owed.clear();
        self.input.reconnect(self.now, &mut self.output);
    }

    pub(crate) fn open(&mut self, queue: &str, flags: QueueFlags, subscriptions: &[Subscription]) -> Handle {
        let uri = format!("bmq://bmq.test.{queue}");
        let handle = self.output.open(&uri, flags, subscriptions).unwrap();
        self.uris.insert(handle, uri);
        handle
    }

    pub(crate) fn writer(&mut self, queue: &str) -> Handle {
        self.open(queue, QueueFlags::WRITE, &[])
    }

    pub(crate) fn reader(&mut self, queue: &str) -> Handle {
        self.open(queue, QueueFlags::READ, &[Subscription::default()])
    }

    pub(crate) fn both(&mut self, queue: &str) -> Handle {
        self.open(queue, QueueFlags::READ | QueueFlags::WRITE, &[Subscription::default()])
    }

    /// Sends each word as a message. `3000*x` is a run of one letter.
    pub(crate) fn put(&mut self, queue: Handle, payloads: &str) {
        for word in payloads.split(' ') {
            let (count, text) = word.split_once('*').unwrap_or(("1", word));
            let payload = text.repeat(count.parse().unwrap());
            self.numbers.push(self.output.put(queue, &[], payload.as_bytes()).unwrap());
        }
    }

    pub(crate) fn put_without_ack(&mut self, queue: Handle, payload: &str) {
        let options = PutOptions::default().without_ack();
        self.numbers.push(self.output.put_with(queue, &[], payload.as_bytes(), options).unwrap());
    }

    /// Discards the next frame of the broker.
    pub(crate) fn lose_frame(&mut self) {
        self.handle_events();
        self.broker.send(&mut self.ids).unwrap();
    }

    /// Lets time pass while the broker is paused.
    pub(crate) fn wait(&mut self, millis: u64) {
        for elapsed in [0, millis] {
            self.now += Duration::from_millis(elapsed);
            self.output.timed_out(self.now);
            self.handle_events();
        }
    }

    /// Plays the recording until it waits for a request, and asserts all new events in their order.
    #[track_caller]
    pub(crate) fn expect(&mut self, events: &str) {
        self.handle_events();
        while let Some(frame) = self.broker.send(&mut self.ids) {
            codec_testkit::receive!(self.input, self.output, frame, self.now);
            self.handle_events();
        }
        let (awaited, unanswered) = (self.broker.awaited(), self.broker.unanswered());
        assert_eq!(self.events.join(", "), events, "recorded: {awaited:?}, ours: {unanswered:?}");
        assert_eq!(self.broker.confirmed, self.owed, "wrong confirmations");
        self.events.clear();
    }

    /// Asserts the last events, and that both clients made the same requests.
    #[track_caller]
    pub(crate) fn finish(&mut self, events: &str) {
        self.expect(events);
        assert_eq!((self.broker.awaited(), self.broker.unanswered()), (vec![], vec![]));
    }

    #[track_caller]
    pub(crate) fn disconnect(&mut self) {
        self.output.disconnect();
        self.finish("disconnected");
    }

    pub(crate) fn delivered(&self) -> impl Iterator<Item = PushMessage<'_>> {
        self.delivered.iter().map(|bytes| PushMessage::decode(bytes).unwrap())
    }

    fn handle_events(&mut self) {
        while let Some(event) = self.input.next(&mut self.output).unwrap() {
            let name = |handle| name(&self.uris[&handle]);
            self.events.push(match event {
                ClientEvent::Connected(_) => "connected".into(),
                ClientEvent::Refused(refusal) => format!("refused {:?}", refusal.category),
                ClientEvent::Opened(handle, Ok(())) => format!("opened {}", name(handle)),
                ClientEvent::Opened(handle, Err(why)) => {
                    format!("not opened {} {:?}", name(handle), why.category)
                }
                ClientEvent::Configured(_, Ok(())) => "configured".into(),
                ClientEvent::Configured(_, Err(why)) => format!("not configured {:?}", why.category),
                ClientEvent::Closed(handle) => format!("closed {}", name(handle)),
                ClientEvent::Disconnected => "disconnected".into(),
                ClientEvent::Ack(ack) => {
                    let index = self.numbers.iter().position(|number| *number == ack.number).unwrap();
                    match ack.status {
                        Some(AckStatus::SUCCESS) => format!("ack {index}"),
                        Some(status) => format!("{status:?} {index}"),
                        None => format!("no ack {index}"),
                    }
                }
                ClientEvent::Delivered(unconfirmed, message) => {
                    let (uri, payload) = (&self.uris[&unconfirmed.queue()], payload(&message));
                    let text = match (uri.split_once("?id="), unconfirmed.subscription()) {
                        (Some((_, app)), _) => format!("got {payload} for {app}"),
                        (None, 0) => format!("got {payload}"),
                        (None, subscription) => format!("got {payload} for {subscription}"),
                    };
                    if !uri.contains(".broadcast/") {
                        self.owed.push((unconfirmed.queue(), message.guid()));
                    }
                    self.delivered.push(message.bytes().to_vec());
                    self.output.confirm(unconfirmed);
                    text
                }
            });
        }
        self.broker.receive(&self.output.transmit());
    }
}
