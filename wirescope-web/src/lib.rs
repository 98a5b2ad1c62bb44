//! The inspector for JavaScript.
//!
//! [`codec`] decodes, explains and encodes frames. [`capture`] is an index of the frames in a long capture, which
//! decodes the details of a frame on demand. Both use JSON text. The npm package `broker-codecs` in the folder `npm`
//! converts it to objects without rounding integers. It calls both modules and [`bindings`] through wasm-bindgen.
#![forbid(unsafe_code)]

pub mod bindings;
pub mod capture;
pub mod codec;
mod options;

/// A description of an error for users.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Failure(pub String);

impl<T: Into<String>> From<T> for Failure {
    fn from(text: T) -> Self {
        Self(text.into())
    }
}
