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
    fn pipes(&mut self, side: Side) -> (&mut Pipe, &mut Pipe) {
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
        if self.is_cut && has_work {
            wait.report(Progress::Failed, now);
            return true;
        }
        let (inbound, outbound) = self.pipes(side);
        let mut has_moved = false;
        let len = wait.read.len().min(reads);
        if len > 0 && (!inbound.bytes.is_empty() || inbound.is_shut_down) {
            inbound.bytes.make_contiguous();
            let len = inbound.bytes.read(&mut wait.read[..len]).unwrap();
            wait.report(Progress::Read(len), now);
            has_moved = true;
        }
        if wait.shut_down && writes > 0 {
            assert!(wait.write.is_empty());
            outbound.is_shut_down = true;
            wait.report(Progress::ShutDown, now);
            has_moved = true;
        }
        let len = wait.write.len().min(writes).min(CAPACITY.saturating_sub(outbound.bytes.len()));
        if len > 0 {
            if !outbound.is_shut_down {
                outbound.bytes.extend(&wait.write[..len]);
            }
            self.is_cut = outbound.is_abandoned && !outbound.is_shut_down;
            wait.report(Progress::Wrote(len), now);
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
