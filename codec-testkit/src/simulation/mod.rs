//! Each side of a session alone, with a scripted peer on the bare codec.
//!
//! A function `run` reads calls, frames, times and lost connections from any bytes, and panics if the session
//! breaks a law of `docs/sessions.md`. Property tests and the fuzz targets `session_*` call it.

/// BlazingMQ.
#[cfg(feature = "bmq")]
pub mod bmq {
    pub mod broker;
    pub mod client;
}

/// Fila.
#[cfg(feature = "fila")]
pub mod fila {
    pub mod client;
    mod memory;
    pub mod server;

    /// Returns how many bytes a session may send for `len` received ones. With more, a peer could fill the
    /// session's memory cheaply.
    const fn max_answer(len: usize) -> usize {
        200 + 20 * len
    }
}

/// MessageX.
#[cfg(feature = "mx")]
pub mod mx {
    pub mod broker;
    pub mod client;

    use crate::alloc_count::{at_most, owned_by};

    /// Runs a simulation of `len` bytes, which returns its session. Checks the memory at every moment, and at the end.
    fn within_memory<S>(len: usize, run: impl FnOnce() -> S) {
        let session = at_most("a session and its peer", (256 << 10) + 512 * len, run);
        assert!(owned_by(session) < 1 << 20, "an idle session keeps its memory");
    }
}
