#![no_main]
#[path = "../../mx-codec/tests/simulation/client/mod.rs"]
mod simulation;
fuzz::target!(simulation::run);
