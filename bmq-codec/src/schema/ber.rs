//! Elements in BER: reading, checking and writing (`docs/protocols/blazingmq.md#s9`).
//!
//! A message is checked once, by its shape. Reading it afterwards cannot fail, which keeps the code of each type small.

use super::listener::Listener;
use super::shape::{Member, Shape};
use super::{SEQUENCE, UNKNOWN_VALUE, unset};
use codec_common::inspect::Value;
use codec_common::invariant::{certain, lossless};
use codec_common::{DecodeError, Field, FieldRef, Reason, Rule};
use core::fmt;

/// The bit of a tag whose element contains other elements.
pub(super) const CONTAINER: u8 = 0x20;
/// The class bits of a member's tag; the number of the member is added.
pub(super) const MEMBER: u8 = 0x80;
/// The length of a container that ends with [`END`].
pub(super) const INDEFINITE: u8 = 0x80;
/// The end of a container of indefinite length.
pub(super) const END: [u8; 2] = [0; 2];
/// The longest element that can be read: lengths have 31 bits.
pub(super) const MAX_LEN: usize = 0x7FFF_FFFF;

static ELEMENT: Field = Field::new(crate::PROTOCOL, "BER", "element");
static UNKNOWN: Field = Field::new(crate::PROTOCOL, "BER", "unknown");
static OUTERMOST: Rule = Rule("a message must start with the tag 30");
static ITEM: Rule = Rule("an array item must have the tag 30");
static LONG_TAG: Rule = Rule("a tag number can have at most 4 bytes");
static LONG_LENGTH: Rule = Rule("a length must fit in 31 bits and 4 bytes");
static PRIMITIVE: Rule = Rule("must contain elements (tag bit 20)");
static CONSTRUCTED: Rule = Rule("must contain a value, not elements");
static CLASS: Rule = Rule("the tag of a member must be 80 to BF");
static ENDLESS: Rule = Rule("a value must have a definite length");
static EMPTY: Rule = Rule("an integer has at least 1 byte");
static WIDE: Rule = Rule("too many bytes for the type");
static NOT_MINIMAL: Rule = Rule("longer than necessary");
static ONE: Rule = Rule("a boolean has 1 byte");
static SKIPPED: Rule = Rule("unknown member");

/// The tag and length of an element.
#[derive(Clone, Copy)]
pub struct Element<'a> {
    /// The element and everything after it.
    pub(super) bytes: &'a [u8],
    /// The offset of the tag.
    pub(super) start: usize,
    /// The first byte of the tag.
    pub(super) tag: u8,
    pub(super) number: u32,
    /// The length of the contents; `None` if they end with [`END`].
    length: Option<usize>,
}

impl Element<'_> {
    const fn is_container(&self) -> bool {
        self.tag & CONTAINER != 0
    }

    pub(super) const fn is_member(&self) -> bool {
        self.tag & 0xC0 == MEMBER
    }

    /// True for a whole message and an array item.
    pub(super) const fn is_sequence(&self) -> bool {
        self.tag == SEQUENCE | CONTAINER
    }
}

impl fmt::Debug for Element<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Element").field("start", &self.start).finish_non_exhaustive()
    }
}

/// A container that is being read: for a definite length, the bytes after it.
#[derive(Clone, Copy)]
pub(super) struct Scope<'a>(Option<&'a [u8]>);

/// A cursor over elements.
#[derive(Clone)]
pub struct Reader<'a> {
    /// The unread bytes of the innermost container of definite length.
    bytes: codec_common::Reader<'a>,
    depth: usize,
    max_depth: usize,
}

impl fmt::Debug for Reader<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Reader").field("offset", &self.bytes.offset()).finish_non_exhaustive()
    }
}

impl<'a> Reader<'a> {
    pub(super) const fn new(bytes: &'a [u8], offset: usize, max_depth: usize) -> Self {
        Self { bytes: codec_common::Reader::new_at(bytes, offset), depth: 0, max_depth }
    }

    /// Reads a tag and a length.
    pub(super) fn element(&mut self, at: FieldRef) -> Result<Element<'a>, DecodeError> {
        let (bytes, start) = (self.bytes.rest(), self.bytes.offset());
        let tag = self.bytes.u8(at)?;
        let mut number = u32::from(tag & 0x1F);
        if number == 0x1F {
            number = 0;
            let mut octet = 0x80;
            while octet & 0x80 != 0 {
                if self.bytes.offset() > start.saturating_add(4) {
                    return Err(DecodeError::bad_value(number, &LONG_TAG, start, at));
                }
                octet = self.bytes.u8(at)?;
                number = number << 7 | u32::from(octet & 0x7F);
            }
        }
        let length = match self.bytes.u8(at)? {
            INDEFINITE => None,
            short @ 0..=0x7F => Some(usize::from(short)),
            long => Some(self.long_length(long & 0x7F, at)?),
        };
        Ok(Element { bytes, start, tag, number, length })
    }

    fn long_length(&mut self, octets: u8, at: FieldRef) -> Result<usize, DecodeError> {
        let start = self.bytes.offset().saturating_sub(1);
        let mut length = 0u64;
        for _ in 0..octets.min(5) {
            length = length << 8 | u64::from(self.bytes.u8(at)?);
        }
        match usize::try_from(length) {
            Ok(length) if length <= MAX_LEN && octets <= 4 => Ok(length),
            _ => Err(DecodeError::bad_length(usize::MAX, &LONG_LENGTH, start, at)),
        }
    }

    pub(super) fn enter(&mut self, element: &Element<'a>, at: FieldRef) -> Result<Scope<'a>, DecodeError> {
        if !element.is_container() {
            return Err(DecodeError::bad_value(element.tag.into(), &PRIMITIVE, element.start, at));
        }
        self.depth = self.depth.saturating_add(1);
        self.check_depth(self.depth, at)?;
        let Some(len) = element.length else { return Ok(Scope(None)) };
        let inside = self.bytes.sub(len, at)?;
        let after = self.bytes.rest();
        self.bytes = inside;
        Ok(Scope(Some(after)))
    }

    fn check_depth(&self, depth: usize, at: FieldRef) -> Result<(), DecodeError> {
        if depth <= self.max_depth {
            return Ok(());
        }
        let limit = u32::try_from(self.max_depth).unwrap_or(u32::MAX);
        Err(DecodeError::new(Reason::TooDeep { limit }, self.bytes.offset(), at))
    }

    /// The next element of a container; `None` at its end.
    pub(super) fn next(
        &mut self,
        scope: Scope<'a>,
        at: FieldRef,
    ) -> Result<Option<Element<'a>>, DecodeError> {
        match scope.0 {
            None if self.bytes.rest().starts_with(&END) => {
                self.bytes.array::<2>(at)?;
                Ok(None)
            }
            Some(_) if self.bytes.is_empty() => Ok(None),
            _ => self.element(at).map(Some),
        }
    }

    /// Continues after a container whose end was reached.
    pub(super) fn leave(&mut self, scope: Scope<'a>) {
        if let Some(after) = scope.0 {
            self.bytes = codec_common::Reader::new_at(after, self.bytes.offset());
        }
        self.depth = self.depth.saturating_sub(1);
    }

    fn skip_checked(&mut self, element: &Element<'a>, at: FieldRef) -> Result<(), DecodeError> {
        let mut current = *element;
        let mut open = 0usize;
        loop {
            match current.length {
                Some(len) => drop(self.bytes.take(len, at)?),
                None if current.is_container() => {
                    open = open.saturating_add(1);
                    self.check_depth(self.depth.saturating_add(open), at)?;
                }
                None => return Err(DecodeError::bad_length(0x80, &ENDLESS, current.start, at)),
            }
            while open > 0 && self.bytes.rest().starts_with(&END) {
                self.bytes.array::<2>(at)?;
                open = open.saturating_sub(1);
            }
            if open == 0 {
                return Ok(());
            }
            current = self.element(at)?;
        }
    }

    fn value(&mut self, element: &Element<'a>, at: FieldRef) -> Result<&'a [u8], DecodeError> {
        if element.is_container() {
            return Err(DecodeError::bad_value(element.tag.into(), &CONSTRUCTED, element.start, at));
        }
        match element.length {
            Some(len) => self.bytes.take(len, at),
            None => Err(DecodeError::bad_length(0x80, &ENDLESS, element.start, at)),
        }
    }
}

/// Reading what was checked.
impl<'a> Reader<'a> {
    /// Calls `each` for every element of a container; it must read or skip the element.
    pub(super) fn elements(&mut self, element: &Element<'a>, each: &mut dyn FnMut(&mut Self, &Element<'a>)) {
        let Ok(scope) = self.enter(element, &ELEMENT) else { return };
        while let Ok(Some(inner)) = self.next(scope, &ELEMENT) {
            each(self, &inner);
        }
        self.leave(scope);
    }

    /// Skips an element with everything in it.
    pub(super) fn skip(&mut self, element: &Element<'a>) {
        // It was skipped before without an error.
        let _ = self.skip_checked(element, &ELEMENT);
    }

    /// The contents of an element without elements.
    pub(super) fn contents(&mut self, element: &Element<'a>) -> &'a [u8] {
        self.value(element, &ELEMENT).unwrap_or_default()
    }

    /// An integer of any type.
    pub(super) fn integer(&mut self, element: &Element<'a>) -> i64 {
        extended(self.contents(element))
    }
}

/// The low 64 bits of a two's complement number. Fewer bytes are extended by the first bit, for unsigned types too: the
/// official decoder does the same.
fn extended(contents: &[u8]) -> i64 {
    let sign = if contents.first().is_some_and(|first| first & 0x80 != 0) { -1 } else { 0 };
    contents.iter().fold(sign, |number, octet| number << 8 | i64::from(*octet))
}

/// Checks that `bytes` begin with a message of this shape. Returns the offset of its end; `offset` is that of its start.
pub(super) fn check(
    shape: &'static Shape,
    bytes: &[u8],
    offset: usize,
    max_depth: usize,
    at: FieldRef,
    listener: &mut Listener<'_>,
) -> Result<usize, DecodeError> {
    let mut check = Check { reader: Reader::new(bytes, offset, max_depth), listener };
    let element = check.reader.element(at)?;
    if !element.is_sequence() {
        return Err(DecodeError::bad_value(element.tag.into(), &OUTERMOST, offset, at));
    }
    check.element(shape, &element, at)?;
    Ok(check.reader.bytes.offset())
}

struct Check<'a, 'c, 'l> {
    reader: Reader<'a>,
    listener: &'c mut Listener<'l>,
}

impl<'a> Check<'a, '_, '_> {
    /// Checks an element whose tag and length were read. False for a choice without a known selection.
    fn element(
        &mut self,
        shape: &'static Shape,
        element: &Element<'a>,
        at: FieldRef,
    ) -> Result<bool, DecodeError> {
        match shape {
            Shape::Optional(shape) => self.element(shape, element, at),
            Shape::Array(item) => self.array(item, element, at),
            Shape::Sequence { members, .. } => {
                self.listener.enter(at, element.start, None);
                let found = self.members(members, element, at)?;
                self.listener.leave(self.reader.bytes.offset());
                match Shape::choice(members) {
                    Some((choice, ..)) if !found => Err(unset(element.start, &choice.field)),
                    _ => Ok(true),
                }
            }
            // As in JSON, its members are those of the sequence.
            Shape::Choice { selections, .. } => self.members(selections, element, at),
            _ => {
                let contents = self.reader.value(element, at)?;
                let value = self.value(shape, contents, element.start, at)?;
                self.listener.value(at, element.start..self.reader.bytes.offset(), value);
                Ok(true)
            }
        }
    }

    /// Checks the members of a sequence, or the selections of a choice. True if a selection was found.
    fn members(
        &mut self,
        members: &'static [Member],
        element: &Element<'a>,
        at: FieldRef,
    ) -> Result<bool, DecodeError> {
        let is_selection = Shape::choice(members).is_none();
        let mut found = false;
        let scope = self.reader.enter(element, at)?;
        while let Some(inner) = self.reader.next(scope, at)? {
            if !inner.is_member() {
                return Err(DecodeError::bad_value(inner.tag.into(), &CLASS, inner.start, at));
            }
            match members.iter().find(|member| u32::from(member.id) == inner.number) {
                Some(member) => {
                    let selected = self.element(member.shape, &inner, &member.field)?;
                    found |= selected && (is_selection || matches!(member.shape, Shape::Choice { .. }));
                }
                None => self.skip(&inner, at)?,
            }
        }
        self.reader.leave(scope);
        Ok(found)
    }

    fn array(
        &mut self,
        item: &'static Shape,
        element: &Element<'a>,
        at: FieldRef,
    ) -> Result<bool, DecodeError> {
        let scope = self.reader.enter(element, at)?;
        self.listener.enter(at, element.start, Some(0));
        while let Some(inner) = self.reader.next(scope, at)? {
            if inner.is_sequence() {
                self.element(item, &inner, at)?;
            } else if inner.is_member() && !inner.is_container() {
                // The official encoder may announce the number of items.
                self.skip(&inner, at)?;
            } else {
                return Err(DecodeError::bad_value(inner.tag.into(), &ITEM, inner.start, at));
            }
        }
        self.reader.leave(scope);
        self.listener.leave(self.reader.bytes.offset());
        Ok(true)
    }

    fn value(
        &mut self,
        shape: &'static Shape,
        contents: &'a [u8],
        start: usize,
        at: FieldRef,
    ) -> Result<Value<'a>, DecodeError> {
        Ok(match shape {
            Shape::Integer { octets, signed } => {
                let number = self.integer(contents, *octets, *signed, start, at)?;
                let bits = number.cast_unsigned();
                match (signed, octets) {
                    (true, _) => Value::Signed(number),
                    (false, 4) => Value::Unsigned(bits & u64::from(u32::MAX)),
                    (false, _) => Value::Unsigned(bits),
                }
            }
            Shape::Enumeration { values, .. } => {
                let number = self.integer(contents, 4, true, start, at)?;
                let known = values.iter().find(|(_, value)| i64::from(*value) == number);
                if known.is_none() {
                    self.listener.found(DecodeError::refused(&UNKNOWN_VALUE, start, at));
                }
                Value::Named(number, known.map(|(name, _)| *name))
            }
            Shape::Bool => {
                let [octet] = contents else {
                    return Err(DecodeError::bad_length(contents.len(), &ONE, start, at));
                };
                if *octet > 1 {
                    self.listener.found(DecodeError::new(Reason::BadBool { value: *octet }, start, at));
                }
                Value::Bool(*octet != 0)
            }
            Shape::Text => Value::Text(contents),
            Shape::Secret => Value::Secret(contents.len()),
            _ => Value::Bytes(contents),
        })
    }

    /// An integer of a type with this many bytes; an unsigned one may have a leading zero more.
    fn integer(
        &mut self,
        contents: &[u8],
        octets: usize,
        signed: bool,
        start: usize,
        at: FieldRef,
    ) -> Result<i64, DecodeError> {
        let digits = match contents {
            [0, digits @ ..] if !signed && digits.len() == octets => digits,
            _ => contents,
        };
        let refused = |rule| Err(DecodeError::bad_length(contents.len(), rule, start, at));
        if digits.is_empty() {
            return refused(&EMPTY);
        }
        if digits.len() > octets {
            return refused(&WIDE);
        }
        if let [0, 0..=0x7F, ..] | [0xFF, 0x80..=0xFF, ..] = contents {
            self.listener.found(DecodeError::bad_length(contents.len(), &NOT_MINIMAL, start, at));
        }
        Ok(extended(contents))
    }

    fn skip(&mut self, element: &Element<'a>, at: FieldRef) -> Result<(), DecodeError> {
        self.reader.skip_checked(element, at)?;
        let span = element.start..self.reader.bytes.offset();
        let bytes = certain(element.bytes.get(..span.len()));
        self.listener.value(&UNKNOWN, span, Value::Filler(bytes));
        self.listener.found(DecodeError::bad_value(element.number, &SKIPPED, element.start, at));
        Ok(())
    }
}

/// Receives the elements of a message, to write them in BER or JSON.
pub trait Sink {
    /// Starts an element that contains other elements.
    fn open(&mut self, tag: u8);
    /// Ends the innermost of those.
    fn close(&mut self);
    /// Receives an integer or a value of an enumeration.
    fn integer(&mut self, tag: u8, number: i128);
    /// Receives any other value, with its contents in BER.
    fn value(&mut self, tag: u8, contents: &[u8]);
}

/// Passes elements to a function, as pieces of BER.
pub(super) struct Writer<'o>(pub(super) &'o mut dyn FnMut(&[u8]));

impl Sink for Writer<'_> {
    fn open(&mut self, tag: u8) {
        (self.0)(&[tag | CONTAINER, INDEFINITE]);
    }

    fn close(&mut self) {
        (self.0)(&END);
    }

    fn integer(&mut self, tag: u8, number: i128) {
        put_integer(tag, number, self.0);
    }

    fn value(&mut self, tag: u8, contents: &[u8]) {
        put(tag, contents, self.0);
    }
}

/// Writes an element that contains a value.
pub(super) fn put(tag: u8, contents: &[u8], out: &mut dyn FnMut(&[u8])) {
    match u8::try_from(contents.len()) {
        Ok(short @ 0..=0x7F) => out(&[tag, short]),
        _ => {
            // Messages of more than 31 bits are refused before anything is written.
            let len = u32::try_from(contents.len()).unwrap_or(u32::MAX).to_be_bytes();
            let digits = len.iter().position(|octet| *octet != 0).and_then(|zeros| len.get(zeros..));
            let digits = certain(digits);
            out(&[tag, 0x80 | lossless::<u8>(digits.len())]);
            out(digits);
        }
    }
    out(contents);
}

/// Writes an integer, with as few bytes as possible.
pub(super) fn put_integer(tag: u8, number: i128, out: &mut dyn FnMut(&[u8])) {
    let octets = number.to_be_bytes();
    // The bits that differ from the sign, and the sign.
    let bits = 128u32.saturating_sub((number ^ (number >> 127)).leading_zeros());
    let len = lossless::<usize>(bits >> 3).saturating_add(1);
    put(tag, certain(octets.get(octets.len().saturating_sub(len)..)), out);
}
