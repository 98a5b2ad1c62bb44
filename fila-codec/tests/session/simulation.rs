//! Connects clients and a server in one thread. A seed decides how the network and the clock behave.
//!
//! Bytes arrive in pieces of any length. Connections stall or break at any point. Answers come late, in any
//! order, and sometimes twice. Both layouts are used. In the end, every message must have been accepted and
//! consumed, every request must have been answered once, and repeated deliveries must have been marked.
//!
//! A failure reports its seed. To run only that seed: `SEED=42 cargo test -p fila-codec --test session -- --ignored`.

use fila_codec::message::*;
use fila_codec::session::{Error, client, server};
use fila_codec::types::ErrorCode;
use fila_codec::{FrameDecoder, LIMITS, MaxFrame, Opcode, RequestId, Uuid};
use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::time::Duration;

/// Without optimisation, 500 seeds take some seconds.
const SEEDS: u64 = if cfg!(debug_assertions) { 500 } else { 20_000 };
const MESSAGES: u64 = 40;
/// After this many steps, connections no longer break.
const ROUGH_STEPS: u32 = 500;
const QUEUE: &str = "orders";
/// The maximum number of unsettled messages of the consumer.
const CREDIT: u32 = 8;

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

struct Stored {
    id: Uuid,
    payload: Vec<u8>,
    attempts: u32,
}

/// The state of the server that survives lost connections.
#[derive(Default)]
struct Store {
    last_id: u128,
    waiting: VecDeque<Stored>,
    unsettled: Vec<Stored>,
}

impl Store {
    /// Takes all messages back from a lost consumer.
    fn take_back(&mut self) {
        self.waiting.extend(self.unsettled.drain(..));
    }

    /// Ends the lease of a message.
    fn settle(&mut self, id: Uuid, is_done: bool) -> ErrorCode {
        let Some(index) = self.unsettled.iter().position(|stored| stored.id == id) else {
            return ErrorCode::MessageNotFound;
        };
        let stored = self.unsettled.swap_remove(index);
        if !is_done {
            self.waiting.push_back(stored);
        }
        ErrorCode::Ok
    }
}

/// An answer that the server has not sent yet.
enum Answer {
    Welcome(server::Unanswered<Handshake<'static>>),
    Enqueue(server::Unanswered<Enqueue<'static>>, Vec<EnqueueItemResult>),
    Consume(server::Unanswered<Consume<'static>>),
    Ack(server::Unanswered<Ack<'static>>, Vec<ErrorCode>),
    Nack(server::Unanswered<Nack<'static>>, Vec<ErrorCode>),
}

/// A client, its connection, and the server's side of it.
struct Link {
    client: (client::Input, client::Output),
    server: (server::Input, server::Output),
    to_server: VecDeque<u8>,
    to_client: VecDeque<u8>,
    /// Finds the frames of the server, so that some can be repeated.
    frames: FrameDecoder,
    answers: Vec<Answer>,
    /// The subscriptions that the server accepted. The last one gets the messages.
    consumers: Vec<RequestId>,
    stalled_until: Duration,
}

struct World {
    rng: Rng,
    now: Duration,
    connections: u32,
    is_deployed: bool,
    max_frame: MaxFrame,
    store: Store,
    /// Whether connections still break.
    is_rough: bool,
}

impl World {
    fn connect(&mut self) -> Link {
        self.connections += 1;
        let timeout = Duration::from_secs(10);
        let settings =
            client::Settings { timeout, ping_interval: timeout, max_pending: 5, ..Default::default() };
        let (input, mut output) = client::connect(settings, self.now);
        let mut hello = output.transmit();
        if self.is_deployed {
            // The handshake of a client that does not know the specified layout.
            hello.truncate(hello.len() - 4);
            hello[3] -= 4;
        }
        let settings = server::Settings {
            timeout,
            ping_interval: timeout,
            max_frame: self.max_frame,
            ..Default::default()
        };
        Link {
            client: (input, output),
            server: server::accept(settings, self.now),
            to_server: hello.into(),
            to_client: VecDeque::new(),
            frames: FrameDecoder::new(LIMITS),
            answers: Vec::new(),
            consumers: Vec::new(),
            stalled_until: self.now,
        }
    }

    /// Moves some bytes in both directions.
    fn transfer(&mut self, link: &mut Link) {
        link.to_server.extend(link.client.1.transmit());
        let sent = link.server.1.transmit();
        let mut frames = link.frames.frames(&sent);
        while let Some(frame) = frames.next().unwrap() {
            let header = frame.header();
            let len = (frame.body().len() as u32 + 6).to_be_bytes();
            let id = header.request_id.0.to_be_bytes();
            let bytes = [&len[..], &[header.opcode.0, header.flags.0], &id, frame.body()].concat();
            link.to_client.extend(&bytes);
            // A server accepts a client once, and marks messages that it delivers again.
            let may_repeat = ![Opcode::HANDSHAKE_OK, Opcode::DELIVERY].contains(&header.opcode);
            if may_repeat && !header.continues() && self.rng.once_in(20) {
                link.to_client.extend(&bytes);
            }
        }
        drop(frames);
        let most = if self.rng.once_in(3) { 9 } else { 2000 };
        let (input, output) = &mut link.server;
        let len = (self.rng.below(most) + 1).min(link.to_server.len());
        input.space().iter_mut().zip(link.to_server.drain(..len)).for_each(|(to, from)| *to = from);
        input.received(len, self.now, output);
        let (input, output) = &mut link.client;
        let len = (self.rng.below(most) + 1).min(link.to_client.len());
        input.space().iter_mut().zip(link.to_client.drain(..len)).for_each(|(to, from)| *to = from);
        input.received(len, self.now, output);
    }

    /// Runs the server.
    fn serve(&mut self, link: &mut Link) -> Result<(), Error> {
        let (input, output) = &mut link.server;
        while let Some(event) = input.next(output)? {
            use server::ServerEvent;
            link.answers.push(match event {
                ServerEvent::Connect(request, _) => Answer::Welcome(request),
                ServerEvent::Enqueue(request, enqueue) => {
                    let store = |message: EnqueueMessage<'_>| {
                        assert_eq!(
                            (message.queue.as_str(), message.headers.get("tenant")),
                            (QUEUE, Some("a".into()))
                        );
                        self.store.last_id += 1;
                        let (id, payload) =
                            (Uuid::from_u128(self.store.last_id), message.payload.as_bytes().to_vec());
                        self.store.waiting.push_back(Stored { id, payload, attempts: 0 });
                        EnqueueItemResult { message_id: id, ..Default::default() }
                    };
                    Answer::Enqueue(request, enqueue.messages.iter().map(store).collect())
                }
                ServerEvent::Consume(request, _) => Answer::Consume(request),
                ServerEvent::Ack(request, ack) => {
                    let settle = |item: AckItem<'_>| self.store.settle(item.message_id, true);
                    Answer::Ack(request, ack.items.iter().map(settle).collect())
                }
                ServerEvent::Nack(request, nack) => {
                    let settle = |item: NackItem<'_>| self.store.settle(item.message_id, false);
                    Answer::Nack(request, nack.items.iter().map(settle).collect())
                }
                ServerEvent::Credit(_) => continue,
                ServerEvent::Cancel(subscription) => {
                    link.consumers.retain(|consumer| *consumer != subscription);
                    self.store.take_back();
                    continue;
                }
                other => panic!("{other:?}"),
            });
        }
        if !self.rng.once_in(3) && !link.answers.is_empty() {
            match link.answers.swap_remove(self.rng.below(link.answers.len())) {
                Answer::Welcome(request) => output.welcome(request),
                Answer::Enqueue(request, results) => {
                    output.accept(
                        request,
                        &EnqueueResult { results: results[..].into(), ..Default::default() },
                    );
                }
                Answer::Consume(request) => {
                    link.consumers.push(request.id());
                    output.accept(request, &ConsumeOk { consumer_id: "c".into() });
                }
                Answer::Ack(request, codes) => {
                    output.accept(request, &AckResult { results: codes[..].into() })
                }
                Answer::Nack(request, codes) => {
                    output.accept(request, &NackResult { results: codes[..].into() })
                }
            }
        }
        if let Some(subscription) = link.consumers.last()
            && let Some(stored) = self.store.waiting.front()
        {
            let message = DeliveredMessage {
                message_id: stored.id,
                queue: QUEUE.into(),
                payload: stored.payload[..].into(),
                attempt_count: stored.attempts + 1,
                ..Default::default()
            };
            if output.deliver(*subscription, &message)? {
                let mut stored = self.store.waiting.pop_front().unwrap();
                stored.attempts += 1;
                self.store.unsettled.push(stored);
            }
        }
        Ok(())
    }
}

/// The state of the clients.
#[derive(Default)]
struct Results {
    /// Requests without an answer, with their messages.
    sent: BTreeMap<RequestId, Vec<u64>>,
    next: u64,
    accepted: BTreeSet<u64>,
    consumed: BTreeSet<u64>,
    delivered: BTreeSet<Uuid>,
    /// How many messages were delivered again.
    repeated: u32,
    /// How many requests had no answer in time.
    unanswered: u32,
    /// Messages that have to be sent again.
    failed: Vec<u64>,
    /// Messages that the consumer has.
    unsettled: Vec<client::Unsettled>,
}

impl Results {
    fn produce(&mut self, world: &mut World, link: &mut Link) {
        if !world.rng.once_in(3) {
            return;
        }
        let new = self.next..(self.next + world.rng.below(4) as u64).min(MESSAGES);
        let numbers: Vec<u64> = if self.failed.is_empty() { new.collect() } else { self.failed.clone() };
        let payloads: Vec<_> = numbers
            .iter()
            .map(|number| {
                let mut payload = number.to_be_bytes().to_vec();
                payload.resize(8 + world.rng.below(300), 7);
                payload
            })
            .collect();
        let headers = [("tenant".into(), "a".into())];
        let messages = payloads.iter().map(|payload| EnqueueMessage {
            queue: QUEUE.into(),
            headers: headers[..].into(),
            payload: payload[..].into(),
            ..Default::default()
        });
        let messages: Vec<_> = messages.collect();
        match link.client.1.send(&Enqueue { messages: messages[..].into() }) {
            Ok(id) => {
                self.next = self.next.max(numbers.last().map_or(0, |last| last + 1));
                self.failed.clear();
                assert!(self.sent.insert(id, numbers).is_none(), "{id} is in use");
            }
            Err(error) => assert_eq!((error, self.sent.len()), (Error::Full, 5)),
        }
    }

    fn producer(&mut self, link: &mut Link) -> Result<(), Error> {
        use client::ClientEvent;
        let (input, output) = &mut link.client;
        while let Some(event) = input.next(output)? {
            match event {
                ClientEvent::Response(id, result) => {
                    let numbers = self.sent.remove(&id).unwrap();
                    let Ok(Message::EnqueueResult(result)) = result else { panic!("{result:?}") };
                    assert_eq!(result.results.len(), numbers.len());
                    self.accepted.extend(numbers);
                }
                ClientEvent::Unanswered(id) => {
                    self.unanswered += 1;
                    self.failed.extend(self.sent.remove(&id).unwrap());
                }
                ClientEvent::Connected(_) => {}
                other => panic!("{other:?}"),
            }
        }
        Ok(())
    }

    fn consumer(&mut self, world: &mut World, link: &mut Link) -> Result<(), Error> {
        use client::ClientEvent;
        let (input, output) = &mut link.client;
        while let Some(event) = input.next(output)? {
            match event {
                ClientEvent::Delivered(unsettled, message) => {
                    assert_eq!(message.queue, QUEUE);
                    let number = u64::from_be_bytes(*message.payload.as_bytes().first_chunk().unwrap());
                    self.consumed.insert(number);
                    let is_new = self.delivered.insert(message.message_id);
                    assert!(is_new || message.attempt_count > 1, "{number} was delivered twice");
                    self.repeated += u32::from(!is_new);
                    self.unsettled.push(unsettled);
                    assert!(world.is_deployed || self.unsettled.len() <= CREDIT as usize);
                }
                ClientEvent::Unanswered(_) => {
                    // The subscription was cancelled.
                    self.unsettled.clear();
                    output.send(&consume())?;
                }
                ClientEvent::Connected(_) | ClientEvent::Response(_, Ok(Message::ConsumeOk(_))) => {}
                ClientEvent::NotSettled(_, code) => {
                    assert!(matches!(code, None | Some(ErrorCode::MessageNotFound)))
                }
                other => panic!("{other:?}"),
            }
        }
        while !self.unsettled.is_empty() && !world.rng.once_in(3) {
            let unsettled = self.unsettled.swap_remove(world.rng.below(self.unsettled.len()));
            match world.rng.below(10) {
                0 if world.is_rough => output.nack(unsettled, "no"),
                _ => output.ack(unsettled),
            }
        }
        Ok(())
    }
}

fn consume() -> Consume<'static> {
    Consume { queue: QUEUE.into(), credit: CREDIT, ..Default::default() }
}

/// Returns the numbers of connections, of repeated deliveries, and of requests without an answer in time.
fn simulate(seed: u64) -> [u32; 3] {
    let mut rng = Rng(seed);
    let is_deployed = rng.once_in(2);
    let max_frame = MaxFrame::advertised([40, 100, 500, 0][rng.below(4)]).unwrap();
    let (now, store) = (Duration::ZERO, Store::default());
    let mut world = World { rng, now, connections: 0, is_deployed, max_frame, store, is_rough: true };
    let mut results = Results::default();
    let mut producer = world.connect();
    let mut consumer = world.connect();
    consumer.client.1.send(&consume()).unwrap();
    for step in 0.. {
        world.is_rough = step < ROUGH_STEPS;
        world.now += Duration::from_millis(world.rng.below(100) as u64);
        results.produce(&mut world, &mut producer);
        for is_producer in [true, false] {
            let link = if is_producer { &mut producer } else { &mut consumer };
            if world.is_rough && world.rng.once_in(100) {
                link.stalled_until = world.now + Duration::from_millis(world.rng.below(30_000) as u64);
            }
            if link.stalled_until <= world.now {
                world.transfer(link);
            }
            link.client.1.timed_out(world.now);
            link.server.1.timed_out(world.now);
            let served = world.serve(link);
            let handled =
                if is_producer { results.producer(link) } else { results.consumer(&mut world, link) };
            let error = served.and(handled).err();
            let was_stalled = world.now < link.stalled_until + Duration::from_secs(2);
            assert!(error.is_none() || error == Some(Error::Silent) && was_stalled, "{error:?}");
            if error.is_some() || world.is_rough && world.rng.once_in(100) {
                *link = world.connect();
                if is_producer {
                    results.failed.extend(std::mem::take(&mut results.sent).into_values().flatten());
                } else {
                    world.store.take_back();
                    results.unsettled.clear();
                    link.client.1.send(&consume()).unwrap();
                }
            }
        }
        let is_done = results.accepted.len() as u64 == MESSAGES
            && results.consumed.len() as u64 == MESSAGES
            && world.store.waiting.is_empty()
            && world.store.unsettled.is_empty();
        if is_done && step > ROUGH_STEPS {
            break;
        }
        assert!(
            step < 20_000,
            "stuck: {} accepted, {} consumed",
            results.accepted.len(),
            results.consumed.len()
        );
    }
    [world.connections, results.repeated, results.unanswered]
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
    let mut total = [0; 3];
    for seed in seeds {
        match std::panic::catch_unwind(|| simulate(seed)) {
            Ok(result) => total.iter_mut().zip(result).for_each(|(total, result)| *total += result),
            Err(panic) => {
                eprintln!("SEED={seed} fails");
                std::panic::resume_unwind(panic);
            }
        }
    }
    let [connections, repeated, unanswered] = total;
    println!(
        "{count} seeds: {connections} connections, {repeated} messages delivered again, {unanswered} requests without an answer"
    );
    let is_rough = connections > 3 * count && repeated > count && unanswered > count / 10;
    assert!(count == 1 || is_rough, "the network is too reliable");
}
