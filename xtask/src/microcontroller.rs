//! The step `microcontroller`: tests the code that `IS_MICROCONTROLLER` selects, on the host.

use anyhow::{Result, ensure};

use crate::command::Cmd;
use crate::workspace::Workspace;

/// If this variable is set while codec-common is compiled, `IS_MICROCONTROLLER` is true.
const SWITCH: &str = "BROKER_CODECS_TEST_AS_MICROCONTROLLER";

/// The codecs, and the tests of their sessions and oracles.
const PACKAGES: &str = "-p codec-common -p bmq-codec -p fila-codec -p mx-codec -p codec-testkit --features codec-testkit/oracles";

/// The tests that fail because a microcontroller reads only 256 bytes at a time.
const LEFT_OUT: &[&str] = &[
    // After a late turn, a timeout overtakes bytes that have arrived. docs/reference/devices.md states that limit.
    "bmq::a_server_takes_its_events_after_one_read_even_after_a_stall",
    "bmq::a_stall_between_a_read_and_its_events_costs_no_result",
    "bmq::a_write_does_not_end_the_reads_after_a_stall",
    "bmq::answers_beat_their_timeouts_from_anywhere_in_the_socket",
    "bmq::the_reads_after_a_stall_have_limits",
    "bmq::the_rest_of_a_frame_in_the_socket_beats_the_timeout_of_a_server",
    "fila::a_server_takes_its_events_after_one_read_even_after_a_stall",
    "fila::a_stall_between_a_read_and_its_events_costs_no_result",
    "fila::a_write_does_not_end_the_reads_after_a_stall",
    "fila::answers_beat_their_timeouts_from_anywhere_in_the_socket",
    "fila::the_reads_after_a_stall_have_limits",
    "fila::the_rest_of_a_frame_in_the_socket_beats_the_timeout_of_a_server",
    "mx::a_server_takes_its_events_after_one_read_even_after_a_stall",
    "mx::a_stall_between_a_read_and_its_events_costs_no_result",
    "mx::a_write_does_not_end_the_reads_after_a_stall",
    "mx::answers_beat_their_timeouts_from_anywhere_in_the_socket",
    "mx::the_reads_after_a_stall_have_limits",
    "mx::the_rest_of_a_frame_in_the_socket_beats_the_timeout_of_a_server",
    // These assume that one read brings several messages, or that reads grow.
    "an_error_that_is_not_fatal_takes_the_place_of_an_event",
    "bmq::a_backlog_starves_no_acknowledgement",
    "bmq::client::long::a_burst_reuses_its_memory_and_then_gives_it_back",
    "bmq::close_answers_what_was_read_and_takes_no_more",
    "broker_session::a_length_alone_reserves_no_memory",
    "fila::a_backlog_starves_no_acknowledgement",
    "fila::close_answers_what_was_read_and_takes_no_more",
    "mx::a_backlog_starves_no_acknowledgement",
    "mx::close_answers_what_was_read_and_takes_no_more",
    "mx::results_that_have_arrived_survive_an_early_reconnect",
];

/// Runs the tests, and checks that each one that is left out still fails.
pub(crate) fn check(ws: &Workspace) -> Result<()> {
    tests(ws).args(LEFT_OUT.iter().flat_map(|name| ["--skip", name])).run()?;
    // Cargo also succeeds if no test has the name. Without an effect of the switch, all of them would pass.
    for name in LEFT_OUT {
        ensure!(!tests(ws).arg(name).succeeds(), "`{name}` passes or no longer exists; correct `LEFT_OUT`");
    }
    Ok(())
}

/// Returns the command for the tests, to which exact names can be added.
fn tests(ws: &Workspace) -> Cmd {
    // In the folder of the other steps, the switch would make them compile everything again.
    let cmd = ws.cmd(&format!("cargo test --tests {PACKAGES} --target-dir"));
    cmd.arg(ws.target.join("microcontroller")).args(["--", "--exact"]).env(SWITCH, "1")
}
