//! Fila. gobridge does not support it, so this crate defines the mapping.

mod message;
mod receive;
mod send;
#[cfg(feature = "fila")]
mod wire;

pub use message::{FilaDelivery, FilaEnqueue};
pub use receive::fila_to_envelope;
pub use send::{FilaSender, MAX_STRING, envelope_to_fila};

/// The prefix of headers for Fila.
const PREFIX: &str = "fila.";
/// The header with the fairness key.
const FAIRNESS_KEY: &str = "fila.fairness-key";
/// The header with the weight.
const WEIGHT: &str = "fila.weight";
