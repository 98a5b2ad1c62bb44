//! Connects clients and a broker in one thread. A seed decides how the network and the clock behave.
//!
//! Bytes arrive in pieces of any length. Connections stall or break at any point. Responses come late, in any
//! order, and sometimes twice. In the end, every message must have been stored and consumed, and repeated
//! deliveries must have been marked.
//!
//! A failure reports its seed. To run only that seed:
//! `SEED=42 cargo test -p mx-codec --features serde --test behaviour network -- --ignored`.

use std::collections::{BTreeMap, BTreeSet, HashSet, VecDeque};
use std::time::Duration;

use mx_codec::json::{Object, Raw};
use mx_codec::payload::*;
use mx_codec::session::client::CommandId;
use mx_codec::session::{Error, broker, client};
use mx_codec::{FrameDecoder, LIMITS, names};

/// Without optimisation, 500 seeds take some seconds.
const SEEDS: u64 = if cfg!(debug_assertions) { 500 } else { 10_000 };
const MESSAGES: u64 = 40;
/// After this many steps, connections no longer break.
const ROUGH_STEPS: u32 = 3000;
/// How long a consumer may take to settle a message.
const ACK_TIMEOUT: Duration = Duration::from_secs(20);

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

    /// Returns true once in `times` calls on average.
    fn once_in(&mut self, times: usize) -> bool {
        self.below(times) == 0
    }
}

/// A message in the broker.
struct Stored {
    id: usize,
    number: u64,
    deliveries: u32,
}

/// A response that the broker has not sent yet.
type Answer = Box<dyn FnOnce(&mut broker::Output)>;

/// A client, its connection, and the broker's side of it.
struct Link {
    client: (client::Input, client::Output),
    broker: (broker::Input, broker::Output),
    to_broker: VecDeque<u8>,
    to_client: VecDeque<u8>,
    /// Finds the messages of the broker, so that some can be repeated.
    frames: FrameDecoder,
    answers: Vec<Answer>,
    /// Whether the broker has a consumer on this connection.
    is_consumer: bool,
    /// The message that the consumer must settle, its tag, and the deadline.
    unsettled: Option<(u32, Stored, Duration)>,
    stalled_until: Duration,
    started: Duration,
    /// The time at which the client last received bytes.
    heard: Duration,
    /// Whether the broker has sent its response to `AUTH`.
    is_accepted: bool,
    /// Whether the client has received it.
    is_connected: bool,
    /// Commands without a response.
    commands: BTreeMap<CommandId, Sent>,
    max_concurrent: usize,
}

/// What a client sent.
enum Sent {
    Publish(u64),
    Consume,
    Settle,
}

struct World {
    rng: Rng,
    now: Duration,
    connections: u32,
    last_tag: u32,
    /// Messages that no consumer has.
    waiting: VecDeque<Stored>,
    /// How many messages were stored.
    stored: usize,
    /// Whether connections still break.
    is_rough: bool,
}

impl World {
    fn connect(&mut self, max_concurrent: usize) -> Link {
        self.connections += 1;
        let settings = client::Settings {
            username: "ada".into(),
            password: "secret".into(),
            max_concurrent,
            ..client::Settings::default()
        };
        let login_timeout = Some(Duration::from_secs(20));
        let connection_id = self.connections.to_string();
        Link {
            client: client::connect(settings, self.now),
            broker: broker::accept(broker::Settings { connection_id, login_timeout }, self.now),
            to_broker: VecDeque::new(),
            to_client: VecDeque::new(),
            frames: FrameDecoder::new(LIMITS),
            answers: Vec::new(),
            is_consumer: false,
            unsettled: None,
            stalled_until: Duration::ZERO,
            started: self.now,
            heard: self.now,
            is_accepted: false,
            is_connected: false,
            commands: BTreeMap::new(),
            max_concurrent,
        }
    }

    /// Moves some bytes in both directions.
    fn transfer(&mut self, link: &mut Link) {
        link.to_broker.extend(link.client.1.transmit());
        let sent = link.broker.1.transmit();
        let mut frames = link.frames.frames(&sent);
        while let Some(frame) = frames.next().unwrap() {
            link.to_client.extend(frame.bytes());
            let is_response = frame.bytes().windows(10).any(|text| text == b"\"RESPONSE\"");
            if is_response && self.rng.once_in(20) {
                link.to_client.extend(frame.bytes());
            }
        }
        let most = if self.rng.once_in(3) { 9 } else { 1000 };
        let len = (self.rng.below(most) + 1).min(link.to_broker.len());
        if len > 0 {
            let (input, output) = &mut link.broker;
            input.space().iter_mut().zip(link.to_broker.drain(..len)).for_each(|(to, from)| *to = from);
            input.received(len, self.now, output);
        }
        let len = (self.rng.below(most) + 1).min(link.to_client.len());
        if len > 0 {
            link.heard = self.now;
            let (input, output) = &mut link.client;
            input.space().iter_mut().zip(link.to_client.drain(..len)).for_each(|(to, from)| *to = from);
            input.received(len, self.now, output);
        }
    }

    /// Runs the broker.
    fn serve(&mut self, link: &mut Link) -> Result<(), Error> {
        let (input, output) = &mut link.broker;
        while let Some(event) = input.next(output)? {
            link.answers.push(match event {
                broker::BrokerEvent::Auth(command, _) => Box::new(|output| {
                    let (username, connection_id, message) = ("ada".into(), "1".into(), "".into());
                    output.accept(command, &AuthOk { authenticated: true, username, connection_id, message });
                }),
                broker::BrokerEvent::Publish(command, publish) => {
                    let number = publish.message.deserialize()?;
                    self.waiting.push_back(Stored { id: self.stored, number, deliveries: 0 });
                    self.stored += 1;
                    Box::new(|output| {
                        output.accept(command, &PublishOk { exchange_name: "e".into(), routed_queues: 1 });
                    })
                }
                broker::BrokerEvent::Consume(command, _) => {
                    link.is_consumer = true;
                    Box::new(|output| {
                        let (consumer_tag, queue_name, message) = ("t".into(), "q".into(), "".into());
                        let response = ConsumeOk { consumer_tag, queue_name, prefetch_count: 1, message };
                        output.accept(command, &response);
                    })
                }
                broker::BrokerEvent::Ack(command, ack) => {
                    let tag = ack.delivery_tag.to_string();
                    if link.unsettled.take_if(|(known, ..)| known.to_string() == tag).is_none() {
                        output.refuse(command, names::ERR_INVALID_DELIVERY_TAG, "");
                        continue;
                    }
                    Box::new(move |output| {
                        let (delivery_tag, message) = ((&tag).into(), "".into());
                        output.accept(command, &AckOk { delivery_tag, acknowledged: true, message });
                    })
                }
                broker::BrokerEvent::Nack(command, nack) => {
                    let tag = nack.delivery_tag.to_string();
                    if let Some((_, stored, _)) =
                        link.unsettled.take_if(|(known, ..)| known.to_string() == tag)
                    {
                        self.waiting.push_front(stored);
                    }
                    output.refuse(command, names::ERR_NACK_FAILED, "the response does not matter");
                    continue;
                }
                other => panic!("no client sends {other:?}"),
            });
        }
        if self.rng.once_in(2) && !link.answers.is_empty() {
            link.answers.swap_remove(self.rng.below(link.answers.len()))(output);
            link.is_accepted = true;
        }
        if let Some((_, stored, _)) = link.unsettled.take_if(|(.., deadline)| *deadline <= self.now) {
            self.waiting.push_front(stored);
        }
        if link.is_consumer
            && link.unsettled.is_none()
            && let Some(mut stored) = self.waiting.pop_front()
        {
            stored.deliveries += 1;
            self.last_tag += 1;
            let [id, tag, body] =
                [stored.id as u64, self.last_tag.into(), stored.number].map(|n| n.to_string());
            output
                .deliver(&MessageDelivered {
                    consumer_tag: "t".into(),
                    queue_name: "q".into(),
                    message_id: (&id).into(),
                    delivery_tag: (&tag).into(),
                    body: Raw::new(&body).unwrap(),
                    headers: Object::EMPTY,
                    routing_key: "".into(),
                    delivery_count: stored.deliveries,
                    created_at: "".into(),
                })
                .unwrap();
            link.unsettled = Some((self.last_tag, stored, self.now + ACK_TIMEOUT));
        }
        Ok(())
    }
}

/// The state of the clients.
#[derive(Default)]
struct Results {
    next: u64,
    /// Messages that have to be sent again, as there was no response.
    failed: Vec<u64>,
    acknowledged: BTreeSet<u64>,
    consumed: BTreeSet<u64>,
    /// The ids and delivery counts of all deliveries.
    deliveries: HashSet<(String, u32)>,
}

impl Results {
    fn produce(&mut self, world: &mut World, link: &mut Link) {
        if !world.rng.once_in(3) {
            return;
        }
        let number = match self.failed.pop() {
            Some(number) => number,
            None if self.next == MESSAGES => return,
            None => {
                self.next += 1;
                self.next - 1
            }
        };
        let message = number.to_string();
        let command = link.client.1.send(&Publish {
            exchange_name: "e".into(),
            routing_key: "".into(),
            message: Raw::new(&message).unwrap(),
            headers: Object::EMPTY,
        });
        link.commands.insert(command.unwrap(), Sent::Publish(number));
    }

    /// Handles the events of a client.
    fn handle(&mut self, world: &mut World, link: &mut Link) -> Result<(), Error> {
        let (input, output) = &mut link.client;
        while let Some(event) = input.next(output)? {
            match event {
                client::ClientEvent::Connected => link.is_connected = true,
                client::ClientEvent::Refused(failure) => panic!("{failure}"),
                client::ClientEvent::Response(command, result) => {
                    // A command has one response.
                    match link.commands.remove(&command).unwrap() {
                        Sent::Publish(number) => {
                            result.unwrap();
                            assert!(self.acknowledged.insert(number), "{number} was sent again without need");
                        }
                        Sent::Consume => assert!(result.is_ok()),
                        Sent::Settle => {}
                    }
                }
                client::ClientEvent::Unanswered(command) => {
                    // A command has one response.
                    match link.commands.remove(&command).unwrap() {
                        Sent::Publish(number) => self.failed.push(number),
                        Sent::Consume => {
                            let command = output.send(&Consume { queue_name: "q".into() }).unwrap();
                            link.commands.insert(command, Sent::Consume);
                        }
                        Sent::Settle => {}
                    }
                }
                client::ClientEvent::Delivered(unsettled, message) => {
                    let delivery = (message.message_id.to_string(), message.delivery_count);
                    assert!(self.deliveries.insert(delivery), "a repetition is not marked");
                    self.consumed.insert(message.body.deserialize()?);
                    let command = match world.rng.below(if world.is_rough { 10 } else { 1 }) {
                        // The client forgets the message.
                        9 => continue,
                        8 => output.nack(unsettled, true),
                        _ => output.ack(unsettled),
                    };
                    link.commands.insert(command, Sent::Settle);
                }
            }
        }
        Ok(())
    }

    /// Breaks the connection, and connects the client again.
    fn reconnect(&mut self, world: &mut World, link: &mut Link) {
        let new = world.connect(link.max_concurrent);
        let old = std::mem::replace(link, new);
        world.waiting.extend(old.unsettled.map(|(_, stored, _)| stored));
        for sent in old.commands.into_values() {
            match sent {
                Sent::Publish(number) => self.failed.push(number),
                Sent::Consume | Sent::Settle => {}
            }
        }
    }
}

/// Returns the numbers of connections and of repeated deliveries.
fn simulate(seed: u64) -> (u32, usize) {
    let mut world = World {
        rng: Rng(seed),
        now: Duration::ZERO,
        connections: 0,
        last_tag: 0,
        waiting: VecDeque::new(),
        stored: 0,
        is_rough: true,
    };
    let max_concurrent = world.rng.below(5) + 1;
    let (mut producer, mut consumer) = (world.connect(max_concurrent), world.connect(max_concurrent));
    let mut results = Results::default();
    let mut is_consuming = false;
    for step in 0.. {
        world.is_rough = step < ROUGH_STEPS;
        world.now += Duration::from_millis(world.rng.below(100) as u64);
        results.produce(&mut world, &mut producer);
        if !is_consuming {
            let command = consumer.client.1.send(&Consume { queue_name: "q".into() }).unwrap();
            consumer.commands.insert(command, Sent::Consume);
            is_consuming = true;
        }
        for (link, is_consumer) in [(&mut producer, false), (&mut consumer, true)] {
            let mut is_broken = world.is_rough && world.rng.once_in(300);
            if world.is_rough && world.rng.once_in(300) {
                link.stalled_until = world.now + Duration::from_millis(world.rng.below(30_000) as u64);
            }
            if link.stalled_until <= world.now {
                world.transfer(link);
            }
            link.client.1.timed_out(world.now);
            link.broker.1.timed_out(world.now);
            let served = world.serve(link);
            let handled = results.handle(&mut world, link);
            let [age, silence] = [link.started, link.heard].map(|since| (world.now - since).as_secs());
            let is_client_late = !link.is_accepted && age >= 20;
            let is_broker_late = if link.is_connected { silence >= 45 } else { age >= 15 };
            for (result, is_late) in [(served, is_client_late), (handled, is_broker_late)] {
                if let Err(error) = result {
                    let was_stalled = link.stalled_until > link.started;
                    assert!(matches!(error, Error::Silent) && was_stalled && is_late, "{error}");
                    is_broken = true;
                }
            }
            if is_broken {
                results.reconnect(&mut world, link);
                is_consuming &= !is_consumer;
            }
        }
        let is_done = results.acknowledged.len() as u64 == MESSAGES
            && results.failed.is_empty()
            && world.waiting.is_empty()
            && consumer.unsettled.is_none()
            && [&producer, &consumer]
                .iter()
                .all(|link| link.commands.is_empty() && link.client.1.deadline().is_none());
        if is_done {
            break;
        }
        assert!(step < 20_000, "stuck: {} acknowledged", results.acknowledged.len());
    }
    assert_eq!(results.consumed.len() as u64, MESSAGES, "a message is lost");
    (world.connections, results.deliveries.len() - world.stored)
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
    assert!(
        count == 1 || (connections > 3 * count && repeated > count as usize),
        "the network is too reliable"
    );
}
