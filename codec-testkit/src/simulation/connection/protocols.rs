//! One interface for the applications of the three protocols. A message is a number and a length.

use std::fmt::Debug;
use std::time::Duration;

use crate::alloc_count::uncounted;
use codec_common::session::Session;

/// The result of sending a message.
#[derive(Clone, Copy, Debug, PartialEq)]
pub enum Outcome {
    Stored,
    NeverSent,
    Unknown,
}

/// The queues of a client. It consumes the second one only after `consume_neighbour`.
#[derive(Clone, Copy, Debug, PartialEq)]
pub enum Queue {
    Main,
    Neighbour,
}

impl Queue {
    /// MessageX restores consumers in the order of their names, and the neighbour must not wait for the other.
    const fn name(self) -> &'static str {
        match self {
            Self::Main => "q",
            Self::Neighbour => "n",
        }
    }

    fn named(name: &str) -> Self {
        if name == Self::Main.name() { Self::Main } else { Self::Neighbour }
    }
}

/// What an event means for a client, which settles each delivery at once.
pub enum Heard<K> {
    Result(K, Outcome),
    Delivered(u32),
    Other,
}

/// What an event means for a server, which answers all other requests at once.
pub enum Asked<P: Protocol> {
    Login(P::Login),
    /// A part of MessageX's routing, by its command.
    Declared(&'static str),
    Store(u32, P::Put),
    Subscribed(Queue, P::Consumer),
    Settled(Vec<u32>),
    Other,
}

pub type Event<'i, S> = <S as Session>::Event<'i>;
pub type Parts<S> = (<S as Session>::Input, S);

pub trait Protocol: Sized {
    type Client: Session + Debug;
    type Server: Session + Debug;
    /// Identifies a call in its result.
    type Key: Ord + Copy + Debug;
    type Login;
    type Put;
    type Consumer: Copy;

    /// True if the server recognises a repeated message.
    const DEDUPLICATES: bool = false;

    /// Returns a client that consumes the queue.
    fn connect(now: Duration) -> Parts<Self::Client>;
    fn consume_neighbour(client: &mut Self::Client);
    /// Makes the session send a request of its own for the subscription of the main queue.
    fn renew(client: &mut Self::Client);
    fn produce(client: &mut Self::Client, number: u32, len: usize) -> Option<Self::Key>;
    fn hear(client: &mut Self::Client, event: Event<'_, Self::Client>) -> Heard<Self::Key>;
    fn disconnect(client: &mut Self::Client);

    fn accept(now: Duration) -> Parts<Self::Server>;
    /// Returns the queue to which an event subscribes, if any.
    fn subscribes_to(event: &Event<'_, Self::Server>) -> Option<Queue>;
    fn take(server: &mut Self::Server, event: Event<'_, Self::Server>) -> Asked<Self>;
    fn welcome(server: &mut Self::Server, login: Self::Login);
    fn store(server: &mut Self::Server, put: Self::Put);
    fn deliver(server: &mut Self::Server, consumer: Self::Consumer, number: u32, len: usize) -> bool;
}

/// Returns a JSON string, which all protocols can carry. Its text depends on both arguments.
fn payload(number: u32, len: usize) -> String {
    uncounted(|| {
        let part = format!("xxx{number}-{len}.");
        format!("\"{number:08}{}\"", &part.repeat(len / part.len() + 1)[..len])
    })
}

/// Returns the number of a message, and checks that each byte is the one that was sent.
fn number_in(received: &[u8]) -> u32 {
    let number = str::from_utf8(&received[1..9]).unwrap().parse().unwrap();
    assert!(received == payload(number, received.len() - 10).as_bytes(), "payload {number} is damaged");
    number
}

fn failure(was_never_sent: bool) -> Outcome {
    if was_never_sent { Outcome::NeverSent } else { Outcome::Unknown }
}

pub use bmq::Bmq;
mod bmq {
    use super::*;
    use bmq_codec::schema::QueueFlags;
    use bmq_codec::session::broker::{self, BrokerEvent, Delivery};
    use bmq_codec::session::client::{self, ClientEvent, PutError};
    use bmq_codec::session::{Handle, Subscription};
    use bmq_codec::{AckStatus, MessageGuid, NewPut, PutBuilder, PutMessage};

    const QUEUE: Handle = Handle { queue_id: 0, sub_queue_id: 0 };

    fn queue_of(handle: Handle) -> Queue {
        if handle == QUEUE { Queue::Main } else { Queue::Neighbour }
    }

    pub struct Bmq;

    impl Protocol for Bmq {
        type Client = client::Output;
        type Server = broker::Output;
        type Key = u64;
        type Login = broker::Unanswered;
        type Put = broker::Unacknowledged;
        type Consumer = (Handle, u32);

        const DEDUPLICATES: bool = true;

        fn connect(now: Duration) -> Parts<Self::Client> {
            let (input, mut output) = client::connect(client::Settings::new([1; 6]), now);
            let flags = QueueFlags::READ | QueueFlags::WRITE;
            output.open("bmq://d/q", flags, &[Subscription::default()]).unwrap();
            (input, output)
        }

        fn consume_neighbour(client: &mut Self::Client) {
            client.open("bmq://d/n", QueueFlags::READ, &[Subscription::default()]).unwrap();
        }

        /// If this call times out, the session asks for the earlier subscription again.
        fn renew(client: &mut Self::Client) {
            client.set_timeout(client::Timeout::Configure, Duration::from_secs(10));
            client.configure(QUEUE, &[Subscription { priority: 7, ..Subscription::default() }]).unwrap();
        }

        fn produce(client: &mut Self::Client, number: u32, len: usize) -> Option<u64> {
            client.put(QUEUE, &[], payload(number, len).as_bytes()).ok()
        }

        fn hear(client: &mut Self::Client, event: ClientEvent<'_>) -> Heard<u64> {
            match event {
                ClientEvent::Ack(ack) => match client.outcome(&ack) {
                    Ok(_) => Heard::Result(ack.number, Outcome::Stored),
                    Err(error) => Heard::Result(ack.number, failure(error == PutError::NeverSent)),
                },
                ClientEvent::Delivered(unconfirmed, message) => {
                    client.confirm(unconfirmed);
                    Heard::Delivered(number_in(message.plain_payload().unwrap()))
                }
                _ => Heard::Other,
            }
        }

        fn disconnect(client: &mut Self::Client) {
            client.disconnect();
        }

        fn accept(now: Duration) -> Parts<Self::Server> {
            broker::accept(broker::Settings::new([2; 6]), now)
        }

        fn subscribes_to(event: &BrokerEvent<'_>) -> Option<Queue> {
            let BrokerEvent::Configure(_, configure) = event else { return None };
            Some(queue_of(configure.handle))
        }

        fn take(server: &mut Self::Server, event: BrokerEvent<'_>) -> Asked<Self> {
            match event {
                BrokerEvent::Connect(login, _) => return Asked::Login(login),
                BrokerEvent::Open(request, _) => server.accept(request),
                BrokerEvent::Configure(request, configure) => {
                    server.accept(request);
                    if let Some(subscription) = configure.subscriptions.first() {
                        return Asked::Subscribed(
                            queue_of(configure.handle),
                            (configure.handle, subscription.id),
                        );
                    }
                }
                BrokerEvent::Put(put, message) => {
                    return Asked::Store(number_in(message.plain_payload().unwrap()), put);
                }
                BrokerEvent::Confirm(_, MessageGuid([.., a, b, c, d])) => {
                    return Asked::Settled(uncounted(|| vec![u32::from_be_bytes([a, b, c, d])]));
                }
                _ => {}
            }
            Asked::Other
        }

        fn welcome(server: &mut Self::Server, login: Self::Login) {
            server.accept(login);
        }

        fn store(server: &mut Self::Server, put: Self::Put) {
            server.ack(put, AckStatus::SUCCESS);
        }

        fn deliver(
            server: &mut Self::Server,
            (handle, subscription): (Handle, u32),
            number: u32,
            len: usize,
        ) -> bool {
            let mut event = PutBuilder::new(Vec::new());
            let payload = payload(number, len);
            uncounted(|| event.push(&NewPut { payload: payload.as_bytes(), ..NewPut::default() }).unwrap());
            let guid = MessageGuid((0x40 << 120 | u128::from(number)).to_be_bytes());
            let to = Delivery { handle, subscription, guid, is_redelivery: false };
            server.deliver(&to, &PutMessage::decode(&event.bytes()[8..]).unwrap()).unwrap()
        }
    }
}

pub use fila::Fila;
mod fila {
    use super::*;
    use fila_codec::message::*;
    use fila_codec::session::client::{self, ClientEvent};
    use fila_codec::session::server::{self, ServerEvent, Unanswered};
    use fila_codec::{ErrorCode, RequestId, Uuid};

    pub struct Fila;

    impl Protocol for Fila {
        type Client = client::Output;
        type Server = server::Output;
        type Key = RequestId;
        type Login = Unanswered<Handshake<'static>>;
        type Put = Unanswered<Enqueue<'static>>;
        type Consumer = (Queue, RequestId);

        fn connect(now: Duration) -> Parts<Self::Client> {
            let (input, mut output) = client::connect(client::Settings::default(), now);
            output.send(&Consume { queue: "q".into(), ..Consume::default() }).unwrap();
            (input, output)
        }

        fn consume_neighbour(client: &mut Self::Client) {
            client.send(&Consume { queue: Queue::Neighbour.name().into(), ..Consume::default() }).unwrap();
        }

        fn renew(client: &mut Self::Client) {
            client.set_idle_interval(Duration::from_secs(10));
        }

        fn produce(client: &mut Self::Client, number: u32, len: usize) -> Option<RequestId> {
            let payload = payload(number, len);
            let message = EnqueueMessage {
                queue: "q".into(),
                payload: payload.as_bytes().into(),
                ..Default::default()
            };
            client.send(&Enqueue { messages: [message][..].into() }).ok()
        }

        fn hear(client: &mut Self::Client, event: ClientEvent<'_>) -> Heard<RequestId> {
            match event {
                ClientEvent::Response(id, result) => {
                    Heard::Result(id, if result.is_ok() { Outcome::Stored } else { Outcome::Unknown })
                }
                ClientEvent::Unanswered(id) => Heard::Result(id, failure(client.was_never_sent(id))),
                ClientEvent::Delivered(unsettled, message) => {
                    client.ack(unsettled);
                    Heard::Delivered(number_in(message.payload.as_bytes()))
                }
                _ => Heard::Other,
            }
        }

        fn disconnect(client: &mut Self::Client) {
            client.disconnect();
        }

        fn accept(now: Duration) -> Parts<Self::Server> {
            server::accept(server::Settings::default(), now)
        }

        fn subscribes_to(event: &ServerEvent<'_>) -> Option<Queue> {
            let ServerEvent::Consume(_, consume) = event else { return None };
            Some(Queue::named(consume.queue.as_str()))
        }

        fn take(server: &mut Self::Server, event: ServerEvent<'_>) -> Asked<Self> {
            match event {
                ServerEvent::Connect(login, _) => Asked::Login(login),
                ServerEvent::Consume(request, consume) => {
                    let id = request.id();
                    let queue = Queue::named(consume.queue.as_str());
                    server.accept(request, &ConsumeOk::default());
                    Asked::Subscribed(queue, (queue, id))
                }
                ServerEvent::Enqueue(request, enqueue) => Asked::Store(
                    number_in(enqueue.messages.iter().next().unwrap().payload.as_bytes()),
                    request,
                ),
                ServerEvent::Ack(request, ack) => {
                    let results = uncounted(|| vec![ErrorCode::Ok; ack.items.len()]);
                    server.accept(request, &AckResult { results: results[..].into() });
                    Asked::Settled(uncounted(|| {
                        ack.items.iter().map(|item| item.message_id.as_u128() as u32).collect()
                    }))
                }
                _ => Asked::Other,
            }
        }

        fn welcome(server: &mut Self::Server, login: Self::Login) {
            server.welcome(login);
        }

        fn store(server: &mut Self::Server, put: Self::Put) {
            let results = [EnqueueItemResult::default()];
            server.accept(put, &EnqueueResult { results: results[..].into(), ..Default::default() });
        }

        fn deliver(
            server: &mut Self::Server,
            (queue, subscription): (Queue, RequestId),
            number: u32,
            len: usize,
        ) -> bool {
            let payload = payload(number, len);
            let message = DeliveredMessage {
                message_id: Uuid::from_u128(1 << 100 | u128::from(number)),
                queue: queue.name().into(),
                payload: payload.as_bytes().into(),
                ..Default::default()
            };
            server.deliver(subscription, &message).unwrap()
        }
    }
}

pub use mx::Mx;
mod mx {
    use super::{Queue, *};
    use mx_codec::json::{Object, Raw};
    use mx_codec::payload::*;
    use mx_codec::session::broker::{self, BrokerEvent, Unanswered};
    use mx_codec::session::client::{self, ClientEvent, CommandId};

    pub struct Mx;

    impl Protocol for Mx {
        type Client = client::Output;
        type Server = broker::Output;
        type Key = CommandId;
        type Login = Unanswered<Auth<'static>>;
        type Put = Unanswered<Publish<'static>>;
        type Consumer = Queue;

        fn connect(now: Duration) -> Parts<Self::Client> {
            let settings = client::Settings {
                username: "ada".into(),
                password: "secret".into(),
                max_concurrent: 100,
                ..Default::default()
            };
            let (input, mut output) = client::connect(settings, now);
            output.send(&Consume { queue_name: "q".into() }).unwrap();
            (input, output)
        }

        fn consume_neighbour(client: &mut Self::Client) {
            client.send(&Consume { queue_name: Queue::Neighbour.name().into() }).unwrap();
        }

        fn renew(client: &mut Self::Client) {
            client.pause();
            client.resume();
        }

        fn produce(client: &mut Self::Client, number: u32, len: usize) -> Option<CommandId> {
            let payload = payload(number, len);
            let message = Raw::new(&payload).unwrap();
            let publish = Publish {
                exchange_name: "e".into(),
                routing_key: "".into(),
                message,
                headers: Object::EMPTY,
            };
            client.send(&publish).ok()
        }

        fn hear(client: &mut Self::Client, event: ClientEvent<'_>) -> Heard<CommandId> {
            match event {
                ClientEvent::Response(id, result) => {
                    Heard::Result(id, if result.is_ok() { Outcome::Stored } else { Outcome::Unknown })
                }
                ClientEvent::Unanswered(id) => Heard::Result(id, failure(client.was_never_sent(id))),
                ClientEvent::Delivered(unsettled, message) => {
                    client.ack(unsettled);
                    Heard::Delivered(number_in(message.body.as_str().as_bytes()))
                }
                _ => Heard::Other,
            }
        }

        fn disconnect(client: &mut Self::Client) {
            client.disconnect();
        }

        fn accept(now: Duration) -> Parts<Self::Server> {
            let login_timeout = Some(Duration::from_secs(30));
            broker::accept(broker::Settings { connection_id: "c".into(), login_timeout }, now)
        }

        fn subscribes_to(event: &BrokerEvent<'_>) -> Option<Queue> {
            let BrokerEvent::Consume(_, consume) = event else { return None };
            Some(Queue::named(&consume.queue_name.to_cow()))
        }

        fn take(server: &mut Self::Server, event: BrokerEvent<'_>) -> Asked<Self> {
            match event {
                BrokerEvent::Auth(login, _) => Asked::Login(login),
                BrokerEvent::Consume(command, Consume { queue_name }) => {
                    let consumer = ConsumeOk {
                        consumer_tag: queue_name,
                        queue_name,
                        prefetch_count: 1,
                        message: "".into(),
                    };
                    server.accept(command, &consumer);
                    let queue = Queue::named(&queue_name.to_cow());
                    Asked::Subscribed(queue, queue)
                }
                BrokerEvent::Publish(command, publish) => {
                    Asked::Store(number_in(publish.message.as_str().as_bytes()), command)
                }
                BrokerEvent::Ack(command, ack) => {
                    server.accept(
                        command,
                        &AckOk { delivery_tag: ack.delivery_tag, acknowledged: true, message: "".into() },
                    );
                    Asked::Settled(vec![ack.delivery_tag.to_cow().parse().unwrap()])
                }
                BrokerEvent::Cancel(command, Cancel { consumer_tag }) => {
                    server.accept(
                        command,
                        &CancelOk {
                            consumer_tag,
                            queue_name: consumer_tag,
                            cancelled: true,
                            message: "".into(),
                        },
                    );
                    Asked::Other
                }
                BrokerEvent::ExchangeDeclare(command, ExchangeDeclare { name, r#type, .. }) => {
                    let exchange = Exchange { id: name, name, r#type, durable: true };
                    server.accept(command, &ExchangeDeclareOk { exchange });
                    Asked::Declared(ExchangeDeclare::COMMAND)
                }
                BrokerEvent::QueueDeclare(command, QueueDeclare { name, .. }) => {
                    let queue = mx_codec::payload::Queue {
                        id: name,
                        name,
                        durable: true,
                        exclusive: false,
                        auto_delete: false,
                        max_delivery_count: 5,
                        dead_letter_queue: None,
                    };
                    server.accept(command, &QueueDeclareOk { queue });
                    Asked::Declared(QueueDeclare::COMMAND)
                }
                BrokerEvent::Bind(command, Bind { exchange_name, queue_name, routing_key, arguments }) => {
                    let binding =
                        Binding { id: queue_name, exchange_name, queue_name, routing_key, arguments };
                    server.accept(command, &BindOk { binding });
                    Asked::Declared(Bind::COMMAND)
                }
                other => panic!("{other:?}"),
            }
        }

        fn welcome(server: &mut Self::Server, login: Self::Login) {
            server.accept(login, &AuthOk::default());
        }

        fn store(server: &mut Self::Server, put: Self::Put) {
            server.accept(put, &PublishOk { exchange_name: "e".into(), routed_queues: 1 });
        }

        fn deliver(server: &mut Self::Server, queue: Queue, number: u32, len: usize) -> bool {
            let payload = payload(number, len);
            let tag = number.to_string();
            let message = MessageDelivered {
                consumer_tag: queue.name().into(),
                queue_name: queue.name().into(),
                delivery_tag: (&tag).into(),
                body: Raw::new(&payload).unwrap(),
                ..Default::default()
            };
            server.deliver(&message).is_ok()
        }
    }
}
