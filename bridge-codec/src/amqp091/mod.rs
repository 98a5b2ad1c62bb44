//! AMQP 0.9.1, the protocol of RabbitMQ.

mod limits;
mod message;
mod receive;
mod send;

pub use limits::MAX_SHORT;
pub(crate) use limits::{
    MAX_EXPIRATION, MAX_PROPERTIES, ROUTING_HEADERS, entry_len, fit_table, room_after_keys,
};
pub use message::Amqp091Message;
pub use receive::amqp091_to_envelope;
pub use send::{Amqp091Sender, envelope_to_amqp091};

/// The prefix of headers for AMQP 0.9.1 properties.
const PREFIX: &str = "amqp091.";
