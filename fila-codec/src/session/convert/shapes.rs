//! Conversion of rare messages.
//!
//! Both layouts name the same things alike, so one function over their shapes converts them all.

use super::{Error, UNKNOWN_FIELD};
use crate::layout::Layout;
use crate::opcode::{Direction, Opcode};
use crate::shape::{FieldShape, Shape};
use crate::wire::{decode_count, decode_presence, decode_text, encode_length, field, max_length};
use alloc::vec::Vec;
use codec_common::{EncodeError, FieldRef, Reader, Rule};

static UNKNOWN_MESSAGE: Rule = Rule("the peer does not support this message");

/// Appends the body of a message in the layout `to`, and returns its opcode there.
///
/// Fields that only `to` has are 0, empty or absent, which means the default. Fields that only `from` has are dropped from answers.
/// In a request they are an error, unless they have their default.
pub(super) fn convert(
    from: &Layout,
    to: &Layout,
    opcode: Opcode,
    body: &[u8],
    out: &mut Vec<u8>,
) -> Result<Opcode, Error> {
    let old =
        from.info(opcode).ok_or_else(|| EncodeError::refused(&UNKNOWN_MESSAGE, field!(frame.opcode)))?;
    let at = if let Shape::Record { at, .. } = old.shape { at } else { field!(frame.body) };
    let new = to.opcodes().iter().find(|row| row.name == old.name);
    let new = new.ok_or_else(|| EncodeError::refused(&UNKNOWN_MESSAGE, at))?;
    let mut converter = Converter {
        reader: Reader::new_at(body, crate::frame::OVERHEAD),
        is_request: old.direction == Direction::ClientToServer,
        out,
    };
    converter.value(old.shape, new.shape, at)?;
    Ok(new.opcode)
}

struct Converter<'c> {
    reader: Reader<'c>,
    is_request: bool,
    out: &'c mut Vec<u8>,
}

impl Converter<'_> {
    fn value(&mut self, from: &Shape, to: &Shape, at: FieldRef) -> Result<(), Error> {
        match (*from, *to) {
            (Shape::Secret(from), Shape::Secret(to)) => self.value(from, to, at)?,
            (Shape::Optional(from), Shape::Optional(to)) => {
                let is_present = decode_presence(&mut self.reader, at)?;
                self.out.push(u8::from(is_present));
                if is_present {
                    self.value(from, to, at)?;
                }
            }
            (Shape::List { prefix: old, item: from }, Shape::List { prefix: new, item: to }) => {
                let count = decode_count(old, from.min_len(), &mut self.reader, at)?;
                if count > max_length(new) {
                    return Err(EncodeError::too_many_items(count, max_length(new), at).into());
                }
                encode_length(new, count, self.out);
                for _ in 0..count {
                    self.value(from, to, at)?;
                }
            }
            (Shape::Record { fields: from, .. }, Shape::Record { fields: to, .. }) => {
                self.record(from, to)?
            }
            (Shape::Text { prefix: old }, Shape::Text { prefix: new }) => {
                let text = decode_text(old, &mut self.reader, at)?;
                if text.len() > max_length(new) {
                    return Err(EncodeError::too_long(text.len(), max_length(new), at).into());
                }
                encode_length(new, text.len(), self.out);
                self.out.extend_from_slice(text);
            }
            // All other values are the same in all layouts.
            _ => self.out.extend_from_slice(from.take(&mut self.reader, at)?),
        }
        Ok(())
    }

    /// Converts the fields of a record. Those that both layouts have are in the same order.
    fn record(&mut self, mut from: &[FieldShape], to: &[FieldShape]) -> Result<(), Error> {
        for new in to {
            let index = from.iter().position(|old| old.at.field == new.at.field);
            match index.and_then(|index| from.split_at_checked(index)) {
                Some((skipped, [old, rest @ ..])) => {
                    skipped.iter().try_for_each(|old| self.skip(old))?;
                    self.value(old.shape, new.shape, old.at)?;
                    from = rest;
                }
                _ => {
                    let end = self.out.len().saturating_add(new.shape.min_len());
                    self.out.resize(end, 0);
                }
            }
        }
        from.iter().try_for_each(|old| self.skip(old))
    }

    /// Drops a field that the other layout does not have.
    fn skip(&mut self, field: &FieldShape) -> Result<(), Error> {
        let bytes = field.shape.take(&mut self.reader, field.at)?;
        // Without flow control, credit has no effect.
        let is_needed = self.is_request && field.at.field != "credit" && bytes.iter().any(|byte| *byte != 0);
        if is_needed { Err(EncodeError::refused(&UNKNOWN_FIELD, field.at).into()) } else { Ok(()) }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The fields that both records have, in the order of the first.
    fn common(fields: &[FieldShape], others: &[FieldShape]) -> Vec<&'static str> {
        let names = fields.iter().map(|field| field.at.field);
        names.filter(|name| others.iter().any(|other| other.at.field == *name)).collect()
    }

    fn check_order(from: &Shape, to: &Shape) {
        match (from, to) {
            (Shape::List { item: from, .. }, Shape::List { item: to, .. }) => check_order(from, to),
            (Shape::Record { fields: from, .. }, Shape::Record { fields: to, .. }) => {
                assert_eq!(common(from, to), common(to, from));
                for old in *from {
                    if let Some(new) = to.iter().find(|new| new.at.field == old.at.field) {
                        check_order(old.shape, new.shape);
                    }
                }
            }
            _ => {}
        }
    }

    #[test]
    fn common_fields_have_the_same_order() {
        for row in Layout::DEPLOYED.opcodes() {
            let other = Layout::SPECIFIED.opcodes().iter().find(|other| other.name == row.name).unwrap();
            check_order(row.shape, other.shape);
        }
    }
}
