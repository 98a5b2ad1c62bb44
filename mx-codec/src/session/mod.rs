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
//! [`Session`] describes the loop that drives them, and [`SessionLimits`] what a peer can make them store.
//!
//! After a [fatal](Error::is_fatal) error, close the connection, as the official broker and its SDKs do.

pub mod broker;
pub mod client;
mod error;
mod incoming;
mod lenient;

pub use codec_common::session::{Connection, ConnectionError, Fill, Progress, Session, SessionLimits, Wait};
pub use error::Error;
