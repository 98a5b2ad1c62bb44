//! The size of recent traffic, for which a session keeps its buffers.

use super::is_due;
use core::time::Duration;

/// The time after the last long read or transmission at which the memory is given back.
const PATIENCE: Duration = Duration::from_secs(1);

/// Tracks how many bytes a busy connection has had in one of its buffers.
///
/// Fresh memory costs several times as much as filling it, so a stream of long frames must not release the
/// buffer whenever that is empty.
#[derive(Debug)]
pub(super) struct Burst {
    len: usize,
    end: Option<Duration>,
}

impl Burst {
    pub(super) const NONE: Self = Self { len: 0, end: None };

    /// Records the number of bytes in the buffer.
    #[inline]
    pub(super) fn received(&mut self, buffered: usize, now: Duration) {
        // Short frames do not keep the memory of long ones.
        if buffered >= super::SMALL.max(self.len / 2) {
            self.len = self.len.max(buffered);
            self.end = Some(now.saturating_add(PATIENCE));
        }
    }

    /// Ends the burst if its time is over.
    #[inline]
    pub(super) const fn set_time(&mut self, now: Duration) {
        if let Some(end) = self.end
            && is_due(end, now)
        {
            *self = Self::NONE;
        }
    }

    /// Returns the number of bytes to [expect](crate::frame::FrameDecoder::expect).
    #[inline]
    pub(super) const fn expected(&self) -> usize {
        self.len
    }

    /// Returns the time at which the burst ends.
    #[inline]
    pub(super) const fn deadline(&self) -> Option<Duration> {
        self.end
    }
}
