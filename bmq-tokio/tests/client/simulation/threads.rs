//! Random programs with the client's own thread, a running clock and a real broker.
//!
//! Each program is a process that exits right after its ending. It prints what the client has told it, and `judge` compares
//! that with the queue. A seed fixes the steps of each thread, but not their order.

mod judge;
mod link;

use std::collections::BTreeSet;
use std::ops::Range;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};
use std::{io, process, thread};

use bmq_tokio::{
    Client, Consumer, Counters, Error, Message, Options, Producer, PutError, Receipt, Subscription,
};
use fastrand::Rng;
use tokio::io::{AsyncRead, AsyncReadExt, AsyncWrite, AsyncWriteExt};
use tokio::net::{TcpListener, TcpStream};
use tokio::runtime::Runtime;
use tokio::sync::watch;

use super::plan::{MILLI, pick};
use crate::process::{arguments, run_again};
use crate::scripted::SECOND;
use crate::threads::{block_until, runtime, without_tokio};
use crate::{Broker, PRIORITY, uri};
use judge::judge;
use link::{Link, SLOW_MESSAGE_BYTES, Switch};

/// The time without progress for which the last drop waits.
const PATIENCE: Duration = Duration::from_secs(2);

/// True from the program's call of `close` on.
static IS_CLOSING: AtomicBool = AtomicBool::new(false);

#[derive(Clone, Copy, Debug, PartialEq)]
enum Ending {
    Close,
    Drain,
    Drop,
}

/// The calls right before the ending.
#[derive(Clone, Copy, Debug, PartialEq)]
enum LastWork {
    Posts,
    /// All sends have their results, so only deliveries give the ending something to do.
    Confirmations,
}

/// The last work, the link that it meets, and true if the `close_timeout` is short.
const SCENES: [(LastWork, Link, bool); 12] = [
    (LastWork::Posts, Link::Working, false),
    (LastWork::Posts, Link::Working, false),
    (LastWork::Posts, Link::Working, false),
    (LastWork::Posts, Link::Working, false),
    (LastWork::Posts, Link::Slow, false),
    (LastWork::Posts, Link::Silent, false),
    (LastWork::Posts, Link::Blocked, false),
    (LastWork::Posts, Link::Down, false),
    (LastWork::Confirmations, Link::Silent, false),
    (LastWork::Confirmations, Link::Down, false),
    (LastWork::Confirmations, Link::Silent, true),
    (LastWork::Confirmations, Link::Working, false),
];

/// The number of seeds after which each scene has met each ending.
pub const KINDS: u64 = 3 * SCENES.len() as u64;

/// The number of the last confirmations. Each limit has room for them.
const LAST_JOBS: usize = 3;

/// The number of programs that run at the same time. Many spend their time waiting.
const AT_ONCE: usize = 4;

#[derive(Clone, Copy, Debug)]
struct Program {
    seed: u64,
    ending: Ending,
    senders: usize,
    workers: usize,
    has_cuts: bool,
    last_work: LastWork,
    /// The link from the last work on.
    link: Link,
    close_timeout: Duration,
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
        let ending = [Ending::Close, Ending::Drain, Ending::Drop][(seed % 3) as usize];
        let (last_work, link, is_impatient) = SCENES[(seed % KINDS / 3) as usize];
        let waits_in_vain = matches!(
            (link, ending),
            (Link::Down, Ending::Drain) | (Link::Silent | Link::Blocked, Ending::Close | Ending::Drain)
        );
        // A cut or a timeout would excuse the losses that these scenes look for.
        let is_calm = link.is_simulated() || last_work == LastWork::Confirmations;
        Self {
            seed,
            ending,
            senders: random.usize(1..4),
            workers: random.usize(..4),
            has_cuts: random.bool() && !is_calm,
            last_work,
            link,
            close_timeout: if is_impatient || waits_in_vain { SECOND / 10 } else { SECOND * 100 },
            awaits_jobs: random.bool(),
            delays: pick(random, [0, 5, 50]),
            send_timeout: MILLI * pick(random, [0, 0, 0, 20]) * u32::from(!is_calm),
            max_unacknowledged_bytes: pick(random, [2000, 64 << 20, 64 << 20]),
            max_unconfirmed_messages: pick(random, [3, 1000]),
        }
    }

    fn options(&self) -> Options {
        Options::new()
            .backoff(MILLI, MILLI * 20)
            .close_timeout(self.close_timeout)
            .send_timeout(self.send_timeout)
            .max_unacknowledged_bytes(self.max_unacknowledged_bytes)
    }

    /// Returns true if the last work cannot reach the broker.
    fn loses_last_work(&self) -> bool {
        self.link.is_silent() || self.link == Link::Down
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
                17 => tell("flushed", self.client.flush().await),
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
            self.forget(&name, payload);
        }
    }

    fn forget(&self, name: &str, payload: String) {
        let fact = if self.producer.try_post(&[], payload).is_ok() { "forgotten" } else { "rejected" };
        println!("fact {fact} {name}");
    }

    /// Returns the last jobs. No worker may run any more.
    async fn take_jobs(&mut self, consumer: &mut Consumer) -> Vec<Message> {
        self.send(LAST_JOBS, 100).await;
        let mut jobs = Vec::new();
        for _ in 0..LAST_JOBS {
            let job = consumer.receive().await.unwrap();
            println!("fact received {} {}", name_of(job.payload()), job.guid());
            jobs.push(job);
        }
        jobs
    }

    /// Confirms the last jobs, and prints those that the ending must report.
    async fn confirm_last(&self, jobs: Vec<Message>, link: Link) {
        if link == Link::Down {
            block_until(|| !self.client.is_ready());
        }
        for (index, job) in jobs.into_iter().enumerate() {
            let name = name_of(job.payload());
            job.try_confirm().unwrap();
            println!("fact confirmed {name}");
            if link == Link::Silent && index == 0 {
                // Any byte settles the earlier confirmations. After this write, the client has seen the last one.
                self.client.flush().await.unwrap();
            } else if matches!(link, Link::Silent | Link::Down) {
                println!("fact doomed {name}");
            }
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
        let fact = match job.try_confirm() {
            Ok(()) => "confirmed",
            Err(Error::Closed) if IS_CLOSING.load(Ordering::SeqCst) => "late",
            Err(_) => "refused",
        };
        println!("fact {fact} {name}");
        progress.lock().unwrap().received.insert(name);
    }
}

/// Prints the numbers of failed sends and confirmations that a call has reported.
fn tell(call: &str, result: Result<(), Error>) {
    match result {
        Ok(()) => {}
        Err(Error::Unfinished { sends, confirmations, .. }) => {
            println!("fact {call} {sends} {confirmations}")
        }
        // After a lost connection, `close` does not say how many sends have failed.
        Err(_) => println!("fact broken {call}"),
    }
}

fn tell_counters(counters: Counters) {
    let Counters {
        sent, acknowledged, unknown, never_sent, delivered, confirmed, lost_confirmations, ..
    } = counters;
    println!(
        "fact counters {sent} {acknowledged} {unknown} {never_sent} {delivered} {confirmed} {lost_confirmations}"
    );
}

/// Drops the last handles, and prints how long that has taken.
fn drop_last<T>(handles: T, switch: &Switch) {
    // Many short sleeps suffer more from a busy machine than the drop does, so this cannot be early.
    let twice_the_patience = thread::spawn(|| (0..38).for_each(|_| thread::sleep(PATIENCE / 20)));
    let start = Instant::now();
    drop(handles);
    if start.elapsed() >= PATIENCE {
        println!("fact waited long");
    }
    if twice_the_patience.is_finished() {
        println!("fact overstayed long");
    }
    if switch.longest_gap() >= PATIENCE / 2 {
        println!("fact stalled long");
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
    let switch = Switch::new();
    let client = if program.link.is_simulated() {
        let switch = switch.clone();
        without_tokio(program.options().connect_with(move || switch.clone().open(address.clone())))
    } else {
        without_tokio(program.options().connect(address))
    };
    let client = client.unwrap();
    let Program { max_unconfirmed_messages, .. } = program;
    let subscriptions = [Subscription { max_unconfirmed_messages, ..Subscription::default() }];
    let (producer, mut consumer) = without_tokio(client.open_with(uri, &subscriptions)).unwrap();
    let progress = Arc::<Mutex<Progress>>::default();

    let stop = watch::Sender::new(());
    let start_worker = |_| {
        let working = work(consumer.clone(), random.fork(), progress.clone());
        let mut stop = stop.subscribe();
        spawn(random, async move {
            tokio::select! { () = working => {}, _ = stop.changed() => {} }
        })
    };
    let mut workers: Vec<_> = (0..program.workers).map(start_worker).collect();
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

    let mut last = sender(program.senders, random);
    if program.ending == Ending::Drop || program.last_work == LastWork::Confirmations {
        stop.send_replace(());
        workers.drain(..).for_each(|worker| worker.join().unwrap());
    }
    let mut jobs = Vec::new();
    if program.last_work == LastWork::Confirmations {
        jobs = without_tokio(last.take_jobs(&mut consumer));
    }
    if program.last_work == LastWork::Confirmations || program.link.is_simulated() {
        without_tokio(client.flush()).unwrap();
    }

    switch.set(program.link);
    if program.link == Link::Down {
        network.send_replace(Instant::now() + SECOND * 3600);
    } else if program.has_cuts {
        let (network, delay) = (network.clone(), MILLI / 4 * random.u32(..12));
        thread::spawn(move || {
            thread::sleep(delay);
            network.send_replace(Instant::now() + delay);
        });
    }
    if matches!(program.link, Link::Slow | Link::Blocked) {
        last.forget("long", format!("long {}", "x".repeat(SLOW_MESSAGE_BYTES)));
    }
    match program.last_work {
        LastWork::Posts => last.post_and_forget(),
        LastWork::Confirmations => without_tokio(last.confirm_last(jobs, program.link)),
    }
    if program.ending == Ending::Drop {
        drop_last((last, client, producer, consumer), &switch);
    } else {
        let result = match program.ending {
            Ending::Close => {
                IS_CLOSING.store(true, Ordering::SeqCst);
                without_tokio(client.close())
            }
            _ => without_tokio(client.drain()),
        };
        tell("ended", result);
        workers.into_iter().for_each(|worker| worker.join().unwrap());
        tell_counters(client.counters());
    }
    process::exit(0)
}

/// Checks that each message is stored once, or reported.
pub fn check(seeds: Range<u64>) {
    if let Some((address, uri)) = arguments() {
        play(Program::draw(uri.rsplit_once('-').unwrap().1.parse().unwrap()), address, &uri);
    }
    let runtime = Runtime::new().unwrap();
    let broker = Broker::new();
    let seeds = Mutex::new(seeds);
    let next_seed = || seeds.lock().unwrap().next();
    let run_programs = || {
        while let Some(seed) = next_seed() {
            let program = Program::draw(seed);
            let uri = format!("{}-{seed}", uri(PRIORITY));
            let run = || runtime.block_on(judge(program, &broker, &uri, run_again(&broker.address, &uri)));
            assert!(catch_unwind(AssertUnwindSafe(run)).is_ok(), "{program:?}");
        }
    };
    thread::scope(|scope| {
        for _ in 0..AT_ONCE {
            // `run_again` takes the name of the test from its thread.
            let name = thread::current().name().unwrap().to_owned();
            thread::Builder::new().name(name).spawn_scoped(scope, run_programs).unwrap();
        }
    });
}
