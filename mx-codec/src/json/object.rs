//! JSON objects and their members.

use core::{fmt, iter::FusedIterator, ops::Deref};

use codec_common::{DecodeError, Reason};

use super::{Raw, Scanner, Text};
use crate::fields;

/// A [`Raw`] that is an object. It dereferences to the [`Raw`].
///
/// ```
/// use mx_codec::json::Object;
/// let object = Object::new(r#"{"name":"orders","durable":true}"#)?;
/// let names: Vec<_> = object.members().map(|member| member.name.to_string()).collect();
/// assert_eq!(names, ["name", "durable"]);
/// assert_eq!(object.get("durable").unwrap().as_bool(), Some(true));
/// assert_eq!(Object::new("[]").unwrap_err().reason().name(), "not_object");
/// # Ok::<(), mx_codec::DecodeError>(())
/// ```
#[derive(Clone, Copy, PartialEq, Eq, Hash)]
pub struct Object<'a> {
    raw: Raw<'a>,
}

impl<'a> Object<'a> {
    /// `{}`
    pub const EMPTY: Object<'static> = Object::of(Raw::scanned("{}", super::Kind::Object, false));

    /// Checks that `text` is a JSON object. See [`Raw::new`].
    ///
    /// # Errors
    /// `invalid_json`, with the offset in `text`; `not_object`.
    pub fn new(text: &'a str) -> Result<Self, DecodeError> {
        Raw::new(text)?.try_into()
    }

    /// Creates an object from a value that is known to be one.
    #[inline]
    pub(crate) const fn of(raw: Raw<'a>) -> Self {
        Self { raw }
    }

    /// Returns the value.
    #[inline]
    #[must_use]
    pub const fn raw(&self) -> Raw<'a> {
        self.raw
    }

    /// Returns the members in order, including those with repeated names.
    #[must_use]
    #[inline]
    pub fn members(&self) -> Members<'a> {
        // The text was scanned before, so this cannot fail.
        let mut scanner = Scanner::new(self.raw.as_str(), usize::MAX, 0, &fields::VALUE);
        scanner.shortcut = self.raw.shortcut;
        let opened = scanner.open(0);
        debug_assert!(opened.is_ok(), "the depth is unlimited");
        Members { scanner, first: true }
    }

    /// Returns the value of the last member with this name, as most JSON parsers do.
    ///
    /// This reads the whole object.
    #[must_use]
    pub fn get(&self, name: &str) -> Option<Raw<'a>> {
        self.members().filter(|member| member.name == *name).last().map(|member| member.value)
    }
}

impl Default for Object<'_> {
    /// Returns `{}`.
    #[inline]
    fn default() -> Self {
        Self::EMPTY
    }
}

impl<'a> TryFrom<Raw<'a>> for Object<'a> {
    type Error = DecodeError;

    /// `not_object` if the value is not an object.
    fn try_from(raw: Raw<'a>) -> Result<Self, DecodeError> {
        raw.as_object().ok_or_else(|| DecodeError::new(Reason::NotObject, 0, &fields::VALUE))
    }
}

impl<'a> From<Object<'a>> for Raw<'a> {
    #[inline]
    fn from(object: Object<'a>) -> Self {
        object.raw
    }
}

impl<'a> Deref for Object<'a> {
    type Target = Raw<'a>;

    #[inline]
    fn deref(&self) -> &Raw<'a> {
        &self.raw
    }
}

impl fmt::Debug for Object<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.raw.fmt(f)
    }
}

impl fmt::Display for Object<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.raw.as_str())
    }
}

/// A member of an object.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Member<'a> {
    /// The name.
    pub name: Text<'a>,
    /// The value.
    pub value: Raw<'a>,
}

impl Member<'_> {
    /// A place for the scanner to fill.
    pub(crate) const EMPTY: Self = Self { name: Text::new(""), value: Raw::NULL };
}

/// The members of an [`Object`], in order.
#[derive(Clone)]
pub struct Members<'a> {
    scanner: Scanner<'a>,
    first: bool,
}

impl<'a> Members<'a> {
    /// Writes the next member to `member`, or returns false.
    #[inline]
    pub(super) fn next_into(&mut self, member: &mut Member<'a>) -> bool {
        let first = core::mem::take(&mut self.first);
        matches!(self.scanner.member(first, 1, member), Ok(true))
    }
}

impl<'a> Iterator for Members<'a> {
    type Item = Member<'a>;

    #[inline]
    fn next(&mut self) -> Option<Member<'a>> {
        let mut member = Member::EMPTY;
        self.next_into(&mut member).then_some(member)
    }
}

// At the end of the text, the scanner returns no member, however often it is called.
impl FusedIterator for Members<'_> {}

impl fmt::Debug for Members<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_list().entries(self.clone()).finish()
    }
}
