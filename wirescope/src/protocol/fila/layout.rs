//! Finding out which layout of the protocol a stream has.

use crate::fields::{FieldError, Fields};
use crate::protocol::spans::EachValue;
use codec_common::inspect::{Value, Visitor};
use fila_codec::{Layout, Opcode};
use serde_json::{Map, Value as Json};

/// The layout of a stream: that of its handshake or of the other direction, or else of the first message that fits only
/// one.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Detection {
    pub(super) known: Option<&'static Layout>,
    /// The layout until one is known: the deployed one, which servers speak, except after a specified `Handshake`.
    assumed: &'static Layout,
    /// The user chose the layout.
    is_fixed: bool,
}

impl Detection {
    pub(super) const fn new(chosen: Option<&'static Layout>) -> Self {
        Self { known: chosen, assumed: Layout::DEPLOYED, is_fixed: chosen.is_some() }
    }

    /// Returns the layout so far.
    pub(super) fn known(self) -> &'static Layout {
        self.known.unwrap_or(self.assumed)
    }

    /// Learns from a complete message, and returns its layout.
    pub(super) fn next(&mut self, opcode: Opcode, body: &[u8]) -> &'static Layout {
        let is_handshake = matches!(opcode, Opcode::HANDSHAKE | Opcode::HANDSHAKE_OK);
        if self.is_fixed || self.known.is_some() && !is_handshake {
            return self.known();
        }
        let fitting = only(opcode, body);
        self.known = fitting.filter(|layout| has_known_codes(layout, opcode, body)).or(self.known);
        let layout = self.known.or(fitting).unwrap_or(self.assumed);
        // Deployed servers accept the specified `Handshake` too. The client then continues in their layout.
        if opcode == Opcode::HANDSHAKE && layout == Layout::SPECIFIED {
            self.known = None;
            self.assumed = layout;
        }
        layout
    }

    /// Takes the layout of the other direction if none is known, and returns the known one.
    pub(super) fn share(&mut self, other: Option<&'static Layout>) -> Option<&'static Layout> {
        self.known = self.known.or(other);
        self.known
    }
}

/// Returns the layout that a message fits, unless it fits several.
fn only(opcode: Opcode, body: &[u8]) -> Option<&'static Layout> {
    let mut fitting = Layout::ALL.iter().copied().filter(|layout| layout.fits(opcode, body));
    fitting.next().filter(|_| fitting.next().is_none())
}

/// Returns true if all enums of a message have a name. Unknown error codes prove nothing: a list of them can be any bytes.
fn has_known_codes(layout: &Layout, opcode: Opcode, body: &[u8]) -> bool {
    let mut are_known = true;
    // The same type of visitor as elsewhere keeps the WebAssembly module small.
    let inspect = |visitor: &mut dyn Visitor| layout.shape(opcode).inspect(body, visitor).is_ok();
    inspect(&mut EachValue(&mut |_, _, value| are_known &= !matches!(value, Value::Named(_, None))))
        && are_known
}

/// Returns the layout that a line names. Lines of the specified layout name none.
pub(crate) fn named(line: &Map<String, Json>) -> Result<&'static Layout, FieldError> {
    if Fields(line).optional("layout").is_none() {
        return Ok(Layout::SPECIFIED);
    }
    let name = Fields(line).text("layout")?;
    Layout::from_name(name).ok_or_else(|| FieldError::new("layout", "must be deployed or specified"))
}
