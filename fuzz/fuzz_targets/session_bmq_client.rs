#![no_main]
#[path = "../../bmq-codec/tests/simulation/client/mod.rs"]
mod simulation;
libfuzzer_sys::fuzz_target!(|data: &[u8]| simulation::run(data));
