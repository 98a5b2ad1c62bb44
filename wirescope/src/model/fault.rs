//! Errors and findings of frames.

use codec_common::DecodeError;
use codec_common::frame::FrameError;
use serde_json::{Value, json};
use std::borrow::Cow;

/// The member `error` of a line.
#[derive(Clone, Debug, Default)]
pub(crate) struct Fault {
    pub(crate) layer: Cow<'static, str>,
    pub(crate) reason: Cow<'static, str>,
    pub(crate) is_fatal: bool,
    /// Counts from the start of the frame in the layer `message`, otherwise from the start of the stream.
    pub(crate) offset: u64,
    pub(crate) message: &'static str,
    pub(crate) field: &'static str,
    pub(crate) text: String,
}

impl Fault {
    /// Creates an error of a whole frame that does not end the stream.
    pub(crate) fn new(layer: &'static str, reason: &'static str, offset: u64, text: String) -> Self {
        Self { layer: layer.into(), reason: reason.into(), offset, message: "frame", text, ..Self::default() }
    }

    /// Returns true if the end of the frame is missing.
    pub(crate) fn is_truncation(&self) -> bool {
        Self::truncates(&self.reason, self.is_fatal)
    }

    /// Like [`is_truncation`](Self::is_truncation), for the members of a line's error.
    pub(crate) fn truncates(reason: &str, is_fatal: bool) -> bool {
        reason == "gap" || reason == "eof_in_frame" && is_fatal
    }

    pub(crate) fn json(&self) -> Value {
        json!({
            "layer": self.layer,
            "reason": self.reason,
            "fatal": self.is_fatal,
            "offset": self.offset,
            "message": self.message,
            "field": self.field,
            "text": self.text,
        })
    }
}

impl From<DecodeError> for Fault {
    fn from(error: DecodeError) -> Self {
        let fault = Self::new("message", error.reason().name(), error.offset() as u64, error.to_string());
        Self { message: error.message(), field: error.field(), ..fault }
    }
}

impl From<FrameError> for Fault {
    fn from(error: FrameError) -> Self {
        let fault = Self::new("frame", error.name(), error.offset(), error.to_string());
        Self { is_fatal: error.is_fatal(), field: "length", ..fault }
    }
}

/// A deviation from the protocol that could be read.
#[derive(Clone, Debug)]
pub(crate) enum Finding {
    /// Some clients cause one with each message, so its text is made only if it is shown.
    Codec(DecodeError),
    Described {
        reason: Cow<'static, str>,
        offset: usize,
        text: String,
    },
}

impl Finding {
    /// Creates the finding for a value that the specification does not allow.
    pub(crate) fn bad_value(offset: usize, text: String) -> Self {
        Self::Described { reason: "bad_value".into(), offset, text }
    }

    pub(crate) fn reason(&self) -> &str {
        match self {
            Self::Codec(finding) => finding.reason().name(),
            Self::Described { reason, .. } => reason,
        }
    }

    pub(crate) fn json(&self) -> Value {
        let (offset, text) = match self {
            Self::Codec(finding) => (finding.offset(), finding.to_string()),
            Self::Described { offset, text, .. } => (*offset, text.clone()),
        };
        json!({ "reason": self.reason(), "offset": offset, "text": text })
    }
}
