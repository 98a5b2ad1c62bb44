//! Writes captures and edited inputs, and checks that a frame contains the edits of its line.

mod audit;
mod pcapng;
mod save;
mod splice;

pub use audit::{Audit, Ignored};
#[cfg(feature = "cli")]
pub(crate) use pcapng::{CaptureWriter, Conversation, MadeUp, Start};
pub use save::Saver;
