//! Fila: the test vectors in `testdata/fila`, and a simple model of reassembly.

#[cfg(feature = "oracles")]
pub mod model;
pub mod vectors;
