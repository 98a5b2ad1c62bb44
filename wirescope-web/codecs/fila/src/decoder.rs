//! The state of a stream: its layout, and its unfinished operations.

use crate::fields;
use fila_codec::{Fila, Frame, FrameError, Header, Layout, Limits, Opcode, Reassembler, ReassemblyError};
use std::cell::RefCell;
use web_common::{Decode, Fault, ITEM, Tape};

/// The reassemblers of streams that are inside a continued message. A handle is an index plus 1.
///
/// That of a dropped decoder stays until JavaScript replaces the instance, which it does as the memory grows.
struct Kept {
    slots: Vec<Option<Reassembler>>,
    /// The indices of the empty slots.
    free: Vec<usize>,
}

thread_local! {
    static KEPT: RefCell<Kept> = const { RefCell::new(Kept { slots: Vec::new(), free: Vec::new() }) };
}

impl Kept {
    /// Removes the reassembler of a handle.
    fn take(&mut self, handle: usize) -> Option<Reassembler> {
        let index = handle.checked_sub(1)?;
        self.free.push(index);
        self.slots[index].take()
    }

    /// Stores a reassembler, and returns its handle.
    fn keep(&mut self, reassembler: Reassembler) -> usize {
        let index = self.free.pop().unwrap_or(self.slots.len());
        if index == self.slots.len() {
            self.slots.push(None);
        }
        self.slots[index] = Some(reassembler);
        index + 1
    }
}

/// The index of the layout that applies until a stream has shown its own: that of real servers.
const DEPLOYED: usize = 1;

/// Decodes the frames of one call.
pub(crate) struct Decoder {
    /// The index of the layout, if it is known.
    layout: Option<usize>,
    reassembler: Reassembler,
}

impl Decoder {
    /// Continues a stream. `layout` is an index plus 1, or 0 to detect it. `handle` is 0 between messages.
    pub(crate) fn resume(limits: Limits, layout: usize, handle: usize) -> Self {
        let kept = KEPT.with_borrow_mut(|kept| kept.take(handle));
        Self { layout: layout.checked_sub(1), reassembler: kept.unwrap_or_else(|| Reassembler::new(limits)) }
    }
}

impl Decode for Decoder {
    type Header = Fila;

    fn frame(&mut self, frame: Frame<'_>, tape: &mut Tape) {
        self.reassembler.set_layout(Layout::ALL[self.layout.unwrap_or(DEPLOYED)]);
        let operation = match self.reassembler.push(frame) {
            Ok(Some(operation)) => operation,
            Ok(None) => return,
            Err(error) => return tape.fault(&fault(&error)),
        };
        let opcode = operation.opcode();
        let shown = self.layout.or_else(|| detect(opcode, operation.body()));
        let index = shown.unwrap_or(DEPLOYED);
        // Deployed servers also accept the specified `Handshake`. The client then continues in their layout.
        if opcode != Opcode::HANDSHAKE || index == DEPLOYED {
            self.layout = shown;
        }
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
        if has_ended || self.reassembler.is_idle() {
            return [layout, 0];
        }
        // The last body is on the tape, so the stream need not keep it.
        drop(self.reassembler.take_body());
        let empty = Reassembler::new(*self.reassembler.limits());
        let unfinished = std::mem::replace(&mut self.reassembler, empty);
        [layout, KEPT.with_borrow_mut(|kept| kept.keep(unfinished))]
    }
}

/// Returns the index of the only layout that a message fits.
#[cold]
fn detect(opcode: Opcode, body: &[u8]) -> Option<usize> {
    let mut fitting = Layout::ALL.iter().enumerate().filter(|(_, layout)| layout.fits(opcode, body));
    let (index, _) = fitting.next()?;
    fitting.next().is_none().then_some(index)
}

fn fault(error: &ReassemblyError) -> Fault {
    Fault::of_stream(error.name(), error, error.is_fatal())
}
