//! Any JSON value, as text.

use core::fmt;
use core::hash::{Hash, Hasher};

use codec_common::{DecodeError, Limits};

use super::shortcut::Shortcut;
use super::{Object, Scanner, Text};
use crate::{fields, limits::LIMITS};

/// The type of a JSON value.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Kind {
    /// `null`
    Null,
    /// `true` or `false`
    Bool,
    /// A number, of any size and precision.
    Number,
    /// A string.
    String,
    /// An array.
    Array,
    /// An object.
    Object,
}

/// A checked JSON value, borrowed as text.
///
/// White space around the value is removed. Everything inside remains as written: digits, the order of
/// members, repeated names, escapes and white space. Two values are equal if their texts are.
///
/// `Debug` shows only the type and the length.
///
/// ```
/// use mx_codec::json::{Kind, Raw};
/// let raw = Raw::new(r#" {"id": 9007199254740993} "#)?;
/// assert_eq!((raw.kind(), raw.as_str()), (Kind::Object, r#"{"id": 9007199254740993}"#));
/// assert_eq!(raw.as_object().unwrap().get("id").unwrap().as_str(), "9007199254740993");
/// assert_eq!(Raw::new("[1,]").unwrap_err().to_string(), "mx value at byte 3: not JSON: expected a value");
/// # Ok::<(), mx_codec::DecodeError>(())
/// ```
#[derive(Clone, Copy, Eq)]
pub struct Raw<'a> {
    text: &'a str,
    kind: Kind,
    /// For a string: true if it contains escapes. For other values: false if the scanner has found no integer beyond 2^53 in it.
    /// Sending only copies the text, so another pass over it would take longer than all the rest.
    pub(super) needs_scan: bool,
    pub(super) shortcut: Shortcut,
}

impl<'a> Raw<'a> {
    /// The value `null`.
    pub const NULL: Raw<'static> = Raw::scanned("null", Kind::Null, false);

    /// Checks that `text` is one JSON value. White space around it is allowed.
    ///
    /// # Errors
    /// `invalid_json`, with the offset in `text`.
    pub fn new(text: &'a str) -> Result<Self, DecodeError> {
        Self::new_within(text, &LIMITS)
    }

    /// Does the same as [`new`](Self::new), with a limit on nesting. [`max_depth`](Limits::max_depth)
    /// includes the envelope around the value.
    ///
    /// # Errors
    /// `invalid_json` or `too_deep`, with the offset in `text`.
    pub fn new_within(text: &'a str, limits: &Limits) -> Result<Self, DecodeError> {
        let mut scanner = Scanner::new(text, limits.max_depth(), 0, &fields::VALUE);
        scanner.space();
        let raw = scanner.value_out_of_line(1)?;
        scanner.finish()?;
        Ok(raw)
    }

    /// Creates a value that is not a string from valid text.
    #[inline]
    pub(crate) const fn of(text: &'a str, kind: Kind) -> Self {
        Self::scanned(text, kind, true)
    }

    /// Does the same as [`of`](Self::of), with what the scanner has found.
    #[inline]
    pub(super) const fn scanned(text: &'a str, kind: Kind, may_have_large_integer: bool) -> Self {
        Self { text, kind, needs_scan: may_have_large_integer, shortcut: Shortcut::NONE }
    }

    /// Returns false if the value is known to contain no integer beyond 2^53.
    #[cfg(feature = "serde")]
    #[inline]
    pub(crate) const fn may_have_large_integer(&self) -> bool {
        self.needs_scan && !matches!(self.kind, Kind::String)
    }

    /// Creates a string from scanned text, which includes the quotes.
    #[inline]
    pub(crate) const fn of_string(text: &'a str, escaped: bool) -> Self {
        Self { text, kind: Kind::String, needs_scan: escaped, shortcut: Shortcut::NONE }
    }

    /// Creates a value from valid text without white space around it. `needs_scan` is false only if the text is known to have no
    /// escapes, for a string, or no integer beyond 2^53.
    #[cfg(feature = "serde")]
    #[inline]
    pub(super) fn of_valid(text: &'a str, needs_scan: bool) -> Self {
        let kind = match text.as_bytes() {
            [b'"', ..] => return Self::of_string(text, needs_scan && text.contains('\\')),
            [b'{', ..] => Kind::Object,
            [b'[', ..] => Kind::Array,
            [b't' | b'f', ..] => Kind::Bool,
            [b'n', ..] => Kind::Null,
            _ => Kind::Number,
        };
        Self::scanned(text, kind, needs_scan)
    }

    /// Returns the value without its text.
    #[cfg(feature = "alloc")]
    pub(crate) const fn shape(&self) -> Raw<'static> {
        self.with_text("")
    }

    /// Returns the value with this text.
    #[cfg(feature = "alloc")]
    pub(crate) const fn with_text<'t>(&self, text: &'t str) -> Raw<'t> {
        Raw { text, kind: self.kind, needs_scan: self.needs_scan, shortcut: self.shortcut }
    }

    /// Returns the text.
    #[inline]
    #[must_use]
    pub const fn as_str(&self) -> &'a str {
        self.text
    }

    /// Returns the type of the value.
    #[inline]
    #[must_use]
    pub const fn kind(&self) -> Kind {
        self.kind
    }

    /// Returns true for `null`.
    #[inline]
    #[must_use]
    pub const fn is_null(&self) -> bool {
        matches!(self.kind, Kind::Null)
    }

    /// Returns the value of `true` or `false`.
    #[inline]
    #[must_use]
    pub const fn as_bool(&self) -> Option<bool> {
        match self.kind {
            Kind::Bool => Some(self.text.len() == 4),
            _ => None,
        }
    }

    /// Returns the text of a string.
    #[inline]
    #[must_use]
    pub fn as_text(&self) -> Option<Text<'a>> {
        match self.kind {
            Kind::String => {
                let inner = self.text.get(1..self.text.len().saturating_sub(1)).unwrap_or_default();
                Some(Text::scanned(inner, self.needs_scan))
            }
            _ => None,
        }
    }

    /// Returns the object if the value is one.
    #[inline]
    #[must_use]
    pub const fn as_object(&self) -> Option<Object<'a>> {
        match self.kind {
            Kind::Object => Some(Object::of(*self)),
            _ => None,
        }
    }
}

impl PartialEq for Raw<'_> {
    fn eq(&self, other: &Self) -> bool {
        self.text == other.text
    }
}

impl Hash for Raw<'_> {
    fn hash<H: Hasher>(&self, state: &mut H) {
        self.text.hash(state);
    }
}

impl Default for Raw<'_> {
    /// Returns `null`.
    fn default() -> Self {
        Raw::NULL
    }
}

// Shows no text, because it may be a payload.
impl fmt::Debug for Raw<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "<{:?} of {} bytes>", self.kind, self.text.len())
    }
}

impl fmt::Display for Raw<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.text)
    }
}
