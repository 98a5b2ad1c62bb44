//! The WebAssembly module of `broker-codecs/mx`. It checks the text of frames, and JavaScript parses it.
#![expect(unsafe_code, reason = "exports need `no_mangle`; there are no unsafe blocks")]

use mx_codec::{Encode, Envelope, Frame, LIMITS, Limits, Mx};
use web_common::{Decode, ITEM, Tape};

/// Grows the input buffer. See [`web_common::reserve`].
#[unsafe(no_mangle)]
pub extern "C" fn reserve(len: usize) -> usize {
    web_common::reserve(len)
}

/// Decodes frames. See [`web_common::decode`].
#[unsafe(no_mangle)]
pub extern "C" fn decode(len: usize, is_last: bool, max_frame: usize) -> usize {
    let limits = web_common::limits(LIMITS, max_frame, 0);
    web_common::decode(&mut Decoder(limits), len, is_last, &limits)
}

/// Encodes the JSON text of a message, unless its receiver would refuse it. See [`web_common::encode`].
#[unsafe(no_mangle)]
pub extern "C" fn encode(len: usize) -> usize {
    web_common::encode(len, |text, out| {
        Envelope::from_text(text, &LIMITS)?.message().encode(out, &LIMITS)?;
        Ok(out.as_slice())
    })
}

struct Decoder(Limits);

impl Decode for Decoder {
    type Header = Mx;

    fn frame(&mut self, frame: Frame<'_>, tape: &mut Tape) {
        match frame.decode(&self.0) {
            Ok(envelope) => {
                tape.put([ITEM]);
                tape.bytes(envelope.text().as_bytes());
            }
            Err(error) => tape.fault(&error.into()),
        }
    }
}
