//! A cluster in memory that stores and delivers messages. It can fail as a whole, for one node, or for one queue.

use std::collections::{BTreeMap, BTreeSet};
use std::io;
use std::sync::{Arc, Mutex, MutexGuard};
use std::time::Duration;

use bmq_codec::schema::{RoutingFlags, StatusCategory};
use bmq_codec::session::Handle;
use bmq_codec::session::broker::{self, AcceptOptions, BrokerEvent, Delivery, Input, Output, Unanswered};
use bmq_codec::{AckStatus, PutMessage};
use bmq_tokio::*;
use tokio::io::{AsyncRead, AsyncReadExt, AsyncWrite, AsyncWriteExt, BufWriter};
use tokio::net::TcpListener;
use tokio::sync::watch;
use tokio::task::coop::unconstrained;
use tokio::time::{Instant, sleep, sleep_until};

use crate::now;

pub const SECOND: Duration = Duration::from_secs(1);
pub const A: &str = "bmq://d/a";
pub const B: &str = "bmq://d/b";
pub const NODES: usize = 3;

#[derive(Clone, Copy, Debug, Default, PartialEq)]
pub enum Fault {
    #[default]
    None,
    RefusesOpen,
    /// The answer comes when the fault ends.
    IgnoresOpen,
    /// Messages are stored, but not acknowledged.
    Swallows,
    /// Only repeated messages are acknowledged, as by a leader without a quorum.
    SwallowsNew,
    /// Messages are refused.
    IsFull,
    /// A request to open ends the connection.
    EndsConnection,
    /// Plain payloads are delivered as compressed.
    Damages,
}

#[derive(Default)]
pub struct Queue {
    pub fault: Fault,
    pub is_broadcast: bool,
    /// Every message that has arrived, with its bytes.
    pub stored: Vec<(MessageGuid, Vec<u8>)>,
    pub confirmed: BTreeSet<MessageGuid>,
    pub opens: usize,
}

impl Queue {
    pub fn payloads(&self) -> Vec<String> {
        let payload = |(_, bytes): &(_, Vec<u8>)| {
            String::from_utf8_lossy(PutMessage::decode(bytes).unwrap().app_bytes().bytes).into_owned()
        };
        self.stored.iter().map(payload).collect()
    }
}

#[derive(Default)]
pub struct State {
    pub queues: BTreeMap<String, Queue>,
    pub is_down: bool,
    /// True while the broker reads nothing. If its connection ends meanwhile, the unread bytes are lost.
    pub is_frozen: bool,
    /// One node that reads nothing.
    pub frozen_node: Option<usize>,
    /// True while the broker rests for a second after each read.
    pub is_slow: bool,
    /// True while the broker rests for a second after each write.
    pub writes_slowly: bool,
    /// True if the client's stream keeps bytes until it is flushed, as TLS does.
    pub is_buffered: bool,
    /// The nodes that have lost the others. They hold opens, messages and confirmations back, and deliver nothing.
    pub cut_off: BTreeSet<usize>,
    /// The confirmations that any node has read. One that is cut off forgets them when its client leaves.
    pub read_confirmations: BTreeSet<MessageGuid>,
    /// Replaces the 3 seconds of the real broker.
    pub heartbeat_interval: Option<Duration>,
    /// Counting up ends the current connection.
    pub cuts: usize,
    pub attempts: Vec<Instant>,
    /// The node of each connection.
    pub connections: Vec<usize>,
    pub logins: Vec<String>,
    pub refuses_login: bool,
    pub disconnects: usize,
    /// The number of clients that the broker has taken for dead.
    pub silent_clients: usize,
    pub ignores_configure: bool,
}

impl State {
    pub fn queue(&mut self, uri: &str) -> &mut Queue {
        self.queues.entry(uri.into()).or_default()
    }
}

#[derive(Clone, Default)]
pub struct Scripted {
    state: Arc<Mutex<State>>,
    changed: watch::Sender<()>,
}

#[derive(Default)]
struct Open {
    uri: String,
    subscription: Option<Subscription>,
    /// The number of stored messages that were delivered or skipped.
    position: usize,
    unconfirmed: BTreeSet<MessageGuid>,
    is_full: bool,
}

struct Connection {
    node: usize,
    start: Instant,
    input: Input,
    output: Output,
    handles: BTreeMap<Handle, Open>,
    opens: Vec<(String, Unanswered)>,
    puts: Vec<(String, broker::Unacknowledged, Vec<u8>)>,
    confirms: Vec<(String, MessageGuid)>,
}

impl Scripted {
    pub fn state(&self) -> MutexGuard<'_, State> {
        self.state.lock().unwrap()
    }

    pub fn change(&self, change: impl FnOnce(&mut State)) {
        change(&mut self.state());
        self.changed.send_replace(());
    }

    pub fn fail(&self, uri: &str, fault: Fault) {
        self.change(|state| state.queue(uri).fault = fault);
    }

    /// Ends the connection, and gives the client a second to notice.
    pub async fn go_down(&self) {
        self.change(|state| {
            state.is_down = true;
            state.cuts += 1;
        });
        sleep(SECOND).await;
    }

    /// Gives the client two seconds to come back.
    pub async fn come_up(&self) {
        self.change(|state| state.is_down = false);
        sleep(SECOND * 2).await;
    }

    pub async fn connect(&self, options: Options) -> Result<Client, Error> {
        self.connect_unchanged(options.backoff(SECOND / 10, SECOND)).await
    }

    /// Each connection goes to the next node.
    pub async fn connect_unchanged(&self, options: Options) -> Result<Client, Error> {
        let broker = self.clone();
        let open = move || {
            // With a small buffer, writes end in the middle, and a client hangs unless it reads while it writes.
            let (ours, theirs) = tokio::io::duplex(256);
            let mut state = broker.state();
            state.attempts.push(Instant::now());
            if state.is_down {
                return std::future::ready(Err(io::Error::other("down")));
            }
            let node = state.connections.len() % NODES;
            state.connections.push(node);
            tokio::spawn(broker.clone().serve(theirs, node, state.cuts));
            std::future::ready(Ok(BufWriter::with_capacity(if state.is_buffered { 8192 } else { 0 }, ours)))
        };
        options.connect_with(open).await
    }

    /// Returns the address of a node, for `connect_any`. That needs a running clock.
    pub async fn listen(&self, node: usize) -> String {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let address = listener.local_addr().unwrap().to_string();
        let broker = self.clone();
        tokio::spawn(async move {
            while let Ok((stream, _)) = listener.accept().await {
                let mut state = broker.state();
                state.attempts.push(Instant::now());
                if !state.is_down {
                    state.connections.push(node);
                    tokio::spawn(broker.clone().serve(stream, node, state.cuts));
                }
            }
        });
        address
    }

    async fn serve(self, stream: impl AsyncRead + AsyncWrite, node: usize, cuts: usize) -> io::Result<()> {
        let mut connection = Connection::new(node, &self.state());
        let (mut reader, mut writer) = tokio::io::split(stream);
        let mut changed = self.changed.subscribe();
        let mut unsent = Vec::new();
        let mut next_write = Instant::now();
        while self.state().cuts == cuts {
            let is_frozen = self.state().is_frozen || self.state().frozen_node == Some(node);
            connection.output.transmit_into(&mut unsent);
            let deadline = connection.output.deadline().map(|deadline| connection.start + deadline);
            let may_write = next_write <= Instant::now();
            let mut received = 0;
            tokio::select! {
                biased;
                _ = changed.changed() => {}
                len = reader.read(connection.input.space()), if !is_frozen => match len? {
                    0 => return Ok(()),
                    len => received = len,
                },
                len = writer.write(&unsent), if may_write && !unsent.is_empty() => {
                    // The next read notices a closed connection.
                    unsent.drain(..len.unwrap_or(unsent.len()));
                    next_write = Instant::now() + SECOND * u32::from(self.state().writes_slowly);
                }
                () = sleep_until(next_write), if !may_write => {}
                () = sleep_until(deadline.unwrap_or(next_write)), if deadline.is_some() && !is_frozen => {}
            }
            connection.turn(received, &mut self.state())?;
            if received > 0 && self.state().is_slow {
                sleep(SECOND).await;
            }
        }
        // Everything that the client has written arrives, so that tests can tell what it has not.
        while !self.state().is_frozen
            && let Some(Ok(len @ 1..)) = unconstrained(now(reader.read(connection.input.space()))).await
        {
            connection.turn(len, &mut self.state())?;
        }
        Ok(())
    }
}

impl Connection {
    fn new(node: usize, state: &State) -> Self {
        let mut settings = broker::Settings::new([9; 6]);
        settings.heartbeat = state.heartbeat_interval.unwrap_or(settings.heartbeat);
        let (input, output) = broker::accept(settings, Duration::ZERO);
        Self {
            node,
            start: Instant::now(),
            input,
            output,
            handles: BTreeMap::new(),
            opens: Vec::new(),
            puts: Vec::new(),
            confirms: Vec::new(),
        }
    }

    fn turn(&mut self, received: usize, state: &mut State) -> io::Result<()> {
        self.input.received(received, self.start.elapsed(), &mut self.output);
        if let Err(error) = self.take_events(state) {
            state.silent_clients += usize::from(error == bmq_codec::session::Error::Silent);
            assert!(error.is_fatal(), "{error}");
            return Err(io::Error::other(error));
        }
        if state.cut_off.contains(&self.node) { Ok(()) } else { self.use_cluster(state) }
    }

    fn take_events(&mut self, state: &mut State) -> Result<(), bmq_codec::session::Error> {
        let Self { input, output, handles, .. } = self;
        while let Some(event) = input.next(output)? {
            match event {
                BrokerEvent::Authenticate(request, _) if state.refuses_login => {
                    output.refuse(request, StatusCategory::E_REFUSED, "not today");
                }
                BrokerEvent::Authenticate(request, credentials) => {
                    state.logins.push(String::from_utf8(credentials.data).unwrap());
                    output.accept_with(request, &AcceptOptions::new().lifetime(SECOND * 100));
                }
                BrokerEvent::Connect(request, _) => output.accept(request),
                BrokerEvent::Open(request, open) => {
                    state.queue(&open.queue).opens += 1;
                    handles.insert(open.handle, Open { uri: open.queue.clone(), ..Open::default() });
                    self.opens.push((open.queue, request));
                }
                BrokerEvent::Configure(..) if state.ignores_configure => {}
                BrokerEvent::Configure(request, configure) => {
                    let open = handles.get_mut(&configure.handle).unwrap();
                    open.subscription = configure.subscriptions.first().cloned();
                    output.accept(request);
                }
                BrokerEvent::Put(put, message) => {
                    self.puts.push((handles[&put.handle()].uri.clone(), put, message.bytes().to_vec()));
                }
                BrokerEvent::Confirm(handle, guid) => {
                    let open = handles.get_mut(&handle).unwrap();
                    open.unconfirmed.remove(&guid);
                    state.read_confirmations.insert(guid);
                    self.confirms.push((open.uri.clone(), guid));
                }
                BrokerEvent::Close(handle) => drop(handles.remove(&handle)),
                BrokerEvent::Disconnect => {
                    state.disconnects += 1;
                    handles.clear();
                }
            }
        }
        Ok(())
    }

    /// Does the work for which a node needs the others.
    fn use_cluster(&mut self, state: &mut State) -> io::Result<()> {
        let output = &mut self.output;
        for (uri, put, bytes) in self.puts.drain(..) {
            let queue = state.queue(&uri);
            if queue.fault == Fault::IsFull {
                output.ack(put, AckStatus::LIMIT_MESSAGES);
                continue;
            }
            let is_new = queue.stored.iter().all(|(guid, _)| *guid != put.guid());
            if is_new {
                queue.stored.push((put.guid(), bytes));
            }
            if queue.fault != Fault::Swallows && !(is_new && queue.fault == Fault::SwallowsNew) {
                output.ack(put, AckStatus::SUCCESS);
            }
        }
        for (uri, guid) in self.confirms.drain(..) {
            state.queue(&uri).confirmed.insert(guid);
        }
        for (uri, request) in std::mem::take(&mut self.opens) {
            let queue = state.queue(&uri);
            match queue.fault {
                Fault::IgnoresOpen => self.opens.push((uri, request)),
                Fault::RefusesOpen => output.refuse(request, StatusCategory::E_UNKNOWN, "too many consumers"),
                Fault::EndsConnection => return Err(io::ErrorKind::ConnectionReset.into()),
                _ if queue.is_broadcast => {
                    output.accept_with(request, &AcceptOptions::new().routing(RoutingFlags::AT_MOST_ONCE));
                }
                _ => output.accept(request),
            }
        }
        for (handle, open) in &mut self.handles {
            let queue = state.queue(&open.uri);
            open.deliver(*handle, queue, output);
        }
        Ok(())
    }
}

impl Open {
    /// Stops at the limit, and resumes at 80 % of it, as the real broker does.
    fn deliver(&mut self, handle: Handle, queue: &Queue, output: &mut Output) {
        let Some(subscription) = &self.subscription else { return };
        let limit = usize::try_from(subscription.max_unconfirmed_messages).unwrap();
        self.is_full &= self.unconfirmed.len() > limit * 4 / 5;
        while let Some((guid, bytes)) = queue.stored.get(self.position)
            && !self.is_full
        {
            self.position += 1;
            if !queue.confirmed.contains(guid) {
                let to =
                    Delivery { handle, subscription: subscription.id, guid: *guid, is_redelivery: false };
                let mut bytes = bytes.clone();
                if queue.fault == Fault::Damages {
                    bytes[7] |= 0x20;
                }
                output.deliver(&to, &PutMessage::decode(&bytes).unwrap()).unwrap();
                self.unconfirmed.insert(*guid);
                self.is_full = self.unconfirmed.len() >= limit;
            }
        }
    }
}

/// Returns a client that has opened the queue `A`, and sent it this many messages.
pub async fn with_messages(options: Options, count: usize) -> (Scripted, Client, Producer, Consumer) {
    let broker = Scripted::default();
    let client = broker.connect(options).await.unwrap();
    let (producer, consumer) = client.open(A).await.unwrap();
    for number in 0..count {
        producer.send(number.to_string()).await.unwrap();
    }
    (broker, client, producer, consumer)
}
