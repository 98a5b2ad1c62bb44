//! The interface between JavaScript and the WebAssembly module of one codec.
//!
//! JavaScript writes bytes into the input buffer, and calls `decode` or `encode`. Both return the address of
//! a [`Tape`] with the result, which is valid until the next call. `npm/src/direct` is the other side.
//!
//! JavaScript keeps the incomplete frame of each stream, so that its garbage collector frees it.

mod fault;
mod tape;

pub use fault::Fault;
pub use tape::{END, ITEM, Tape};

use codec_common::Limits;
use codec_common::frame::{FrameError, FrameHeader, FrameReason, Split, split_frame};
use std::cell::RefCell;

/// A call stops after this many bytes of copies, so that a chunk's inflated frames are not all stored here.
const ENOUGH_COPIES: usize = 1 << 20;

/// The buffers of the module. All calls reuse them.
struct Buffers {
    input: Vec<u8>,
    output: Vec<u8>,
    tape: Tape,
}

thread_local! {
    static BUFFERS: RefCell<Buffers> =
        const { RefCell::new(Buffers { input: Vec::new(), output: Vec::new(), tape: Tape::new() }) };
}

/// Grows the input buffer to `len` bytes, and keeps its contents. Returns its address, or 0 without memory.
#[must_use]
pub fn reserve(len: usize) -> usize {
    BUFFERS.with_borrow_mut(|Buffers { input, .. }| {
        if input.try_reserve_exact(len.saturating_sub(input.len())).is_err() {
            return 0;
        }
        input.resize(len.max(input.len()), 0);
        input.as_mut_ptr().expose_provenance()
    })
}

/// Writes the frames of one protocol to a tape.
pub trait Decode {
    /// The frame format.
    type Header: FrameHeader;

    /// Writes a frame, or its faults.
    fn frame(&mut self, frame: <Self::Header as FrameHeader>::Frame<'_>, tape: &mut Tape);

    /// Takes note of a frame that was skipped because of its header.
    fn skipped(&mut self, _error: &FrameError, _tape: &mut Tape) {}

    /// Reports what is unfinished at the end of the stream.
    fn finish(&mut self, _tape: &mut Tape) {}

    /// Returns the numbers that JavaScript passes to the next call for this stream.
    fn suspend(&mut self, _has_ended: bool) -> [usize; 2] {
        [0; 2]
    }
}

/// Decodes the complete frames in the first `len` bytes of the input. `is_last` ends the stream.
///
/// The results of the tape are: the number of decoded bytes, the number of bytes that the next frame needs at
/// least, and the numbers of [`Decode::suspend`].
pub fn decode<D: Decode>(decoder: &mut D, len: usize, is_last: bool, limits: &Limits) -> usize {
    BUFFERS.with_borrow_mut(|Buffers { input, tape, .. }| {
        let mut rest = &input[..len];
        let mut needed = 0;
        tape.begin(rest);
        while !rest.is_empty() && !tape.is_broken && tape.copies.len() < ENOUGH_COPIES {
            tape.frame_start = len - rest.len();
            match split_frame::<D::Header>(rest, limits) {
                Ok(Split::Frame { frame, rest: next }) => {
                    decoder.frame(frame, tape);
                    rest = next;
                }
                Ok(Split::NeedMore { at_least }) => {
                    needed = rest.len().saturating_add(at_least);
                    if is_last {
                        let reason =
                            FrameReason::EofInFrame { have: rest.len() as u64, need: at_least as u64 };
                        tape.fault(&Fault::of_stream(reason.name(), &reason, true));
                    }
                    break;
                }
                Err(error) => {
                    tape.fault(&Fault::of_stream(error.name(), &error.reason(), error.is_fatal()));
                    if let Some(skipped) = error.frame_len() {
                        decoder.skipped(&error, tape);
                        rest = &rest[skipped..];
                    }
                }
            }
        }
        if is_last && !tape.is_broken {
            decoder.finish(tape);
        }
        let [first, second] = decoder.suspend(is_last || tape.is_broken);
        tape.end([len - rest.len(), needed, first, second])
    })
}

/// Encodes the first `len` bytes of the input. `build` returns the frames, in either of its buffers.
///
/// The results of the tape are the address and the length of the frames. It contains a fault or nothing.
pub fn encode(
    len: usize,
    build: impl for<'b> FnOnce(&'b mut [u8], &'b mut Vec<u8>) -> Result<&'b [u8], Fault>,
) -> usize {
    BUFFERS.with_borrow_mut(|Buffers { input, output, tape }| {
        tape.begin(&[]);
        output.clear();
        let frames = build(&mut input[..len], output).unwrap_or_else(|fault| {
            tape.fault(&fault);
            &[]
        });
        tape.end([frames.as_ptr().expose_provenance(), frames.len(), 0, 0])
    })
}

/// Returns `limits` with those that JavaScript passed, where 0 means the default.
#[must_use]
pub const fn limits(mut limits: Limits, max_frame: usize, max_message: usize) -> Limits {
    if max_frame != 0 {
        limits = limits.with_max_frame(max_frame);
    }
    if max_message != 0 {
        limits = limits.with_max_message(max_message);
    }
    limits
}
