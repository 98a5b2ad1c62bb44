//! Tests of both sides of a session.
#![cfg(feature = "alloc")]
#![allow(
    clippy::arithmetic_side_effects,
    clippy::as_conversions,
    clippy::cast_possible_truncation,
    clippy::indexing_slicing,
    clippy::panic,
    clippy::unwrap_used,
    reason = "tests"
)]

mod broker;
mod client;
mod replay;

#[path = "../simulation/broker.rs"]
mod broker_simulation;
#[path = "../simulation/client/mod.rs"]
mod client_simulation;
#[path = "../../../fuzz/replay.rs"]
mod kept;

#[test]
fn both_sides_keep_the_laws_with_inputs_from_fuzzing() {
    kept::replay("session_bmq_client", client_simulation::run);
    kept::replay("session_bmq_broker", broker_simulation::run);
}
