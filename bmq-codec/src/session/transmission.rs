//! Bytes to send that share long payloads with the application.

use alloc::vec::Vec;
use bytes::{Buf, Bytes};
use codec_common::invariant::{certain, lossless};
use codec_common::session::Guard;
use core::{fmt, iter, mem};

/// The number of payloads for which an empty transmission keeps room.
const KEPT: usize = 1024;

/// Bytes to send, in pieces: those of the session, and long payloads that it has not copied.
///
/// [`Output::transmit_vectored`](super::client::Output::transmit_vectored) fills it. Write it as a [`Buf`], for
/// example with tokio's `write_all_buf`. It releases each payload when you have advanced past it.
///
/// ```
/// use bmq_codec::session::Transmission;
/// use bytes::Buf;
/// use std::io::{self, IoSlice, Write};
///
/// fn write_some(socket: &mut impl Write, transmission: &mut Transmission) -> io::Result<()> {
///     let mut slices = [IoSlice::new(&[]); 64];
///     let count = transmission.chunks_vectored(&mut slices);
///     let written = socket.write_vectored(&slices[..count])?;
///     transmission.advance(written);
///     Ok(())
/// }
/// ```
#[derive(Default)]
pub struct Transmission {
    /// The events without their shared payloads. Their lengths count those.
    pub(super) own: Vec<u8>,
    payloads: Vec<Payload>,
    /// The number of unwritten bytes in the payloads.
    shared: usize,
    /// The number of written bytes in `own`.
    position: usize,
    /// The number of written payloads.
    finished: usize,
}

struct Payload {
    /// The place in `own`.
    offset: usize,
    len: usize,
    unwritten: Bytes,
}

impl Transmission {
    /// Adds a payload to the end.
    pub(super) fn share(&mut self, payload: Bytes) {
        self.shared = self.shared.saturating_add(payload.len());
        self.payloads.push(Payload { offset: self.own.len(), len: payload.len(), unwritten: payload });
    }

    /// Returns the number of unwritten bytes.
    #[inline]
    pub(super) const fn len(&self) -> usize {
        self.own.len().saturating_sub(self.position).saturating_add(self.shared)
    }

    /// Moves all bytes to the end of `buffer`. Writing must not have started.
    #[inline]
    pub(super) fn copy_into(&mut self, buffer: &mut Vec<u8>, guard: &mut Guard) {
        if self.payloads.is_empty() {
            return guard.buffers.transmit_into(&mut self.own, buffer);
        }
        buffer.reserve(self.len());
        mem::take(self).pieces().for_each(|piece| buffer.extend_from_slice(piece));
    }

    /// Moves all pieces to the end of `other`. Writing `self` must not have started.
    pub(super) fn move_into(&mut self, other: &mut Self, guard: &mut Guard) {
        if other.len() == 0 {
            other.clear();
            guard.buffers.release(&mut other.own);
        } else if other.position > other.own.len() / 2 {
            other.remove_written();
        }
        let start = other.own.len();
        let moved = |payload: Payload| Payload { offset: payload.offset.saturating_add(start), ..payload };
        other.payloads.extend(self.payloads.drain(..).map(moved));
        other.shared = other.shared.saturating_add(mem::take(&mut self.shared));
        self.payloads.shrink_to(KEPT);
        guard.buffers.transmit_into(&mut self.own, &mut other.own);
    }

    fn clear(&mut self) {
        self.own.clear();
        self.payloads.clear();
        self.payloads.shrink_to(KEPT);
        self.position = 0;
        self.finished = 0;
    }

    /// Removes the events that are written completely, so that a transmission that never ends does not grow.
    fn remove_written(&mut self) {
        let ends = self.events().scan(0usize, |end, event| {
            *end = end.saturating_add(event.len());
            Some(*end)
        });
        let Some(len) = ends.take_while(|end| *end <= self.position).last() else { return };
        self.own.drain(..len);
        self.position = self.position.saturating_sub(len);
        let count = self.payloads.partition_point(|payload| payload.offset < len);
        self.payloads.drain(..count);
        self.finished = self.finished.saturating_sub(count);
        self.payloads.iter_mut().for_each(|payload| payload.offset = payload.offset.saturating_sub(len));
    }

    /// Returns the unwritten bytes in order. No piece is empty.
    fn pieces(&self) -> impl Iterator<Item = &[u8]> {
        let unwritten = certain(self.payloads.get(self.finished..));
        let ends = unwritten.iter().map(|payload| (payload.offset, &*payload.unwritten));
        let mut start = self.position;
        ends.chain([(self.own.len(), &[][..])])
            .flat_map(move |(end, payload)| {
                [certain(self.own.get(mem::replace(&mut start, end)..end)), payload]
            })
            .filter(|piece| !piece.is_empty())
    }

    /// Returns all events, written or not. Those with shared payloads lack these bytes.
    pub(super) fn events(&self) -> impl Iterator<Item = &[u8]> {
        let mut payloads = self.payloads.iter().peekable();
        let mut start = 0usize;
        iter::from_fn(move || {
            let len = u32::from_be_bytes(*self.own.get(start..)?.first_chunk()?);
            let mut end = start.saturating_add(lossless(len));
            // Padding follows each payload, so none is at the end of its event.
            while let Some(payload) = payloads.next_if(|payload| payload.offset < end) {
                end = end.saturating_sub(payload.len);
            }
            self.own.get(mem::replace(&mut start, end)..end)
        })
    }
}

impl Buf for Transmission {
    fn remaining(&self) -> usize {
        self.len()
    }

    fn chunk(&self) -> &[u8] {
        self.pieces().next().unwrap_or_default()
    }

    #[cfg(feature = "std")]
    fn chunks_vectored<'a>(&'a self, slices: &mut [std::io::IoSlice<'a>]) -> usize {
        iter::zip(slices, self.pieces()).map(|(slice, piece)| *slice = std::io::IoSlice::new(piece)).count()
    }

    /// Skips `len` bytes, or all if there are fewer.
    fn advance(&mut self, mut len: usize) {
        loop {
            let next = self.payloads.get_mut(self.finished);
            let end = next.as_ref().map_or(self.own.len(), |payload| payload.offset);
            let step = len.min(end.saturating_sub(self.position));
            self.position = self.position.saturating_add(step);
            len = len.saturating_sub(step);

            let Some(Payload { unwritten, .. }) = next else { return };
            let step = len.min(unwritten.len());
            self.shared = self.shared.saturating_sub(step);
            len = len.saturating_sub(step);
            if step < unwritten.len() {
                return unwritten.advance(step);
            }
            // The session accepts a further message when this one is acknowledged, so it must be free by then.
            *unwritten = Bytes::new();
            self.finished = self.finished.saturating_add(1);
        }
    }
}

// Shows the length only, because the bytes may contain credentials and payloads.
impl fmt::Debug for Transmission {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Transmission").field("remaining", &self.len()).finish_non_exhaustive()
    }
}
