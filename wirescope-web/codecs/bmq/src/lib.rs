//! The WebAssembly module of `broker-codecs/bmq`.
#![expect(unsafe_code, reason = "exports need `no_mangle`; there are no unsafe blocks")]

mod decoder;
mod encoder;

use bmq_codec::{Dialect, limits};
use decoder::Decoder;

/// Grows the input buffer. See [`web_common::reserve`].
#[unsafe(no_mangle)]
pub extern "C" fn reserve(len: usize) -> usize {
    web_common::reserve(len)
}

/// Decodes events. See [`web_common::decode`].
#[unsafe(no_mangle)]
pub extern "C" fn decode(
    len: usize,
    is_last: bool,
    max_frame: usize,
    max_inflated: usize,
    is_node_sdk: bool,
) -> usize {
    // JavaScript has only `maxFrame` for the length of an event.
    let limits = web_common::limits(limits::client(), max_frame, usize::MAX);
    let max_inflated = if max_inflated == 0 { limits::INFLATED_SOFT_MAX } else { max_inflated };
    web_common::decode(&mut Decoder::new(dialect(is_node_sdk), max_inflated), len, is_last, &limits)
}

/// Encodes an event from the values in the input. See [`web_common::encode`].
#[unsafe(no_mangle)]
pub extern "C" fn encode(len: usize, is_node_sdk: bool) -> usize {
    web_common::encode(len, |values, out| {
        encoder::event(values, dialect(is_node_sdk), out)?;
        Ok(out.as_slice())
    })
}

const fn dialect(is_node_sdk: bool) -> Dialect {
    if is_node_sdk { Dialect::NodeSdk } else { Dialect::Official }
}

/// The forms of a sub-queue's remaining delivery attempts, on the tape and in the input.
mod rda {
    pub(crate) const ABSENT: u8 = 0;
    pub(crate) const UNLIMITED: u8 = 1;
    pub(crate) const LIMITED: u8 = 2;
    pub(crate) const POISONOUS: u8 = 3;
}
