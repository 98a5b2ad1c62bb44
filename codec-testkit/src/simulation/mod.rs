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
}

/// MessageX.
#[cfg(feature = "mx")]
pub mod mx {
    pub mod broker;
    pub mod client;
}
