//! The side that accepts connections: a broker, a proxy or a test tool.
//!
//! [`Session`](super::Session) explains the loop.
//!
//! ```
//! use mx_codec::names;
//! use mx_codec::payload::{AuthOk, PublishOk};
//! use mx_codec::session::broker::{BrokerEvent, Settings, accept};
//! # use core::time::Duration;
//! # fn transfer(_: Option<&mut [u8]>, _: &mut Vec<u8>, _: Option<Duration>) -> Option<usize> { None }
//! # fn now() -> Duration { Duration::ZERO }
//!
//! let id = "3f0c2a8e-5b1d-4c7a-9e42-0d6b8f1a2c33";
//! let settings = Settings { connection_id: id.into(), login_timeout: Some(Duration::from_secs(10)) };
//! let (mut input, mut output) = accept(settings, now());
//! output.set_max_failed_logins(3);
//! let mut unsent = Vec::new();
//! loop {
//!     while !output.is_congested() && let Some(event) = input.next(&mut output)? {
//!         match event {
//!             BrokerEvent::Auth(command, auth) if auth.password.0 == "secret" => {
//!                 let (username, message) = (auth.username, "welcome".into());
//!                 output.accept(command, &AuthOk { authenticated: true, username, connection_id: id.into(), message });
//!             }
//!             BrokerEvent::Auth(command, _) => output.refuse(command, names::ERR_AUTH_FAILED, "wrong user or password"),
//!             BrokerEvent::Publish(command, publish) => {
//!                 println!("{}", publish.message);
//!                 output.accept(command, &PublishOk { exchange_name: publish.exchange_name, routed_queues: 1 });
//!             }
//!             // All commands need an answer.
//!             other => other.refuse(&mut output, names::ERR_UNKNOWN_COMMAND, "not supported"),
//!         }
//!     }
//!     if unsent.is_empty() {
//!         output.transmit_into(&mut unsent);
//!     }
//!     // Your I/O: it reads or writes, whichever is possible first, or waits until the deadline.
//!     let space = output.wants_input().then(|| input.space());
//!     match transfer(space, &mut unsent, output.deadline()) {
//!         Some(0) => output.timed_out(now()),
//!         Some(len) => input.received(len, now(), &mut output),
//!         None => break,
//!     }
//! }
//! # Ok::<(), Box<dyn std::error::Error>>(())
//! ```
//!
//! # Limits
//!
//! | [limit](super::SessionLimits) | beyond it |
//! |---|---|
//! | `max_frame`, `max_message` | The session ends. Both count the JSON text, which is at most 1 MiB. |
//! | `max_depth`, `max_buffered`, `max_unsent`, `input_timeout` | The session ends. |
//! | `max_requests` | Commands get `ERR_INTERNAL`. `ACK`, `NACK` and `CANCEL` may exceed the limit by 10,000. |
//! | `max_subscriptions` | `CONSUME` gets `ERR_INTERNAL`. A consumer counts until you accept its `CANCEL`, refuse that with `ERR_CONSUMER_NOT_FOUND`, or accept this client's `QUEUE_DELETE`. |
//! | [failed logins](Output::set_max_failed_logins), if you set it | Another `AUTH` ends the session. |

mod consumers;
mod events;
mod input;
mod output;
mod rules;

use alloc::string::String;
use core::time::Duration;

pub use events::{BrokerEvent, Unanswered};
pub use input::Input;
pub use output::Output;

use super::incoming::Incoming;

/// The settings of a connection.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Settings {
    /// The id of the connection, which the client sees. The official broker uses a new UUID.
    pub connection_id: String,
    /// The time that a client has to log in. `None` and 0 mean forever, as for the official broker.
    pub login_timeout: Option<Duration>,
}

/// Starts the session of an accepted connection.
#[must_use]
pub fn accept(settings: Settings, now: Duration) -> (Input, Output) {
    (Input { incoming: Incoming::new() }, Output::new(settings, now))
}
