//! Tests that use the generators and oracles, or several crates.

codec_testkit::count_allocations!();

mod all_oracles;
mod bmq_control;
mod bmq_generated;
mod bmq_properties;
mod bridge_messagex;
mod bridge_oracles;
mod fila_oracles;
mod first_guess;
mod framed;
mod generated;
#[cfg(feature = "inspector")]
mod gobridge_cases;
mod handlers;
mod limits;
mod mx_oracles;
mod short_sources;
mod sinks;
mod wirescope_oracles;

#[test]
fn property_tests_draw_the_same_inputs_in_each_run() {
    use proptest::{prelude::*, strategy::ValueTree, test_runner::TestRunner};

    let draw = || any::<u128>().new_tree(&mut TestRunner::default()).unwrap().current();
    assert_eq!(draw(), draw(), "run Cargo inside the clone, or set PROPTEST_RNG_SEED to a number");
}
