//! MessageX. gobridge does not support it, so this crate defines the mapping.

mod receive;
mod send;

use alloc::format;
use mx_codec::json::{float_changes, significant_digits};

pub use receive::mx_to_envelope;
pub use send::{MAX_PAYLOAD_TEXT, MxSender, envelope_to_mx};

/// The prefix of headers for MessageX.
const PREFIX: &str = "mx.";

/// The header that is `base64` if the body is base64 text, as MessageX has no type for bytes.
const ENCODING: &str = "gobridge.payload-encoding";

/// The header of an envelope that is `json` if the body was a JSON value other than text.
pub(crate) const BODY_TYPE: &str = "mx.body-type";

/// Returns true if a JSON number does not survive as a float of 64 bits.
///
/// If a float is halfway between two shortest spellings, the broker writes the even one, and our sender can write the other.
/// Both mean the same float.
fn is_rounded(number: &str) -> bool {
    let is_ours = |float| number.contains(['.', 'e', 'E']) && has_our_digits(float, number);
    float_changes(number) && !number.parse().is_ok_and(is_ours)
}

/// Returns true if our senders write the digits of this spelling of a float.
fn has_our_digits(float: f64, number: &str) -> bool {
    significant_digits(&format!("{float}")) == significant_digits(number)
}
