//! A broker in memory that stores and delivers messages, and can fail as a whole or for one queue.

use std::collections::{BTreeMap, BTreeSet};
use std::io;
use std::sync::{Arc, Mutex, MutexGuard};
use std::time::Duration;

use bmq_codec::schema::StatusCategory;
use bmq_codec::session::Handle;
use bmq_codec::session::broker::{BrokerEvent, Delivery, Input, Output, Settings, Unanswered, accept};
use bmq_codec::{AckStatus, PutMessage};
use bmq_tokio::*;
use tokio::io::{AsyncReadExt, AsyncWriteExt, DuplexStream};
use tokio::sync::watch;
use tokio::task::coop::unconstrained;
use tokio::time::sleep;

use crate::now;

pub const SECOND: Duration = Duration::from_secs(1);
pub const A: &str = "bmq://d/a";
pub const B: &str = "bmq://d/b";

#[derive(Clone, Copy, Debug, Default, PartialEq)]
pub enum Fault {
    #[default]
    None,
    RefusesOpen,
    /// The answer comes when the fault ends.
    IgnoresOpen,
    /// Messages are stored, but not acknowledged.
    Swallows,
}

#[derive(Default)]
pub struct Queue {
    pub fault: Fault,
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
    /// True while the broker reads nothing.
    pub is_frozen: bool,
    /// True while the broker rests for a second after each read.
    pub is_slow: bool,
    /// Counting up ends the current connection.
    pub cuts: usize,
    pub connections: usize,
    pub disconnects: usize,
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
    input: Input,
    output: Output,
    handles: BTreeMap<Handle, Open>,
    ignored: Vec<(String, Unanswered)>,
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
        let broker = self.clone();
        let open = move || {
            // A small buffer cuts writes in the middle.
            let (ours, theirs) = tokio::io::duplex(256);
            let mut state = broker.state();
            if state.is_down {
                return std::future::ready(Err(io::Error::other("down")));
            }
            state.connections += 1;
            tokio::spawn(broker.clone().serve(theirs, state.cuts));
            std::future::ready(Ok(ours))
        };
        options.backoff(SECOND / 10, SECOND).connect_with(open).await
    }

    async fn serve(self, stream: DuplexStream, cuts: usize) -> io::Result<()> {
        let (input, output) = accept(Settings::new([9; 6]), Duration::ZERO);
        let mut connection = Connection { input, output, handles: BTreeMap::new(), ignored: Vec::new() };
        let (mut reader, mut writer) = tokio::io::split(stream);
        let mut changed = self.changed.subscribe();
        let mut unsent = Vec::new();
        while self.state().cuts == cuts {
            let is_frozen = self.state().is_frozen;
            connection.output.transmit_into(&mut unsent);
            let mut received = 0;
            tokio::select! {
                biased;
                _ = changed.changed() => {}
                len = reader.read(connection.input.space()), if !is_frozen => match len? {
                    0 => return Ok(()),
                    len => received = len,
                },
                // The next read notices a closed connection.
                len = writer.write(&unsent), if !unsent.is_empty() => drop(unsent.drain(..len.unwrap_or(unsent.len()))),
            }
            connection.turn(received, &mut self.state());
            if received > 0 && self.state().is_slow {
                sleep(SECOND).await;
            }
        }
        // Everything that the client has written arrives, so that tests can tell what it has not.
        while let Some(Ok(len @ 1..)) = unconstrained(now(reader.read(connection.input.space()))).await {
            connection.turn(len, &mut self.state());
        }
        Ok(())
    }
}

impl Connection {
    fn turn(&mut self, received: usize, state: &mut State) {
        let Self { input, output, handles, ignored } = self;
        input.received(received, Duration::ZERO, output);
        while let Some(event) = input.next(output).unwrap() {
            match event {
                BrokerEvent::Connect(request, _) | BrokerEvent::Authenticate(request, _) => {
                    output.accept(request)
                }
                BrokerEvent::Open(request, open) => {
                    state.queue(&open.queue).opens += 1;
                    handles.insert(open.handle, Open { uri: open.queue.clone(), ..Open::default() });
                    ignored.push((open.queue, request));
                }
                BrokerEvent::Configure(..) if state.ignores_configure => {}
                BrokerEvent::Configure(request, configure) => {
                    let open = handles.get_mut(&configure.handle).unwrap();
                    open.subscription = configure.subscriptions.first().cloned();
                    output.accept(request);
                }
                BrokerEvent::Put(put, message) => {
                    let queue = state.queue(&handles[&put.handle()].uri);
                    if queue.stored.iter().all(|(guid, _)| *guid != put.guid()) {
                        queue.stored.push((put.guid(), message.bytes().to_vec()));
                    }
                    if queue.fault != Fault::Swallows {
                        output.ack(put, AckStatus::SUCCESS);
                    }
                }
                BrokerEvent::Confirm(handle, guid) => {
                    let open = handles.get_mut(&handle).unwrap();
                    open.unconfirmed.remove(&guid);
                    state.queue(&open.uri).confirmed.insert(guid);
                }
                BrokerEvent::Close(handle) => drop(handles.remove(&handle)),
                BrokerEvent::Disconnect => {
                    state.disconnects += 1;
                    handles.clear();
                }
            }
        }
        for (uri, request) in std::mem::take(ignored) {
            match state.queue(&uri).fault {
                Fault::IgnoresOpen => ignored.push((uri, request)),
                Fault::RefusesOpen => output.refuse(request, StatusCategory::E_UNKNOWN, "too many consumers"),
                _ => output.accept(request),
            }
        }
        for (handle, open) in handles {
            let queue = state.queue(&open.uri);
            open.deliver(*handle, queue, output);
        }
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
                output.deliver(&to, &PutMessage::decode(bytes).unwrap()).unwrap();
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
