#![no_main]
#[path = "../../bmq-codec/tests/simulation/client/mod.rs"]
mod simulation;
fuzz::target!(simulation::run);
