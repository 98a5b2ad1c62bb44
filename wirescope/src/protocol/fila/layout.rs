//! Finding out which layout of the protocol a stream has.

use crate::fields::{FieldError, Fields};
use codec_common::FieldRef;
use codec_common::inspect::{Value, Visitor};
use fila_codec::{Layout, Opcode};
use serde_json::{Map, Value as Json};
use std::ops::Range;

/// The layout of a stream: that of its handshake or of the other direction, or else of the first message that fits only
/// one.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Detection {
    known: Option<&'static Layout>,
    /// The user chose the layout.
    is_fixed: bool,
}

impl Detection {
    pub(super) const fn new(chosen: Option<&'static Layout>) -> Self {
        Self { known: chosen, is_fixed: chosen.is_some() }
    }

    /// Returns the layout so far.
    pub(super) fn known(self) -> &'static Layout {
        self.known.unwrap_or(Layout::SPECIFIED)
    }

    /// Returns the layout of a complete message.
    pub(crate) fn of(self, opcode: Opcode, body: &[u8]) -> &'static Layout {
        self.with(opcode, body).known()
    }

    /// Returns what is known after a complete message.
    pub(super) fn with(self, opcode: Opcode, body: &[u8]) -> Self {
        let is_handshake = matches!(opcode, Opcode::HANDSHAKE | Opcode::HANDSHAKE_OK);
        if self.is_fixed || self.known.is_some() && !is_handshake {
            return self;
        }
        // Deployed servers accept the specified `Handshake` too. The client then continues in their layout.
        let is_proof = |layout: &&Layout| opcode != Opcode::HANDSHAKE || *layout != Layout::SPECIFIED;
        Self { known: only(opcode, body).or(self.known).filter(is_proof), ..self }
    }

    /// Takes the layout of the other direction if none is known, and returns the known one.
    pub(super) fn share(&mut self, other: Option<&'static Layout>) -> Option<&'static Layout> {
        self.known = self.known.or(other);
        self.known
    }
}

/// Returns the layout that a message fits, unless it fits several. Unknown error codes prove nothing: a list of them can be any bytes, and
/// so also a credential.
fn only(opcode: Opcode, body: &[u8]) -> Option<&'static Layout> {
    let mut fitting = Layout::ALL.iter().copied().filter(|layout| layout.fits(opcode, body));
    let layout = fitting.next().filter(|_| fitting.next().is_none())?;
    let mut names = Names { all_known: true };
    // The same type of visitor as elsewhere keeps the WebAssembly module small.
    let visitor: &mut dyn Visitor = &mut names;
    layout.shape(opcode).inspect(body, visitor).ok().filter(|()| names.all_known).map(|()| layout)
}

/// Finds out whether all error codes and other enums have a name.
struct Names {
    all_known: bool,
}

impl Visitor for Names {
    fn value(&mut self, _: FieldRef, _: Range<usize>, value: Value<'_>) {
        self.all_known &= !matches!(value, Value::Named(_, None));
    }
}

/// Returns the layout that a line names. Lines of the specified layout name none.
pub(crate) fn named(line: &Map<String, Json>) -> Result<&'static Layout, FieldError> {
    if Fields(line).optional("layout").is_none() {
        return Ok(Layout::SPECIFIED);
    }
    let name = Fields(line).text("layout")?;
    Layout::from_name(name).ok_or_else(|| FieldError::new("layout", "must be deployed or specified"))
}
