//! A work queue: a server that stores jobs in memory, and gives each one to a worker until that has settled it.
//!
//! ```sh
//! MX_PASSWORD=secret cargo run -p mx-codec --features serde --example mx_server -- 127.0.0.1:5678    # in another terminal
//! MX_PASSWORD=secret cargo run -p mx-codec --features serde --example mx_client -- 127.0.0.1:5678 USER --existing jobs
//! ```
//!
//! Clients publish to the exchange `jobs`, and consume the queue `jobs`. Both always exist, so the server refuses all declarations.
//! A job that fails goes to the end of the queue, any number of times.
//!
//! A copy in your own project needs these dependencies:
//!
//! ```toml
//! codec-io = { git = "file:///path/to/broker-codecs", features = ["tokio"] }
//! jiff = "1"
//! mx-codec = { git = "file:///path/to/broker-codecs", features = ["serde"] }
//! tokio = { version = "1", features = ["macros", "net", "rt", "sync", "time"] }
//! ```
#![allow(clippy::arithmetic_side_effects, reason = "an example")]

use std::collections::{HashMap, VecDeque};
use std::error::Error;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};

use codec_io::tokio::transfer;
use mx_codec::json::{RawBuf, Text};
use mx_codec::names::*;
use mx_codec::payload::*;
use mx_codec::session::broker::{BrokerEvent, Output, Settings, accept};
use mx_codec::session::{Connection, SessionLimits};
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::watch;

/// The name of the exchange and of the queue, and the tag of each consumer.
const NAME: &str = "jobs";
const MAX_JOBS: usize = 1000;
const LEASE_TIME: Duration = Duration::from_secs(30);
/// The time without a received byte after which a client counts as dead. An idle client of `mx-codec` probes every 30 seconds.
const IDLE_TIME: Duration = Duration::from_secs(120);

#[tokio::main(flavor = "current_thread")]
async fn main() -> Result<(), Box<dyn Error>> {
    let address = std::env::args().nth(1).ok_or("usage: mx_server ADDRESS")?;
    let password =
        std::env::var("MX_PASSWORD").map_err(|_| "set MX_PASSWORD to the password of the clients")?;
    let listener = TcpListener::bind(address).await?;
    println!("listening on {}", listener.local_addr()?);
    listen(listener, password, LEASE_TIME).await;
    Ok(())
}

pub(crate) async fn listen(listener: TcpListener, password: String, lease_time: Duration) {
    let server =
        Arc::new(Server { password, lease_time, store: Mutex::default(), waiting: watch::Sender::new(()) });
    for number in 1..=u64::MAX {
        let Ok((socket, _)) = listener.accept().await else {
            // There may be too many open files.
            tokio::time::sleep(Duration::from_millis(100)).await;
            continue;
        };
        let server = server.clone();
        tokio::spawn(async move {
            if let Err(error) = serve(socket, number.to_string(), &server).await {
                eprintln!("connection {number}: {error}");
            }
        });
    }
}

async fn serve(mut socket: TcpStream, id: String, server: &Server) -> Result<(), Box<dyn Error>> {
    socket.set_nodelay(true)?;
    let start = Instant::now();
    let settings = Settings { connection_id: id.clone(), login_timeout: None };
    let mut connection = Connection::new(accept(settings, start.elapsed()));
    connection.session_mut().set_limits(SessionLimits::untrusted());
    let mut client =
        Client { id, server, is_consuming: false, unsettled: HashMap::new(), state: State::Free };
    let mut waiting = server.waiting.subscribe();
    let mut last_read = start;

    loop {
        client.check_lease();
        if connection.is_closing() {
            // Other workers need not wait for the last bytes.
            client.take_back();
        } else if last_read.elapsed() >= IDLE_TIME {
            eprintln!("connection {}: nothing received for {IDLE_TIME:?}", client.id);
            connection.close(start.elapsed());
        } else if connection.has_room() {
            client.deliver(connection.session_mut())?;
        }
        let Some(mut wait) = connection.wait(start.elapsed())? else { return Ok(()) };
        // This also notices the end of a lease and an idle client, a little late.
        wait.timeout = wait.timeout.min(server.lease_time / 10);
        let offers_read = !wait.read.is_empty();
        tokio::select! {
            error = transfer(&mut wait, &mut socket, start) => {
                if let Some(error) = error {
                    eprintln!("connection {}: {error}", client.id);
                }
            }
            _ = waiting.changed(), if client.wants_job() => {}
        }
        if offers_read && wait.read.is_empty() {
            last_read = Instant::now();
        }
        while let Some((event, session)) = connection.next_event() {
            client.handle(event?, session);
        }
    }
}

/// What all connections share.
struct Server {
    password: String,
    lease_time: Duration,
    store: Mutex<Store>,
    /// Wakes the free workers when a job waits.
    waiting: watch::Sender<()>,
}

#[derive(Default)]
struct Store {
    /// All jobs that are not settled, by their ids.
    jobs: HashMap<u64, Job>,
    /// The jobs without a lease, in order.
    queue: VecDeque<u64>,
    last_id: u64,
}

struct Job {
    body: RawBuf,
    headers: RawBuf,
    routing_key: String,
    created_at: String,
    deliveries: u32,
}

impl Server {
    fn store(&self) -> MutexGuard<'_, Store> {
        self.store.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Stores a job. Returns false if there are too many.
    fn add(&self, publish: &Publish<'_>) -> bool {
        let mut store = self.store();
        if store.jobs.len() >= MAX_JOBS {
            return false;
        }
        store.last_id += 1;
        let id = store.last_id;
        // The command borrows from the received bytes, so copy its parts.
        let job = Job {
            body: publish.message.into(),
            headers: publish.headers.raw().into(),
            routing_key: publish.routing_key.to_string(),
            created_at: format!("{:.3}", jiff::Timestamp::now()),
            deliveries: 0,
        };
        store.jobs.insert(id, job);
        drop(store);
        self.enqueue(id);
        true
    }

    /// Puts a job at the end of the queue, unless a late `ACK` has deleted it.
    fn enqueue(&self, id: u64) {
        let mut store = self.store();
        if store.jobs.contains_key(&id) {
            store.queue.push_back(id);
            self.waiting.send_replace(());
        }
    }

    fn delete(&self, id: u64) {
        let mut store = self.store();
        store.jobs.remove(&id);
        store.queue.retain(|waiting| *waiting != id);
    }
}

struct Client<'s> {
    id: String,
    server: &'s Server,
    is_consuming: bool,
    /// The job of each delivery tag. It stays after the lease, so that a slow job can still be settled.
    unsettled: HashMap<String, u64>,
    state: State,
}

/// A worker has one job at a time, as with the official broker.
enum State {
    Free,
    Leasing {
        job: u64,
        tag: String,
        until: Instant,
    },
    /// Its lease has expired. It may hang, so the other workers get the jobs for a while.
    Late {
        until: Instant,
    },
}

impl Client<'_> {
    fn handle(&mut self, event: BrokerEvent<'_>, session: &mut Output) {
        let is_ours = |name: Text<'_>| trim_name(&name.to_cow()) == NAME;
        let name = NAME.into();
        let message = "done".into();
        match event {
            BrokerEvent::Auth(command, Auth { username, password })
                if password.0 == *self.server.password =>
            {
                let connection_id = (&self.id).into();
                session.accept(command, &AuthOk { authenticated: true, username, connection_id, message });
            }
            BrokerEvent::Auth(command, _) => session.refuse(command, ERR_AUTH_FAILED, "wrong password"),
            BrokerEvent::Publish(command, publish) if !is_ours(publish.exchange_name) => {
                session.refuse(command, ERR_PUBLISH_FAILED, "there is no such exchange");
            }
            BrokerEvent::Publish(command, publish) if self.server.add(&publish) => {
                session.accept(command, &PublishOk { exchange_name: name, routed_queues: 1 });
            }
            BrokerEvent::Publish(command, _) => {
                session.refuse(command, ERR_PUBLISH_FAILED, "the queue is full")
            }
            BrokerEvent::Consume(command, consume) if is_ours(consume.queue_name) => {
                self.is_consuming = true;
                session.accept(
                    command,
                    &ConsumeOk { consumer_tag: name, queue_name: name, prefetch_count: 1, message },
                );
            }
            BrokerEvent::Consume(command, _) => {
                session.refuse(command, ERR_QUEUE_NOT_FOUND, "there is no such queue")
            }
            BrokerEvent::Cancel(command, cancel) if self.is_consuming && cancel.consumer_tag == NAME => {
                // The client can still settle its job.
                self.is_consuming = false;
                session.accept(
                    command,
                    &CancelOk { consumer_tag: name, queue_name: name, cancelled: true, message },
                );
            }
            BrokerEvent::Cancel(command, _) => {
                session.refuse(command, ERR_CONSUMER_NOT_FOUND, "there is no such consumer")
            }
            BrokerEvent::Ack(command, Ack { delivery_tag }) if self.settle(delivery_tag, false) => {
                session.accept(command, &AckOk { delivery_tag, acknowledged: true, message });
            }
            BrokerEvent::Nack(command, Nack { delivery_tag, requeue })
                if self.settle(delivery_tag, requeue) =>
            {
                let response = NackOk {
                    delivery_tag,
                    rejected: true,
                    requeued: requeue,
                    dead_lettered: false,
                    source_queue: name,
                    destination_queue: requeue.then_some(name),
                    message,
                };
                session.accept(command, &response);
            }
            BrokerEvent::Ack(..) | BrokerEvent::Nack(..) => {
                event.refuse(session, ERR_INVALID_DELIVERY_TAG, "there is no such delivery")
            }
            // Accepting a declaration would promise options and routes that this server does not have.
            _ => event.refuse(
                session,
                ERR_UNKNOWN_COMMAND,
                "this server has only the exchange and the queue `jobs`",
            ),
        }
    }

    fn wants_job(&self) -> bool {
        self.is_consuming && matches!(self.state, State::Free)
    }

    /// Sends the next job to a free worker, and starts its lease.
    fn deliver(&mut self, session: &mut Output) -> Result<(), Box<dyn Error>> {
        if !self.wants_job() {
            return Ok(());
        }
        let mut store = self.server.store();
        let Some(id) = store.queue.pop_front() else { return Ok(()) };
        let job = store.jobs.get_mut(&id).ok_or("a waiting job is not stored")?;
        job.deliveries = job.deliveries.saturating_add(1);
        let tag = format!("{id}-{}", job.deliveries);
        self.unsettled.insert(tag.clone(), id);
        // With its lease, the job returns to the queue also after an error.
        self.state =
            State::Leasing { job: id, tag: tag.clone(), until: Instant::now() + self.server.lease_time };
        Ok(session.deliver(&MessageDelivered {
            consumer_tag: NAME.into(),
            queue_name: NAME.into(),
            message_id: (&id.to_string()).into(),
            delivery_tag: (&tag).into(),
            body: job.body.as_raw(),
            headers: job.headers.as_raw().try_into()?,
            routing_key: (&job.routing_key).into(),
            delivery_count: job.deliveries,
            created_at: (&job.created_at).into(),
        })?)
    }

    /// Deletes a job, or returns it to the queue. Returns false if this connection has no delivery with the tag.
    fn settle(&mut self, tag: Text<'_>, requeue: bool) -> bool {
        let Some(job) = self.unsettled.remove(&*tag.to_cow()) else { return false };
        if !requeue {
            self.server.delete(job);
        }
        // The late answer to an earlier delivery does not end the lease of a later one.
        if !matches!(&self.state, State::Leasing { tag: leased, .. } if tag != **leased) {
            self.take_back();
        }
        true
    }

    fn check_lease(&mut self) {
        let now = Instant::now();
        match self.state {
            State::Leasing { until, .. } if until <= now => {
                self.take_back();
                self.state = State::Late { until: now + self.server.lease_time };
            }
            State::Late { until } if until <= now => self.state = State::Free,
            _ => {}
        }
    }

    /// Ends the lease, and gives its job to another worker unless it was deleted.
    fn take_back(&mut self) {
        if let State::Leasing { job, .. } = std::mem::replace(&mut self.state, State::Free) {
            self.server.enqueue(job);
        }
    }
}

/// This also runs if `serve` returns an error, as after the crash of a worker.
impl Drop for Client<'_> {
    fn drop(&mut self) {
        self.take_back();
    }
}
