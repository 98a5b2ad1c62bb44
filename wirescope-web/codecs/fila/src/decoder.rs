//! The state of a stream: its layout, and its unfinished operations.

use crate::fields;
use fila_codec::{Fila, Frame, FrameError, Header, Layout, Limits, Opcode, Reassembler, ReassemblyError};
use std::cell::RefCell;
use web_common::{Decode, Fault, ITEM, Tape};

thread_local! {
    /// The reassemblers of streams that had a continued frame. A handle is an index plus 1.
    static KEPT: RefCell<Vec<Option<Reassembler>>> = const { RefCell::new(Vec::new()) };
}

/// Removes the reassembler of a handle.
pub(crate) fn take(handle: usize) -> Option<Reassembler> {
    KEPT.with_borrow_mut(|kept| kept.get_mut(handle.checked_sub(1)?)?.take())
}

/// Stores a reassembler under its handle, or under a new one for 0. Returns the handle.
fn keep(handle: usize, reassembler: Reassembler) -> usize {
    KEPT.with_borrow_mut(|kept| {
        let free = || kept.iter().position(Option::is_none).unwrap_or(kept.len());
        let index = handle.checked_sub(1).unwrap_or_else(free);
        if index == kept.len() {
            kept.push(None);
        }
        kept[index] = Some(reassembler);
        index + 1
    })
}

/// Decodes the frames of one call.
pub(crate) struct Decoder {
    /// The index of the layout, if it is known.
    layout: Option<usize>,
    reassembler: Reassembler,
    handle: usize,
    has_continued: bool,
}

impl Decoder {
    /// Continues a stream. `layout` is an index plus 1, or 0 to detect it. `handle` is 0 at first.
    pub(crate) fn resume(limits: Limits, layout: usize, handle: usize) -> Self {
        let reassembler = take(handle).unwrap_or_else(|| Reassembler::new(limits));
        Self { layout: layout.checked_sub(1), reassembler, handle, has_continued: false }
    }
}

impl Decode for Decoder {
    type Header = Fila;

    fn frame(&mut self, frame: Frame<'_>, tape: &mut Tape) {
        self.has_continued |= frame.header().continues();
        self.reassembler.set_layout(Layout::ALL[self.layout.unwrap_or(0)]);
        let operation = match self.reassembler.push(frame) {
            Ok(Some(operation)) => operation,
            Ok(None) => return,
            Err(error) => return tape.fault(&fault(&error)),
        };
        let opcode = operation.opcode();
        if self.layout.is_none() {
            self.layout = detect(opcode, operation.body());
        }
        let index = self.layout.unwrap_or(0);
        tape.attempt(|tape| {
            tape.put([ITEM, index as u32, opcode.0.into(), operation.request_id().0]);
            if let Some(row) = Layout::ALL[index].info(opcode) {
                return Ok(fields::write(row.shape, operation.body(), tape)?);
            }
            tape.put([operation.is_drained().into()]);
            tape.bytes(operation.body());
            Ok(())
        });
    }

    fn skipped(&mut self, error: &FrameError, tape: &mut Tape) {
        let Some(header) = Header::of_error(error) else { return };
        self.has_continued |= header.continues();
        if let Err(error) = self.reassembler.refuse(header) {
            tape.fault(&fault(&error));
        }
    }

    fn finish(&mut self, tape: &mut Tape) {
        if let Err(error) = self.reassembler.finish() {
            tape.fault(&fault(&error));
        }
    }

    fn suspend(&mut self, has_ended: bool) -> [usize; 2] {
        let layout = self.layout.map_or(0, |index| index + 1);
        if has_ended || (self.handle == 0 && !self.has_continued) {
            return [layout, 0];
        }
        // The last body is on the tape, and an idle stream need not keep it.
        drop(self.reassembler.take_body());
        let empty = Reassembler::new(*self.reassembler.limits());
        [layout, keep(self.handle, std::mem::replace(&mut self.reassembler, empty))]
    }
}

/// Returns the index of the only layout that a message fits.
#[cold]
fn detect(opcode: Opcode, body: &[u8]) -> Option<usize> {
    let mut fitting = Layout::ALL.iter().enumerate().filter(|(_, layout)| layout.fits(opcode, body));
    let (index, layout) = fitting.next()?;
    // Deployed servers also accept the specified `Handshake`. The client then continues in their layout.
    let is_proof = opcode != Opcode::HANDSHAKE || *layout != Layout::SPECIFIED;
    (is_proof && fitting.next().is_none()).then_some(index)
}

fn fault(error: &ReassemblyError) -> Fault {
    Fault::of_stream(error.name(), error, error.is_fatal())
}
