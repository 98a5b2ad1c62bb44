//! The receive buffer of clients and brokers.

use super::Error;
use crate::{EventHeader, FrameDecoder, Limits, Split, split_frame};
use codec_common::invariant::lossless;
use codec_common::session::space;

/// The receive buffer, and the position in its first event.
///
/// An event remains in the buffer while its messages are lent one by one.
#[derive(Debug)]
pub(super) struct Incoming {
    frames: FrameDecoder,
    /// The position in the first event; 0 if it is new. The unit is up to the reader.
    position: usize,
}

impl Incoming {
    pub(super) const fn new(limits: Limits) -> Self {
        Self { frames: FrameDecoder::new(limits), position: 0 }
    }

    pub(super) fn set_limits(&mut self, limits: Limits) {
        self.frames.set_limits(limits);
    }

    /// Keeps the memory for `len` bytes, and makes the reads long enough for them.
    #[inline]
    pub(super) const fn expect(&mut self, len: usize) {
        self.frames.expect(len);
    }

    /// Returns the buffer to read into. It grows while a long event arrives.
    pub(super) fn space(&mut self) -> &mut [u8] {
        space(&mut self.frames)
    }

    pub(super) fn received(&mut self, len: usize) {
        self.frames.advance(len);
    }

    /// Returns the number of received bytes that are not handled yet.
    pub(super) fn buffered(&self) -> usize {
        self.frames.buffered()
    }

    /// Returns the number of received bytes after an event that was taken.
    pub(super) fn unread(&self) -> usize {
        let taken = if self.position > 0 { lossless(EventHeader::LENGTH.get(self.bytes())) } else { 0 };
        self.buffered().saturating_sub(taken)
    }

    pub(super) const fn frames(&self) -> &FrameDecoder {
        &self.frames
    }

    /// Passes events to `take` until it returns a result.
    ///
    /// `take` gets the bytes of an event and the position up to which it has read them. It returns `None` at
    /// the end of the event.
    #[inline(never)]
    pub(super) fn next<T>(
        &mut self,
        mut take: impl FnMut(&[u8], &mut usize) -> Result<Option<T>, Error>,
    ) -> Result<Option<T>, Error> {
        loop {
            let Ok(Split::Frame { frame, .. }) = split_frame(self.frames.pending(), self.frames.limits())
            else {
                // There is no event yet, or the stream has ended with an error.
                return Ok(self.frames.next()?.and(None));
            };
            match take(frame.bytes(), &mut self.position) {
                Ok(None) => self.skip(),
                Ok(found) => return Ok(found),
                Err(error) => {
                    self.skip();
                    return Err(error);
                }
            }
        }
    }

    /// Returns the bytes from the start of the first event.
    #[inline]
    pub(super) fn bytes(&self) -> &[u8] {
        self.frames.pending()
    }

    /// Removes the first event from the buffer.
    fn skip(&mut self) {
        self.position = 0;
        let skipped = self.frames.next();
        debug_assert!(matches!(skipped, Ok(Some(_))), "the event is complete");
    }
}
