//! Reads what each frame says about messages and consumers. This is pass 1.

mod bmq;
mod entries;
pub(super) mod exchange;
mod fila;
pub(super) mod forwarder;
pub(super) mod handles;
pub(super) mod mx;
pub(super) mod requests;
