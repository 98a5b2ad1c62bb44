//! The records that all passes share: messages, connections, queues and consumers.

pub(super) mod client;
pub(super) mod clients;
pub(super) mod consumer;
mod files;
pub(super) mod ids;
pub(super) mod queues;
pub(super) mod record;
