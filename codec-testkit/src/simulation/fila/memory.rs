//! The bounds on memory that all simulations of Fila assert, if the program counts its allocations.

use crate::alloc_count;

/// Runs a simulation of `len` bytes of steps, which returns its session once that is idle.
///
/// The peak covers every step. It includes the model, and the frames that each step can send.
pub(super) fn bounded<S>(len: usize, simulation: impl FnOnce() -> S) {
    let session = alloc_count::at_most("a session and its model", (128 << 10) + len * 1024, simulation);
    let kept = alloc_count::owned_by(session);
    assert!(kept < 1 << 20, "an idle session keeps {kept} bytes");
}
