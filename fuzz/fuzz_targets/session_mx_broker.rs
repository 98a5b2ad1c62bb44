#![no_main]
#[path = "../../mx-codec/tests/simulation/broker/mod.rs"]
mod simulation;
fuzz::target!(simulation::run);
