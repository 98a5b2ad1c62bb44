//! The state of one socket, as far as the loop has reported it.
//!
//! ```text
//!                  a write fails                                              shutdown
//! reading:  Open ────────────────► LastReads               writing:  Open ──────────────► ShutDown
//!            │                         │                               │
//!            ├─────────────────────────┼──► Ended   (end of stream)    └────────────────► Failed
//!            └─────────────────────────┴──► Failed                        any failure
//! ```
//!
//! If one `Wait` reports both a failure and the end of the stream, reading has `Ended`, in either order.
//!
//! A [`Wait`](super::Wait) records the reports here, because it cannot borrow the session. The next call of the
//! connection takes the [`News`], and passes them on.

use super::timers::LAST_CHANCE;
use core::time::Duration;

/// The longest time for which a client reads after a failed write.
const LAST_READS: Duration = Duration::from_secs(1);

#[derive(Clone, Copy, Default, PartialEq, Eq)]
enum Reading {
    #[default]
    Open,
    /// A write has failed, but results may have arrived before. `until` is the end of the offer to read, if one was made
    /// since the last bytes. Only time ends an offer, because the loop may have cancelled its read.
    LastReads {
        until: Option<Duration>,
    },
    Ended,
    Failed,
}

#[derive(Clone, Copy, Default, PartialEq, Eq)]
enum Writing {
    #[default]
    Open,
    ShutDown,
    Failed,
}

/// The reports that the session does not know yet.
#[derive(Clone, Copy, Default)]
pub(super) struct News {
    pub(super) read_len: usize,
    pub(super) read_at: Duration,
    pub(super) has_written_part: bool,
}

#[derive(Default)]
pub(super) struct Socket {
    reading: Reading,
    writing: Writing,
    pub(super) news: Option<News>,
    /// The number of bytes of the transmission that are written.
    pub(super) written: usize,
    /// The time of the last write, also of one that failed, of the shutdown, or of the start of closing. It is 0 before
    /// the first of these.
    pub(super) wrote_at: Duration,
}

impl Socket {
    #[inline]
    pub(super) fn read(&mut self, len: usize, now: Duration) {
        let news = self.news.get_or_insert_default();
        news.read_len = len;
        news.read_at = now;
        if len == 0 {
            self.reading = Reading::Ended;
        } else if let Reading::LastReads { until } = &mut self.reading {
            *until = None;
        }
    }

    /// Records a write of `len` bytes of a transmission that has `total` bytes.
    #[inline]
    pub(super) fn wrote(&mut self, len: usize, total: usize, now: Duration) {
        // A transmission that fits at once shows nothing, because the send buffer of a dead connection takes it too.
        self.news.get_or_insert_default().has_written_part |= self.written > 0 || len < total;
        self.written = self.written.saturating_add(len).min(total);
        self.wrote_at = self.wrote_at.max(now);
    }

    pub(super) fn shut_down(&mut self, now: Duration) {
        self.writing = Writing::ShutDown;
        self.wrote_at = self.wrote_at.max(now);
    }

    /// Records a failure that may concern only writing.
    pub(super) fn fail_write(&mut self, now: Duration) {
        let was_reading = !self.has_stopped_reading();
        self.fail();
        if was_reading {
            self.reading = Reading::LastReads { until: None };
        }
        self.wrote_at = self.wrote_at.max(now);
    }

    /// Fails each direction that has not ended in order.
    pub(super) fn fail(&mut self) {
        self.news.get_or_insert_default();
        if self.reading != Reading::Ended {
            self.reading = Reading::Failed;
        }
        if self.writing == Writing::Open {
            self.writing = Writing::Failed;
        }
    }

    /// Returns the deadline of another read after a failed write, if that is worth a try.
    pub(super) fn last_read_deadline(&mut self, now: Duration) -> Option<Duration> {
        let Reading::LastReads { until } = &mut self.reading else { return None };
        let until = *until.get_or_insert(now.saturating_add(LAST_CHANCE));
        (now < until && now.saturating_sub(self.wrote_at) < LAST_READS).then_some(until)
    }

    #[inline]
    pub(super) const fn has_last_reads(&self) -> bool {
        matches!(self.reading, Reading::LastReads { .. })
    }

    #[inline]
    pub(super) const fn is_at_end(&self) -> bool {
        matches!(self.reading, Reading::Ended)
    }

    #[inline]
    pub(super) const fn has_stopped_reading(&self) -> bool {
        matches!(self.reading, Reading::Ended | Reading::Failed)
    }

    pub(super) const fn is_shut_down(&self) -> bool {
        matches!(self.writing, Writing::ShutDown)
    }

    /// Returns true if a direction has failed, and nothing can move in the other.
    #[inline]
    pub(super) const fn is_gone(&self) -> bool {
        matches!((self.reading, self.writing), (Reading::Failed, _) | (Reading::Ended, Writing::Failed))
    }

    #[inline]
    pub(super) const fn takes_bytes(&self) -> bool {
        matches!(self.reading, Reading::Open | Reading::Ended) && !matches!(self.writing, Writing::Failed)
    }
}
