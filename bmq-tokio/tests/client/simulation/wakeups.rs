//! Random calls with a paused clock, and a healthy broker that answers at once.
//!
//! A heartbeat or a promised turn makes up for a missing wake-up, so only the time shows one. Here the clock moves only in
//! [`World::tick`], by one pause of the driver, and these laws must hold before it does:
//!
//! 1. A call that waits only for the driver has ended. So has a receive, if the broker has a message and the limit has room.
//! 2. The bytes of all calls have reached the broker. Only a paced client may hold back posts and confirmations, for one
//!    pause. It may not if a call has begun to wait since, if it sends one message at a time, or during a drain.
//! 3. The one exception to the first law: if a consumer of a paced client falls behind, the receives that already wait lose a
//!    pause. A call that begins to wait ends that pause.
//!
//! A driver that never rests would keep these laws, so there are opposite ones:
//!
//! 4. For one pause after a write, the posts and confirmations that a paced client may hold back do not wake its driver.
//! 5. A paced client pauses its reads if the backlog of a consumer that has waited reaches a megabyte, and in no other case.
//! 6. An idle driver sleeps, also if a receive begins to wait.

use std::future::{poll_fn, ready};
use std::io;
use std::mem;
use std::pin::Pin;
use std::sync::{Arc, Mutex};
use std::task::{Context, Poll, ready};
use std::time::Duration;

use bmq_tokio::*;
use fastrand::Rng;
use futures_core::Stream;
use tokio::io::{AsyncRead, AsyncWrite, DuplexStream, ReadBuf};
use tokio::task::coop::unconstrained;
use tokio::task::{JoinHandle, yield_now};
use tokio::time::{Instant, sleep};

use super::plan::pick;
use crate::log::Log;
use crate::now;
use crate::scripted::{Fault, SECOND, Scripted};

const PAUSE: Duration = Duration::from_millis(1);
const LONG_BACKLOG_BYTES: usize = 1_000_000;

const URIS: [&str; 4] = ["bmq://d/bulk", "bmq://d/broadcast", "bmq://d/jobs", "bmq://d/damaged"];
/// The queue for long messages. It and the broadcast queue stay open, and keep their default limit.
const BULK: usize = 0;
const BROADCAST: usize = 1;
/// All messages of this queue are unreadable.
const DAMAGED: usize = 3;

/// The uses of the client's stream.
#[derive(Clone, Copy, Default)]
struct Traffic {
    /// The driver polls its stream after each turn.
    polls: usize,
    read_bytes: usize,
    written_at: Option<Instant>,
}

struct Watched(DuplexStream, Arc<Mutex<Traffic>>);

impl AsyncRead for Watched {
    fn poll_read(mut self: Pin<&mut Self>, cx: &mut Context, to: &mut ReadBuf) -> Poll<io::Result<()>> {
        let before = to.filled().len();
        let result = Pin::new(&mut self.0).poll_read(cx, to);
        let mut traffic = self.1.lock().unwrap();
        traffic.polls += 1;
        traffic.read_bytes += to.filled().len() - before;
        result
    }
}

impl AsyncWrite for Watched {
    fn poll_write(mut self: Pin<&mut Self>, cx: &mut Context, bytes: &[u8]) -> Poll<io::Result<usize>> {
        self.1.lock().unwrap().polls += 1;
        let result = ready!(Pin::new(&mut self.0).poll_write(cx, bytes));
        self.1.lock().unwrap().written_at = Some(Instant::now());
        Poll::Ready(result)
    }

    fn poll_flush(self: Pin<&mut Self>, _: &mut Context) -> Poll<io::Result<()>> {
        Poll::Ready(Ok(()))
    }

    fn poll_shutdown(mut self: Pin<&mut Self>, cx: &mut Context) -> Poll<io::Result<()>> {
        Pin::new(&mut self.0).poll_shutdown(cx)
    }
}

/// The numbers of calls that send bytes to the broker.
#[derive(Clone, Copy, Debug, Default)]
struct Totals {
    posts: usize,
    confirmations: usize,
    closes: usize,
}

enum Job {
    Message(Message),
    Unreadable(MessageGuid),
}

/// The application's side of a queue.
#[derive(Default)]
struct Queue {
    handles: Option<(Producer, Consumer)>,
    limit: usize,
    /// Each of these receives once, with a clone of the consumer.
    readers: Vec<JoinHandle<Result<Message, Error>>>,
    jobs: Vec<Job>,
    /// The number of messages that the application has got.
    taken: usize,
    /// The bytes of the long messages that it has yet to get.
    backlog: usize,
    /// True if a reader has waited since the backlog was last long.
    keeps_up: bool,
}

impl Queue {
    fn record(&mut self, received: Result<Message, Error>) {
        let job = match received {
            Ok(message) => {
                if message.payload().len() > LONG_BACKLOG_BYTES / 2 {
                    self.backlog -= message.payload().len();
                }
                Job::Message(message)
            }
            Err(Error::Unreadable(guid, _)) => Job::Unreadable(guid),
            Err(Error::Stalled(_) | Error::Lagged(_) | Error::Closed) => return,
            Err(error) => panic!("{error}"),
        };
        self.taken += 1;
        self.jobs.push(job);
    }
}

struct World {
    random: Rng,
    is_paced: bool,
    broker: Scripted,
    traffic: Arc<Mutex<Traffic>>,
    /// `None` after the last drop.
    client: Option<Client>,
    queues: [Queue; 4],
    receipts: Vec<Receipt>,
    /// The calls of this instant that wait only for the driver.
    calls: Vec<(&'static str, JoinHandle<()>)>,
    made: Totals,
    /// The part of `made` that must reach the broker in this instant.
    due: Totals,
    /// The number of messages from other clients.
    foreign: usize,
    /// True if the last post was the only message in flight.
    was_alone: bool,
    are_reads_paused: bool,
}

pub async fn check(seed: u64, is_paced: bool) {
    // With a budget, a call could be pending although it waits for nothing.
    unconstrained(async {
        let mut world = World::new(seed, is_paced).await;
        for _ in 0..world.random.usize(..300) {
            world.step().await;
            world.let_others_run().await;
        }
        world.end().await;
    })
    .await;
}

/// Receives through the `Stream`, which does not learn when its caller stops waiting.
async fn next(consumer: &mut Consumer) -> Result<Message, Error> {
    poll_fn(|context| Pin::new(&mut *consumer).poll_next(context)).await.unwrap_or(Err(Error::Closed))
}

impl World {
    async fn new(seed: u64, is_paced: bool) -> Self {
        let mut random = Rng::with_seed(seed);
        let broker = Scripted::default();
        broker.change(|state| {
            state.heartbeat_interval = Some(SECOND * 3600);
            state.queue(URIS[BROADCAST]).is_broadcast = true;
            state.queue(URIS[DAMAGED]).fault = Fault::Damages;
        });
        let traffic = Arc::<Mutex<Traffic>>::default();
        let shared = (broker.clone(), traffic.clone());
        let dial = move || ready(shared.0.pipe(1 << 16).map(|pipe| Watched(pipe, shared.1.clone())));
        let options =
            Options::new().max_unacknowledged_bytes(pick(&mut random, [1, 500, 64 << 20, 64 << 20]));
        let start = Instant::now();
        let client = crate::here(options).paced(is_paced).connect_with(dial).await.unwrap();
        assert_eq!(Instant::now(), start, "connecting has waited for a timer");
        Self {
            random,
            is_paced,
            broker,
            traffic,
            client: Some(client),
            queues: Default::default(),
            receipts: Vec::new(),
            calls: Vec::new(),
            made: Totals::default(),
            due: Totals::default(),
            foreign: 0,
            was_alone: true,
            are_reads_paused: false,
        }
    }

    fn client(&self) -> Client {
        self.client.clone().unwrap()
    }

    fn traffic(&self) -> Traffic {
        *self.traffic.lock().unwrap()
    }

    /// Lets all tasks run until they wait, without moving the clock. Collects the results of the readers.
    async fn settle(&mut self) {
        let start = self.traffic().polls;
        let mut quiet_rounds = 0;
        // No chain of tasks between two uses of the stream is this long.
        while quiet_rounds < 10 {
            let polls = self.traffic().polls;
            yield_now().await;
            quiet_rounds = if self.traffic().polls == polls { quiet_rounds + 1 } else { 0 };
            assert!(polls < start + 10_000, "the driver spins");
        }
        for queue in &mut self.queues {
            let finished: Vec<_> = queue.readers.extract_if(.., |reader| reader.is_finished()).collect();
            for reader in finished {
                queue.record(reader.await.unwrap());
            }
        }
    }

    /// Checks the first three laws, and lets one pause pass.
    async fn tick(&mut self) {
        self.settle().await;
        for (name, call) in mem::take(&mut self.calls) {
            assert!(call.is_finished(), "{name} waits for a timer");
            call.await.unwrap();
        }
        self.assert_bytes_have_arrived();
        if !mem::take(&mut self.are_reads_paused) {
            for (queue, uri) in self.queues.iter().zip(URIS) {
                let has_message = queue.taken < self.broker.state().queue(uri).stored.len();
                let is_due = has_message && queue.jobs.len() < queue.limit;
                assert!(queue.readers.is_empty() || !is_due, "a receive of {uri} waits for a timer");
            }
        }
        self.due = self.made;
        sleep(PAUSE).await;
    }

    fn assert_bytes_have_arrived(&self) {
        let state = self.broker.state();
        let arrived = Totals {
            posts: state.queues.values().map(|queue| queue.stored.len()).sum::<usize>() - self.foreign,
            confirmations: state.read_confirmations.len(),
            closes: state.queues.values().map(|queue| queue.closes).sum(),
        };
        let due = if self.is_paced { self.due } else { self.made };
        assert!(arrived.posts >= due.posts, "a post is held back");
        assert!(arrived.confirmations >= due.confirmations, "a confirmation is held back");
        assert!(arrived.closes >= due.closes, "the close of a queue is held back");
    }

    /// Any later call could hide a missing wake-up, so an instant has only a few.
    async fn let_others_run(&mut self) {
        match self.random.u32(..20) {
            0..4 => {}
            4..6 => yield_now().await,
            6..13 => self.settle().await,
            13..19 => self.tick().await,
            _ => {
                self.tick().await;
                self.tick().await;
            }
        }
    }

    /// Records a call that must wake the driver, which then writes and reads all that it can.
    fn expect_a_turn(&mut self) {
        self.due = self.made;
        self.are_reads_paused = false;
    }

    /// Polls a call once, so that it begins before the next one. Returns its result, or the task in which it waits.
    async fn begin<T: Send + 'static>(
        &mut self,
        call: impl Future<Output = T> + Send + 'static,
    ) -> Result<T, JoinHandle<T>> {
        let mut call = Box::pin(call);
        if let Some(result) = now(&mut call).await {
            return Ok(result);
        }
        self.expect_a_turn();
        Err(tokio::spawn(call))
    }

    /// Begins a call that must end in this instant.
    async fn call(&mut self, name: &'static str, call: impl Future<Output = ()> + Send + 'static) {
        if let Err(task) = self.begin(call).await {
            self.calls.push((name, task));
        }
    }

    async fn step(&mut self) {
        let index = self.random.usize(..URIS.len());
        let Some((producer, consumer)) = self.queues[index].handles.clone() else {
            return self.open(index).await;
        };
        let is_permanent = [BULK, BROADCAST].contains(&index);
        match self.random.u32(..41) {
            0..2 => self.send(producer).await,
            2..8 => self.post(&producer).await,
            8..10 => {
                if let Some(receipt) = self.receipts.pop() {
                    self.call("a receipt", async { _ = receipt.await.unwrap() }).await;
                }
            }
            10 | 11 => {
                let client = self.client();
                self.call("flush", async move { client.flush().await.unwrap() }).await;
            }
            12..15 => self.store(index, 1),
            15..24 => self.receive(index, consumer).await,
            24..32 => self.confirm(index).await,
            32 => self.cancel_a_woken_reader(index, consumer).await,
            33 => self.cancel_the_readers(index).await,
            34 | 35 if !is_permanent => self.configure(index, consumer).await,
            36 | 37 if !is_permanent => {
                drop((producer, consumer));
                self.close(index).await;
            }
            34..38 if index == BULK && self.random.bool() => self.fall_behind(consumer).await,
            38 if index == BULK => self.rest(consumer).await,
            39 => self.send_after_a_burst(producer).await,
            40 => self.overtake_a_woken_reader(index, consumer).await,
            _ => {}
        }
    }

    fn draw_subscription(&mut self, index: usize) -> [Subscription; 1] {
        self.queues[index].limit = self.random.usize(1..4);
        [Subscription {
            max_unconfirmed_messages: self.queues[index].limit as i64,
            ..Subscription::default()
        }]
    }

    async fn open(&mut self, index: usize) {
        let client = self.client();
        self.queues[index].limit = 1000;
        let subscriptions = match index {
            BULK => Some([Subscription::default()]),
            BROADCAST => None,
            _ if self.random.u32(..3) == 0 => None,
            _ => Some(self.draw_subscription(index)),
        };
        let open = async move {
            match subscriptions {
                Some(subscriptions) => client.open_with(URIS[index], &subscriptions).await,
                None => client.open(URIS[index]).await,
            }
        };
        let task = self.begin(open).await.unwrap_err();
        self.settle().await;
        assert!(task.is_finished(), "open waits for a timer");
        self.queues[index].handles = Some(task.await.unwrap().unwrap());
    }

    async fn configure(&mut self, index: usize, consumer: Consumer) {
        // A second call finds the queue busy, and a third one replaces the second.
        for _ in 0..self.random.u32(1..4) {
            let subscriptions = self.draw_subscription(index);
            let consumer = consumer.clone();
            self.call("configure", async move { drop(consumer.configure(&subscriptions).await) }).await;
        }
    }

    /// Adds a message of another client.
    fn store(&mut self, index: usize, len: usize) {
        self.broker.store(URIS[index], &vec![b'x'; len]);
        self.foreign += 1;
    }

    /// Returns true if the post that was just made is the second one in a row without another message in flight.
    fn is_single_post(&mut self) -> bool {
        let is_alone = self.client().fill().pending <= 1;
        mem::replace(&mut self.was_alone, is_alone) && is_alone
    }

    async fn send(&mut self, producer: Producer) {
        self.made.posts += 1;
        self.call("send", async move { _ = producer.send("x").await.unwrap() }).await;
        self.is_single_post();
    }

    /// Sometimes waits until the driver rests. Returns the number of its polls if it has also written in this instant.
    async fn polls_in_a_pause(&mut self) -> Option<usize> {
        if self.random.bool() {
            return None;
        }
        self.settle().await;
        let traffic = self.traffic();
        (self.is_paced && traffic.written_at == Some(Instant::now())).then_some(traffic.polls)
    }

    /// Checks that the driver has not polled its stream again.
    async fn assert_no_turn(&mut self, polls: Option<usize>, name: &str) {
        if let Some(polls) = polls {
            self.settle().await;
            assert_eq!(self.traffic().polls, polls, "{name} has woken the driver without need");
        }
    }

    async fn post(&mut self, producer: &Producer) {
        for _ in 0..self.random.u32(1..4) {
            let polls = self.polls_in_a_pause().await;
            if self.try_post(producer) {
                self.assert_no_turn(polls, "a post").await;
            }
        }
    }

    /// Returns true if a paced client may hold this post back.
    fn try_post(&mut self, producer: &Producer) -> bool {
        match producer.try_post(&[], "x") {
            Ok(receipt) => {
                self.made.posts += 1;
                self.receipts.extend(self.random.bool().then_some(receipt));
            }
            Err(error) => assert!(matches!(error, Error::Full), "{error}"),
        }
        let is_single = self.is_single_post();
        if is_single {
            self.expect_a_turn();
        }
        !is_single
    }

    /// With a small limit, the send waits for room that only the posts which are held back can make.
    async fn send_after_a_burst(&mut self, producer: Producer) {
        self.post(&producer).await;
        self.settle().await;
        for _ in 0..15 {
            self.try_post(&producer);
        }
        self.send(producer).await;
    }

    async fn receive(&mut self, index: usize, mut consumer: Consumer) {
        let is_stream = self.random.bool();
        let call =
            async move { if is_stream { next(&mut consumer).await } else { consumer.receive().await } };
        match self.begin(call).await {
            Ok(received) => self.queues[index].record(received),
            Err(reader) => {
                self.queues[index].keeps_up = true;
                self.queues[index].readers.push(reader);
            }
        }
    }

    async fn confirm(&mut self, index: usize) {
        let polls = self.polls_in_a_pause().await;
        let queue = &mut self.queues[index];
        let Some(job) = queue.jobs.pop() else { return };
        self.made.confirmations += usize::from(index != BROADCAST);
        match job {
            Job::Message(message) => {
                message.confirm();
                // The first law covers the confirmations for which a reader waits.
                if queue.readers.is_empty() || index == BROADCAST {
                    self.assert_no_turn(polls, "a confirmation").await;
                }
            }
            Job::Unreadable(guid) => queue.handles.as_ref().unwrap().1.discard(guid),
        }
    }

    /// Lets a message wake a reader that gives up instead of taking it. The next reader in the line must get it.
    async fn cancel_a_woken_reader(&mut self, index: usize, mut consumer: Consumer) {
        let other = consumer.clone();
        let is_stream = self.random.bool();
        let mut call =
            Box::pin(async { if is_stream { next(&mut consumer).await } else { consumer.receive().await } });
        if let Some(received) = now(&mut call).await {
            return self.queues[index].record(received);
        }
        self.receive(index, other).await;
        self.store(index, 1);
        self.settle().await;
        drop(call);
        // A stream leaves the line only when it is dropped. A cancelled `receive` must not need that.
        if !is_stream {
            self.tick().await;
        }
    }

    /// Lets a reader take the message that has woken another. Its place in the line must not take the next wake-up.
    async fn overtake_a_woken_reader(&mut self, index: usize, consumer: Consumer) {
        let mut clones = [consumer.clone(), consumer.clone()];
        let mut calls = clones.each_mut().map(|clone| Box::pin(clone.receive()));
        for call in &mut calls {
            if let Some(received) = now(call).await {
                return self.queues[index].record(received);
            }
        }
        self.queues[index].keeps_up = true;
        self.store(index, 1);
        self.settle().await;
        if let Some(received) = now(&mut calls[1]).await {
            self.queues[index].record(received);
        }
        drop(calls);
        self.receive(index, consumer).await;
        self.store(index, 1);
    }

    async fn cancel_the_readers(&mut self, index: usize) {
        let queue = &mut self.queues[index];
        queue.readers.iter().for_each(JoinHandle::abort);
        for reader in mem::take(&mut queue.readers) {
            if let Ok(received) = reader.await {
                queue.record(received);
            }
        }
    }

    /// Finishes the work of a queue, and closes it in one of three ways.
    async fn close(&mut self, index: usize) {
        self.settle().await;
        self.cancel_the_readers(index).await;
        while !self.queues[index].jobs.is_empty() {
            self.confirm(index).await;
        }
        let Some((producer, consumer)) = self.queues[index].handles.take() else { return };
        match self.random.u32(..3) {
            0 => {
                self.call("closing a queue", async move {
                    producer.close().await;
                    drop(consumer)
                })
                .await
            }
            1 => drop((producer, consumer)),
            _ => {
                drop(consumer);
                self.settle().await;
                assert!(!self.broker.state().queue(URIS[index]).is_subscribed, "the deliveries go on");
                drop(producer);
            }
        }
        self.made.closes += 1;
        self.expect_a_turn();
    }

    /// Delivers a long message, and checks the fifth law.
    async fn fall_behind(&mut self, consumer: Consumer) {
        if self.are_reads_paused {
            self.tick().await;
        }
        if self.random.bool() {
            // This catches up with the backlog, and then waits.
            while self.queues[BULK].readers.is_empty() {
                self.receive(BULK, consumer.clone()).await;
                self.settle().await;
            }
        }
        self.settle().await;
        let len = pick(&mut self.random, [LONG_BACKLOG_BYTES * 9 / 10, LONG_BACKLOG_BYTES]);
        let queue = &mut self.queues[BULK];
        queue.backlog += len;
        let falls_behind = queue.backlog >= LONG_BACKLOG_BYTES && mem::take(&mut queue.keeps_up);
        self.store(BULK, len);
        self.settle().await;
        let read_bytes = self.traffic().read_bytes;
        self.store(BULK, 1);
        self.settle().await;
        self.are_reads_paused = self.traffic().read_bytes == read_bytes;
        assert_eq!(self.are_reads_paused, self.is_paced && falls_behind, "the pause of the reads is wrong");
        if self.are_reads_paused && self.random.bool() {
            // The receive that begins to wait must get the short message without a pause.
            let readers = self.queues[BULK].readers.len();
            while self.queues[BULK].readers.len() == readers {
                self.receive(BULK, consumer.clone()).await;
            }
            self.tick().await;
        }
    }

    /// Checks the sixth law.
    async fn rest(&mut self, consumer: Consumer) {
        self.tick().await;
        self.tick().await;
        let polls = self.traffic().polls;
        sleep(SECOND / 2).await;
        // A few timers are left from the last work.
        assert!(self.traffic().polls <= polls + 10, "an idle driver takes turns");
        self.settle().await;
        let polls = self.traffic().polls;
        self.receive(BULK, consumer).await;
        self.assert_no_turn(Some(polls), "a receive").await;
    }

    async fn end(mut self) {
        let log = Log::new();
        // An ending would fail the sends that wait for room.
        self.settle().await;
        let client = self.client();
        match self.random.u32(..4) {
            0 => self.call("close", async move { client.close().await.unwrap() }).await,
            1 => {
                drop(client);
                for index in 0..URIS.len() {
                    self.close(index).await;
                    self.let_others_run().await;
                }
                self.client = None;
            }
            _ => self.drain(client).await,
        }
        self.expect_a_turn();
        self.settle().await;
        assert_eq!(self.broker.state().disconnects, 1, "the disconnect waits for a timer");
        assert!(self.queues.iter().all(|queue| queue.readers.is_empty()), "a receive outlasts the client");
        self.tick().await;
        assert_eq!(log.count("unfinished work"), 0);
    }

    async fn drain(&mut self, client: Client) {
        let drain = self.begin(async move { client.drain().await.unwrap() }).await.unwrap_err();
        self.settle().await;
        let mut jobs = Vec::new();
        for (index, queue) in self.queues.iter_mut().enumerate() {
            assert!(queue.readers.is_empty(), "a receive outlasts the start of a drain");
            for job in queue.jobs.drain(..) {
                if let Job::Message(message) = job {
                    jobs.push((index, message));
                }
            }
        }
        self.random.shuffle(&mut jobs);
        for (index, job) in jobs {
            let producer = self.queues[index].handles.as_ref().unwrap().0.clone();
            self.post(&producer).await;
            self.let_others_run().await;
            assert!(!drain.is_finished(), "the drain has not waited for a job");
            if self.random.bool() {
                job.confirm();
                self.made.confirmations += usize::from(index != BROADCAST);
            } else {
                drop(job);
            }
            self.expect_a_turn();
        }
        self.calls.push(("drain", drain));
    }
}
