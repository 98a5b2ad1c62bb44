//! The bytes that the driver has taken from the session, until the stream has them all.

use std::{io, mem};

use bmq_codec::session::Transmission;
use bmq_codec::session::client::Output;
use bytes::Buf;

use super::address::Addresses;
use super::transport::Transport;

#[derive(Default)]
pub(super) struct Outgoing {
    transmission: Transmission,
    /// True until the transmission is written and flushed.
    is_writing: bool,
    /// True if the last write has left a part of the transmission.
    was_full: bool,
    /// True if the stream has taken a part of the transmission since the last turn.
    has_written_part: bool,
}

impl Outgoing {
    pub(super) const fn is_writing(&self) -> bool {
        self.is_writing
    }

    pub(super) fn remaining(&self) -> usize {
        self.transmission.remaining()
    }

    /// Takes the session's next transmission. The last one must be written.
    pub(super) fn fill(&mut self, session: &mut Output) {
        session.transmit_vectored(&mut self.transmission);
        self.is_writing = self.transmission.has_remaining();
    }

    pub(super) async fn write(&mut self, stream: &Transport<impl Addresses>) -> io::Result<()> {
        let is_done = stream.write(&mut self.transmission).await?;
        self.is_writing = !is_done;
        Ok(())
    }

    pub(super) fn hand_over(&mut self, stream: &Transport<impl Addresses>) -> bool {
        stream.hand_over(&mut self.transmission)
    }

    /// Compares the remaining bytes with those before a write, which `select!` may have cancelled.
    ///
    /// A heartbeat request waits until after a long message, so a slow broker cannot answer it. The parts of that message
    /// show instead that the broker reads, and keep the last drop waiting. A transmission that fits at once shows nothing.
    pub(super) fn note_progress(&mut self, remained: usize) {
        if self.transmission.remaining() < remained {
            let is_full = self.transmission.has_remaining();
            self.has_written_part = is_full || self.was_full;
            self.was_full = is_full;
        }
    }

    pub(super) fn take_written_part(&mut self) -> bool {
        mem::take(&mut self.has_written_part)
    }

    /// Gives the confirmations of an unfinished transmission back to the session, at the end of a connection.
    pub(super) fn recall(&mut self, session: &mut Output) {
        let transmission = mem::take(&mut self.transmission);
        self.was_full = false;
        if mem::take(&mut self.is_writing) && !session.is_disconnect_answered() {
            session.recall_transmission(&transmission);
        }
    }
}
