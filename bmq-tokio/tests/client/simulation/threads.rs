//! Random programs with the client's own thread, a running clock and a real broker.
//!
//! Each program is a process that exits right after its ending. It prints what the client has told it, and the test compares
//! that with the queue. A seed fixes the steps of each thread, but not their order.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};
use std::{io, process, thread};

use bmq_tokio::{Client, Consumer, Error, Options, Producer, PutError, Receipt, Subscription};
use fastrand::Rng;
use tokio::io::{AsyncRead, AsyncReadExt, AsyncWrite, AsyncWriteExt};
use tokio::net::{TcpListener, TcpStream};
use tokio::runtime::Runtime;
use tokio::sync::watch;

use super::plan::{MILLI, pick};
use crate::process::{arguments, run_again};
use crate::scripted::SECOND;
use crate::threads::{block_until, runtime, without_tokio};
use crate::{Broker, PRIORITY, soon, uri};

/// The time without progress for which the last drop waits.
const PATIENCE: Duration = Duration::from_secs(2);

#[derive(Clone, Copy, Debug, PartialEq)]
enum Ending {
    Close,
    Drain,
    Drop,
}

#[derive(Clone, Copy, Debug)]
struct Program {
    seed: u64,
    ending: Ending,
    senders: usize,
    workers: usize,
    has_cuts: bool,
    /// True if the broker is gone for good before the last messages.
    ends_in_outage: bool,
    /// True if the ending waits until the workers have seen each acknowledged message.
    awaits_jobs: bool,
    /// The percentage of reads that the network delays.
    delays: u32,
    send_timeout: Duration,
    max_unacknowledged_bytes: usize,
    max_unconfirmed_messages: i64,
}

impl Program {
    fn draw(seed: u64) -> Self {
        let random = &mut Rng::with_seed(seed);
        Self {
            seed,
            ending: [Ending::Close, Ending::Drain, Ending::Drop][(seed % 3) as usize],
            senders: random.usize(1..4),
            workers: random.usize(..4),
            has_cuts: random.bool(),
            ends_in_outage: random.u32(..5) == 0,
            awaits_jobs: random.bool(),
            delays: pick(random, [0, 5, 50]),
            send_timeout: MILLI * pick(random, [0, 0, 0, 20]),
            max_unacknowledged_bytes: pick(random, [2000, 64 << 20, 64 << 20]),
            max_unconfirmed_messages: pick(random, [3, 1000]),
        }
    }

    fn options(&self) -> Options {
        let close_timeout = match (self.ends_in_outage, self.ending) {
            (true, Ending::Drain) => SECOND / 10,
            _ => SECOND * 100,
        };
        Options::new()
            .backoff(MILLI, MILLI * 20)
            .close_timeout(close_timeout)
            .send_timeout(self.send_timeout)
            .max_unacknowledged_bytes(self.max_unacknowledged_bytes)
    }
}

/// A relay to the broker. A change of the value cuts its connections, and it takes no new one before that time.
type Network = watch::Sender<Instant>;

fn relay(runtime: &Runtime, broker: String, program: Program) -> (Network, String) {
    let listener = runtime.block_on(TcpListener::bind("127.0.0.1:0")).unwrap();
    let address = listener.local_addr().unwrap().to_string();
    let (network, mut cuts) = watch::channel(Instant::now());
    runtime.spawn(async move {
        let mut random = Rng::with_seed(program.seed);
        loop {
            // On Windows and macOS, this fails if the client has reset the connection already.
            let Ok((mut near, _)) = listener.accept().await else { continue };
            if Instant::now() < *cuts.borrow_and_update() {
                continue;
            }
            let mut far = TcpStream::connect(&broker).await.unwrap();
            let _ = near.set_nodelay(true).and(far.set_nodelay(true));
            let (from_client, to_client) = near.split();
            let (from_broker, to_broker) = far.split();
            tokio::select! {
                _ = forward(from_client, to_broker, program.delays, random.fork()) => {}
                _ = forward(from_broker, to_client, program.delays, random.fork()) => {}
                _ = cuts.changed() => {}
            }
        }
    });
    (network, address)
}

async fn forward(
    mut from: impl AsyncRead + Unpin,
    mut to: impl AsyncWrite + Unpin,
    delays: u32,
    mut random: Rng,
) -> io::Result<()> {
    let mut buffer = vec![0; 1 << 16];
    while let len @ 1.. = from.read(&mut buffer).await? {
        if random.u32(..100) < delays {
            tokio::time::sleep(MILLI * random.u32(..3)).await;
        }
        to.write_all(&buffer[..len]).await?;
    }
    Ok(())
}

/// Returns the first word of a payload, which is unique.
fn name_of(payload: &[u8]) -> String {
    String::from_utf8(payload.split(|byte| *byte == b' ').next().unwrap().to_vec()).unwrap()
}

/// The acknowledged messages, and those that a worker has got.
#[derive(Default)]
struct Progress {
    acknowledged: BTreeSet<String>,
    received: BTreeSet<String>,
}

struct Sender {
    name: usize,
    sent: usize,
    random: Rng,
    client: Client,
    producer: Producer,
    progress: Arc<Mutex<Progress>>,
}

impl Sender {
    async fn run(mut self, program: Program, network: Network) {
        for _ in 0..self.random.u32(..30) {
            match self.random.u32(..20) {
                0..6 => self.send(1, 100).await,
                6..9 => self.send(20, 100).await,
                9 => self.send(3, 600_000).await,
                10..14 => self.post_and_forget(),
                14..17 => thread::sleep(MILLI / 4 * self.random.u32(..12)),
                17 => tell("flushed", self.client.flush().await, &self.client),
                _ if program.has_cuts => {
                    network.send_replace(Instant::now() + MILLI * self.random.u32(..30));
                }
                _ => {}
            }
        }
    }

    fn payload(&mut self, len: usize) -> (String, String) {
        self.sent += 1;
        let name = format!("{}-{}", self.name, self.sent);
        let payload = format!("{name} {}", "x".repeat(self.random.usize(len / 2..len)));
        (name, payload)
    }

    async fn send(&mut self, count: usize, len: usize) {
        let mut receipts: Vec<(String, Receipt)> = Vec::new();
        for _ in 0..count {
            let (name, payload) = self.payload(len);
            match self.producer.post(&[], payload).await {
                Ok(receipt) => receipts.push((name, receipt)),
                Err(_) => println!("fact unsent {name}"),
            }
        }
        for (name, receipt) in receipts {
            match receipt.await {
                Ok(guid) => {
                    println!("fact acknowledged {name} {guid}");
                    self.progress.lock().unwrap().acknowledged.insert(name);
                }
                Err(Error::Put(PutError::NeverSent)) => println!("fact unsent {name}"),
                Err(Error::Put(PutError::Unknown)) => println!("fact unknown {name}"),
                Err(error) => panic!("{error}"),
            }
        }
    }

    fn post_and_forget(&mut self) {
        for _ in 0..self.random.u32(1..20) {
            let (name, payload) = self.payload(100);
            let fact = if self.producer.try_post(&[], payload).is_ok() { "forgotten" } else { "unsent" };
            println!("fact {fact} {name}");
        }
    }
}

/// Runs jobs that block. No timer wakes this, so a lost wake-up is a hang.
async fn work(mut consumer: Consumer, mut random: Rng, progress: Arc<Mutex<Progress>>) {
    loop {
        let job = match consumer.receive().await {
            Ok(job) => job,
            Err(Error::Closed) => return,
            Err(error) => panic!("{error}"),
        };
        let name = name_of(job.payload());
        println!("fact received {name} {}", job.guid());
        if random.u32(..20) == 0 {
            thread::sleep(MILLI * random.u32(..15));
        }
        if job.try_confirm().is_ok() {
            println!("fact confirmed {name}");
        }
        progress.lock().unwrap().received.insert(name);
    }
}

/// Prints the number of failed sends that a call has reported.
fn tell(call: &str, result: Result<(), Error>, client: &Client) {
    match result {
        Ok(()) => {}
        Err(Error::Unfinished { sends, .. }) => println!("fact {call} {sends}"),
        // After a lost connection, `close` does not say how many sends have failed.
        Err(_) => println!("fact {call} {}", client.counters().unknown + client.counters().never_sent),
    }
}

/// Runs a future on a new thread, with or without tokio.
fn spawn(random: &mut Rng, future: impl Future<Output = ()> + Send + 'static) -> thread::JoinHandle<()> {
    let has_runtime = random.bool();
    thread::spawn(move || if has_runtime { runtime().block_on(future) } else { without_tokio(future) })
}

fn play(program: Program, broker: String, uri: &str) -> ! {
    thread::spawn(|| {
        thread::sleep(SECOND * 120);
        eprintln!("the program hangs");
        process::exit(1)
    });
    let random = &mut Rng::with_seed(!program.seed);
    let background = Runtime::new().unwrap();
    let (network, address) = relay(&background, broker, program);
    let client = without_tokio(program.options().connect(address)).unwrap();
    let Program { max_unconfirmed_messages, .. } = program;
    let subscriptions = [Subscription { max_unconfirmed_messages, ..Subscription::default() }];
    let (producer, consumer) = without_tokio(client.open_with(uri, &subscriptions)).unwrap();
    let progress = Arc::<Mutex<Progress>>::default();

    let stop = watch::Sender::new(());
    let start_worker = |_| {
        let working = work(consumer.clone(), random.fork(), progress.clone());
        let mut stop = stop.subscribe();
        spawn(random, async move {
            tokio::select! { () = working => {}, _ = stop.changed() => {} }
        })
    };
    let workers: Vec<_> = (0..program.workers).map(start_worker).collect();
    let sender = |name, random: &mut Rng| Sender {
        name,
        sent: 0,
        random: random.fork(),
        client: client.clone(),
        producer: producer.clone(),
        progress: progress.clone(),
    };
    let start_sender = |name| {
        let sending = sender(name, random).run(program, network.clone());
        spawn(random, sending)
    };
    let senders: Vec<_> = (0..program.senders).map(start_sender).collect();
    senders.into_iter().for_each(|sender| sender.join().unwrap());
    if program.awaits_jobs && program.workers > 0 {
        block_until(|| {
            let progress = progress.lock().unwrap();
            progress.received.is_superset(&progress.acknowledged)
        });
    }

    if program.ends_in_outage {
        network.send_replace(Instant::now() + SECOND * 3600);
    } else if program.has_cuts {
        let (network, delay) = (network.clone(), MILLI / 4 * random.u32(..12));
        thread::spawn(move || {
            thread::sleep(delay);
            network.send_replace(Instant::now() + delay);
        });
    }
    let mut last = sender(program.senders, random);
    match program.ending {
        Ending::Drop => {
            drop(stop);
            workers.into_iter().for_each(|worker| worker.join().unwrap());
            last.post_and_forget();
            let start = Instant::now();
            drop((last, client, producer, consumer));
            if start.elapsed() >= PATIENCE {
                println!("fact waited long");
            }
        }
        ending => {
            last.post_and_forget();
            let result = match ending {
                Ending::Close => without_tokio(client.close()),
                _ => without_tokio(client.drain()),
            };
            tell("ended", result, &client);
            workers.into_iter().for_each(|worker| worker.join().unwrap());
        }
    }
    process::exit(0)
}

/// The words that a program has printed after `fact`.
struct Facts<'o>(Vec<Vec<&'o str>>);

impl<'o> Facts<'o> {
    fn of(&self, kind: &'o str) -> impl Iterator<Item = &[&'o str]> {
        self.0.iter().filter(move |words| words[0] == kind).map(|words| &words[1..])
    }

    fn names(&self, kind: &'o str) -> BTreeSet<&'o str> {
        self.of(kind).map(|words| words[0]).collect()
    }

    fn sum(&self, kind: &'o str) -> usize {
        self.of(kind).map(|words| words[0].parse::<usize>().unwrap()).sum()
    }
}

async fn judge(program: Program, broker: &Broker, uri: &str, output: process::Output) {
    let stdout = String::from_utf8(output.stdout).unwrap();
    let stderr = String::from_utf8(output.stderr).unwrap();
    let lines = stdout.lines().filter_map(|line| line.split_once("fact "));
    let facts = Facts(lines.map(|(_, fact)| fact.split(' ').collect()).collect());
    assert!(stderr.lines().count() <= usize::from(program.ending == Ending::Drop), "{stderr}");
    let report = stderr.split_once("unfinished work: ").and_then(|(_, counts)| counts.split_once(" sends"));
    let reported = match program.ending {
        Ending::Drop => facts.sum("flushed") + report.map_or(0, |(sends, _)| sends.parse::<usize>().unwrap()),
        _ => facts.sum("ended"),
    };
    let has_troubles = program.has_cuts || program.ends_in_outage;
    let may_give_up = match program.ending {
        Ending::Close => has_troubles,
        Ending::Drain => program.ends_in_outage,
        Ending::Drop => facts.of("waited").count() > 0,
    };
    let has_failures = reported > 0 || facts.of("unknown").count() > 0;
    assert!(!has_failures || may_give_up || !program.send_timeout.is_zero(), "gave up early: {stderr}");

    let mut stored = BTreeMap::new();
    for words in facts.of("received") {
        let first = stored.insert(words[0].to_owned(), words[1].to_owned());
        assert!(first.is_none_or(|guid| guid == words[1] && program.has_cuts), "{words:?} came twice");
    }
    let client = broker.client().await;
    let (producer, mut consumer) = client.open(uri).await.unwrap();
    let forgotten = facts.names("forgotten");
    let acknowledged = facts.names("acknowledged");
    let mut left = BTreeSet::new();
    let mut has_sent_end = false;
    while !left.contains("end") {
        // The broker may notice the exit late, so its redeliveries could follow an early marker.
        let missing =
            |names: &BTreeSet<&str>| names.iter().filter(|name| !stored.contains_key(**name)).count();
        if !has_sent_end && missing(&acknowledged) == 0 && missing(&forgotten) <= reported {
            producer.send("end").await.unwrap();
            has_sent_end = true;
        }
        let message = tokio::time::timeout(SECOND * 120, consumer.receive()).await;
        let message = message.expect("a message is neither stored nor reported").unwrap();
        let name = name_of(message.payload());
        let guid = message.guid().to_string();
        let first = stored.insert(name.clone(), guid.clone());
        assert!(first.is_none_or(|first| first == guid) && left.insert(name), "{guid} is stored twice");
        message.confirm();
    }
    soon(client.close()).await.unwrap();

    assert!(facts.of("acknowledged").all(|words| stored[words[0]] == words[1]), "a receipt has a wrong GUID");
    assert!(facts.names("unsent").iter().all(|name| !stored.contains_key(*name)), "an unsent one is stored");
    if !has_troubles && stderr.is_empty() && facts.of("ended").count() == 0 {
        assert!(facts.names("confirmed").iter().all(|name| !left.contains(*name)), "a confirmation is lost");
    }
    println!("{} stored, {reported} reported", stored.len() - 1);
}

/// Checks that each message is stored once, or reported.
pub fn check(seeds: impl Iterator<Item = u64>) {
    if let Some((address, uri)) = arguments() {
        play(Program::draw(uri.rsplit_once('-').unwrap().1.parse().unwrap()), address, &uri);
    }
    let runtime = Runtime::new().unwrap();
    for seed in seeds {
        let program = Program::draw(seed);
        println!("{program:?}");
        let broker = Broker::new();
        let uri = format!("{}-{seed}", uri(PRIORITY));
        runtime.block_on(judge(program, &broker, &uri, run_again(&broker.address, &uri)));
    }
}
