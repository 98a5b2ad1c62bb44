//! Each side of a session alone, with a scripted peer on the bare codec.
//!
//! A function `run` reads calls, frames, times and lost connections from any bytes, and panics if the session
//! breaks a law of `docs/reference/sessions.md`. Property tests and the fuzz targets `session_*` call it.

#[cfg(any(feature = "bmq", feature = "fila", feature = "mx"))]
pub mod trace;

#[cfg(all(feature = "bmq", feature = "fila", feature = "mx"))]
pub mod connection;

#[cfg(feature = "oracles")]
pub mod stranger;

/// BlazingMQ.
#[cfg(feature = "bmq")]
pub mod bmq {
    pub mod broker;
    pub mod client;
    pub mod relay;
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
    pub mod delivery;

    use crate::alloc_count::{at_most, owned_by};

    /// Runs a simulation of `len` bytes, which returns its session. Checks the memory at every moment, and at the end.
    /// `base` is the memory that does not depend on `len`.
    fn within_memory<S>(base: usize, len: usize, run: impl FnOnce() -> S) {
        let session = at_most("a session and its peer", base + 512 * len, run);
        assert!(owned_by(session) < 1 << 20, "an idle session keeps its memory");
    }
}

/// Returns true if a session has the expected deadline, or an earlier one at which it gives its buffers back.
#[cfg(any(feature = "fila", feature = "mx"))]
fn is_deadline(
    actual: Option<std::time::Duration>,
    expected: Option<std::time::Duration>,
    now: std::time::Duration,
) -> bool {
    let latest = expected.unwrap_or(std::time::Duration::MAX).min(now + std::time::Duration::from_secs(1));
    actual == expected || actual.is_some_and(|actual| now < actual && actual <= latest)
}
