//! A worker with tokio: a task for each job, back pressure, reconnects, redirects, and a clean end on a signal.
//!
//! ```sh
//! cargo run -p fila-codec --example fila_tokio -- 127.0.0.1:5555
//! ```
//!
//! The arguments are `ADDRESS[,ADDRESS...] [COUNT [MILLISECONDS]]`. The worker sends itself `COUNT` messages
//! (1,000) over the queue `greetings`, and ends when it has them all. With a count of 0 it works until Ctrl-C or
//! SIGTERM. Each job takes `MILLISECONDS` (0). After an error, it finishes its jobs before it exits.
#![allow(clippy::arithmetic_side_effects, reason = "an example")]

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::io::{self, Cursor};
use std::sync::Arc;
use std::time::Duration;

use bytes::Buf;
use fila_codec::message::{Consume, CreateQueue, Enqueue, EnqueueMessage};
use fila_codec::metadata::Advice;
use fila_codec::session::Error;
use fila_codec::session::client::{ClientEvent, Input, Output, Settings, Unsettled, connect};
use fila_codec::{ErrorCode, Message, OwnedMessage, RequestId};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpStream;
use tokio::sync::{Semaphore, watch};
use tokio::task::JoinSet;
use tokio::time::{Instant, sleep, sleep_until, timeout};

type BoxError = Box<dyn std::error::Error>;
type Result<T> = std::result::Result<T, BoxError>;

const QUEUE: &str = "greetings";
/// The number of jobs that run at a time.
const RUNNING: usize = 32;
/// The deliveries pause at this number of jobs, and resume at half of it. Leases run while jobs wait.
const MAX_JOBS: usize = 128;

/// The work for one message. A message can arrive twice, so this must be repeatable.
async fn job(message: OwnedMessage, time: Duration) -> io::Result<()> {
    sleep(time).await;
    eprintln!("done: {}", message.message_id);
    Ok(())
}

#[tokio::main(flavor = "current_thread")]
async fn main() -> Result<()> {
    let mut arguments = std::env::args().skip(1);
    let nodes = arguments.next().ok_or("usage: fila_tokio ADDRESS[,ADDRESS...] [COUNT [MILLISECONDS]]")?;
    let count = arguments.next().map_or(Ok(1000), |count| count.parse())?;
    let job_time = Duration::from_millis(arguments.next().map_or(Ok(0), |time| time.parse())?);

    let settings = Settings { api_key: std::env::var("FILA_API_KEY").ok(), ..Settings::default() };
    let has_key = settings.api_key.is_some();
    let (input, mut output) = connect(settings, Duration::ZERO);
    // The official SDK cannot receive a longer message.
    output.set_limits(output.limits().with_max_message(16 << 20));
    // A node that loses the lead of the queue does not tell its consumers.
    output.set_idle_interval(Duration::from_secs(5));
    let (stop, is_stopped) = watch::channel(false);
    let mut worker = Worker {
        input,
        output,
        start: Instant::now(),
        nodes: nodes.split(',').map(String::from).collect(),
        has_key,
        is_stopped,
        consume: None,
        must_move: false,
        failure: None,
        jobs: JoinSet::new(),
        slots: Arc::new(Semaphore::new(RUNNING)),
        job_time,
        greetings: Greetings::new(count),
    };
    let grace_period = async {
        signal().await?;
        stop.send_replace(true);
        timeout(Duration::from_secs(30), signal()).await.unwrap_or(Ok(()))
    };
    tokio::select! {
        result = worker.run() => result?,
        result = grace_period => Err(result.err().unwrap_or(io::Error::other("stopped with unsettled jobs")))?,
    }
    println!("received {} messages", worker.greetings.received);
    Ok(())
}

#[cfg(unix)]
async fn signal() -> io::Result<()> {
    let mut terminate = tokio::signal::unix::signal(tokio::signal::unix::SignalKind::terminate())?;
    tokio::select! {
        _ = terminate.recv() => Ok(()),
        result = tokio::signal::ctrl_c() => result,
    }
}

#[cfg(not(unix))]
use tokio::signal::ctrl_c as signal;

struct Worker {
    input: Input,
    output: Output,
    start: Instant,
    /// The addresses, in the order in which to try them.
    nodes: VecDeque<String>,
    has_key: bool,
    is_stopped: watch::Receiver<bool>,
    consume: Option<RequestId>,
    /// The current node does not deliver the messages of the queue.
    must_move: bool,
    /// The first error that another connection would not cure.
    failure: Option<BoxError>,
    jobs: JoinSet<(Unsettled, io::Result<()>)>,
    slots: Arc<Semaphore>,
    job_time: Duration,
    greetings: Greetings,
}

impl Worker {
    async fn run(&mut self) -> Result<()> {
        loop {
            let address = self.nodes.pop_front().ok_or("no address")?;
            self.nodes.push_back(address.clone());
            if let Err(error) = self.serve(&address).await {
                eprintln!("no connection to {address}: {error}");
            }
            // Settlements that were not transmitted wait for the next connection.
            self.input.connection_lost(self.start.elapsed(), &mut self.output);
            self.handle_events()?;
            if self.output.has_ended() {
                return self.failure.take().map_or(Ok(()), Err);
            }
            sleep(Duration::from_millis(500)).await;
            self.input.reconnect(self.start.elapsed(), &mut self.output);
        }
    }

    /// Uses one connection.
    async fn serve(&mut self, address: &str) -> Result<()> {
        let stream =
            timeout(Duration::from_secs(5), TcpStream::connect(address)).await.map_err(io::Error::from)??;
        stream.set_nodelay(true)?;
        let (mut reader, mut writer) = stream.into_split();
        let mut unwritten = Cursor::new(Vec::new());
        self.must_move = false;
        while !self.must_move && (!self.output.has_ended() || unwritten.has_remaining()) {
            if !unwritten.has_remaining() {
                unwritten = Cursor::new(self.output.transmit());
            }
            let deadline = self.output.deadline();
            // Read while writing: a server reads nothing while it writes. The timer comes last, because a
            // read may bring the answer.
            tokio::select! {
                biased;
                Ok(()) = self.is_stopped.changed() => {}
                len = writer.write_buf(&mut unwritten), if unwritten.has_remaining() => len.map(drop)?,
                Some(job) = self.jobs.join_next() => match job {
                    Ok((message, Ok(()))) => self.output.ack(message),
                    Ok((message, Err(error))) => self.output.nack(message, &error.to_string()),
                    Err(panic) => _ = self.failure.get_or_insert(panic.into()),
                },
                len = reader.read(self.input.space()), if self.output.wants_input() => match len? {
                    0 => return Ok(()),
                    len => self.input.received(len, self.start.elapsed(), &mut self.output),
                },
                () = sleep_until(self.start + deadline.unwrap_or_default()), if deadline.is_some() => {
                    self.output.timed_out(self.start.elapsed());
                }
            }
            self.handle_events()?;
        }
        Ok(())
    }

    /// Returns only the errors of the connection. Any other one begins the clean end.
    fn handle_events(&mut self) -> Result<()> {
        while let Err(error) = self.take_events().and_then(|()| self.steer()) {
            if error.downcast_ref().is_some_and(Error::is_fatal) {
                return Err(error);
            }
            self.failure.get_or_insert(error);
        }
        Ok(())
    }

    fn is_ending(&self) -> bool {
        *self.is_stopped.borrow() || self.failure.is_some() || self.greetings.is_done()
    }

    fn take_events(&mut self) -> Result<()> {
        let queue = QUEUE.into();
        let is_ending = self.is_ending();
        let output = &mut self.output;
        while let Some(event) = self.input.next(output)? {
            match event {
                ClientEvent::Connected(_) if self.consume.is_none() && !is_ending => {
                    // A single server accepts a `Consume` even if the queue does not exist.
                    output.send(&CreateQueue { name: queue, ..CreateQueue::default() })?;
                    self.consume =
                        Some(output.send(&Consume { queue, credit: 100, ..Consume::default() })?);
                }
                ClientEvent::Delivered(unsettled, message) => {
                    self.greetings.arrived(message.payload.as_bytes());
                    let work = job(message.into(), self.job_time);
                    let slots = self.slots.clone();
                    self.jobs.spawn(async move {
                        let _slot = slots.acquire().await;
                        (unsettled, work.await)
                    });
                }
                ClientEvent::Response(id, Err(error)) if self.consume == Some(id) => {
                    eprintln!("not subscribed: {error}");
                    match error.advice() {
                        Advice::Redirect { leader_addr: Some(leader) } => {
                            let known = self.nodes.iter().position(|node| leader == node.as_str());
                            // The API key goes only to the given addresses.
                            if known.and_then(|index| self.nodes.remove(index)).is_some() || !self.has_key {
                                self.nodes.push_front(leader.as_str().into());
                            }
                        }
                        // The nodes of a cluster learn of a new queue one after the other.
                        Advice::GiveUp if error.error_code != ErrorCode::QueueNotFound => Err(error)?,
                        _ => {}
                    }
                    (self.consume, self.must_move) = (None, true);
                }
                ClientEvent::Unanswered(id) if self.consume == Some(id) => {
                    (self.consume, self.must_move) = (None, true);
                }
                ClientEvent::Refused(error) if error.advice() == Advice::GiveUp => Err(error)?,
                // The leader in a cluster answers this even if it has deleted the message.
                ClientEvent::NotSettled(_, Some(ErrorCode::MessageNotFound)) => {}
                ClientEvent::NotSettled(id, _) => eprintln!("not settled, may arrive again: {id}"),
                event => self.greetings.handle(event)?,
            }
        }
        Ok(())
    }

    /// Applies back pressure, and ends the session once the last settlement has its answer.
    fn steer(&mut self) -> Result<()> {
        let is_ending = self.is_ending();
        let output = &mut self.output;
        if is_ending || self.jobs.len() >= MAX_JOBS {
            output.pause();
        } else if self.jobs.len() <= MAX_JOBS / 2 {
            output.resume();
        }
        if is_ending && output.is_drained() && self.jobs.is_empty() && output.fill().pending == 0 {
            output.disconnect();
            // Without a connection, the event `Disconnected` is due at once.
            while self.input.next(output)?.is_some() {}
        } else if !is_ending && !output.has_ended() && output.layout().is_some() && !self.must_move {
            self.greetings.send(output)?;
        }
        Ok(())
    }
}

/// The producer that gives this example something to do.
#[derive(Default)]
struct Greetings {
    count: usize,
    has_queue: bool,
    unsent: Vec<Vec<u8>>,
    unanswered: BTreeMap<RequestId, Vec<u8>>,
    missing: BTreeSet<Vec<u8>>,
    received: usize,
}

impl Greetings {
    fn new(count: usize) -> Self {
        let unsent: Vec<_> = (0..count).map(|number| format!("hello {number}").into_bytes()).collect();
        Self { count, missing: unsent.iter().cloned().collect(), unsent, ..Self::default() }
    }

    fn arrived(&mut self, payload: &[u8]) {
        self.received += usize::from(self.missing.remove(payload) || self.count == 0);
    }

    fn is_done(&self) -> bool {
        self.count > 0 && self.missing.is_empty()
    }

    fn send(&mut self, output: &mut Output) -> Result<()> {
        while self.has_queue
            && self.unanswered.len() < 100
            && let Some(payload) = self.unsent.pop()
        {
            let message =
                EnqueueMessage { queue: QUEUE.into(), payload: payload[..].into(), ..Default::default() };
            // One message in each request, as a cluster needs it.
            self.unanswered.insert(output.send(&Enqueue { messages: [message][..].into() })?, payload);
        }
        Ok(())
    }

    fn handle(&mut self, event: ClientEvent<'_>) -> Result<()> {
        match event {
            ClientEvent::Response(_, Ok(Message::ConsumeOk(_))) => self.has_queue = true,
            ClientEvent::Response(id, Ok(Message::EnqueueResult(answer))) => {
                if let Some(item) = answer.results.iter().find(|item| !item.error_code.is_ok()) {
                    Err(format!("the server answered {}", item.error_code))?;
                }
                self.unanswered.remove(&id);
            }
            ClientEvent::Response(id, Err(error)) if self.unanswered.contains_key(&id) => Err(error)?,
            // Sending it again can cause a duplicate, unless `was_never_sent` is true.
            ClientEvent::Unanswered(id) => self.unsent.extend(self.unanswered.remove(&id)),
            _ => {}
        }
        Ok(())
    }
}
