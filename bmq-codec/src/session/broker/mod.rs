//! The side that accepts connections: a broker, a proxy or a test tool.
//!
//! ```
//! use bmq_codec::AckStatus;
//! use bmq_codec::session::broker::{BrokerEvent, Settings, accept};
//! # fn read(space: &mut [u8]) -> Option<usize> { None }
//! # fn write(bytes: &[u8]) {}
//! # fn now() -> core::time::Duration { core::time::Duration::ZERO }
//!
//! let (mut input, mut output) = accept(Settings::new([1, 2, 3, 4, 5, 6]), now());
//! let mut stored = Vec::new();
//! while !output.has_ended() && let Some(len) = read(input.space()) {
//!     input.received(len, now(), &mut output);
//!     while let Some(event) = input.next(&mut output)? {
//!         match event {
//!             BrokerEvent::Open(request, open) => output.accept(request),
//!             BrokerEvent::Put(put, message) => {
//!                 // The bytes may be compressed. `Output::deliver` takes them as they are.
//!                 stored.push((put.handle(), put.guid(), message.bytes().to_vec()));
//!                 output.ack(put, AckStatus::SUCCESS);
//!             }
//!             // Further requests need an answer too.
//!             BrokerEvent::Connect(request, _) | BrokerEvent::Authenticate(request, _) | BrokerEvent::Configure(request, _) => {
//!                 output.accept(request);
//!             }
//!             BrokerEvent::Confirm(..) | BrokerEvent::Close(_) | BrokerEvent::Disconnect => {}
//!         }
//!     }
//!     write(&output.transmit());
//! }
//! # Ok::<(), Box<dyn std::error::Error>>(())
//! ```

mod options;
mod queues;

// Rustdoc lists methods in the order of these modules. The empty lines keep rustfmt from sorting them.
mod output;

mod answers;

mod messages;

mod fill;

mod requests;

pub use messages::Delivery;
pub use options::{AcceptOptions, DeliverOptions};
pub use output::Output;

use super::incoming::Incoming;
use super::{Credentials, Error, Handle, Identity, Subscription};
use crate::schema::{ClientType, QueueFlags};
use crate::{CorrelationId, Dialect, EncodingType, MessageGuid, PutMessage, limits};
use alloc::borrow::ToOwned;
use alloc::boxed::Box;
use alloc::collections::BTreeSet;
use alloc::string::String;
use alloc::vec::Vec;
use codec_common::Secret;
use core::time::Duration;
use output::{Client, State};
use queues::{Grant, Users};

/// The longest event of a client that was not accepted, so that strangers cannot fill the memory.
const MAX_INTRODUCTION: usize = 128 * 1024;

/// The most input that waits for the answer to `Authenticate`: the credentials and the identity.
const MAX_HELD: usize = 2 * MAX_INTRODUCTION;

/// The settings of a broker.
#[derive(Clone, Debug)]
pub struct Settings {
    /// The name under which clients see the broker.
    pub identity: Identity,
    /// The features that the broker supports: the text of [`Features`](crate::Features).
    pub features: String,
    /// The interval after which either side sends a heartbeat request to a silent peer; 0 for never.
    pub heartbeat: Duration,
    /// The number of unanswered heartbeat requests after which a connection is closed; 0 for no heartbeats.
    pub max_missed_heartbeats: u32,
    /// The time that a client has to introduce itself and be accepted; 0 for no limit.
    pub negotiation_timeout: Duration,
    /// Six bytes that no other connection has. They make the GUIDs unique that the broker assigns to messages
    /// without one.
    pub guid_client_id: [u8; 6],
}

impl Settings {
    /// Returns the settings of the official broker, with this `guid_client_id`.
    #[must_use]
    pub fn new(guid_client_id: [u8; 6]) -> Self {
        Self {
            identity: Identity::default(),
            features: "PROTOCOL_ENCODING:BER,JSON;MPS:MESSAGE_PROPERTIES_EX;SUBSCRIPTIONS:CONFIGURE_STREAM"
                .to_owned(),
            heartbeat: Duration::from_secs(3),
            max_missed_heartbeats: 10,
            negotiation_timeout: Duration::from_secs(180),
            guid_client_id,
        }
    }
}

/// Starts the session of an accepted connection.
#[must_use]
pub fn accept(settings: Settings, now: Duration) -> (Input, Output) {
    let limits = limits::broker().with_max_frame(MAX_INTRODUCTION);
    let input = Input { incoming: Incoming::new(limits), rebuilt: Secret::default() };
    (input, Output::new(settings, now))
}

/// A request or message of a client.
#[derive(Debug)]
pub enum BrokerEvent<'i> {
    /// A client introduces itself. It can do nothing else before you accept it. A refusal ends the session.
    ///
    /// A client can leave out `Authenticate`. If you require credentials and have accepted none, refuse it here.
    Connect(Unanswered, Identity),
    /// A client wants to authenticate itself, either before it connects or again later.
    ///
    /// `Connect` comes only after you have accepted the credentials. A refusal ends the session.
    Authenticate(Unanswered, Credentials),
    /// A client wants to use a queue.
    ///
    /// If the handle is open already, the request adds to its flags, and its subscriptions remain.
    Open(Unanswered, Open),
    /// A consumer chooses its messages.
    ///
    /// This also comes, without subscriptions, if a client closes a handle for reading but goes on writing. Then
    /// [`Output::queue_flags`] lacks `READ`: deliver its unconfirmed messages to another consumer.
    Configure(Unanswered, Configure),
    /// A client sends a message. It is in the official form, whatever the dialect of the client.
    ///
    /// To keep it, store its [`bytes`](crate::Message::bytes) and read them with [`Message::decode`](crate::Message::decode).
    Put(Unacknowledged, PutMessage<'i>),
    /// A consumer has processed the message with this GUID.
    Confirm(Handle, MessageGuid),
    /// A client has closed a queue. Deliver its unconfirmed messages to another consumer.
    ///
    /// A request with `isFinal` closes all handles of its queue id, each with an event.
    Close(Handle),
    /// The client disconnects, which closes all its queues. This is the last event. Transmit the remaining
    /// bytes, then close the connection.
    Disconnect,
}

/// A request that waits for its answer.
///
/// Pass it to [`Output::accept`] or [`Output::refuse`], now or later.
#[derive(Debug)]
#[must_use = "the client waits for an answer"]
pub struct Unanswered {
    // The box keeps all events small.
    kind: Box<RequestKind>,
}

impl Unanswered {
    /// Returns the type of the client if the request is `Connect`. A proxy has `E_TCPBROKER`.
    #[must_use]
    pub const fn client_type(&self) -> Option<ClientType> {
        if let RequestKind::Connect(client) = &*self.kind { Some(client.client_type) } else { None }
    }
}

/// The parts of a request that its answer needs. `response` is the event that accepts it.
#[derive(Debug)]
enum RequestKind {
    Connect(Client),
    Authenticate(EncodingType),
    Open { id: i32, handle: Handle, users: Users, response: Vec<u8> },
    Configure { id: i32, handle: Handle, grant: Grant, subscriptions: BTreeSet<u32>, response: Vec<u8> },
    // The client expects no answer any more.
    Settled,
}

/// A queue that a client wants to use.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Open {
    /// The handle by which the client refers to the queue from now on.
    pub handle: Handle,
    /// The URI without an application, such as `bmq://bmq.test.mem.fanout/orders`.
    pub queue: String,
    /// The application that consumes the messages; `__default` if the URI contains none.
    pub app: String,
    /// Whether the client reads or writes.
    pub flags: QueueFlags,
}

/// The messages that a consumer accepts from now on.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Configure {
    /// The queue.
    pub handle: Handle,
    /// The subscriptions. If there are none, stop delivering.
    pub subscriptions: Vec<Subscription>,
}

/// A message that waits for its acknowledgement.
///
/// Pass it to [`Output::ack`], now or later, even if the client did not ask for an acknowledgement.
#[derive(Debug)]
#[must_use = "the client waits for an acknowledgement"]
pub struct Unacknowledged {
    handle: Handle,
    /// `None` if the client may not write to the queue.
    grant: Option<Grant>,
    guid: MessageGuid,
    correlation_id: Option<CorrelationId>,
    is_wanted: bool,
}

impl Unacknowledged {
    /// The queue.
    #[must_use]
    pub const fn handle(&self) -> Handle {
        self.handle
    }

    /// The GUID of the message: that of the client, or a new one if the client does not assign any.
    #[must_use]
    pub const fn guid(&self) -> MessageGuid {
        self.guid
    }
}

/// The receive buffer of a connection.
#[derive(Debug)]
pub struct Input {
    incoming: Incoming,
    /// The current message, if it had to be converted to the official form.
    rebuilt: Secret<Vec<u8>>,
}

/// # The loop
impl Input {
    /// Returns the buffer to read into.
    pub fn space(&mut self) -> &mut [u8] {
        self.incoming.space()
    }

    /// Adds the first `len` bytes of the last [`space`](Self::space), and runs the timers that are due.
    /// After the end of the session, the bytes are ignored.
    pub fn received(&mut self, len: usize, now: Duration, output: &mut Output) {
        if len > 0 {
            output.heard(now);
        }
        output.timed_out(now);
        self.incoming.received(if output.has_ended() { 0 } else { len });
        if matches!(output.state, State::Authenticating) && self.incoming.buffered() > MAX_HELD {
            output.end(State::Failed(Error::Ended("the client sent too much before it was authenticated")));
        }
    }

    /// Returns the next event; `None` if more bytes are needed.
    ///
    /// # Errors
    /// If the received bytes are invalid, [`Error::Silent`] or [`Error::Ended`]. Before the client is accepted,
    /// every error [is fatal](Error::is_fatal). All later calls repeat a fatal error.
    #[inline]
    pub fn next(&mut self, output: &mut Output) -> Result<Option<BrokerEvent<'_>>, Error> {
        if !output.resume()? {
            return Ok(None);
        }
        loop {
            if let Some(client) = output.client() {
                if let Some(put) = output.next_put(client, self.incoming.bytes(), &mut self.rebuilt.0)? {
                    let message = match client.dialect {
                        Dialect::Official => output.unread_puts.current(self.incoming.bytes()),
                        Dialect::NodeSdk => PutMessage::decode(&self.rebuilt.0)?,
                    };
                    return Ok(Some(BrokerEvent::Put(put, message)));
                }
                if let Some((handle, guid)) = output.unread_confirms.pop_front() {
                    return Ok(Some(BrokerEvent::Confirm(handle, guid)));
                }
                self.incoming.set_limits(limits::broker());
            }
            let found = self.incoming.next(|event, position| output.take(event, position));
            match found.map_err(|error| output.failed(error))? {
                None => return Ok(None),
                Some(Found::Event(event)) => return Ok(Some(event)),
                Some(Found::Messages) => {}
            }
        }
    }
}

/// The next event, without references to the receive buffer.
enum Found {
    Event(BrokerEvent<'static>),
    /// Those in `Output::unread_puts` or `Output::unread_confirms`.
    Messages,
}
