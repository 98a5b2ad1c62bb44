//! One form for the errors of all layers.

use codec_common::{DecodeError, EncodeError};
use std::fmt::Display;

/// An error, as JavaScript gets it.
#[derive(Debug)]
pub struct Fault {
    pub(crate) reason: &'static str,
    pub(crate) message: &'static str,
    pub(crate) field: &'static str,
    pub(crate) offset: usize,
    pub(crate) is_fatal: bool,
    pub(crate) text: String,
    pub(crate) item: Option<usize>,
}

impl Fault {
    /// Creates a fault that concerns a whole frame, and no field.
    #[must_use]
    pub fn of_stream(reason: &'static str, text: &dyn Display, is_fatal: bool) -> Self {
        Self { reason, message: "frame", field: "", offset: 0, is_fatal, text: text.to_string(), item: None }
    }

    /// Creates a fault for a value that cannot be encoded.
    #[must_use]
    pub fn bad_value(text: &dyn Display) -> Self {
        Self::of_stream("bad_value", text, false)
    }

    /// Adds the index of the message in its batch.
    #[must_use]
    pub fn in_item(self, index: usize) -> Self {
        Self { item: Some(index), ..self }
    }
}

impl From<DecodeError> for Fault {
    fn from(error: DecodeError) -> Self {
        let fault = Self::of_stream(error.reason().name(), &error, false);
        Self { message: error.message(), field: error.field(), offset: error.offset(), ..fault }
    }
}

impl From<EncodeError> for Fault {
    fn from(error: EncodeError) -> Self {
        let fault = Self::of_stream(error.reason().name(), &error, false);
        Self { message: error.message(), field: error.field(), ..fault }
    }
}
