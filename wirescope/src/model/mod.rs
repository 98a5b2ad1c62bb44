//! The data that the layers pass to each other. Nothing here decodes a frame.

pub(crate) mod control;
mod facts;
mod fault;
pub(crate) mod fields;
mod format;
mod line;
mod link;
mod names;
mod note;
mod options;
mod protocol;
pub(crate) mod queues;
pub mod schema;

pub(crate) use facts::{Facts, Item, Origin, QueueRef, RequestId};
pub(crate) use fault::{Fault, Finding};
pub use format::Format;
pub use line::Line;
pub(crate) use link::{CapturedFile, Coverage, Doubled, Ending, Link, Period};
pub(crate) use names::named;
pub use note::{Direction, Note, NoteKind};
pub use options::Options;
pub use protocol::Protocol;
