//! Keeps an edit of a Fila frame from changing how the other frames are read. The index decodes each frame on its own,
//! so it would not show what that does to them.

use super::Capture;
use crate::Failure;
use fila_codec::frame::OVERHEAD;
use fila_codec::{Header, Opcode};
use wirescope::Layout;
use wirescope::protocol::Protocol;

impl Capture {
    /// Refuses new bytes for a frame if they would take it out of an operation of several frames, or make it a part of one.
    pub(super) fn check_joins(&self, index: usize, bytes: &[u8]) -> Result<(), Failure> {
        let Some((old, new)) = self.fila_header(index).zip(Header::from_frame(bytes)) else { return Ok(()) };
        if old != new && (self.is_joined(index, old) || self.is_joined(index, new)) {
            return Err("this would change how Fila frames are joined into operations; \
                        edit the lines of all their frames, and use `wirescope encode`"
                .into());
        }
        Ok(())
    }

    /// Refuses the present bytes of a frame if they give its connection another layout than the other frames have.
    pub(super) fn check_layout(&self, index: usize) -> Result<(), Failure> {
        if !self.may_change_layout(index) || self.fila_frames(index).all(|other| other == index) {
            return Ok(());
        }
        let is_deployed = self.made(index)?.json.contains_key("layout");
        if is_deployed == (self.frames.layout(index) == Layout::DEPLOYED) {
            return Ok(());
        }
        Err("this would change the layout in which the other Fila frames of the connection are read".into())
    }

    /// Returns true if the edit of a frame can change the detected layout. A handshake decides it, or else the first
    /// message that fits only one layout.
    pub(super) fn may_change_layout(&self, index: usize) -> bool {
        if self.options.layout.is_some() || !self.is_edited(index) {
            return false;
        }
        let Some(header) = self.fila_header(index) else { return false };
        let now = |frame: usize| self.bytes(frame).ok().and_then(only_layout);
        if now(index) == self.frames.bytes(index).ok().and_then(only_layout) || self.is_joined(index, header)
        {
            return false;
        }
        matches!(header.opcode, Opcode::HANDSHAKE | Opcode::HANDSHAKE_OK)
            || self.fila_frames(index).take_while(|other| *other < index).all(|other| now(other).is_none())
    }

    /// Returns true if a frame with this header would continue, or meet an unfinished operation with its request ID.
    fn is_joined(&self, index: usize, header: Header) -> bool {
        let mut unfinished = None;
        for other in self.fila_frames(index).take_while(|other| *other < index) {
            let Some(earlier) = self.fila_header(other) else { continue };
            if earlier.request_id != header.request_id || self.stream(other) != self.stream(index) {
                continue;
            }
            // A frame with another opcode breaks an operation, but only its own last frame ends it.
            if unfinished.is_none_or(|opcode| opcode == earlier.opcode) {
                unfinished = earlier.continues().then_some(earlier.opcode);
            }
        }
        header.continues() || unfinished.is_some()
    }

    /// Returns the Fila frames in the connection of a frame.
    fn fila_frames(&self, index: usize) -> impl Iterator<Item = usize> {
        let frames = &self.frames;
        (0..frames.len()).filter(move |other| {
            frames.conns[*other] == frames.conns[index] && frames.protocol(*other) == Some(Protocol::Fila)
        })
    }

    fn fila_header(&self, index: usize) -> Option<Header> {
        if self.frames.protocol(index) != Some(Protocol::Fila) {
            return None;
        }
        Header::from_frame(self.bytes(index).ok()?)
    }
}

/// Returns true if a decoder refuses a Fila frame before it looks at the layout of its body.
pub(super) fn has_reserved_flags(frame: &[u8]) -> bool {
    Header::from_frame(frame).is_some_and(|header| header.flags.unknown() != 0)
}

/// Returns the layout that a frame fits, unless it fits several or none.
fn only_layout(frame: &[u8]) -> Option<&'static Layout> {
    if has_reserved_flags(frame) {
        return None;
    }
    let opcode = Header::from_frame(frame)?.opcode;
    let body = frame.get(OVERHEAD..)?;
    let mut fitting = Layout::ALL.iter().copied().filter(|layout| layout.fits(opcode, body));
    let first = fitting.next();
    if fitting.next().is_some() { None } else { first }
}
