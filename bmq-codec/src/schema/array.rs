//! Arrays of schema messages.

use super::SEQUENCE;
use super::ber::{Element, Reader, Scope, Sink};
use super::part::Part;
use super::shape::Shape;
use codec_common::Field;
use core::fmt;

/// An array: a slice of items to write, or the items of a message that was read.
///
/// ```
/// use bmq_codec::schema::{ConsumerInfo, Schema, Subscription};
/// let consumers = [ConsumerInfo { consumer_priority: 1, ..Default::default() }];
/// let subscription = Subscription { s_id: 1, consumers: consumers[..].into(), ..Default::default() };
/// # #[cfg(feature = "alloc")] {
/// let ber = subscription.to_ber()?;
/// let decoded = Subscription::from_ber(&ber).unwrap();
/// assert_eq!(decoded.consumers.iter().next(), Some(consumers[0]));
/// # }
/// # Ok::<(), bmq_codec::EncodeError>(())
/// ```
#[derive(Clone, Copy)]
pub struct Array<'a, T>(Items<'a, T>);

#[derive(Clone, Copy)]
enum Items<'a, T> {
    Slice(&'a [T]),
    /// Items in BER, which were checked.
    Encoded {
        /// The first element of the array and everything after it. Further elements with the same number append items.
        bytes: &'a [u8],
        number: u32,
        len: usize,
    },
}

impl<'a, T> Array<'a, T> {
    /// Creates an array of these items.
    #[must_use]
    pub const fn new(items: &'a [T]) -> Self {
        Self(Items::Slice(items))
    }

    /// The number of items.
    #[must_use]
    pub const fn len(&self) -> usize {
        match self.0 {
            Items::Slice(items) => items.len(),
            Items::Encoded { len, .. } => len,
        }
    }

    /// True if there are no items.
    #[must_use]
    pub const fn is_empty(&self) -> bool {
        self.len() == 0
    }

    /// The items, in order.
    #[must_use]
    pub fn iter(&self) -> Iter<'a, T> {
        let (items, bytes, number, left) = match self.0 {
            Items::Slice(items) => (items, &[][..], 0, items.len()),
            Items::Encoded { bytes, number, len } => (&[][..], bytes, number, len),
        };
        Iter { items: items.iter(), reader: Reader::new(bytes, 0, usize::MAX), scope: None, number, left }
    }
}

impl<T> Default for Array<'_, T> {
    fn default() -> Self {
        Self::new(&[])
    }
}

impl<'a, T> From<&'a [T]> for Array<'a, T> {
    fn from(items: &'a [T]) -> Self {
        Self::new(items)
    }
}

impl<'a, T: Part<'a>> IntoIterator for Array<'a, T> {
    type Item = T;
    type IntoIter = Iter<'a, T>;

    fn into_iter(self) -> Iter<'a, T> {
        self.iter()
    }
}

impl<'a, T: Part<'a>> PartialEq for Array<'a, T> {
    fn eq(&self, other: &Self) -> bool {
        self.iter().eq(other.iter())
    }
}

impl<'a, T: Part<'a>> fmt::Debug for Array<'a, T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_list().entries(self.iter()).finish()
    }
}

/// The items of an [`Array`].
pub struct Iter<'a, T> {
    items: core::slice::Iter<'a, T>,
    reader: Reader<'a>,
    /// The element that is being read.
    scope: Option<Scope<'a>>,
    number: u32,
    left: usize,
}

impl<T> fmt::Debug for Iter<'_, T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Iter").field("left", &self.left).finish_non_exhaustive()
    }
}

static ITEM: Field = Field::new(crate::PROTOCOL, "Array", "item");

impl<'a, T: Part<'a>> Iterator for Iter<'a, T> {
    type Item = T;

    fn next(&mut self) -> Option<T> {
        self.left = self.left.checked_sub(1)?;
        if let Some(item) = self.items.next() {
            return Some(*item);
        }
        // The items were checked, so none of these reads fails.
        loop {
            let Some(scope) = self.scope else {
                let element = self.reader.element(&ITEM).ok()?;
                if element.is_member() && element.number == self.number {
                    self.scope = Some(self.reader.enter(&element, &ITEM).ok()?);
                } else {
                    self.reader.skip(&element);
                }
                continue;
            };
            match self.reader.next(scope, &ITEM).ok()? {
                Some(element) if element.is_sequence() => {
                    let mut item = T::MISSING;
                    item.read(&mut self.reader, &element);
                    return Some(item);
                }
                Some(element) => self.reader.skip(&element),
                None => {
                    self.reader.leave(scope);
                    self.scope = None;
                }
            }
        }
    }

    fn size_hint(&self) -> (usize, Option<usize>) {
        (self.left, Some(self.left))
    }
}

impl<'a, T: Part<'a>> ExactSizeIterator for Iter<'a, T> {}

impl<'a, T: Part<'a>> Part<'a> for Array<'a, T> {
    const SHAPE: &'static Shape = &Shape::Array(T::SHAPE);
    const MISSING: Self = Self::new(&[]);

    fn read(&mut self, reader: &mut Reader<'a>, element: &Element<'a>) {
        let (bytes, number, mut len) = match self.0 {
            Items::Encoded { bytes, number, len } => (bytes, number, len),
            Items::Slice(_) => (element.bytes, element.number, 0),
        };
        reader.elements(element, &mut |reader, item| {
            len = len.saturating_add(usize::from(item.is_sequence()));
            reader.skip(item);
        });
        self.0 = Items::Encoded { bytes, number, len };
    }

    fn put(&self, tag: u8, out: &mut dyn Sink) {
        out.open(tag);
        self.iter().for_each(|item| item.put(SEQUENCE, out));
        out.close();
    }
}
