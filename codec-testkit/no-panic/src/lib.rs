//! Proves that the codec functions called here cannot panic. Run it with `cargo xtask test --only no-panic`.
//!
//! The codecs are built without features. The proof leaves out sessions, `FrameDecoder`, `Reassembler`,
//! compression, control messages in JSON, expressions, `QueueUri::parse` and all of `bridge-codec`.
//!
//! The exported functions call the decoders and encoders with arbitrary bytes. If one of them could
//! panic, it would call [`panic`], and the module would import a function. The check builds the module for
//! `wasm32-unknown-unknown` with `opt-level` 3 and `z`. It fails if the module imports a function, which
//! means that the optimiser could not prove that every panic is unreachable.
//!
//! To check more code, add an exported function to the module of its crate. It must take its input as a raw
//! pointer and a length, so that the compiler knows nothing about the input, and return a number that depends
//! on every result, so that the compiler cannot remove any code.

#![no_std]

// Each codec crate has its own modules.
mod bmq;
mod bmq_build;
mod bmq_control;
mod common;
mod fila;
mod mx;

mod digest;
mod input;

use core::panic::PanicInfo;

#[link(wasm_import_module = "env")]
unsafe extern "C" {
    /// This function does not exist. The check only looks for its import.
    safe fn panic_was_linked() -> !;
}

/// Calls the missing function. Every panic ends here.
#[panic_handler]
fn panic(_: &PanicInfo<'_>) -> ! {
    panic_was_linked()
}
