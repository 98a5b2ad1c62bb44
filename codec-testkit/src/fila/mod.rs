//! Fila: the test vectors in `testdata/fila`, and a simple model of reassembly.

pub mod model;
mod read;
pub mod vectors;
