//! MessageX. gobridge does not support it, so this crate defines the mapping.

mod receive;
mod send;

pub use receive::mx_to_envelope;
pub use send::{MAX_PAYLOAD_TEXT, MxSender, envelope_to_mx};

/// The prefix of headers for MessageX.
const PREFIX: &str = "mx.";

/// The header that is `base64` if the body is base64 text, as MessageX has no type for bytes.
const ENCODING: &str = "gobridge.payload-encoding";

/// The header of an envelope that is `json` if the body was a JSON value other than text.
pub(crate) const BODY_TYPE: &str = "mx.body-type";
