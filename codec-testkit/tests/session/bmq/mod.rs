//! Tests of both sides of a BlazingMQ session.

mod broker;
mod client;
mod replay;

use codec_testkit::simulation::bmq as simulation;

#[test]
fn both_sides_keep_the_laws_with_inputs_from_fuzzing() {
    crate::replay("session_bmq_client", simulation::client::run);
    crate::replay("session_bmq_broker", simulation::broker::run);
}
