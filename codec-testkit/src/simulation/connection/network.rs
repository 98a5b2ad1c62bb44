//! A TCP connection in memory.

use std::collections::VecDeque;
use std::io::Read;
use std::time::Duration;

use codec_common::session::{Progress, Wait};

/// The bytes that the buffers of one direction take.
pub const CAPACITY: usize = 64 * 1024;

#[derive(Default)]
pub struct Pipe {
    pub bytes: VecDeque<u8>,
    /// True if the writer has shut down or closed. Further bytes get lost.
    pub is_shut_down: bool,
    /// True if the reader has closed its socket.
    is_abandoned: bool,
    /// The number of bytes that the writer has reported, and that the reader has.
    pub written: usize,
    pub read: usize,
    /// True if the writer's next write finishes after its `Wait`, as with io_uring.
    pub reports_late: bool,
    /// The bytes of such a write, until the next `Wait`.
    unreported: Vec<u8>,
    /// True after the writer was told that this socket is gone.
    pub is_given_up: bool,
    /// The number of times that the writer has reported all that it was offered.
    pub transmissions: usize,
}

impl Pipe {
    fn report(&mut self, wait: &mut Wait<'_>, len: usize, now: Duration) {
        self.written += len;
        self.transmissions += usize::from(len == wait.write.len());
        wait.report(Progress::Wrote(len), now);
    }

    /// Reports a write that has finished after its `Wait`. Returns false if there is none.
    fn report_late(&mut self, wait: &mut Wait<'_>, now: Duration) -> bool {
        let bytes = std::mem::take(&mut self.unreported);
        // A connection that has ended offers nothing. If one that goes on did so, it would repeat these bytes.
        if !bytes.is_empty() && !wait.write.is_empty() {
            assert!(wait.write.starts_with(&bytes), "the offered bytes have changed");
            self.report(wait, bytes.len(), now);
        }
        !bytes.is_empty()
    }
}

#[derive(Clone, Copy, Debug, PartialEq)]
pub enum Side {
    Client,
    Server,
}

#[derive(Default)]
pub struct Network {
    pub up: Pipe,
    pub down: Pipe,
    /// True after a reset, which destroys the bytes on their way.
    pub is_cut: bool,
}

impl Network {
    /// Returns the pipes from which a side reads, and to which it writes.
    pub fn pipes(&mut self, side: Side) -> (&mut Pipe, &mut Pipe) {
        match side {
            Side::Client => (&mut self.down, &mut self.up),
            Side::Server => (&mut self.up, &mut self.down),
        }
    }

    /// Reads and writes at most these numbers of bytes. Returns true if anything happened.
    pub fn transfer(
        &mut self,
        side: Side,
        wait: &mut Wait<'_>,
        [reads, writes]: [usize; 2],
        now: Duration,
    ) -> bool {
        let has_work = !wait.read.is_empty() || !wait.write.is_empty() || wait.shut_down;
        assert!(!has_work || !wait.timeout.is_zero(), "a blocking socket refuses this timeout");
        let is_cut = self.is_cut;
        let (inbound, outbound) = self.pipes(side);
        assert!(
            !outbound.is_given_up || wait.write.is_empty(),
            "bytes are offered for a socket that is gone"
        );
        if is_cut && has_work {
            outbound.is_given_up = true;
            wait.report(Progress::Failed, now);
            return true;
        }
        let mut has_moved = outbound.report_late(wait, now);
        let len = wait.read.len().min(reads);
        if len > 0 && (!inbound.bytes.is_empty() || inbound.is_shut_down) {
            inbound.bytes.make_contiguous();
            let len = inbound.bytes.read(&mut wait.read[..len]).unwrap();
            inbound.read += len;
            wait.report(Progress::Read(len), now);
            has_moved = true;
        }
        if wait.shut_down && writes > 0 {
            assert!(wait.write.is_empty(), "the shutdown comes before the last bytes");
            outbound.is_shut_down = true;
            wait.report(Progress::ShutDown, now);
            has_moved = true;
        }
        let len = wait.write.len().min(writes).min(CAPACITY.saturating_sub(outbound.bytes.len()));
        if len > 0 {
            if !outbound.is_shut_down {
                outbound.bytes.extend(&wait.write[..len]);
            }
            if std::mem::take(&mut outbound.reports_late) {
                outbound.unreported = wait.write[..len].to_vec();
            } else {
                outbound.report(wait, len, now);
            }
            self.is_cut = outbound.is_abandoned && !outbound.is_shut_down;
            has_moved = true;
        }
        has_moved
    }

    /// Closes the socket of a side. With unread input, that resets the connection.
    pub fn close(&mut self, side: Side) {
        let (inbound, outbound) = self.pipes(side);
        inbound.is_abandoned = true;
        outbound.is_shut_down = true;
        self.is_cut |= !inbound.bytes.is_empty();
    }
}
