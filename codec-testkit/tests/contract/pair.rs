//! A client and a server of one protocol. The test decides when and how the server answers messages and new consumers.

use std::io::Read;
use std::time::Duration;

use codec_common::session::{Session, SessionLimits};

use crate::SECOND;
use crate::sides::{Client, START, Side};

/// The time after which the clients give up a request.
pub const TIMEOUT: Duration = Duration::from_secs(10);

/// Accepts a request, or refuses it.
type Answer<S> = Box<dyn FnOnce(&mut S, bool)>;

/// What the applications of both sides have seen.
#[derive(Default)]
pub struct Seen {
    /// For each message and new consumer: true if it has succeeded.
    pub results: Vec<bool>,
    /// The payloads that the server has received.
    pub received: Vec<Vec<u8>>,
    /// The payloads that the client has received.
    pub delivered: Vec<Vec<u8>>,
}

pub trait Protocol {
    type Client: Client;
    type Server: Side;
    type Consumer;

    /// A payload that is nearly as long as the sessions allow by default.
    const LONG_PAYLOAD: usize;
    /// A silence that makes a side ask for a sign of life, but not give up.
    const SILENCE: Duration;
    /// The number of queues that the client opens to send messages.
    const PRODUCERS: usize = 0;
    /// True if the server's `max_requests` counts messages.
    const COUNTS_MESSAGES: bool = true;
    /// True if the client can end a consumer before the server has accepted it.
    const CANCELS_EARLY: bool = true;

    fn client() -> (<Self::Client as Session>::Input, Self::Client);
    /// Returns false if the client has no room.
    fn send(client: &mut Self::Client, payload: &str) -> bool;
    /// Returns `None` if the client has no room. Each number names another queue.
    fn consume(client: &mut Self::Client, number: usize) -> Option<Self::Consumer>;
    fn cancel(client: &mut Self::Client, consumer: Self::Consumer);
    fn deliver(server: &mut Self::Server, consumer: &Self::Consumer, payload: &str);
    fn client_event(client: &mut Self::Client, event: <Self::Client as Session>::Event<'_>, seen: &mut Seen);
    /// Returns the answer to a message or a new consumer, and answers other requests at once.
    fn server_event(
        server: &mut Self::Server,
        event: <Self::Server as Session>::Event<'_>,
        seen: &mut Seen,
    ) -> Option<Answer<Self::Server>>;
}

pub struct Pair<P: Protocol> {
    pub client: (<P::Client as Session>::Input, P::Client),
    pub server: (<P::Server as Session>::Input, P::Server),
    pub seen: Seen,
    pub unanswered: Vec<Answer<P::Server>>,
    /// True while no bytes pass. They are not lost.
    pub is_silent: bool,
    now: Duration,
}

impl<P: Protocol> Pair<P> {
    /// Returns a pair after the login.
    pub fn new() -> Self {
        let mut pair = Self {
            client: P::client(),
            server: P::Server::start(),
            seen: Seen::default(),
            unanswered: Vec::new(),
            is_silent: false,
            now: START,
        };
        pair.answer_all(true);
        pair.seen = Seen::default();
        pair
    }

    /// Passes bytes and takes events until both sides are idle.
    pub fn talk(&mut self) {
        loop {
            let (mut requests, mut answers) = (Vec::new(), Vec::new());
            if !self.is_silent {
                self.client.1.transmit_into(&mut requests);
            }
            feed(&mut self.server, &requests, self.now, |server, event| {
                self.unanswered.extend(P::server_event(server, event, &mut self.seen));
            });
            if !self.is_silent {
                self.server.1.transmit_into(&mut answers);
            }
            feed(&mut self.client, &answers, self.now, |client, event| {
                P::client_event(client, event, &mut self.seen)
            });
            if requests.is_empty() && answers.is_empty() {
                return;
            }
        }
    }

    /// Answers the requests that have arrived.
    pub fn answer(&mut self, accepts: bool) {
        self.talk();
        self.unanswered.drain(..).for_each(|answer| answer(&mut self.server.1, accepts));
        self.talk();
    }

    /// Also answers the requests that follow from the answers.
    pub fn answer_all(&mut self, accepts: bool) {
        self.answer(accepts);
        while !self.unanswered.is_empty() {
            self.answer(accepts);
        }
    }

    pub fn wait(&mut self, time: Duration) {
        for _ in 0..time.as_secs() {
            self.now += SECOND;
            self.talk();
        }
    }

    /// Loses the connection, and connects to a new server with these limits.
    pub fn reconnect(&mut self, limits: SessionLimits) {
        let (input, client) = &mut self.client;
        client.lose(input, self.now);
        feed(&mut self.client, &[], self.now, |client, event| P::client_event(client, event, &mut self.seen));
        let (input, client) = &mut self.client;
        client.connect_again(input, self.now);
        self.server = P::Server::start();
        self.server.1.set_limits(limits);
        self.unanswered.clear();
    }

    pub fn has_ended(&self) -> bool {
        self.client.1.has_ended() || self.server.1.has_ended()
    }
}

/// Passes bytes and the time to a session, and takes its events.
fn feed<S: Session>(
    (input, session): &mut (S::Input, S),
    mut bytes: &[u8],
    now: Duration,
    mut handle: impl FnMut(&mut S, S::Event<'_>),
) {
    loop {
        let len = bytes.read(S::space(input)).unwrap();
        session.received(input, len, now);
        session.timed_out(now);
        while let Some(result) = session.next(input).transpose() {
            match result {
                Ok(event) => handle(session, event),
                Err(error) if S::is_fatal(&error) => return,
                Err(error) => panic!("{error}"),
            }
        }
        if bytes.is_empty() {
            return;
        }
    }
}

pub mod bmq {
    use super::*;
    use bmq_codec::schema::{QueueFlags, StatusCategory};
    use bmq_codec::session::broker::{self, BrokerEvent, Delivery};
    use bmq_codec::session::client::{self, ClientEvent, PutOptions};
    use bmq_codec::session::{Handle, Subscription};
    use bmq_codec::{AckStatus, MessageGuid, NewPush, PushBuilder, PushMessage};

    pub struct Bmq;

    fn answer(request: broker::Unanswered) -> Option<Answer<broker::Output>> {
        Some(Box::new(|server, accepts| match accepts {
            true => server.accept(request),
            false => server.refuse(request, StatusCategory::E_REFUSED, "no"),
        }))
    }

    impl Protocol for Bmq {
        type Client = client::Output;
        type Server = broker::Output;
        type Consumer = Handle;

        const LONG_PAYLOAD: usize = (64 << 20) - 1;
        const SILENCE: Duration = Duration::from_secs(20);
        const PRODUCERS: usize = 1;
        const COUNTS_MESSAGES: bool = false;

        fn client() -> (client::Input, client::Output) {
            let settings = client::Settings { timeout: TIMEOUT, ..client::Settings::new([1; 6]) };
            let (input, mut output) = client::connect(settings, START);
            output.open("bmq://d/out", QueueFlags::WRITE, &[]).unwrap();
            (input, output)
        }

        fn send(client: &mut client::Output, payload: &str) -> bool {
            let producer = Handle { queue_id: 0, sub_queue_id: 0 };
            client.put_with(producer, &[], payload.as_bytes(), PutOptions::default().timeout(TIMEOUT)).is_ok()
        }

        fn consume(client: &mut client::Output, number: usize) -> Option<Handle> {
            client.open(&format!("bmq://d/q{number}"), QueueFlags::READ, &[Subscription::default()]).ok()
        }

        fn cancel(client: &mut client::Output, consumer: Handle) {
            // The handle of a failed consumer is closed already.
            _ = client.close(consumer);
        }

        fn deliver(server: &mut broker::Output, &handle: &Handle, payload: &str) {
            let mut event = PushBuilder::new(Vec::new());
            event.push(&NewPush { payload: payload.as_bytes(), ..NewPush::default() }).unwrap();
            let subscription = (0..9).find(|id| server.is_subscribed(handle, *id)).unwrap();
            let to = Delivery { handle, subscription, guid: MessageGuid([0x40; 16]), is_redelivery: false };
            assert!(server.deliver(&to, &PushMessage::decode(&event.bytes()[8..]).unwrap()).unwrap());
        }

        fn client_event(client: &mut client::Output, event: ClientEvent<'_>, seen: &mut Seen) {
            match event {
                ClientEvent::Ack(ack) => seen.results.push(client.outcome(&ack).is_ok()),
                ClientEvent::Opened(_, result) => seen.results.push(result.is_ok()),
                ClientEvent::Delivered(_, message) => {
                    seen.delivered.push(message.plain_payload().unwrap().into())
                }
                _ => {}
            }
        }

        fn server_event(
            server: &mut broker::Output,
            event: BrokerEvent<'_>,
            seen: &mut Seen,
        ) -> Option<Answer<broker::Output>> {
            match event {
                BrokerEvent::Put(put, message) => {
                    seen.received.push(message.plain_payload().unwrap().into());
                    Some(Box::new(|server, accepts| {
                        server.ack(put, if accepts { AckStatus::SUCCESS } else { AckStatus::LIMIT_MESSAGES });
                    }))
                }
                BrokerEvent::Open(request, _) => answer(request),
                BrokerEvent::Configure(request, wish) if !wish.subscriptions.is_empty() => answer(request),
                BrokerEvent::Connect(request, _) | BrokerEvent::Configure(request, _) => {
                    server.accept(request);
                    None
                }
                _ => None,
            }
        }
    }
}

pub mod fila {
    use super::*;
    use fila_codec::message::*;
    use fila_codec::session::client::{self, ClientEvent};
    use fila_codec::session::server::{self, ServerEvent};
    use fila_codec::{ErrorCode, RequestId};

    pub struct Fila;

    impl Protocol for Fila {
        type Client = client::Output;
        type Server = server::Output;
        type Consumer = RequestId;

        const LONG_PAYLOAD: usize = (16 << 20) - 1024;
        const SILENCE: Duration = Duration::from_secs(45);

        fn client() -> (client::Input, client::Output) {
            client::connect(client::Settings { timeout: TIMEOUT, ..Default::default() }, START)
        }

        fn send(client: &mut client::Output, payload: &str) -> bool {
            let message = EnqueueMessage {
                queue: "q".into(),
                payload: payload.as_bytes().into(),
                ..Default::default()
            };
            client.send(&Enqueue { messages: (&[message]).into() }).is_ok()
        }

        fn consume(client: &mut client::Output, number: usize) -> Option<RequestId> {
            client.send(&Consume { queue: number.to_string().as_str().into(), ..Consume::default() }).ok()
        }

        fn cancel(client: &mut client::Output, consumer: RequestId) {
            client.cancel(consumer);
        }

        fn deliver(server: &mut server::Output, consumer: &RequestId, payload: &str) {
            let message = DeliveredMessage { payload: payload.as_bytes().into(), ..Default::default() };
            assert!(server.deliver(*consumer, &message).unwrap());
        }

        fn client_event(_: &mut client::Output, event: ClientEvent<'_>, seen: &mut Seen) {
            match event {
                ClientEvent::Response(_, result) => seen.results.push(result.is_ok()),
                ClientEvent::Unanswered(_) => seen.results.push(false),
                ClientEvent::Delivered(_, message) => seen.delivered.push(message.payload.as_bytes().into()),
                _ => {}
            }
        }

        fn server_event(
            server: &mut server::Output,
            event: ServerEvent<'_>,
            seen: &mut Seen,
        ) -> Option<Answer<server::Output>> {
            match event {
                ServerEvent::Enqueue(request, enqueue) => {
                    seen.received
                        .extend(enqueue.messages.iter().map(|message| message.payload.as_bytes().into()));
                    Some(Box::new(|server, accepts| {
                        let results = [EnqueueItemResult::default()];
                        match accepts {
                            true => server.accept(
                                request,
                                &EnqueueResult { results: (&results).into(), ..Default::default() },
                            ),
                            false => server.refuse(request, ErrorCode::QueueNotFound, "no"),
                        }
                    }))
                }
                ServerEvent::Consume(request, _) => Some(Box::new(|server, accepts| match accepts {
                    true => server.accept(request, &ConsumeOk::default()),
                    false => server.refuse(request, ErrorCode::QueueNotFound, "no"),
                })),
                ServerEvent::Connect(request, _) => {
                    server.welcome(request);
                    None
                }
                _ => None,
            }
        }
    }
}

pub mod mx {
    use super::*;
    use mx_codec::json::{Object, Raw};
    use mx_codec::names;
    use mx_codec::payload::*;
    use mx_codec::session::broker::{self, BrokerEvent};
    use mx_codec::session::client::{self, ClientEvent};

    /// The name of a queue and the tag of its consumer are its number. The number also chooses one of the three ways to end a
    /// consumer: `QUEUE_DELETE`, a `CANCEL` that succeeds, and one that finds no consumer.
    pub struct Mx;

    fn unquoted(body: Raw<'_>) -> Vec<u8> {
        body.as_str().trim_matches('"').into()
    }

    impl Protocol for Mx {
        type Client = client::Output;
        type Server = broker::Output;
        type Consumer = usize;

        const LONG_PAYLOAD: usize = mx_codec::session::MAX_PUBLISH - 100;
        const SILENCE: Duration = Duration::from_secs(45);
        const CANCELS_EARLY: bool = false;

        fn client() -> (client::Input, client::Output) {
            let settings = client::Settings {
                username: "a".into(),
                password: "b".into(),
                timeout: TIMEOUT,
                max_concurrent: 1000,
                ..Default::default()
            };
            client::connect(settings, START)
        }

        fn send(client: &mut client::Output, payload: &str) -> bool {
            let body = format!("\"{payload}\"");
            let message = Raw::new(&body).unwrap();
            client
                .send(&Publish {
                    exchange_name: "e".into(),
                    routing_key: "".into(),
                    message,
                    headers: Object::EMPTY,
                })
                .is_ok()
        }

        fn consume(client: &mut client::Output, number: usize) -> Option<usize> {
            client.send(&Consume { queue_name: (&number.to_string()).into() }).ok().map(|_| number)
        }

        fn cancel(client: &mut client::Output, number: usize) {
            let name = number.to_string();
            match number % 3 {
                0 => client.send(&QueueDelete { queue_name: (&name).into() }).unwrap(),
                _ => client.send(&Cancel { consumer_tag: (&name).into() }).unwrap(),
            };
        }

        fn deliver(server: &mut broker::Output, number: &usize, payload: &str) {
            let name = number.to_string();
            let body = format!("\"{payload}\"");
            let message = MessageDelivered {
                consumer_tag: (&name).into(),
                queue_name: (&name).into(),
                delivery_tag: "d".into(),
                body: Raw::new(&body).unwrap(),
                ..Default::default()
            };
            server.deliver(&message).unwrap();
        }

        fn client_event(_: &mut client::Output, event: ClientEvent<'_>, seen: &mut Seen) {
            match event {
                ClientEvent::Response(_, result) => seen.results.push(result.is_ok()),
                ClientEvent::Unanswered(_) => seen.results.push(false),
                ClientEvent::Delivered(_, message) => seen.delivered.push(unquoted(message.body)),
                _ => {}
            }
        }

        fn server_event(
            server: &mut broker::Output,
            event: BrokerEvent<'_>,
            seen: &mut Seen,
        ) -> Option<Answer<broker::Output>> {
            match event {
                BrokerEvent::Publish(command, publish) => {
                    seen.received.push(unquoted(publish.message));
                    return Some(Box::new(|server, accepts| match accepts {
                        true => {
                            server.accept(command, &PublishOk { exchange_name: "e".into(), routed_queues: 1 })
                        }
                        false => server.refuse(command, names::ERR_PUBLISH_FAILED, "no"),
                    }));
                }
                BrokerEvent::Consume(command, consume) => {
                    let name = consume.queue_name.to_string();
                    return Some(Box::new(move |server, accepts| {
                        let name = (&name).into();
                        let consumer = ConsumeOk {
                            consumer_tag: name,
                            queue_name: name,
                            prefetch_count: 1,
                            message: name,
                        };
                        match accepts {
                            true => server.accept(command, &consumer),
                            false => server.refuse(command, names::ERR_QUEUE_NOT_FOUND, "no"),
                        }
                    }));
                }
                BrokerEvent::Cancel(command, Cancel { consumer_tag: tag }) => {
                    let cancelled =
                        CancelOk { consumer_tag: tag, queue_name: tag, cancelled: true, message: tag };
                    match tag.to_cow().parse::<usize>().unwrap() % 3 {
                        1 => server.accept(command, &cancelled),
                        _ => server.refuse(command, names::ERR_CONSUMER_NOT_FOUND, "gone"),
                    }
                }
                BrokerEvent::QueueDelete(command, QueueDelete { queue_name }) => {
                    server.accept(command, &QueueDeleteOk { queue_name, deleted: true });
                }
                BrokerEvent::Auth(command, _) => server.accept(command, &AuthOk::default()),
                other => panic!("{other:?}"),
            }
            None
        }
    }
}
