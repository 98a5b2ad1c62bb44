//! AMQP 1.0.

#[cfg(feature = "alloc")]
mod header;
#[cfg(feature = "alloc")]
mod limits;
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
// The sender of AMQP 0.9.1 reads the sections that RabbitMQ would unpack, and its result must not depend on a feature.
#[cfg(all(feature = "alloc", not(feature = "amqp")))]
#[allow(dead_code, unreachable_pub, unused_imports, reason = "only the feature makes the adapter public")]
pub(crate) mod sections;
#[cfg(feature = "alloc")]
mod send;
#[cfg(feature = "alloc")]
mod value;

#[cfg(feature = "alloc")]
pub(crate) use self::{
    header::{crossing, is_simple, nested, restored, set_header, simple},
    original::{LARGEST_TTL, Original},
    print::{hex, uuid},
};
#[cfg(feature = "alloc")]
pub use self::{
    message::{AmqpBody, AmqpHeader, AmqpMessage, AmqpProperties},
    receive::{AmqpReceiver, amqp_to_envelope},
    send::{AmqpSender, Unclassified, envelope_to_amqp},
    value::{AmqpArray, AmqpId, AmqpValue},
};
pub use outcome::{AmqpOutcome, RejectedRule};
#[cfg(feature = "amqp")]
pub use sections::{AmqpAnnotations, AmqpSections};

/// The prefix of headers for AMQP 1.0 properties.
#[cfg(feature = "alloc")]
const PREFIX: &str = "amqp10.";

/// The header with the `priority`.
#[cfg(feature = "alloc")]
const PRIORITY: &str = "amqp10.priority";
