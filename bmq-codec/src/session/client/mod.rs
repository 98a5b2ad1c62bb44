//! The side that connects: producers and consumers.
//!
//! ```
//! use bmq_codec::compression::Inflater;
//! use bmq_codec::schema::QueueFlags;
//! use bmq_codec::session::Subscription;
//! use bmq_codec::session::client::{ClientEvent, Settings, connect};
//! # fn read(space: &mut [u8]) -> Option<usize> { None }
//! # fn write(bytes: &[u8]) {}
//! # fn now() -> core::time::Duration { core::time::Duration::ZERO }
//!
//! let (mut input, mut output) = connect(Settings::new([1, 2, 3, 4, 5, 6]), now());
//! let flags = QueueFlags::READ | QueueFlags::WRITE;
//! let queue = output.open("bmq://bmq.test.mem.priority/orders", flags, &[Subscription::default()])?;
//! output.put(queue, &[], b"hello")?;
//! let mut inflater = Inflater::new();
//! loop {
//!     // One small message fits into the socket's buffer. With more, read while you write.
//!     write(&output.transmit());
//!     let Some(len) = read(input.space()) else { break };
//!     input.received(len, now(), &mut output);
//!     while let Some(event) = input.next(&mut output).transpose() {
//!         match event {
//!             Ok(ClientEvent::Ack(ack)) => println!("stored as {}", output.outcome(&ack)?),
//!             Ok(ClientEvent::Delivered(unconfirmed, message)) => {
//!                 println!("{:?}", message.contents(&mut inflater, 64 << 20)?.payload);
//!                 output.confirm(unconfirmed);
//!             }
//!             Ok(ClientEvent::Refused(refusal) | ClientEvent::Opened(_, Err(refusal))) => Err(refusal)?,
//!             Err(error) if error.is_fatal() => Err(error)?,
//!             other => println!("{other:?}"),
//!         }
//!     }
//! }
//! # Ok::<(), Box<dyn std::error::Error>>(())
//! ```
//!
//! # After a lost connection
//!
//! Call [`Input::reconnect`] for each attempt to connect, and continue the loop. All calls work in the meantime.
//! The session opens the queues again, and gives one up only if the broker refuses it with a category other than
//! `E_NOT_READY`.
//!
//! A message without an acknowledgement is sent again if the broker will recognise its GUID: within the queue's
//! deduplication time, and not in a broadcast queue. Otherwise its result is [`PutError::Unknown`].

mod events;
mod options;
mod queue;
mod queues;
mod requests;
mod routes;
mod unacknowledged;

// Rustdoc lists methods in the order of these modules. The empty lines keep rustfmt from sorting them.
mod output;

mod reconcile;

mod produce;

mod consume;

mod fill;

mod connection;

pub use events::{Ack, ClientEvent, PutError, Refusal, Unconfirmed};
pub use options::{PutOptions, Timeout};
pub use output::Output;
pub use queue::QueueState;

use super::incoming::Incoming;
use super::{Credentials, Error, Identity};
use crate::{EncodingType, limits};
use connection::Link;
use core::time::Duration;

/// The settings of a client.
#[derive(Clone, Debug)]
pub struct Settings {
    /// The name under which the broker sees the client.
    pub identity: Identity,
    /// The credentials, if the broker requires authentication.
    pub credentials: Option<Credentials>,
    /// The encoding of requests. The broker answers in the same one.
    pub encoding: EncodingType,
    /// Six bytes that no other client has, not even an earlier run of this program. They make the GUIDs of
    /// messages unique. A broker that knows a GUID acknowledges the message without storing it.
    ///
    /// `None` identifies messages by correlation ids, as the Java SDK does. The broker then does not recognise messages
    /// that are sent again, so those without an acknowledgement fail if the connection is lost.
    pub guid_client_id: Option<[u8; 6]>,
    /// True to compress payloads of 1 KiB or more.
    pub compresses: bool,
    /// The time to wait for the response to a request; 0 means forever. See also [`Output::set_timeout`].
    pub timeout: Duration,
    /// The maximum total size of messages that wait for their acknowledgement, in bytes, with headers and
    /// properties. An empty session accepts one message of any size.
    pub max_unacknowledged_bytes: usize,
}

impl Settings {
    /// Returns the default settings with this unique id.
    #[must_use]
    pub fn new(guid_client_id: [u8; 6]) -> Self {
        Self {
            identity: Identity::default(),
            credentials: None,
            encoding: EncodingType::BER,
            guid_client_id: Some(guid_client_id),
            compresses: false,
            timeout: Duration::from_secs(300),
            max_unacknowledged_bytes: 64 << 20,
        }
    }
}

/// Starts the session of a new connection.
#[must_use]
pub fn connect(settings: Settings, now: Duration) -> (Input, Output) {
    (Input { incoming: Incoming::new(limits::client()) }, Output::new(settings, now))
}

/// The receive buffer of a connection.
#[derive(Debug)]
pub struct Input {
    incoming: Incoming,
}

/// # The loop
impl Input {
    /// Returns the buffer to read into.
    pub fn space(&mut self) -> &mut [u8] {
        self.incoming.space()
    }

    /// Adds the first `len` bytes of the last [`space`](Self::space).
    pub fn received(&mut self, len: usize, now: Duration, output: &mut Output) {
        if !output.link.is_over() {
            self.incoming.received(len);
        }
        output.received(len, now);
    }

    /// Returns the next event; `None` if more bytes are needed. Timers that are due run after the last
    /// received event.
    ///
    /// # Errors
    /// If the received bytes are invalid, or the broker does not answer. See [`Error::is_fatal`].
    #[inline]
    pub fn next(&mut self, output: &mut Output) -> Result<Option<ClientEvent<'_>>, Error> {
        loop {
            if let Some(event) = output.events.pop_front() {
                return Ok(Some(event));
            }
            match output.link {
                Link::Failed { error, ref mut is_reported } => {
                    *is_reported = true;
                    return Err(error);
                }
                Link::Refused | Link::Disconnected => return Ok(None),
                _ => {}
            }
            if let Some(unconfirmed) = output.next_delivery(self.incoming.bytes())? {
                let message = output.delivering.messages.current(self.incoming.bytes());
                return Ok(Some(ClientEvent::Delivered(unconfirmed, message)));
            }
            match self.incoming.next(|event, position| output.take(event, position)) {
                Ok(Some(())) => {}
                Ok(None) => {
                    output.run_timers();
                    if output.events.is_empty() && !output.link.is_over() {
                        return Ok(None);
                    }
                }
                Err(error) if error.is_fatal() => output.fail(error),
                Err(_) if output.link.is_starting() => output.fail(Error::NoNegotiation),
                Err(error) => return Err(error),
            }
        }
    }

    /// Starts a new connection after the old one was lost. Discard any bytes that you have not written yet.
    pub fn reconnect(&mut self, now: Duration, output: &mut Output) {
        self.incoming = Incoming::new(limits::client());
        output.reconnect(now);
    }
}
