#![no_main]
#[path = "../../fila-codec/tests/simulation/server/mod.rs"]
mod simulation;
fuzz::target!(simulation::run);
