#![no_main]
#[path = "../../mx-codec/tests/simulation/broker/mod.rs"]
mod simulation;
libfuzzer_sys::fuzz_target!(|data: &[u8]| simulation::run(data));
