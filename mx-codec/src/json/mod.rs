//! JSON text that is checked once and then borrowed, instead of being converted.
//! | type | what it is |
//! |---|---|
//! | [`Raw`] | any JSON value, as its text |
//! | [`Object`] | a [`Raw`] that is an object, with its [`Members`] |
//! | [`Text`] | a string, unescaped only when asked for |
//! | `RawBuf` (feature `alloc`) | a [`Raw`] that owns its text |
//!
//! The grammar is exactly that of RFC 8259: no comments, trailing commas, `NaN` or byte order mark. Numbers
//! are not converted, and repeated names and lone surrogates are allowed, because JSON parsers disagree about
//! them. The scanner makes one pass, without recursion or allocation.

#[cfg(feature = "serde")]
pub(crate) mod checked;
mod grammar;
mod number;
mod object;
mod plain;
mod raw;
#[cfg(feature = "alloc")]
mod raw_buf;
mod scan;
mod shortcut;
pub(crate) mod steps;
mod text;
#[cfg(feature = "serde")]
mod typed;
#[cfg(feature = "serde")]
mod watch;

#[cfg(test)]
mod tests;

#[cfg(feature = "alloc")]
pub use number::{float_changes, significant_digits};
pub use number::{has_changing_integer, numbers};
pub use object::{Member, Members, Object};
pub use raw::{Kind, Raw};
#[cfg(feature = "alloc")]
pub use raw_buf::RawBuf;
pub(crate) use scan::Scanner;
pub use text::{Chars, Text};
#[cfg(feature = "serde")]
pub use typed::Error;
