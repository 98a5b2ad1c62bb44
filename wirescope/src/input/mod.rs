//! Reads any input, from its bytes to frames: `files` detects the format, `capture` and `dump` unpack it, a
//! `connection` detects the protocol, and a `stream` splits one direction into frames.

pub(crate) mod capture;
pub(crate) mod connection;
mod context;
mod detect;
mod dissect;
pub(crate) mod dump;
mod files;
mod format;
mod session;
pub(crate) mod stream;

pub(crate) use context::{Context, Copier, Event, Placed, Shared};
pub use dissect::{Dissection, Frame, dissect};
pub use format::identify;
pub use session::{Given, Session};
pub use stream::Stream;

pub(crate) const EMPTY: &str = "the input is empty";
