//! The receive buffer of both sides.

use codec_common::invariant::{certain, lossless};
use codec_common::session::space;

use super::error::Fatal;
use crate::{Envelope, FrameDecoder, FrameError, LIMITS, Split, split_frame};

/// Received bytes. Frames stay in the buffer until the next read, so a loop can skip some messages and return
/// another one without decoding it twice.
#[derive(Debug)]
pub(super) struct Incoming {
    frames: FrameDecoder,
    /// The length of the frames in the buffer that were handled.
    handled: usize,
}

impl Incoming {
    pub(super) const fn new() -> Self {
        Self { frames: FrameDecoder::new(LIMITS), handled: 0 }
    }

    pub(super) fn space(&mut self) -> &mut [u8] {
        self.discard_handled();
        space(&mut self.frames)
    }

    fn discard_handled(&mut self) {
        let unread = self.frames.buffered().saturating_sub(core::mem::take(&mut self.handled));
        // A call on the empty decoder releases the memory of a long frame.
        while (unread == 0 || self.frames.buffered() > unread) && matches!(self.frames.next(), Ok(Some(_))) {}
    }

    pub(super) fn received(&mut self, len: usize) {
        self.frames.advance(len);
    }

    pub(super) fn unread(&mut self) -> Unread<'_> {
        if self.handled == self.frames.buffered() {
            self.discard_handled();
        }
        Unread { frames: &self.frames, handled: &mut self.handled }
    }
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

    pub(super) fn next(&mut self) -> Result<Option<Envelope<'i>>, Fatal> {
        let split = split_frame(self.bytes(), &LIMITS).map_err(|error| Fatal::Frame(self.locate(error)))?;
        let Split::Frame { frame, .. } = split else { return Ok(None) };
        *self.handled = self.handled.saturating_add(frame.bytes().len());
        frame.decode(&LIMITS).map(Some).map_err(Fatal::Decode)
    }

    /// Returns the error with its offset in the stream, which only a decoder reports.
    #[cold]
    fn locate(&self, error: FrameError) -> FrameError {
        let mut decoder = FrameDecoder::new(LIMITS);
        decoder.reset_at(self.frames.offset().wrapping_add(lossless::<u64>(*self.handled)));
        decoder.frames(self.bytes()).next().err().unwrap_or(error)
    }
}
