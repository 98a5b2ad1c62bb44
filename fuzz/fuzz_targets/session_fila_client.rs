#![no_main]
#[path = "../../fila-codec/tests/simulation/client/mod.rs"]
mod simulation;
fuzz::target!(simulation::run);
