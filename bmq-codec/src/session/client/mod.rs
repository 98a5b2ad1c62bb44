//! The side that connects: producers and consumers.
//!
//! [`Session`](super::Session) describes the loop. This one uses a blocking socket:
//!
//! ```
//! use bmq_codec::compression::Inflater;
//! use bmq_codec::schema::QueueFlags;
//! use bmq_codec::session::Subscription;
//! use bmq_codec::session::client::{ClientEvent, Settings, connect};
//! # use core::time::Duration;
//! # fn read_until(space: &mut [u8], deadline: Option<Duration>) -> Option<usize> { Some(0) }
//! # fn write(bytes: &[u8]) {}
//! # fn now() -> Duration { Duration::ZERO }
//!
//! let (mut input, mut output) = connect(Settings::new([1, 2, 3, 4, 5, 6]), now());
//! let flags = QueueFlags::READ | QueueFlags::WRITE;
//! let queue = output.open("bmq://bmq.test.mem.priority/orders", flags, &[Subscription::default()])?;
//! output.put(queue, &[], b"hello")?;
//! let mut inflater = Inflater::new();
//! loop {
//!     // One small message fits into the socket's buffer. With more, read while you write.
//!     write(&output.transmit());
//!     match read_until(input.space(), output.deadline()) {
//!         Some(0) => break,
//!         Some(len) => input.received(len, now(), &mut output),
//!         None => output.timed_out(now()),
//!     }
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
//! Call [`Input::connection_lost`], keep running the timers, and call [`Input::reconnect`] when you have a new
//! connection. All calls work in the meantime. The session opens the queues again, each by itself:
//!
//! | the broker | the session |
//! |---|---|
//! | does not answer | keeps waiting |
//! | answers `E_NOT_READY` | asks again every second |
//! | answers `E_NOT_SUPPORTED` or `E_INVALID_ARGUMENT` | gives the queue up |
//! | refuses in another way | asks again after 0.1 to 5 seconds, and gives up after [`Timeout::Open`] |
//!
//! A message without an acknowledgement is sent again if the broker will recognise its GUID: within the queue's
//! deduplication time, and not in a broadcast queue. Otherwise its result is [`PutError::Unknown`].
//!
//! # Limits
//!
//! | [limit](super::SessionLimits) | beyond it |
//! |---|---|
//! | `max_frame`, `max_buffered`, `input_timeout` | the connection ends |
//! | `max_message`, `max_depth` | [`Input::next`] reports and skips the message |
//! | `max_unsent` | [`Output::put`] fails with [`Error::Full`] |
//! | `max_requests` | `put`, `open` and `configure` fail with [`Error::Full`]. By default, that happens only at 4,194,304 messages |
//! | `max_subscriptions` | `open` and `configure` fail with [`Error::Usage`] |

mod copies;
mod errors;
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

mod restore;

mod produce;

mod consume;

mod confirm;

mod fill;

mod connection;

pub use events::{Ack, ClientEvent, PutError, Refusal, Unconfirmed};
pub use options::{PutOptions, Timeout};
pub use output::Output;
pub use queue::{QueueState, QueueStatus};

use super::incoming::Incoming;
use super::{Credentials, Error, Identity};
use crate::names::message as at;
use crate::{DecodeError, EncodingType, limits};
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
    ///
    /// So that one queue cannot stop the others, a queue without a stored message can still send one. Such
    /// messages have a second limit of the same size, and of at least 64 KiB.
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
        output.received(len, now);
        if output.link.reads() {
            self.incoming.received(len);
            if let Err(overrun) = output.guard.received(len, self.incoming.frames()) {
                output.fail(Error::Ended(overrun.text()));
            }
        }
    }

    /// Returns the next event; `None` if more bytes are needed. Timers that are due run after the last
    /// received event.
    ///
    /// # Errors
    /// If the received bytes are invalid, or the broker does not answer. See [`Error::is_fatal`].
    // Returning an event through memory costs a quarter of a delivery, so the rare steps are functions of their own.
    #[inline(always)]
    pub fn next(&mut self, output: &mut Output) -> Result<Option<ClientEvent<'_>>, Error> {
        loop {
            if let Some(event) = output.events.pop_front() {
                return Ok(Some(event));
            }
            if output.link.reads()
                && let Some(unconfirmed) = output.next_delivery(self.incoming.bytes())?
            {
                let message = output.delivering.messages.current(self.incoming.bytes());
                let len = message.app_data().len();
                let max = output.guard.limits.max_message();
                if len > max {
                    return Err(DecodeError::too_long(len, max, 0, &at::APP_DATA).into());
                }
                return Ok(Some(ClientEvent::Delivered(unconfirmed, message)));
            }
            if !self.proceed(output)? {
                return Ok(None);
            }
        }
    }

    /// Takes the next received event, or else runs the timers. Returns false if nothing is left to do.
    fn proceed(&mut self, output: &mut Output) -> Result<bool, Error> {
        if !output.link.reads() {
            self.discard(output);
            if let Link::Failed { error, is_reported } = &mut output.link {
                *is_reported = true;
                return Err(*error);
            }
        } else if self.take_event(output)? {
            return Ok(true);
        }
        output.run_timers();
        let is_done = output.events.is_empty() && !matches!(output.link, Link::Failed { .. });
        if is_done {
            output.release_memory();
        }
        Ok(!is_done)
    }

    /// Passes the next event to the session. Returns false if more bytes are needed.
    #[inline]
    fn take_event(&mut self, output: &mut Output) -> Result<bool, Error> {
        let max_frame = output.guard.limits.max_frame().min(limits::EVENT_SOFT_MAX);
        self.incoming.set_limits(limits::client().with_max_frame(max_frame));
        self.incoming.expect(output.guard.expected_input());
        match self.incoming.next(|event, position| output.take(event, position)) {
            Ok(Some(())) => {}
            Ok(None) => {
                let frames = self.incoming.frames();
                output.guard.drained(frames.buffered(), (frames.buffered() > 0).then(|| frames.offset()));
                return Ok(false);
            }
            Err(error) if error.is_fatal() => output.fail(error),
            Err(_) if output.link.is_starting() => output.fail(Error::NoNegotiation),
            Err(error) => return Err(error),
        }
        Ok(true)
    }

    /// Drops the bytes of a connection that has ended.
    #[cold]
    fn discard(&mut self, output: &mut Output) {
        self.incoming = Incoming::new(limits::client());
        output.guard.close();
    }

    /// Tells the session that it has no connection. Discard any bytes that you have not written yet.
    ///
    /// Until [`reconnect`](Self::reconnect), nothing is transmitted, and neither a handshake nor heartbeats run.
    /// Calls, unsent messages and confirmations wait. Sent messages still expire, so keep running the timers and
    /// taking events. You can call this in any state; after [`disconnect`](Output::disconnect), it completes the end.
    pub fn connection_lost(&mut self, now: Duration, output: &mut Output) {
        self.discard(output);
        output.connection_lost(now);
    }

    /// Starts a new connection after the old one was lost. Discard any bytes that you have not written yet.
    pub fn reconnect(&mut self, now: Duration, output: &mut Output) {
        self.connection_lost(now, output);
        output.introduce();
    }
}
