//! Clients and a broker connected in one thread, with a network and a clock that depend on a seed.
//!
//! Bytes arrive in pieces of any length. Connections stall or break at any point. Answers come late, in any
//! order, and sometimes twice. In the end, every message must be stored once, acknowledged once and consumed,
//! and repeated deliveries must be marked.
//!
//! A failure contains its seed. To run only that seed:
//! `SEED=42 cargo test -p bmq-codec --test session network -- --ignored`.

use bmq_codec::schema::QueueFlags;
use bmq_codec::session::{Error, Handle, Subscription, broker, client};
use bmq_codec::{AckStatus, EncodingType, FrameDecoder, MessageGuid, PushFlags, PutMessage, limits};
use std::collections::{BTreeSet, HashSet, VecDeque};
use std::time::Duration;

/// Without optimisation, 500 seeds take some seconds.
const SEEDS: u64 = if cfg!(debug_assertions) { 500 } else { 10_000 };
const MESSAGES: u64 = 40;
/// The number of steps after which connections no longer break.
const ROUGH_STEPS: u32 = 3000;
const QUEUE: &str = "bmq://bmq.test.mem.priority/q";

/// Random numbers (SplitMix64).
struct Rng(u64);

impl Rng {
    fn below(&mut self, end: usize) -> usize {
        self.0 = self.0.wrapping_add(0x9E37_79B9_7F4A_7C15);
        let mut z = self.0;
        z = (z ^ (z >> 30)).wrapping_mul(0xBF58_476D_1CE4_E5B9);
        z = (z ^ (z >> 27)).wrapping_mul(0x94D0_49BB_1331_11EB);
        ((z ^ (z >> 31)) % end as u64) as usize
    }

    /// Returns true with a probability of one in `times`.
    fn once_in(&mut self, times: usize) -> bool {
        self.below(times) == 0
    }
}

struct Stored {
    guid: MessageGuid,
    message: Vec<u8>,
    was_delivered: bool,
}

/// State that survives lost connections.
#[derive(Default)]
struct Store {
    known: HashSet<MessageGuid>,
    /// The messages whose acknowledgement the client has received.
    acknowledged: HashSet<MessageGuid>,
    waiting: VecDeque<Stored>,
    unconfirmed: Vec<Stored>,
}

impl Store {
    /// Makes the unconfirmed messages of a lost consumer available again.
    fn take_back(&mut self) {
        self.waiting.extend(self.unconfirmed.drain(..));
    }
}

/// A client and the broker's end of its connection.
struct Link {
    client: (client::Input, client::Output),
    broker: (broker::Input, broker::Output),
    to_broker: VecDeque<u8>,
    to_client: VecDeque<u8>,
    /// Splits the broker's bytes into events, so that some can be repeated.
    events: FrameDecoder,
    /// Requests without an answer.
    requests: Vec<broker::Unanswered>,
    puts: Vec<broker::Unacknowledged>,
    /// The broker's consumer.
    consumer: Option<(Handle, u32)>,
    stalled_until: Duration,
    has_stalled: bool,
    is_closing: bool,
    /// The client's queue.
    handle: Option<Handle>,
}

struct World {
    rng: Rng,
    now: Duration,
    connections: u32,
    features: &'static str,
    store: Store,
    /// True while connections can break.
    is_rough: bool,
}

impl World {
    fn accept(&mut self) -> (broker::Input, broker::Output) {
        self.connections += 1;
        let [a, b, c, d] = self.connections.to_be_bytes();
        let mut settings = broker::Settings::new([9, 9, a, b, c, d]);
        settings.features = self.features.to_owned();
        settings.heartbeat = Duration::from_secs(1);
        settings.max_missed_heartbeats = 2;
        settings.negotiation_timeout = Duration::from_secs(20);
        broker::accept(settings, self.now)
    }

    fn link(&mut self, settings: client::Settings) -> Link {
        Link {
            client: client::connect(settings, self.now),
            broker: self.accept(),
            to_broker: VecDeque::new(),
            to_client: VecDeque::new(),
            events: FrameDecoder::new(limits::client()),
            requests: Vec::new(),
            puts: Vec::new(),
            consumer: None,
            stalled_until: Duration::ZERO,
            has_stalled: false,
            is_closing: false,
            handle: None,
        }
    }

    /// Breaks the connection, and connects the client again.
    fn reconnect(&mut self, link: &mut Link) {
        if link.consumer.take().is_some() {
            self.store.take_back();
        }
        link.broker = self.accept();
        link.to_broker.clear();
        link.to_client.clear();
        link.events.reset();
        link.requests.clear();
        link.puts.clear();
        link.stalled_until = self.now;
        link.has_stalled = false;
        let (input, output) = &mut link.client;
        input.reconnect(self.now, output);
    }

    /// Moves some bytes in both directions.
    fn transfer(&mut self, link: &mut Link) {
        link.to_broker.extend(link.client.1.transmit());
        let sent = link.broker.1.transmit();
        let mut frames = link.events.frames(&sent);
        while let Some(frame) = frames.next().unwrap() {
            link.to_client.extend(frame.bytes());
            // The broker introduces itself once, and marks messages that it delivers again.
            let may_repeat = frame.offset() > 0 && frame.bytes()[4] & 0x3F != 4;
            if may_repeat && self.rng.once_in(20) {
                link.to_client.extend(frame.bytes());
            }
        }
        let most = if self.rng.once_in(3) { 9 } else { 5000 };
        let (input, output) = &mut link.broker;
        let len = (self.rng.below(most) + 1).min(link.to_broker.len());
        input.space().iter_mut().zip(link.to_broker.drain(..len)).for_each(|(to, from)| *to = from);
        input.received(len, self.now, output);
        let (input, output) = &mut link.client;
        let len = (self.rng.below(most) + 1).min(link.to_client.len());
        input.space().iter_mut().zip(link.to_client.drain(..len)).for_each(|(to, from)| *to = from);
        input.received(len, self.now, output);
    }

    /// Handles the events of the broker.
    fn serve(&mut self, link: &mut Link) -> Result<(), Error> {
        let (input, output) = &mut link.broker;
        while let Some(event) = input.next(output)? {
            match event {
                broker::BrokerEvent::Connect(request, _) | broker::BrokerEvent::Authenticate(request, _) => {
                    output.accept(request);
                }
                broker::BrokerEvent::Open(request, _) => link.requests.push(request),
                broker::BrokerEvent::Configure(request, configure) => {
                    output.accept(request);
                    let subscription = configure.subscriptions.first();
                    link.consumer = subscription.map(|subscription| (configure.handle, subscription.id));
                }
                broker::BrokerEvent::Put(put, message) => {
                    let is_new = !self.store.acknowledged.contains(&put.guid());
                    assert!(is_new, "sent again after its acknowledgement");
                    if self.store.known.insert(put.guid()) {
                        let message = message.bytes().to_vec();
                        self.store.waiting.push_back(Stored {
                            guid: put.guid(),
                            message,
                            was_delivered: false,
                        });
                    }
                    link.puts.push(put);
                }
                broker::BrokerEvent::Confirm(_, guid) => {
                    self.store.unconfirmed.retain(|stored| stored.guid != guid)
                }
                broker::BrokerEvent::Close(_) => {
                    link.consumer = None;
                    self.store.take_back();
                }
                broker::BrokerEvent::Disconnect => panic!("nobody leaves"),
            }
        }
        if self.rng.once_in(2) && !link.requests.is_empty() {
            output.accept(link.requests.swap_remove(self.rng.below(link.requests.len())));
        }
        if self.rng.once_in(2) && !link.puts.is_empty() {
            output.ack(link.puts.swap_remove(self.rng.below(link.puts.len())), AckStatus::SUCCESS);
        }
        if let Some((handle, subscription)) = link.consumer
            && self.store.unconfirmed.len() < 10
            && let Some(mut stored) = self.store.waiting.pop_front()
        {
            let (guid, is_redelivery) = (stored.guid, stored.was_delivered);
            let to = broker::Delivery { handle, subscription, guid, is_redelivery };
            assert!(output.deliver(&to, &PutMessage::decode(&stored.message)?)?);
            stored.was_delivered = true;
            self.store.unconfirmed.push(stored);
        }
        Ok(())
    }
}

/// What the clients expect.
#[derive(Default)]
struct Results {
    /// Messages without an acknowledgement: the number of the session and that of this test.
    sent: Vec<(u64, u64)>,
    next: u64,
    acknowledged: BTreeSet<u64>,
    consumed: BTreeSet<u64>,
    /// How many messages were delivered again.
    repeated: u32,
    /// Messages that have to be sent again, because a client without GUIDs lost its connection.
    failed: Vec<u64>,
}

impl Results {
    fn produce(&mut self, world: &mut World, link: &mut Link) {
        let Some(handle) = link.handle else { return };
        let message = self.failed.last().copied().unwrap_or(self.next);
        if message == MESSAGES || !world.rng.once_in(3) {
            return;
        }
        let mut payload = message.to_be_bytes().to_vec();
        // Few are long enough to be compressed, which takes most of the time.
        let most = if world.rng.once_in(20) { 3000 } else { 100 };
        payload.resize(8 + world.rng.below(most), 7);
        match link.client.1.put(handle, &[], &payload) {
            Ok(number) => {
                self.sent.push((number, message));
                if self.failed.pop().is_none() {
                    self.next += 1;
                }
            }
            Err(error) => assert_eq!(error, Error::Full),
        }
    }

    /// Handles the events of a client.
    fn handle(&mut self, world: &mut World, link: &mut Link, has_guids: bool) -> Result<(), Error> {
        let (input, output) = &mut link.client;
        while let Some(event) = input.next(output)? {
            match event {
                // The queue was closed before it was open.
                client::ClientEvent::Opened(_, Err(_)) if link.is_closing => {}
                client::ClientEvent::Opened(handle, result) => {
                    assert_eq!((result, Some(handle)), (Ok(()), link.handle))
                }
                client::ClientEvent::Closed(_) => {
                    link.is_closing = false;
                    let subscriptions = [Subscription::default()];
                    link.handle = Some(output.open(QUEUE, QueueFlags::READ, &subscriptions)?);
                }
                client::ClientEvent::Ack(ack) => {
                    let index = self.sent.iter().position(|(number, _)| *number == ack.number).unwrap();
                    let (_, message) = self.sent.swap_remove(index);
                    if ack.status == Some(AckStatus::SUCCESS) {
                        assert!(self.acknowledged.insert(message), "{message} was acknowledged twice");
                        world.store.acknowledged.insert(ack.guid);
                    } else {
                        assert!(!has_guids, "{message} failed: {:?}", ack.status);
                        self.failed.push(message);
                    }
                }
                client::ClientEvent::Delivered(unconfirmed, message) => {
                    let mut inflater = bmq_codec::compression::Inflater::new();
                    let contents = message.contents(&mut inflater, 5000)?;
                    let number = u64::from_be_bytes(*contents.payload.first_chunk().unwrap());
                    let is_marked = message.flags().contains(PushFlags::OUT_OF_ORDER);
                    let is_new = self.consumed.insert(number);
                    assert!(is_new || is_marked || !has_guids, "{number} was delivered twice");
                    self.repeated += u32::from(!is_new);
                    if !world.is_rough || !world.rng.once_in(5) {
                        output.confirm(unconfirmed);
                    }
                }
                client::ClientEvent::Refused(refusal) => panic!("{refusal:?}"),
                client::ClientEvent::Connected(_) | client::ClientEvent::Configured(..) => {}
                client::ClientEvent::Disconnected => panic!("nobody leaves"),
            }
        }
        Ok(())
    }
}

/// Returns the number of connections and of repeated deliveries.
fn simulate(seed: u64) -> (u32, u32) {
    let mut rng = Rng(seed);
    let features = [
        "PROTOCOL_ENCODING:BER,JSON;MPS:MESSAGE_PROPERTIES_EX;SUBSCRIPTIONS:CONFIGURE_STREAM",
        "PROTOCOL_ENCODING:BER,JSON",
    ];
    let features = features[rng.below(2)];
    let mut settings = client::Settings::new([1; 6]);
    settings.compresses = rng.once_in(2);
    settings.encoding = [EncodingType::BER, EncodingType::JSON][rng.below(2)];
    settings.max_unacknowledged_bytes = 20_000;
    settings.timeout = Duration::from_secs(60);
    if rng.once_in(4) {
        settings.guid_client_id = None;
    }
    let has_guids = settings.guid_client_id.is_some();
    let mut world =
        World { rng, now: Duration::ZERO, connections: 0, features, store: Store::default(), is_rough: true };

    let mut producer = world.link(settings.clone());
    producer.handle = Some(producer.client.1.open(QUEUE, QueueFlags::WRITE, &[]).unwrap());
    settings.guid_client_id = Some([2; 6]);
    let mut consumer = world.link(settings);
    let subscriptions = [Subscription::default()];
    consumer.handle = Some(consumer.client.1.open(QUEUE, QueueFlags::READ, &subscriptions).unwrap());

    let mut results = Results::default();
    for step in 0.. {
        world.is_rough = step < ROUGH_STEPS;
        if step == ROUGH_STEPS {
            // The broker delivers again what the consumer did not confirm.
            world.reconnect(&mut consumer);
        }
        world.now += Duration::from_millis(world.rng.below(100) as u64);
        results.produce(&mut world, &mut producer);
        for link in [&mut producer, &mut consumer] {
            if world.is_rough && world.rng.once_in(300) {
                world.reconnect(link);
            }
            if world.is_rough && world.rng.once_in(300) {
                link.has_stalled = true;
                link.stalled_until = world.now + Duration::from_millis(world.rng.below(8000) as u64);
            }
            if link.stalled_until <= world.now {
                world.transfer(link);
            }
            link.client.1.timed_out(world.now);
            link.broker.1.timed_out(world.now);
            let served = world.serve(link);
            let handled = results.handle(&mut world, link, has_guids);
            if let Err(error) = served.and(handled) {
                assert_eq!(error, Error::Silent);
                assert!(link.has_stalled, "a healthy connection has ended");
                world.reconnect(link);
            }
        }
        if world.is_rough && world.rng.once_in(200) {
            let (output, handle) = (&mut consumer.client.1, consumer.handle.unwrap());
            // This fails while the queue is busy.
            let _ = if world.rng.once_in(2) {
                output.configure(handle, &[Subscription { priority: 5, ..Subscription::default() }])
            } else {
                consumer.is_closing = true;
                output.close(handle)
            };
        }
        let is_done = results.acknowledged.len() as u64 == MESSAGES
            && results.consumed.len() as u64 == MESSAGES
            && world.store.waiting.is_empty()
            && world.store.unconfirmed.is_empty();
        if is_done {
            break;
        }
        assert!(step < 20_000, "stuck: {} sent, {results:?}", results.next);
    }
    if has_guids {
        assert_eq!(world.store.known.len() as u64, MESSAGES, "each message is stored once");
    }
    (world.connections, results.repeated)
}

impl std::fmt::Debug for Results {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "{} acknowledged, {} consumed", self.acknowledged.len(), self.consumed.len())
    }
}

#[test]
#[ignore = "slow: cargo xtask test --only long"]
fn slow_nothing_is_lost_or_repeated_without_a_mark() {
    let seeds = match std::env::var("SEED") {
        Ok(seed) => {
            let seed = seed.parse().unwrap();
            seed..seed + 1
        }
        Err(_) => 0..SEEDS,
    };
    let count = (seeds.end - seeds.start) as u32;
    let (mut connections, mut repeated) = (0, 0);
    for seed in seeds {
        match std::panic::catch_unwind(|| simulate(seed)) {
            Ok(result) => {
                connections += result.0;
                repeated += result.1;
            }
            Err(panic) => {
                eprintln!("SEED={seed} fails");
                std::panic::resume_unwind(panic);
            }
        }
    }
    println!("{count} seeds, {connections} connections, {repeated} messages delivered again");
    assert!(count == 1 || (connections > 3 * count && repeated > count), "the network is too reliable");
}
