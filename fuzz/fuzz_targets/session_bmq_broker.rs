#![no_main]
#[path = "../../bmq-codec/tests/simulation/broker.rs"]
mod simulation;
fuzz::target!(simulation::run);
