//! A work queue server with tokio. It stores messages in memory, leases each to one consumer, and takes it back if that consumer
//! rejects it, leaves, or does not settle it in time.
//!
//! ```sh
//! cargo run -p fila-codec --example work_queue -- 127.0.0.1:5555
//! cargo run -p fila-codec --example client -- 127.0.0.1:5555 orders # in another terminal
//! ```
//!
//! It trusts its clients, and checks no API key. For strangers, see `docs/reference/untrusted-clients.md` in the repository.
//!
//! A copy in your own project needs these dependencies:
//!
//! ```toml
//! codec-io = { git = "file:///path/to/broker-codecs", features = ["tokio"] }
//! fila-codec = { git = "file:///path/to/broker-codecs" }
//! tokio = { version = "1", features = ["macros", "net", "rt", "sync", "time"] }
//! ```
#![allow(clippy::arithmetic_side_effects, reason = "an example")]

use std::collections::{HashMap, VecDeque};
use std::error::Error;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant, UNIX_EPOCH};

use codec_io::tokio::transfer;
use fila_codec::message::*;
use fila_codec::session::Connection;
use fila_codec::session::server::{Output, ServerEvent, Settings, accept};
use fila_codec::{ErrorCode, RequestId, StoredMessage, Uuid};
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::watch;
use tokio::time::sleep;

type Result<T, E = Box<dyn Error>> = std::result::Result<T, E>;

const DEFAULT_LEASE: Duration = Duration::from_secs(30);
/// The unsettled messages of a connection. A lease must be long enough for so many jobs.
const MAX_LEASES: usize = 16;
/// The bytes of a queue's messages.
const MAX_BYTES: usize = 256 << 20;
/// How often a connection checks its leases. After an expired one, it gets no message for this time.
const TICK: Duration = Duration::from_millis(100);
/// A client that lets a lease expire after this time without a request counts as dead.
const MAX_SILENCE: Duration = Duration::from_secs(600);

#[tokio::main(flavor = "current_thread")]
async fn main() -> Result<()> {
    let address = std::env::args().nth(1).ok_or("usage: work_queue ADDRESS")?;
    let listener = TcpListener::bind(address).await?;
    println!("listening on {}", listener.local_addr()?);
    run(listener).await
}

pub(crate) async fn run(listener: TcpListener) -> Result<()> {
    // The ids start with the time, so that a late `Ack` deletes no other message after a restart.
    let last_id = UNIX_EPOCH.elapsed()?.as_nanos();
    let store = Arc::new(Mutex::new(Store { last_id, ..Store::default() }));
    for number in 0..=u64::MAX {
        let Ok((socket, _)) = listener.accept().await else {
            // There may be too many open files.
            sleep(TICK).await;
            continue;
        };
        let client = Client { number, store: store.clone(), subscriptions: VecDeque::new() };
        tokio::spawn(async move {
            if let Err(error) = client.serve(socket).await {
                eprintln!("closed: {error}");
            }
        });
    }
    Ok(())
}

#[derive(Default)]
struct Store {
    queues: HashMap<String, Queue>,
    /// The leases by the ids of their messages. Any connection can settle them.
    leases: HashMap<Uuid, Lease>,
    last_id: u128,
    /// Tells all connections that they may be able to deliver.
    changed: watch::Sender<()>,
}

struct Lease {
    client: u64,
    queue: String,
    /// The time since the start of that client's connection.
    end: Duration,
}

#[derive(Default)]
struct Queue {
    lease: Duration,
    /// The messages that are not acknowledged, each with the number of its deliveries.
    messages: HashMap<Uuid, (StoredMessage, u32)>,
    /// The ids of those that are not leased. A late `Ack` can have deleted the message.
    ready: VecDeque<Uuid>,
    bytes: usize,
}

impl Store {
    fn create(&mut self, create: &CreateQueue<'_>) -> ErrorCode {
        if self.queues.contains_key(create.name.as_str()) {
            return ErrorCode::QueueAlreadyExists;
        }
        let lease = Duration::from_millis(create.visibility_timeout_ms);
        let lease = if lease.is_zero() { DEFAULT_LEASE } else { lease };
        self.queues.insert(create.name.to_string(), Queue { lease, ..Queue::default() });
        ErrorCode::Ok
    }

    fn enqueue(&mut self, message: &EnqueueMessage<'_>) -> Result<Uuid, ErrorCode> {
        let queue = self.queues.get_mut(message.queue.as_str()).ok_or(ErrorCode::QueueNotFound)?;
        if message.delay_ms.is_some_and(|delay| delay > 0) || message.idempotency_key.is_some() {
            return Err(ErrorCode::InvalidFrame);
        }
        let stored = StoredMessage::new(message).map_err(|_| ErrorCode::InvalidFrame)?;
        if queue.bytes + stored.stored_len() > MAX_BYTES {
            return Err(ErrorCode::ChannelFull);
        }
        self.last_id += 1;
        let id = Uuid::from_u128(self.last_id);
        queue.bytes += stored.stored_len();
        queue.messages.insert(id, (stored, 0));
        queue.ready.push_back(id);
        self.changed.send_replace(());
        Ok(id)
    }

    /// Deletes a message, also after its lease has expired. Otherwise a slow job would repeat for ever.
    fn delete(&mut self, item: &AckItem<'_>) -> Option<()> {
        let queue = self.queues.get_mut(item.queue.as_str())?;
        let (stored, _) = queue.messages.remove(&item.message_id)?;
        queue.bytes -= stored.stored_len();
        self.leases.remove(&item.message_id);
        self.changed.send_replace(());
        Some(())
    }

    /// Ends a lease. The message goes to the end of its queue, so that the others come first.
    fn take_back(&mut self, id: Uuid) -> Option<()> {
        let lease = self.leases.remove(&id)?;
        self.queues.get_mut(&lease.queue)?.ready.push_back(id);
        self.changed.send_replace(());
        Some(())
    }

    /// Ends the leases of a client that last until `time` at most. Returns true if there were any.
    fn take_back_until(&mut self, client: u64, time: Duration) -> bool {
        let ended = self.leases.iter().filter(|(_, lease)| lease.client == client && lease.end <= time);
        let ids: Vec<_> = ended.map(|(id, _)| *id).collect();
        for id in &ids {
            self.take_back(*id);
        }
        !ids.is_empty()
    }
}

/// The state of one connection.
struct Client {
    number: u64,
    store: Arc<Mutex<Store>>,
    /// The subscriptions with their queues, in the order of their turns.
    subscriptions: VecDeque<(RequestId, String)>,
}

impl Client {
    async fn serve(mut self, mut socket: TcpStream) -> Result<()> {
        socket.set_nodelay(true)?;
        let start = Instant::now();
        let mut connection = Connection::new(accept(Settings::default(), start.elapsed()));
        let mut changed = lock(&self.store).changed.subscribe();
        let mut last_request = Duration::ZERO;
        let mut rests_until = Duration::ZERO;
        while let Some(mut wait) = connection.wait(start.elapsed())? {
            tokio::select! {
                error = transfer(&mut wait, &mut socket, start) => {
                    if let Some(error) = error {
                        eprintln!("the socket failed: {error}");
                    }
                }
                _ = changed.changed(), if !self.subscriptions.is_empty() => {}
                () = sleep(TICK) => {}
            }
            let now = start.elapsed();
            while let Some((event, session)) = connection.next_event() {
                self.handle(event?, session);
                last_request = now;
            }
            if lock(&self.store).take_back_until(self.number, now) {
                // This client may hang, so the others get a head start.
                rests_until = now + TICK;
                // Clients of the deployed layout get no `Ping`, so the session does not notice a failed network.
                if now > last_request + MAX_SILENCE {
                    eprintln!("closed: a lease expired after {MAX_SILENCE:?} without a request");
                    connection.close(now);
                }
            }
            if connection.is_closing() {
                lock(&self.store).take_back_until(self.number, Duration::MAX);
            } else if now >= rests_until {
                self.deliver(&mut connection, now)?;
            }
        }
        Ok(())
    }

    fn handle(&mut self, event: ServerEvent<'_>, session: &mut Output) {
        let mut store = lock(&self.store);
        match event {
            ServerEvent::Connect(request, _) => session.welcome(request),
            ServerEvent::CreateQueue(request, create) if is_supported(&create) => {
                let error_code = store.create(&create);
                session.accept(request, &CreateQueueResult { error_code, queue_id: create.name });
            }
            ServerEvent::Enqueue(request, enqueue) => {
                let result = |message| match store.enqueue(&message) {
                    Ok(message_id) => EnqueueItemResult { message_id, ..Default::default() },
                    Err(error_code) => EnqueueItemResult { error_code, ..Default::default() },
                };
                let results: Vec<_> = enqueue.messages.iter().map(result).collect();
                session.accept(request, &EnqueueResult { results: results[..].into(), ..Default::default() });
            }
            ServerEvent::Consume(request, consume) if consume.throttles.is_empty() => {
                if !store.queues.contains_key(consume.queue.as_str()) {
                    return session.refuse(request, ErrorCode::QueueNotFound, "create the queue first");
                }
                self.subscriptions.push_back((request.id(), consume.queue.to_string()));
                session.accept(request, &ConsumeOk { consumer_id: consume.queue });
            }
            // The client can still settle the messages that it has.
            ServerEvent::Cancel(id) => self.subscriptions.retain(|(subscription, _)| *subscription != id),
            ServerEvent::Ack(request, ack) => {
                let results: Vec<_> = ack.items.iter().map(|item| found(store.delete(&item))).collect();
                session.accept(request, &AckResult { results: results[..].into() });
            }
            ServerEvent::Nack(request, nack)
                if nack.items.iter().all(|item| item.retry_after_ms.is_none()) =>
            {
                let results: Vec<_> =
                    nack.items.iter().map(|item| found(store.take_back(item.message_id))).collect();
                session.accept(request, &NackResult { results: results[..].into() });
            }
            // A server must refuse what it does not obey. This does nothing for `Credit` and `Disconnect`.
            other => {
                other.refuse(session, ErrorCode::InvalidFrame, "the request or an option is not supported")
            }
        }
    }

    /// Gives each subscription one message in turn, until none can get another.
    fn deliver(&mut self, connection: &mut Connection<Output>, now: Duration) -> Result<()> {
        let Store { queues, leases, .. } = &mut *lock(&self.store);
        let mut held = leases.values().filter(|lease| lease.client == self.number).count();
        let mut turns_without_message = 0;
        while turns_without_message < self.subscriptions.len() && held < MAX_LEASES && connection.has_room() {
            turns_without_message += 1;
            self.subscriptions.rotate_left(1);
            let Some((subscription, name)) = self.subscriptions.front() else { break };
            let Some(queue) = queues.get_mut(name) else { continue };
            let Some(&id) = queue.ready.front() else { continue };
            if let Some((stored, count)) = queue.messages.get_mut(&id) {
                let message = stored.message().delivered(id, count.saturating_add(1));
                // False means that the subscription has no credit, or has ended.
                if !connection.session_mut().deliver(*subscription, &message)? {
                    continue;
                }
                *count = message.attempt_count;
                held += 1;
                leases.insert(id, Lease { client: self.number, queue: name.clone(), end: now + queue.lease });
            }
            queue.ready.pop_front();
            turns_without_message = 0;
        }
        Ok(())
    }
}

/// A `?` can end the loop before the connection is closing.
impl Drop for Client {
    fn drop(&mut self) {
        lock(&self.store).take_back_until(self.number, Duration::MAX);
    }
}

/// Returns true if a queue has no setting but the length of its leases.
fn is_supported(create: &CreateQueue<'_>) -> bool {
    let CreateQueue { name, visibility_timeout_ms, .. } = *create;
    *create == CreateQueue { name, visibility_timeout_ms, ..CreateQueue::default() }
}

fn found(result: Option<()>) -> ErrorCode {
    result.map_or(ErrorCode::MessageNotFound, |()| ErrorCode::Ok)
}

fn lock(store: &Mutex<Store>) -> MutexGuard<'_, Store> {
    store.lock().unwrap_or_else(PoisonError::into_inner)
}
