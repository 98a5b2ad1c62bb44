//! Plays a plan, and records what the application and the network saw. The client has one address, of a load balancer.

use std::collections::BTreeSet;
use std::io;
use std::pin::Pin;
use std::sync::{Arc, Mutex, MutexGuard};
use std::task::{Context, Poll};
use std::time::Duration;

use bmq_tokio::*;
use tokio::io::{AsyncRead, AsyncWrite, DuplexStream, ReadBuf, ReadHalf};
use tokio::sync::watch;
use tokio::task::JoinSet;
use tokio::time::{Instant, sleep, sleep_until, timeout};

use super::plan::{Ending, Load, Neighbour, Plan, Trouble};
use crate::log::Log;
use crate::scripted::{Fault, NODES, SECOND, Scripted};

pub const URIS: [&str; 4] = ["bmq://d/0", "bmq://d/1", "bmq://d/2", "bmq://d/3"];

/// The time that connecting takes. Without it, a client without a backoff would stop the paused clock.
pub const DIALLING: Duration = Duration::from_millis(100);

/// The number of messages after which a crowd stops.
pub const CROWD_MESSAGES: usize = 500;
/// The number of tasks that send to each queue of a crowd.
pub const CROWD_TASKS: usize = 40;

/// All times are from the start of the run.
#[derive(Default)]
pub struct Record {
    pub attempts: Vec<Attempt>,
    /// The times at which a trouble has broken the connections.
    pub breaks: Vec<Duration>,
    /// The messages that the client has accepted.
    pub messages: Vec<Sent>,
    /// The confirmations that it has accepted.
    pub confirmed: BTreeSet<MessageGuid>,
    /// True if the client had closed by itself before the ending.
    pub has_given_up: bool,
    /// True if the client was ready when the ending began.
    pub was_ready: bool,
    /// True if the client has left a stalled node after that.
    pub has_left_in_the_ending: bool,
    /// The number of confirmations that `close` has reported as given up.
    pub reported_confirmations: u64,
    pub closed_at: Duration,
    /// The messages of the cluster at the end, and the confirmations that a node has read.
    pub stored: BTreeSet<MessageGuid>,
    pub read_confirmations: BTreeSet<MessageGuid>,
}

#[derive(Debug)]
pub struct Attempt {
    pub start: Duration,
    /// The time of the refusal, or at which the client dropped the stream.
    pub end: Duration,
    /// True if a node took the connection. It then accepts the login too.
    pub is_accepted: bool,
    /// True if the client had a connection at the start, and looked for a better node.
    pub is_search: bool,
    /// True if the client was connected at the end. Otherwise the attempt has failed.
    pub was_connected: bool,
}

#[derive(Debug)]
pub struct Sent {
    pub queue: usize,
    pub start: Duration,
    pub end: Duration,
    pub result: Result<MessageGuid, Error>,
}

#[derive(Clone)]
struct World {
    start: Instant,
    broker: Scripted,
    record: Arc<Mutex<Record>>,
    network: Arc<Mutex<Network>>,
}

#[derive(Default)]
struct Network {
    /// The troubles of this moment.
    troubles: Vec<Trouble>,
    /// The node of the last attempt.
    node: usize,
    client: Option<watch::Receiver<State>>,
}

/// Records the end of an attempt when the client drops its stream.
struct Watched {
    reader: ReadHalf<DuplexStream>,
    world: World,
    attempt: usize,
}

impl AsyncRead for Watched {
    fn poll_read(
        mut self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        to: &mut ReadBuf<'_>,
    ) -> Poll<io::Result<()>> {
        Pin::new(&mut self.reader).poll_read(cx, to)
    }
}

impl Drop for Watched {
    fn drop(&mut self) {
        let was_connected = self.world.is_connected();
        let attempt = &mut self.world.record().attempts[self.attempt];
        attempt.end = self.world.now();
        attempt.was_connected = was_connected;
    }
}

pub async fn play(plan: &Plan) -> Record {
    let broker = Scripted::default();
    broker.change(|state| state.is_eventual = plan.is_eventual);
    let world = World { start: Instant::now(), broker, record: Arc::default(), network: Arc::default() };
    let dialler = world.clone();
    let options = crate::here(plan.options.build()).paced(plan.is_paced);
    let client = options.connect_with(move || dialler.clone().dial()).await.unwrap();
    world.network.lock().unwrap().client = Some(client.state());
    let (first, consumer) = client.open(URIS[0]).await.unwrap();
    let mut producers = vec![first];
    for uri in &URIS[1..] {
        producers.push(client.producer(uri).await.unwrap());
    }

    let mut state = client.state();
    let closing = async {
        state.wait_for(|state| matches!(state, State::Closed(_))).await.unwrap();
        world.record().closed_at = world.now();
    };
    let application = async {
        let mut tasks = world.start_load(plan.load, &producers);
        tasks.spawn(world.clone().work(consumer));
        sleep_until(world.start + plan.ends_at).await;
        world.record().has_given_up = matches!(*client.state().borrow(), State::Closed(_));
        world.record().was_ready = client.is_ready();
        tasks.shutdown().await;
        let log = Log::new();
        if let Err(Error::Unfinished { confirmations, .. }) = end(plan, client, producers).await {
            world.record().reported_confirmations = confirmations;
        }
        world.record().has_left_in_the_ending = log.count("leaving a node") > 0;
    };
    let all = async { tokio::join!(world.cause_troubles(plan), application, closing) };
    timeout(SECOND * 3600, all).await.expect("the client hangs");
    sleep(SECOND).await;

    let mut record = std::mem::take(&mut *world.record());
    let state = world.broker.state();
    record.stored = state.queues.values().flat_map(|queue| &queue.stored).map(|(guid, _)| *guid).collect();
    record.read_confirmations = state.read_confirmations.clone();
    assert_eq!(Arc::strong_count(&world.record), 1, "a receipt has no result");
    record
}

/// Ends the client. The results of its messages and confirmations show whether that went well. Returns the result of `close`,
/// if the ending calls it.
async fn end(plan: &Plan, client: Client, producers: Vec<Producer>) -> Result<(), Error> {
    match plan.ending {
        Ending::Close => {}
        Ending::Drain => drop(client.drain().await),
        Ending::FlushAndClose => drop(client.flush().await),
        Ending::DropEverything => return Ok(()),
        Ending::CloseQueues => {
            let closes = producers.iter().cloned().map(|producer| async move { producer.close().await });
            closes.collect::<JoinSet<()>>().join_all().await;
        }
        Ending::DropQueues => {
            drop(producers);
            sleep(SECOND * 500).await;
        }
    }
    client.close().await
}

impl World {
    fn now(&self) -> Duration {
        self.start.elapsed()
    }

    fn record(&self) -> MutexGuard<'_, Record> {
        self.record.lock().unwrap()
    }

    fn is_connected(&self) -> bool {
        let network = self.network.lock().unwrap();
        network.client.as_ref().is_some_and(|state| matches!(*state.borrow(), State::Connected))
    }

    async fn dial(self) -> io::Result<impl AsyncRead + AsyncWrite> {
        let start = self.now();
        let is_search = self.is_connected();
        sleep(DIALLING).await;
        let mut network = self.network.lock().unwrap();
        let node = (network.node + 1) % NODES;
        network.node = node;
        let is_down = |trouble: &Trouble| [Trouble::Outage, Trouble::Dead(node)].contains(trouble);
        let is_accepted = !network.troubles.iter().any(is_down);
        let attempt = self.record().attempts.len();
        let end = self.now();
        self.record().attempts.push(Attempt { start, end, is_accepted, is_search, was_connected: false });
        if !is_accepted {
            return Err(io::ErrorKind::ConnectionRefused.into());
        }
        self.broker.state().only_node = Some(node);
        let (reader, writer) = tokio::io::split(self.broker.pipe(256)?);
        Ok(tokio::io::join(Watched { reader, world: self.clone(), attempt }, writer))
    }

    async fn cause_troubles(&self, plan: &Plan) {
        let changes: BTreeSet<_> =
            plan.troubles.iter().flat_map(|(_, time)| [time.start, time.end]).collect();
        for now in changes {
            sleep_until(self.start + now).await;
            let current = || plan.troubles.iter().filter(|(_, time)| time.contains(&now));
            let has = |wanted| current().any(|(trouble, _)| *trouble == wanted);
            let breaks = current().any(|(trouble, time)| {
                time.start == now && matches!(trouble, Trouble::Reset | Trouble::Outage | Trouble::Dead(_))
            });
            let mut network = self.network.lock().unwrap();
            network.troubles = current().map(|(trouble, _)| *trouble).collect();
            self.broker.change(|state| {
                // The old leader ends its connections when it is replaced.
                let is_replaced = state.lone_leader.is_some() && !has(Trouble::LoneLeader);
                if is_replaced {
                    state.replace_leader();
                }
                if has(Trouble::LoneLeader) && state.lone_leader.is_none() {
                    state.lone_leader =
                        (0..NODES).find(|node| ![state.used_node, network.node].contains(node));
                }
                let has_no_leader = has(Trouble::Election) || has(Trouble::LoneLeader);
                state.cut_off = (0..NODES)
                    .filter(|node| has_no_leader || has(Trouble::CutOff(*node)))
                    .filter(|node| state.lone_leader != Some(*node))
                    .collect();
                state.cuts += usize::from(breaks);
                self.record().breaks.extend((breaks || is_replaced).then_some(now));
            });
        }
    }

    fn start_load(&self, load: Load, producers: &[Producer]) -> JoinSet<()> {
        let mut tasks = JoinSet::new();
        for (queue, producer) in producers.iter().enumerate() {
            match load {
                Load::Steady { pause } => {
                    tasks.spawn(self.clone().send_steadily(queue, producer.clone(), pause));
                }
                Load::Crowded { len, neighbour } => {
                    let is_neighbour = queue == URIS.len() - 1;
                    let is_long = is_neighbour && neighbour != Neighbour::Similar;
                    let len = if is_long { len * 25 } else { len + len * queue / 10 };
                    if is_neighbour && neighbour == Neighbour::Stuck {
                        self.broker.fail(URIS[queue], Fault::Swallows);
                    }
                    // The room then comes back in small steps, so the client must choose whom to give it.
                    self.broker.change(|state| state.storing_time = SECOND / 1000);
                    for _ in 0..CROWD_TASKS {
                        tasks.spawn(self.clone().crowd(queue, producer.clone(), len));
                    }
                }
            }
        }
        tasks
    }

    async fn send_steadily(self, queue: usize, producer: Producer, pause: Duration) {
        loop {
            // The messages of the last queue are long enough to be compressed.
            self.post(queue, &producer, 10 + 400 * queue).await;
            sleep(pause).await;
        }
    }

    async fn crowd(self, queue: usize, producer: Producer, len: usize) {
        while self.record().messages.len() < CROWD_MESSAGES {
            match self.post(queue, &producer, len).await {
                Some(result) => result.await.unwrap(),
                None => sleep(SECOND).await,
            }
        }
    }

    /// Returns the task that records the result, unless the client has not accepted the message.
    async fn post(
        &self,
        queue: usize,
        producer: &Producer,
        len: usize,
    ) -> Option<tokio::task::JoinHandle<()>> {
        let start = self.now();
        let receipt = producer.post(&[], vec![b'x'; len]).await.ok()?;
        let world = self.clone();
        Some(tokio::spawn(async move {
            let result = receipt.await;
            world.record().messages.push(Sent { queue, start, end: world.now(), result });
        }))
    }

    async fn work(self, mut consumer: Consumer) {
        while let Ok(job) = consumer.receive().await {
            sleep(SECOND * 3).await;
            let guid = job.guid();
            if job.try_confirm().is_ok() {
                self.record().confirmed.insert(guid);
            }
        }
    }
}
