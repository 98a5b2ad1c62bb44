//! One client of a program, with its handles.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::mem;
use std::net::{Shutdown, SocketAddr};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use bmq_tokio::{
    Client, Consumer, Error, Message, MessageGuid, NewProperty, Options, Producer, Receipt, Subscription,
};
use tokio::net::TcpStream;
use tokio::runtime::Handle;
use tokio::time::sleep;

use crate::deliveries::Deliveries;
use crate::program::{Call, Setup, Wish};
use crate::reader::Reader;

const LONG_PAYLOAD_BYTES: usize = 2000;

/// The result of a call, without what depends on the broker, such as GUIDs and the texts of refusals.
#[derive(Clone, Debug, PartialEq)]
pub enum Outcome {
    Ok,
    /// The client has no handle for the call.
    Skipped,
    /// A receive has got the message with this number.
    Message(u32),
    Unreadable,
    Stalled,
    /// A receive has waited in vain.
    Silence,
    Failed(String),
    Several(Vec<Self>),
    /// The numbers of the messages that a new consumer gets at the end.
    Left(BTreeSet<u32>),
    Hangs,
}

impl Outcome {
    pub fn has_worked(&self) -> bool {
        !matches!(self, Self::Skipped | Self::Failed(_))
    }
}

impl<T> From<Result<T, Error>> for Outcome {
    fn from(result: Result<T, Error>) -> Self {
        match result {
            Ok(_) => Self::Ok,
            Err(Error::Unreadable(..)) => Self::Unreadable,
            Err(Error::Stalled(_)) => Self::Stalled,
            Err(Error::Queue(_)) => Self::Failed("Queue".into()),
            Err(Error::Io(_)) => Self::Failed("Io".into()),
            Err(error) => Self::Failed(format!("{error:?}")),
        }
    }
}

/// The queue of one run, and what its clients know about it.
pub struct Queue {
    pub uri: String,
    pub consumer_uri: String,
    /// The time after each call in which the brokers come to rest; 0 in a hasty program.
    pub rest: Duration,
    pub sent: u32,
    pub acknowledged: BTreeMap<u32, MessageGuid>,
    pub confirmed: BTreeSet<MessageGuid>,
    /// The numbers of the confirmed messages, without the discarded ones, which were unreadable.
    pub finished: BTreeSet<u32>,
}

/// Lets a program break its connection.
#[derive(Default)]
struct Link {
    socket: Option<std::net::TcpStream>,
    /// The delay of the next connection.
    outage: Duration,
}

#[derive(Default)]
struct Handles {
    client: Option<Client>,
    producers: Vec<Producer>,
    consumers: Vec<Consumer>,
    messages: VecDeque<Message>,
    unreadable: Vec<MessageGuid>,
}

pub struct User {
    address: SocketAddr,
    priority: i32,
    setup: Setup,
    link: Arc<Mutex<Link>>,
    deliveries: Deliveries,
    handles: Handles,
    receipts: Vec<(u32, Receipt)>,
}

pub fn number(payload: &[u8]) -> u32 {
    String::from_utf8_lossy(payload).trim().parse().expect("each payload is a number")
}

/// Polls a call once, and drops it.
async fn cancel(call: impl Future) -> Outcome {
    tokio::select! { biased; _ = call => {}, () = async {} => {} }
    Outcome::Ok
}

pub async fn until(is_done: impl Fn() -> bool) {
    while !is_done() {
        sleep(Duration::from_millis(5)).await;
    }
}

fn options(setup: Setup) -> Options {
    let options = Options::new().backoff(Duration::from_millis(10), Duration::from_secs(1));
    match setup {
        Setup::Defaults => options,
        Setup::Compresses => options.compress(true),
        Setup::InflatesLittle => options.compress(true).max_inflated_bytes(LONG_PAYLOAD_BYTES / 2),
        Setup::HasLittleRoom => options.max_unacknowledged_bytes(1),
        Setup::HasTimeouts => {
            options.send_timeout(Duration::from_secs(30)).stall_timeout(Duration::from_secs(45))
        }
        Setup::SharesRuntime => options.runtime(Handle::current()),
    }
}

impl User {
    pub fn new(address: SocketAddr, priority: i32, setup: Setup) -> Self {
        Self {
            address,
            priority,
            setup,
            link: Arc::default(),
            deliveries: Deliveries::default(),
            handles: Handles::default(),
            receipts: Vec::new(),
        }
    }

    /// Returns the client, which connects at its first use.
    pub async fn client(&mut self) -> Result<Client, Error> {
        if let Some(client) = &self.handles.client {
            return Ok(client.clone());
        }
        self.link = Arc::default();
        let address = self.address;
        let link = self.link.clone();
        let deliveries = self.deliveries.clone();
        let open = move || {
            let link = link.clone();
            let deliveries = deliveries.clone();
            async move {
                let outage = mem::take(&mut link.lock().unwrap().outage);
                sleep(outage).await;
                let socket = TcpStream::connect(address).await?.into_std()?;
                socket.set_nodelay(true)?;
                link.lock().unwrap().socket = Some(socket.try_clone()?);
                Ok(deliveries.watch(TcpStream::from_std(socket)?))
            }
        };
        Ok(self.handles.client.insert(options(self.setup).connect_with(open).await?).clone())
    }

    pub fn is_ready(&self) -> bool {
        self.handles.client.as_ref().is_none_or(Client::is_ready)
    }

    pub async fn until_ready(&self) {
        until(|| self.is_ready()).await;
    }

    /// Returns what the client is as a reader after a call.
    pub fn reader(&self, before: Reader, queue: &Queue, call: Call, outcome: &Outcome) -> Reader {
        let mut queues = self.handles.client.iter().flat_map(Client::queues);
        if !queues.any(|open| open.uri == queue.consumer_uri) {
            Reader::None
        } else if outcome.has_worked() {
            before.after(call, !self.handles.consumers.is_empty())
        } else {
            before
        }
    }

    /// Returns the numbers of the messages that were delivered since the last call of this method.
    pub fn take_deliveries(&self) -> BTreeSet<u32> {
        mem::take(&mut self.deliveries.0.lock().unwrap())
    }

    /// Returns `None` if the client has no handle for the call. A receive gives up after `silence`.
    pub async fn call(&mut self, queue: &mut Queue, call: Call, silence: Duration) -> Option<Outcome> {
        let wanted = self.subscriptions(call.wish());
        let handles = &mut self.handles;
        Some(match call {
            Call::Open
            | Call::OpenWith(_)
            | Call::CancelOpen
            | Call::Producer
            | Call::SharedProducer
            | Call::Consumer
            | Call::ConsumerWith(_) => self.open(queue, call, &wanted).await.into(),
            Call::Send | Call::SendLong => {
                let producer = handles.producers.last()?;
                queue.sent += 1;
                let width = if call == Call::SendLong { LONG_PAYLOAD_BYTES } else { 0 };
                let result = producer.send(format!("{:width$}", queue.sent)).await;
                result.map(|guid| queue.acknowledged.insert(queue.sent, guid)).into()
            }
            Call::Post(count) => {
                let producer = handles.producers.last()?;
                let mut outcomes = Vec::new();
                for _ in 0..count {
                    queue.sent += 1;
                    let properties = [NewProperty::new("n", i64::from(queue.sent).into())];
                    let result = producer.post(&properties, queue.sent.to_string()).await;
                    outcomes.push(result.map(|receipt| self.receipts.push((queue.sent, receipt))).into());
                }
                Outcome::Several(outcomes)
            }
            Call::TryPost => {
                let producer = handles.producers.last()?;
                queue.sent += 1;
                let result = producer.try_post(&[], queue.sent.to_string());
                result.map(|receipt| self.receipts.push((queue.sent, receipt))).into()
            }
            Call::AwaitReceipts => self.await_receipts(queue).await,
            Call::Receive => handles.receive(silence).await?,
            Call::Configure(_) => handles.consumers.last()?.configure(&wanted).await.into(),
            Call::CancelConfigure(_) => cancel(handles.consumers.last()?.configure(&wanted)).await,
            Call::Confirm => handles.confirm(queue)?,
            Call::Discard => {
                let consumer = handles.consumers.last()?;
                let guid = handles.unreadable.pop()?;
                queue.confirmed.insert(guid);
                consumer.discard(guid);
                Outcome::Ok
            }
            Call::DropMessage => handles.messages.pop_front().map(|_| Outcome::Ok)?,
            Call::CloneConsumer => {
                handles.consumers.push(handles.consumers.last()?.clone());
                Outcome::Ok
            }
            Call::DropProducer => handles.producers.pop().map(|_| Outcome::Ok)?,
            Call::DropConsumer => handles.consumers.pop().map(|_| Outcome::Ok)?,
            Call::CloseProducer => {
                handles.producers.pop()?.close().await;
                Outcome::Ok
            }
            Call::CloseConsumer => {
                handles.consumers.pop()?.close().await;
                Outcome::Ok
            }
            Call::Flush => handles.client.as_ref()?.flush().await.into(),
            Call::Cut => self.cut(queue.rest).await?,
            Call::Drain => {
                let client = handles.client.clone()?;
                let work = async { while handles.confirm(queue).is_some() {} };
                let (result, ()) = tokio::join!(biased; client.drain(), work);
                self.drop_handles().await;
                result.into()
            }
            Call::Close => {
                let result = handles.client.as_ref()?.close().await;
                self.drop_handles().await;
                result.into()
            }
            Call::DropClient => {
                self.drop_handles().await;
                Outcome::Ok
            }
        })
    }

    /// Lets all work end, and closes the client.
    pub async fn end(&mut self, queue: &mut Queue) -> Outcome {
        let mut outcomes = vec![self.await_receipts(queue).await];
        if let Some(client) = &self.handles.client {
            outcomes.push(client.flush().await.into());
            outcomes.push(client.close().await.into());
        }
        self.drop_handles().await;
        Outcome::Several(outcomes)
    }

    /// Gives up a client that hangs, so that the broker takes its messages back.
    pub async fn abandon(&mut self) {
        self.break_link(Duration::MAX);
        self.drop_handles().await;
    }

    fn subscriptions(&self, wish: Option<Wish>) -> Vec<Subscription> {
        let all = Subscription { priority: self.priority, ..Subscription::default() };
        match wish {
            None | Some(Wish::Nothing) => vec![],
            Some(Wish::All) => vec![all],
            Some(Wish::OneAtATime) => vec![Subscription { max_unconfirmed_messages: 1, ..all }],
            Some(Wish::Even) => vec![Subscription { expression: "n % 2 == 0".into(), ..all }],
        }
    }

    async fn open(&mut self, queue: &Queue, call: Call, wanted: &[Subscription]) -> Result<(), Error> {
        let client = self.client().await?;
        let Handles { producers, consumers, .. } = &mut self.handles;
        match call {
            Call::Open | Call::OpenWith(_) => {
                let (producer, consumer) = match call {
                    Call::Open => client.open(&queue.uri).await?,
                    _ => client.open_with(&queue.uri, wanted).await?,
                };
                producers.push(producer);
                consumers.push(consumer);
            }
            Call::Producer => producers.push(client.producer(&queue.uri).await?),
            Call::SharedProducer => producers.push(client.shared_producer(&queue.uri).await?),
            Call::Consumer => consumers.push(client.consumer(&queue.consumer_uri).await?),
            Call::ConsumerWith(_) => consumers.push(client.consumer_with(&queue.consumer_uri, wanted).await?),
            _ => _ = cancel(client.open(&queue.uri)).await,
        }
        Ok(())
    }

    async fn await_receipts(&mut self, queue: &mut Queue) -> Outcome {
        let mut outcomes = Vec::new();
        for (number, receipt) in mem::take(&mut self.receipts) {
            outcomes.push(receipt.await.map(|guid| queue.acknowledged.insert(number, guid)).into());
        }
        Outcome::Several(outcomes)
    }

    /// Unless the program is hasty, nothing is in flight at the cut, and the next call meets the outage.
    async fn cut(&self, rest: Duration) -> Option<Outcome> {
        let client = self.handles.client.as_ref()?;
        if rest.is_zero() {
            return self.break_link(rest);
        }
        until(|| client.is_ready() && client.fill().pending == 0).await;
        sleep(rest).await;
        let reconnects = client.counters().reconnects;
        self.break_link(rest * 2)?;
        until(|| !client.is_ready() || client.counters().reconnects > reconnects).await;
        Some(Outcome::Ok)
    }

    fn break_link(&self, outage: Duration) -> Option<Outcome> {
        let mut link = self.link.lock().unwrap();
        link.outage = outage;
        // It fails only if the connection has ended already.
        let _ = link.socket.take()?.shutdown(Shutdown::Both);
        Some(Outcome::Ok)
    }

    async fn drop_handles(&mut self) {
        let handles = mem::take(&mut self.handles);
        // The last drop can block.
        tokio::task::spawn_blocking(move || drop(handles)).await.unwrap();
    }
}

impl Handles {
    async fn receive(&mut self, silence: Duration) -> Option<Outcome> {
        let consumer = self.consumers.last_mut()?;
        let client = self.client.as_ref()?;
        let giving_up = async {
            until(|| client.is_ready()).await;
            sleep(silence).await;
        };
        let result = tokio::select! {
            biased;
            result = consumer.receive() => result,
            () = giving_up => return Some(Outcome::Silence),
        };
        if let Err(Error::Unreadable(guid, _)) = result {
            self.unreadable.push(guid);
        }
        Some(match result {
            Ok(message) => Outcome::Message(number(self.messages.push_back_mut(message).payload())),
            error => error.into(),
        })
    }

    fn confirm(&mut self, queue: &mut Queue) -> Option<Outcome> {
        let message = self.messages.pop_front()?;
        queue.confirmed.insert(message.guid());
        queue.finished.insert(number(message.payload()));
        Some(message.try_confirm().into())
    }
}
