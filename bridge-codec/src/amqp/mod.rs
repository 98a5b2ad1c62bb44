//! AMQP 1.0.

#[cfg(feature = "alloc")]
mod header;
#[cfg(feature = "alloc")]
mod message;
#[cfg(feature = "alloc")]
mod original;
mod outcome;
#[cfg(feature = "alloc")]
mod print;
#[cfg(feature = "alloc")]
mod properties;
#[cfg(feature = "alloc")]
mod receive;
#[cfg(feature = "amqp")]
pub mod sections;
#[cfg(feature = "alloc")]
mod send;
#[cfg(feature = "alloc")]
mod value;

#[cfg(feature = "alloc")]
pub(crate) use header::{nested, set_header, simple};
#[cfg(feature = "alloc")]
pub use message::{AmqpBody, AmqpHeader, AmqpMessage, AmqpProperties};
#[cfg(feature = "alloc")]
pub(crate) use original::{LARGEST_TTL, Original};
pub use outcome::{AmqpOutcome, RejectedRule};
#[cfg(feature = "alloc")]
pub(crate) use print::{hex, uuid};
#[cfg(feature = "alloc")]
pub(crate) use receive::receive;
#[cfg(feature = "alloc")]
pub use receive::{AmqpReceiver, amqp_to_envelope};
#[cfg(feature = "amqp")]
pub use sections::{AmqpAnnotations, AmqpSections};
#[cfg(feature = "alloc")]
pub use send::{AmqpSender, Unclassified, envelope_to_amqp};
#[cfg(feature = "alloc")]
pub use value::{AmqpArray, AmqpId, AmqpValue};

/// The prefix of headers for AMQP 1.0 properties.
#[cfg(feature = "alloc")]
const PREFIX: &str = "amqp10.";

/// The header with the `priority`.
#[cfg(feature = "alloc")]
const PRIORITY: &str = "amqp10.priority";
