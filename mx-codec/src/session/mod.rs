//! Sessions: the protocol from connecting to disconnecting, without I/O and without a clock (feature
//! `serde`).
//!
//! [`client`] connects, [`broker`] accepts connections. Both have the same two parts, as in the other codecs
//! of this workspace:
//!
//! - `Input` owns the receive buffer. It returns one event at a time, which may borrow from the buffer.
//! - `Output` has the state of the session and the bytes to send. Its methods send commands and responses.
//!   You can call them at any time, even while you hold an event.
//!
//! # The loop
//!
//! You provide the connection and the time. Time is a [`Duration`](core::time::Duration) since any fixed
//! moment. Repeat these steps until the connection ends:
//!
//! | step | calls |
//! |---|---|
//! | 1. Send the pending bytes. | `output.transmit()` |
//! | 2. Wait for bytes, but not beyond the deadline. | `output.deadline()` |
//! | 3. Report the result. | `input.space()`, then `input.received(len, now, &mut output)`; or `output.timed_out(now)` |
//! | 4. Handle all events. | `input.next(&mut output)` until it returns `None` |
//!
//! After a [fatal](Error::is_fatal) error, close the connection, as the official broker and its SDKs do.
//!
//! No timer runs while a write blocks, and two peers that only write wait for each other forever. So keep
//! reading while bytes are unsent. A client that runs one command at a time can use a write timeout instead.

pub mod broker;
pub mod client;
mod error;
mod incoming;
mod lenient;

pub use codec_common::session::Fill;
pub use error::Error;
