//! Finds the bytes of a frame that no member of its line shows, so that building the frame would lose them.

use super::{Protocol, bmq, inspect};
use crate::Options;
use codec_common::FieldRef;
use codec_common::inspect::{Value, Visitor};
use std::ops::Range;

/// Returns the offsets of unknown and repeated members, and of unused bits that are set. Padding, white space and
/// the choice of a zlib stream are only forms of the same values.
pub(super) fn offsets(protocol: Protocol, frame: &[u8]) -> Vec<usize> {
    let mut unshown = Unshown { frame, end: 0, offsets: Vec::new(), open: Vec::new() };
    // The fields before an error count too.
    let _ = inspect(protocol, frame, &Options::default(), &mut unshown);
    if protocol == Protocol::Bmq {
        unshown.offsets.extend(bmq::messages_with_unused_property_bits(frame));
    }
    unshown.offsets
}

struct Unshown<'f> {
    /// The frame. It is empty in JSON and BER, where the bytes between fields are syntax.
    frame: &'f [u8],
    /// The end of the last field.
    end: usize,
    offsets: Vec<usize>,
    /// The open groups, each with its members so far. A list has `None`, because it repeats its item.
    open: Vec<Option<Vec<FieldRef>>>,
}

impl Unshown<'_> {
    /// Checks the bytes between the last field and the next one.
    fn pass(&mut self, next: Range<usize>) {
        if self.frame.get(self.end..next.start).is_some_and(|between| between.iter().any(|byte| *byte != 0)) {
            self.offsets.push(self.end);
        }
        self.end = self.end.max(next.end);
    }

    /// Adds a member to its group, and returns true if the group already has it.
    fn is_repeated(&mut self, at: FieldRef) -> bool {
        let Some(Some(members)) = self.open.last_mut() else { return false };
        let is_repeated = members.contains(&at);
        members.extend((!is_repeated).then_some(at));
        is_repeated
    }
}

impl Visitor for Unshown<'_> {
    fn value(&mut self, at: FieldRef, span: Range<usize>, value: Value<'_>) {
        let bytes = self.frame.get(span.start..).unwrap_or_default();
        let is_unshown = match (at.message, at.field, value) {
            (_, "padding", _) | ("Event" | "EventHeader" | "AckMessage", "body" | "reserved", _) => false,
            (.., Value::Filler(bytes)) => !bytes.trim_ascii().is_empty(),
            (_, "reserved", Value::Unsigned(1..)) => true,
            // These fields share their first byte with unused bits. A storage message is always built with version 1.
            (_, "storageProtocolVersion", _) => !matches!(bytes, [0x10..=0x1F, ..]),
            ("RecoveryHeader", "isFinalChunk", _) => !matches!(bytes, [..=0x0F | 0x80..=0x8F, ..]),
            (_, "leaderAdvisoryWords", _) => matches!(bytes, [0x10..=0xFF, ..]),
            // Only a list of infos uses `typeSpecific`, and a packed one (14) uses only its last byte.
            ("OptionHeader", "type", _) => {
                let has_type_specific = matches!(bytes, [5 | 9 | 15, ..] | [4 | 8 | 14, 0x20..=0xFF, ..]);
                has_type_specific || matches!(bytes, [14, high, middle, ..] if high | middle != 0)
            }
            _ => self.is_repeated(at),
        };
        self.offsets.extend(is_unshown.then_some(span.start));
        self.pass(span);
    }

    fn enter(&mut self, at: FieldRef, offset: usize, first: Option<usize>) {
        if at.protocol == "mx" || at.field == "control" {
            self.frame = &[];
        }
        // The line of MessageX lists the unknown members of the envelope, but not those of its error.
        let is_unshown = match (at.protocol, first) {
            ("mx", Some(_)) => self.open.len() > 1,
            _ => self.is_repeated(at),
        };
        self.offsets.extend(is_unshown.then_some(offset));
        self.open.push(first.is_none().then(Vec::new));
    }

    fn leave(&mut self, end: usize) {
        self.pass(end..end);
        self.open.pop();
    }
}
