//! The receive buffer of both sides.

use codec_common::Limits;
use codec_common::invariant::{certain, lossless};
use codec_common::session::{Guard, Overrun, SessionLimits, space};

use super::error::Fatal;
use crate::{Envelope, FrameDecoder, FrameError, LIMITS, Split, split_frame};

/// Received bytes. Frames stay in the buffer until the next call, so a loop can skip some messages and return
/// another one without decoding it twice.
#[derive(Debug)]
pub(super) struct Incoming {
    frames: FrameDecoder,
    /// The length of the frames in the buffer that were handled.
    handled: usize,
    /// The number of bytes for which the buffer keeps memory.
    expected: usize,
}

impl Incoming {
    pub(super) const fn new() -> Self {
        Self { frames: FrameDecoder::new(LIMITS), handled: 0, expected: 0 }
    }

    pub(super) fn space(&mut self) -> &mut [u8] {
        self.discard_handled();
        space(&mut self.frames)
    }

    fn discard_handled(&mut self) {
        let unread = self.frames.buffered().saturating_sub(core::mem::take(&mut self.handled));
        // A call that finds no frame releases the memory of a long one.
        while (self.frames.buffered() > unread || self.frames.missing() > 0)
            && matches!(self.frames.next(), Ok(Some(_)))
        {}
    }

    pub(super) fn received(&mut self, len: usize, guard: &mut Guard) -> Result<(), Overrun> {
        if len == 0 {
            return Ok(());
        }
        self.frames.advance(len);
        guard.received(len, &self.frames)
    }

    pub(super) fn unread(&mut self, guard: &Guard) -> Unread<'_> {
        self.frames.expect(guard.buffers.expected_input());
        let has_burst_ended = guard.buffers.expected_input() < self.expected;
        self.expected = guard.buffers.expected_input();
        if self.handled > 0 || has_burst_ended {
            self.discard_handled();
        }
        Unread { frames: &self.frames, handled: &mut self.handled }
    }
}

/// Returns the limits for a frame, which is one message.
pub(super) fn frame_limits(limits: &SessionLimits) -> Limits {
    LIMITS.with_max_frame(limits.max_frame().min(limits.max_message())).with_max_depth(limits.max_depth())
}

/// The messages that were not handled yet.
pub(super) struct Unread<'i> {
    frames: &'i FrameDecoder,
    handled: &'i mut usize,
}

impl<'i> Unread<'i> {
    pub(super) fn bytes(&self) -> &'i [u8] {
        certain(self.frames.pending().get(*self.handled..))
    }

    pub(super) fn next(&mut self, limits: &Limits) -> Result<Option<Envelope<'i>>, Fatal> {
        let split = split_frame(self.bytes(), limits);
        let split = split.map_err(|error| Fatal::Frame(self.locate(error, limits)))?;
        let Split::Frame { frame, .. } = split else { return Ok(None) };
        *self.handled = self.handled.saturating_add(frame.bytes().len());
        frame.decode(limits).map(Some).map_err(Fatal::Decode)
    }

    /// Tells the guard that no complete frame is left.
    pub(super) fn input_handled(&self, guard: &mut Guard) {
        let rest = self.bytes().len();
        guard.input_handled(rest, (rest > 0).then(|| self.offset()));
    }

    fn offset(&self) -> u64 {
        self.frames.offset().wrapping_add(lossless::<u64>(*self.handled))
    }

    /// Returns the error with its offset in the stream, which only a decoder reports.
    #[cold]
    fn locate(&self, error: FrameError, limits: &Limits) -> FrameError {
        let mut decoder = FrameDecoder::new(*limits);
        decoder.reset_at(self.offset());
        decoder.frames(self.bytes()).next().err().unwrap_or(error)
    }
}
