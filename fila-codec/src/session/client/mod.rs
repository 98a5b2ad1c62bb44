//! Sessions of clients: producers, consumers and tools.
//!
//! [`Session`](super::Session) describes the loop.
//!
//! ```
//! use fila_codec::message::{Consume, CreateQueue, Enqueue, EnqueueMessage};
//! use fila_codec::session::client::{ClientEvent, Settings, connect};
//! # enum Read { Bytes(usize), TimedOut, Closed }
//! # fn read_until(space: &mut [u8], deadline: Option<core::time::Duration>) -> Read { Read::Closed }
//! # fn write(bytes: &[u8]) {}
//! # fn now() -> core::time::Duration { core::time::Duration::ZERO }
//!
//! let (mut input, mut output) = connect(Settings::default(), now());
//! // Requests wait until the server has accepted the connection.
//! output.send(&CreateQueue { name: "orders".into(), ..CreateQueue::default() })?;
//! let message = EnqueueMessage { queue: "orders".into(), payload: b"hello"[..].into(), ..EnqueueMessage::default() };
//! output.send(&Enqueue { messages: [message][..].into() })?;
//! output.send(&Consume { queue: "orders".into(), credit: 100, throttles: [][..].into() })?;
//! while !output.has_ended() {
//!     // This must not keep the loop from reading: write in another thread or task.
//!     write(&output.transmit());
//!     match read_until(input.space(), output.deadline()) {
//!         Read::Bytes(len) => input.received(len, now(), &mut output),
//!         Read::TimedOut => output.timed_out(now()),
//!         Read::Closed => break,
//!     }
//!     while let Some(event) = input.next(&mut output)? {
//!         match event {
//!             ClientEvent::Delivered(unsettled, message) => {
//!                 println!("{:?}", message.payload.as_bytes());
//!                 output.ack(unsettled);
//!             }
//!             other => println!("{other:?}"),
//!         }
//!     }
//! }
//! # Ok::<(), fila_codec::session::Error>(())
//! ```

mod answers;
mod held;
mod input;
mod outage;
mod subscriptions;

// Rustdoc lists methods in the order of these modules. The empty lines keep rustfmt from sorting them.
mod output;

mod settle;

mod pause;

mod fill;

mod connection;

pub use input::Input;
pub use output::Output;
pub use settle::{NackOptions, Unsettled};

use crate::message::{DeliveredMessage, HandshakeOk, Message};
use crate::{ErrorCode, RequestId, Uuid};
use alloc::string::String;
use core::fmt;
use core::time::Duration;

/// The settings of a client.
#[derive(Clone, PartialEq, Eq)]
pub struct Settings {
    /// The API key, if the server requires one.
    pub api_key: Option<String>,
    /// The time to wait for the answer to the handshake or to a request. 0 means forever.
    pub timeout: Duration,
    /// The time without bytes after which the client sends a `Ping`, and the time that the server then has to answer. 0 means never.
    pub ping_interval: Duration,
    /// The maximum number of requests that wait for their answers. [`Output::ack`] and [`Output::nack`] do not count.
    pub max_pending: usize,
}

impl Default for Settings {
    /// No API key, 30 seconds for answers as in the specification, and up to 1024 requests.
    fn default() -> Self {
        let timeout = Duration::from_secs(30);
        Self { api_key: None, timeout, ping_interval: timeout, max_pending: 1024 }
    }
}

// Without the API key.
impl fmt::Debug for Settings {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Settings")
            .field("timeout", &self.timeout)
            .field("ping_interval", &self.ping_interval)
            .field("max_pending", &self.max_pending)
            .finish_non_exhaustive()
    }
}

/// Starts the session of a new connection.
#[must_use]
pub fn connect(settings: Settings, now: Duration) -> (Input, Output) {
    let mut output = Output::new(settings, now);
    output.begin();
    (Input::new(), output)
}

/// A message of the server, or a timeout.
#[derive(Debug)]
pub enum ClientEvent<'i> {
    /// The server accepted the connection.
    Connected(HandshakeOk),
    /// The server refused or ended the connection. Close it. The following events report the open requests.
    Refused(crate::message::Error<'i>),
    /// The answer to a request: its result, or why it failed. `InvalidFrame` can also mean that the request cannot be sent to this server,
    /// or that its answer cannot be read.
    ///
    /// **`Ok` can contain error codes**: most results have one, and batches have one for each item.
    ///
    /// [`Error::advice`](crate::message::Error::advice) says what to do about an error, for example to connect to the leader of a queue.
    /// An error for a `Consume` that was accepted ends the subscription, except for `CreditExhausted`: see [`Output::grant`].
    /// If the advice is to try again, the next [`reconnect`](Input::reconnect) restores it.
    Response(RequestId, Result<Message<'i>, crate::message::Error<'i>>),
    /// There was no answer in time, or before the connection ended. The request may still succeed, unless it
    /// [was never sent](Output::was_never_sent). A `Consume` is cancelled.
    Unanswered(RequestId),
    /// A message for a subscription.
    Delivered(Unsettled, DeliveredMessage<'i>),
    /// The server did not accept an [`ack`](Output::ack) or [`nack`](Output::nack) of the message with this id, or did not answer it
    /// (`None`). Expect that the message is delivered again.
    ///
    /// The leader in a cluster of the deployed layout answers every `ack` with `MessageNotFound`, even if it deletes the message.
    NotSettled(Uuid, Option<ErrorCode>),
    /// [`Output::disconnect`] is complete, or the server leaves. All requests have had their results. Close the connection.
    Disconnected,
}
