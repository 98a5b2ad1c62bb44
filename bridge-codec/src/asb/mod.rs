//! Azure Service Bus. The mapping follows its documentation, and is not tested with the service.

mod limits;
mod message;
mod receive;
mod send;

pub use message::AsbMessage;
pub use receive::{AsbReceiver, asb_to_envelope};
pub use send::{AsbSender, envelope_to_asb};

/// The prefix of headers for Service Bus properties.
const PREFIX: &str = "asb.";

/// The header with `ReplyToSessionId`, which gobridge does not convert.
const REPLY_SESSION: &str = "asb.reply-to-session-id";
