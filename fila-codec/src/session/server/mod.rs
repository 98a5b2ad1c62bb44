//! Sessions of servers, proxies and test tools.
//!
//! This loop runs the timers, but it does not read while it writes, like the real server. Give `write` a timeout, or use
//! the loop of [`Session`](super::Session).
//!
//! ```
//! use fila_codec::ErrorCode;
//! use fila_codec::message::{EnqueueItemResult, EnqueueResult};
//! use fila_codec::session::server::{ServerEvent, Settings, accept};
//! # enum Read { Bytes(usize), TimedOut, Closed }
//! # fn read_until(space: &mut [u8], deadline: Option<core::time::Duration>) -> Read { Read::Closed }
//! # fn write(bytes: &[u8]) {}
//! # fn now() -> core::time::Duration { core::time::Duration::ZERO }
//! # fn new_id() -> fila_codec::Uuid { fila_codec::Uuid::from_u128(7) }
//!
//! let (mut input, mut output) = accept(Settings::default(), now());
//! while !output.has_ended() {
//!     if output.wants_input() {
//!         match read_until(input.space(), output.deadline()) {
//!             Read::Bytes(len) => input.received(len, now(), &mut output),
//!             Read::TimedOut => output.timed_out(now()),
//!             Read::Closed => break,
//!         }
//!     }
//!     // After an error, the last bytes tell the client the reason.
//!     while !output.is_congested()
//!         && let Some(event) = input.next(&mut output).inspect_err(|_| write(&output.transmit()))?
//!     {
//!         match event {
//!             ServerEvent::Connect(request, _) => output.welcome(request),
//!             ServerEvent::Enqueue(request, enqueue) => {
//!                 let store = |_| EnqueueItemResult { message_id: new_id(), ..EnqueueItemResult::default() };
//!                 let results: Vec<_> = enqueue.messages.iter().map(store).collect();
//!                 output.accept(request, &EnqueueResult { results: results[..].into(), ..EnqueueResult::default() });
//!             }
//!             // All requests need an answer.
//!             other => other.refuse(&mut output, ErrorCode::InvalidFrame, "not supported"),
//!         }
//!     }
//!     write(&output.transmit());
//! }
//! # Ok::<(), fila_codec::session::Error>(())
//! ```
//!
//! # Limits
//!
//! | [limit](super::SessionLimits) | beyond it |
//! |---|---|
//! | `max_frame`, `max_unsent`, `input_timeout` | The session ends. |
//! | `max_message` | The request is refused and not stored. [`Output::deliver`] fails. |
//! | `max_buffered` | The session ends. An unfinished operation beyond it is refused. |
//! | `max_requests` | Requests get `ChannelFull`. `Ack`, `Nack` and `ExtendLease` may exceed the limit by 10,000, and by one for each delivered message that is not settled. |
//! | `max_subscriptions` | `Consume` gets `ChannelFull`. |

mod event;
mod input;
mod receive;
mod subscriptions;

// Rustdoc lists methods in the order of these modules. The empty line keeps rustfmt from sorting them.
mod output;

mod fill;

pub use event::{ServerEvent, Unanswered};
pub use input::Input;
pub use output::Output;

use crate::MaxFrame;
use core::time::Duration;

/// The settings of a server.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Settings {
    /// The id of the node. 0 means that there is no cluster.
    pub node_id: u64,
    /// The maximum length of a frame. Longer messages are split. For clients of the deployed layout it is at least
    /// 16 MiB, because not all of them can split or join frames.
    /// [`SessionLimits::max_frame`](super::SessionLimits::max_frame) limits the frames of all clients.
    pub max_frame: MaxFrame,
    /// The time that a client has for the handshake, including your answer. 0 means forever.
    pub timeout: Duration,
    /// The time without bytes after which the server sends a `Ping`, and the time that the client then has to
    /// answer. 0 means never. Clients with the deployed layout never get one, because they do not answer it.
    pub ping_interval: Duration,
}

impl Default for Settings {
    /// No cluster, frames of up to 16 MiB, and 30 seconds, as in the specification.
    fn default() -> Self {
        let timeout = Duration::from_secs(30);
        Self { node_id: 0, max_frame: MaxFrame::DEFAULT, timeout, ping_interval: timeout }
    }
}

/// Starts the session of an accepted connection.
#[must_use]
pub fn accept(settings: Settings, now: Duration) -> (Input, Output) {
    (Input::new(), Output::new(settings, now))
}
