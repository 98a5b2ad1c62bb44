//! AWS SQS.

#[cfg(feature = "sqs")]
pub mod api;
#[cfg(feature = "alloc")]
mod attributes;
mod failure;
#[cfg(feature = "alloc")]
mod fifo;
#[cfg(feature = "alloc")]
mod limits;
#[cfg(feature = "alloc")]
mod message;
#[cfg(feature = "alloc")]
mod number;
#[cfg(feature = "alloc")]
mod receive;
#[cfg(feature = "alloc")]
mod send;
#[cfg(feature = "alloc")]
mod sns;

#[cfg(feature = "alloc")]
pub use self::{
    fifo::dedup_id,
    limits::{MAX_ATTRIBUTES, MAX_MESSAGE_BYTES, is_allowed, is_attribute_name},
    message::{SqsAttribute, SqsMessage, SqsValue},
    receive::{SqsReceiver, sqs_to_envelope},
    send::{SqsSender, envelope_to_sqs},
    sns::{Notification, unwrap_sns},
};
pub use failure::SqsFailure;
#[cfg(feature = "alloc")]
pub(crate) use number::float as float_text;

/// The only system attribute that an application can set.
#[cfg(feature = "alloc")]
const TRACE_HEADER: &str = "AWSTraceHeader";
