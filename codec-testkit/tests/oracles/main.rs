//! Tests that use the generators and oracles, or several crates.

codec_testkit::count_allocations!();

mod all_oracles;
mod bmq_control;
mod bmq_generated;
mod bmq_properties;
mod bridge_messagex;
mod bridge_oracles;
mod fila_oracles;
mod framed;
#[cfg(feature = "inspector")]
mod gobridge_cases;
mod mx_oracles;
mod wirescope_oracles;
