//! Limits and constants of the protocol.

use codec_common::Limits;

/// Longest JSON text of a frame in bytes (1,048,576), without the 4 bytes of the length.
///
/// [`Limits::max_frame`] and [`Limits::max_message`] can lower it. Larger values have no effect.
pub const MAX_TEXT: usize = 1 << 20;

/// The version of the protocol, and the only value of `version` that is accepted.
pub const VERSION: u32 = 1;

/// The port that brokers listen on by default.
pub const DEFAULT_PORT: u16 = 5678;

/// The limits of the protocol, for clients and brokers.
///
/// `max_frame` and `max_message` count the JSON text alone, as the length prefix does. `max_depth` is the number of objects and arrays that
/// are open at once, including the message itself. It is unlimited by default: the broker delivers bodies of any depth, and
/// the stack for decoding them is bounded: beyond 128 levels, it takes 4 KiB more. A payload's `deserialize` is recursive, and
/// needs stack for each level. Set `max_depth` if stack is scarce, or if payloads go to a parser with such a limit. The other
/// limits have no effect.
///
/// ```
/// use mx_codec::{Envelope, LIMITS};
/// let deep = format!(r#"{{"version":1,"type":"EVENT","event":"E","payload":{}{}}}"#, "[".repeat(200), "]".repeat(200));
/// assert!(Envelope::from_text(deep.as_bytes(), &LIMITS).is_ok());
/// let error = Envelope::from_text(deep.as_bytes(), &LIMITS.with_max_depth(127)).unwrap_err();
/// assert_eq!(error.reason().name(), "too_deep");
/// ```
pub const LIMITS: Limits = Limits::new().with_max_frame(MAX_TEXT);

/// Returns the length of the longest JSON text under these limits.
#[inline]
pub(crate) fn max_text(limits: &Limits) -> usize {
    limits.max_frame().min(limits.max_message()).min(MAX_TEXT)
}
