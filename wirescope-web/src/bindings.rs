//! The exports whose form only JavaScript needs: errors, and copies of what a capture stores.
//!
//! wasm-bindgen exports the other functions and methods where they are defined.

use crate::Failure;
use crate::capture::Capture;
use wasm_bindgen::prelude::wasm_bindgen;
use wasm_bindgen::{JsError, JsValue};

// JavaScript must catch an `Error`. A `String` would be thrown as a plain string.
impl From<Failure> for JsValue {
    fn from(failure: Failure) -> Self {
        JsError::new(&failure.0).into()
    }
}

#[wasm_bindgen]
impl Capture {
    /// Returns the offsets of the frames from `from` on.
    #[must_use]
    pub fn offsets(&self, from: usize) -> Vec<f64> {
        self.frames.offsets.get(from..).unwrap_or_default().to_vec()
    }

    /// Returns the types of the frames from `from` on, as indices into `kinds`.
    #[must_use]
    pub fn types(&self, from: usize) -> Vec<u16> {
        self.frames.types.get(from..).unwrap_or_default().to_vec()
    }

    /// Returns the marks of the frames from `from` on.
    #[must_use]
    pub fn marks(&self, from: usize) -> Vec<u8> {
        self.frames.marks.get(from..).unwrap_or_default().to_vec()
    }

    /// Returns the connections of the frames from `from` on.
    #[must_use]
    pub fn conns(&self, from: usize) -> Vec<u32> {
        self.frames.conns.get(from..).unwrap_or_default().to_vec()
    }

    /// Returns the protocol and name of each type so far, alternately.
    #[must_use]
    pub fn kinds(&self) -> Vec<String> {
        self.frames.kinds.iter().flat_map(|kind| [kind.protocol.name().into(), kind.name.clone()]).collect()
    }

    /// Returns the bytes of a frame for saving, including edits.
    ///
    /// # Errors
    /// Returns an error if the frame does not exist.
    pub fn saved(&self, index: usize) -> Result<Vec<u8>, Failure> {
        self.bytes(index).map(<[u8]>::to_vec)
    }

    /// Returns the inflated payload of a message, if it was captured.
    ///
    /// # Errors
    /// Returns an error if the message does not exist.
    pub fn payload(&self, index: usize) -> Result<Option<Vec<u8>>, Failure> {
        Ok(self.record(index)?.payload().map(<[u8]>::to_vec))
    }

    /// Returns the payload of a message for people, if it was captured.
    ///
    /// # Errors
    /// Returns an error if the message does not exist.
    #[wasm_bindgen(js_name = readablePayload)]
    pub fn readable_payload(&self, index: usize) -> Result<Option<String>, Failure> {
        Ok(self.record(index)?.readable_payload())
    }
}
