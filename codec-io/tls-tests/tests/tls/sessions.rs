//! A client and a server that each send more than a socket buffers.

use std::collections::VecDeque;
use std::time::Duration;

use bmq_codec::schema::QueueFlags;
use bmq_codec::session::broker::{self, BrokerEvent, Delivery, StoredMessage, Unacknowledged};
use bmq_codec::session::client::{self, ClientEvent};
use bmq_codec::session::{Connection, Handle, Subscription};
use bmq_codec::{AckStatus, MessageGuid};

/// The number of long messages in each direction.
pub const FLOOD: usize = 160;

static PAYLOAD: [u8; 100_000] = [7; 100_000];

/// The application on one side of a connection.
pub trait Side {
    type Session: bmq_codec::session::Session;

    fn connection(&mut self) -> &mut Connection<Self::Session>;
    fn take_events(&mut self);
}

pub struct Client {
    connection: Connection<client::Output>,
    queue: Handle,
    pub stored: usize,
    pub received: usize,
}

impl Client {
    /// Returns a client that subscribes to a queue, and sends `count` long messages to it.
    pub fn new(count: usize) -> Self {
        let mut connection = Connection::new(client::connect(client::Settings::new([1; 6]), Duration::ZERO));
        let flags = QueueFlags::READ | QueueFlags::WRITE;
        let queue = connection.session_mut().open("bmq://d/q", flags, &[Subscription::default()]).unwrap();
        let mut client = Self { connection, queue, stored: 0, received: 0 };
        client.send(count);
        client
    }

    pub fn send(&mut self, count: usize) {
        for _ in 0..count {
            self.connection.session_mut().put(self.queue, &[], &PAYLOAD).unwrap();
        }
    }
}

impl Side for Client {
    type Session = client::Output;

    fn connection(&mut self) -> &mut Connection<client::Output> {
        &mut self.connection
    }

    /// Disconnects after a whole flood from the server.
    fn take_events(&mut self) {
        while let Some((event, session)) = self.connection.next_event() {
            match event.unwrap() {
                ClientEvent::Ack(ack) => {
                    session.outcome(&ack).unwrap();
                    self.stored += 1;
                }
                ClientEvent::Delivered(unconfirmed, message) => {
                    assert!(message.plain_payload().unwrap() == PAYLOAD);
                    session.confirm(unconfirmed);
                    self.received += 1;
                    if self.received == FLOOD {
                        session.disconnect();
                    }
                }
                _ => {}
            }
        }
    }
}

pub struct Server {
    connection: Connection<broker::Output>,
    consumer: Option<(Handle, u32)>,
    first_message: Option<(MessageGuid, StoredMessage)>,
    /// True if the test calls `answer_one` itself.
    pub holds_answers: bool,
    pub unanswered: VecDeque<Unacknowledged>,
    /// The number of copies of the first message that are still to be delivered.
    pub to_deliver: usize,
}

impl Server {
    pub fn new() -> Self {
        Self {
            connection: Connection::new(broker::accept(broker::Settings::new([2; 6]), Duration::ZERO)),
            consumer: None,
            first_message: None,
            holds_answers: false,
            unanswered: VecDeque::new(),
            to_deliver: 0,
        }
    }

    pub fn answer_one(&mut self) {
        self.connection.session_mut().ack(self.unanswered.pop_front().unwrap(), AckStatus::SUCCESS);
    }

    pub fn can_deliver(&self) -> bool {
        self.consumer.is_some() && self.first_message.is_some()
    }

    fn deliver(&mut self) {
        while self.to_deliver > 0
            && self.connection.has_room()
            && let Some((handle, subscription)) = self.consumer
            && let Some((guid, stored)) = &self.first_message
        {
            let to = Delivery { handle, subscription, guid: *guid, is_redelivery: false };
            assert!(self.connection.session_mut().deliver(&to, &stored.message()).unwrap());
            self.to_deliver -= 1;
        }
    }
}

impl Side for Server {
    type Session = broker::Output;

    fn connection(&mut self) -> &mut Connection<broker::Output> {
        &mut self.connection
    }

    fn take_events(&mut self) {
        while let Some((event, session)) = self.connection.next_event() {
            match event.unwrap() {
                BrokerEvent::Connect(request, _) | BrokerEvent::Open(request, _) => session.accept(request),
                BrokerEvent::Configure(request, configure) => {
                    self.consumer = configure.subscriptions.first().map(|first| (configure.handle, first.id));
                    session.accept(request);
                }
                BrokerEvent::Put(put, message) => {
                    assert!(message.plain_payload().unwrap() == PAYLOAD);
                    self.first_message.get_or_insert_with(|| (put.guid(), StoredMessage::new(&message)));
                    if self.holds_answers {
                        self.unanswered.push_back(put);
                    } else {
                        session.ack(put, AckStatus::SUCCESS);
                    }
                }
                _ => {}
            }
        }
        self.deliver();
    }
}
