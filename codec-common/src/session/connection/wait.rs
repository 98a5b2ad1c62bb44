//! What the loop waits for, and what it reports.

use super::socket::Socket;
use crate::invariant::certain;
use core::fmt;
use core::time::Duration;

/// The longest timeout, so that no sum of times overflows in a runtime.
const MAX_TIMEOUT: Duration = Duration::from_secs(3600);

/// The shortest timeout of a read or a write. Blocking sockets refuse 0.
const MIN_TIMEOUT: Duration = Duration::from_millis(1);

/// What to wait for, from [`Connection::wait`](super::Connection::wait).
///
/// Wait until you can do one of the things that it offers, or until its timeout. Do that, [report](Self::report) it,
/// and drop the value. You can also stop waiting at any time, for example because you have something to send.
///
/// The crate `codec-io` does that for a blocking socket and for tokio. For other kinds of I/O, keep these rules:
///
/// - **Wait for reading and writing together.** A peer may read nothing until you have read its answers. With mio, try
///   both calls, and poll with `timeout` if neither makes progress.
/// - **Report every byte that has moved.** So use calls that you can cancel, such as `write`, and not `write_all`.
/// - **With TLS, flush** when `write` is empty, while you wait for reading. For `shut_down`, send `close_notify` and flush it.
/// - **A write may finish later**, with io_uring or on another thread. Copy the bytes, and report the write to any later
///   `Wait`: [`write`](Self::write) starts with the same bytes until then. A read cannot: keep its bytes until a `Wait` offers
///   a buffer.
pub struct Wait<'c> {
    /// The buffer to read into. If it is empty, do not read.
    pub read: &'c mut [u8],
    /// The bytes to write. If it is empty, do not write.
    ///
    /// Every `Wait` starts with the same bytes until you report them, also while events wait. That holds for one socket:
    /// after a failure, [`lost`](super::Connection::lost) or [`reconnect`](super::Connection::reconnect), none of its bytes
    /// are offered again. Do not report a write of the old socket then.
    pub write: &'c [u8],
    /// True if you should shut down the writing side of the socket. All bytes are written then.
    pub shut_down: bool,
    /// The longest time to wait. It is at most an hour, and 0 only if there is nothing to read or write.
    ///
    /// A timeout needs no report.
    pub timeout: Duration,
    /// What was offered, because the application can change the public fields.
    space_len: usize,
    transmission: &'c [u8],
    may_shut_down: bool,
    socket: &'c mut Socket,
}

/// What a socket did, for [`Wait::report`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Progress {
    /// It put this many bytes at the start of [`Wait::read`]. 0 is the end of the stream.
    Read(usize),
    /// It took this many bytes from the start of [`Wait::write`].
    Wrote(usize),
    /// Its writing side is shut down.
    ShutDown,
    /// It failed. The connection ends after its remaining events.
    ///
    /// If that may have been a write, a client first offers to read the results that have arrived.
    Failed,
}

/// The decisions for a [`Wait`].
#[derive(Clone, Copy)]
pub(super) struct Plan {
    pub(super) reads: bool,
    pub(super) shuts_down: bool,
    pub(super) deadline: Option<Duration>,
}

impl<'c> Wait<'c> {
    pub(super) fn new(
        plan: Plan,
        now: Duration,
        space: &'c mut [u8],
        transmission: &'c [u8],
        socket: &'c mut Socket,
    ) -> Self {
        let transmission =
            if socket.takes_bytes() { transmission } else { certain(transmission.get(..socket.written)) };
        let timeout = plan.deadline.map_or(MAX_TIMEOUT, |deadline| deadline.saturating_sub(now));
        Self {
            space_len: space.len(),
            read: space,
            write: certain(transmission.get(socket.written..)),
            shut_down: plan.shuts_down,
            timeout: timeout.clamp(MIN_TIMEOUT, MAX_TIMEOUT),
            transmission,
            may_shut_down: plan.shuts_down,
            socket,
        }
    }

    /// Offers only the unwritten bytes, and lets the loop go on to its events at once.
    pub(super) fn for_events(transmission: &'c [u8], socket: &'c mut Socket) -> Self {
        let plan = Plan { reads: false, shuts_down: false, deadline: Some(Duration::ZERO) };
        let mut wait = Self::new(plan, Duration::ZERO, &mut [], transmission, socket);
        if wait.write.is_empty() {
            wait.timeout = Duration::ZERO;
        }
        wait
    }

    /// Tells the connection what the socket did. The fields then show what remains: one read, and any number of writes.
    ///
    /// A kind of report that was not offered is ignored. A length beyond the offer counts as the whole offer.
    #[inline]
    pub fn report(&mut self, progress: Progress, now: Duration) {
        let socket = &mut *self.socket;
        match progress {
            Progress::Read(len) if self.space_len > 0 => {
                socket.read(len.min(self.space_len), now);
                self.space_len = 0;
                self.read = &mut [];
            }
            Progress::Wrote(len @ 1..) if socket.written < self.transmission.len() => {
                socket.wrote(len, self.transmission.len(), now);
                self.write = certain(self.transmission.get(socket.written..));
            }
            Progress::ShutDown if self.may_shut_down => {
                socket.shut_down(now);
                self.shut_down = false;
            }
            Progress::Failed if socket.written < self.transmission.len() => {
                socket.fail_write(now);
                self.write = &[];
            }
            Progress::Failed => socket.fail(),
            Progress::Read(_) | Progress::Wrote(_) | Progress::ShutDown => {}
        }
    }
}

// Shows lengths only, because the bytes may contain credentials and payloads.
impl fmt::Debug for Wait<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Wait")
            .field("read", &self.read.len())
            .field("write", &self.write.len())
            .field("shut_down", &self.shut_down)
            .field("timeout", &self.timeout)
            .finish_non_exhaustive()
    }
}
