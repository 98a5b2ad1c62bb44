//! Received messages that cannot be converted.

use core::fmt;

use super::Counter;
use crate::named::named;

named! {
    /// Why a message cannot be converted.
    pub enum PoisonClass {
        /// MQTT: the payload is longer than `max_payload_bytes`.
        Payload = "payload",
        /// MQTT: a packet has more than 65,535 properties, or more than 128 user properties with gobridge's rules.
        UserProperties = "user_properties",
        /// MQTT with gobridge's rules: topic and properties are longer than 131,072 bytes.
        Metadata = "metadata",
        /// AMQP: the body is neither bytes nor text.
        Body = "body",
        /// SQS: the JSON object is not a valid message.
        Malformed = "malformed",
    }
}

named! {
    /// How a receiver settles a message that it drops.
    pub enum Settle {
        /// The message is acknowledged, so the broker does not deliver it again.
        Acked = "acked",
        /// The message is rejected.
        Rejected = "rejected",
        /// The message stays in the queue, which delivers it again.
        Kept = "kept",
        /// The message is deleted.
        Deleted = "deleted",
    }
}

/// A received message that cannot be converted and is dropped.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct Poison {
    /// Why it cannot be converted.
    pub class: PoisonClass,
    /// How it is settled.
    pub settle: Settle,
    /// The counter that it increases.
    pub counter: Counter,
}

impl fmt::Display for Poison {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let text = match self.class {
            PoisonClass::Payload => "the payload is too long",
            PoisonClass::UserProperties => "there are too many properties",
            PoisonClass::Metadata => "topic and properties are too long",
            PoisonClass::Body => "the body is not bytes",
            PoisonClass::Malformed => "the message is malformed",
        };
        write!(f, "not converted: {text}")
    }
}

impl core::error::Error for Poison {}
