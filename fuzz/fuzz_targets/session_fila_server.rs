#![no_main]
#[path = "../../fila-codec/tests/simulation/server/mod.rs"]
mod simulation;
libfuzzer_sys::fuzz_target!(|data: &[u8]| simulation::run(data));
