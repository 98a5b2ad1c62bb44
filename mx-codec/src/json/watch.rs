//! Watches the calls of a `Serialize`, so that the text that serde_json writes for them need not be scanned.
//!
//! serde_json trusts its caller. It writes invalid JSON if a map gets a key without a value, if a container has items although its
//! length was 0, or if the caller goes on after an item has failed. It also copies the text of a `RawValue` without a check.
//! After any of these, only a scan can tell whether the text is valid.

use core::cell::Cell;
use core::fmt::Display;

use serde::ser::{self, Serialize, Serializer};

/// 2^53, up to which an `f64` has all integers.
const MAX_EXACT: u128 = 1 << f64::MANTISSA_DIGITS;

/// What the calls have shown about the text.
#[derive(Default)]
pub(super) struct Findings {
    pub(super) needs_scan: Cell<bool>,
    pub(super) has_large_integer: Cell<bool>,
}

/// A value or a serializer that passes each call on, and reports to [`Findings`].
pub(super) struct Watched<'f, T>(pub(super) T, pub(super) &'f Findings);

impl<T: Serialize + ?Sized> Serialize for Watched<'_, &T> {
    #[inline]
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        self.0.serialize(Watched(serializer, self.1))
    }
}

/// Passes on calls that always give a valid value.
macro_rules! plain {
    ($($method:ident($($argument:ident: $type:ty),*))*) => {$(
        #[inline]
        fn $method(self, $($argument: $type),*) -> Result<S::Ok, S::Error> {
            self.0.$method($($argument),*)
        }
    )*};
}

/// Passes on integers that can exceed 2^53.
macro_rules! wide {
    ($($method:ident($number:ident: $type:ty) $magnitude:expr;)*) => {$(
        #[inline]
        fn $method(self, $number: $type) -> Result<S::Ok, S::Error> {
            if $magnitude > MAX_EXACT {
                self.1.has_large_integer.set(true);
            }
            self.0.$method($number)
        }
    )*};
}

/// Passes on calls with one inner value.
macro_rules! wrappers {
    ($($method:ident($($argument:ident: $type:ty),*))*) => {$(
        #[inline]
        fn $method<T: Serialize + ?Sized>(self, $($argument: $type,)* value: &T) -> Result<S::Ok, S::Error> {
            self.0.$method($($argument,)* &Watched(value, self.1))
        }
    )*};
}

/// Passes on calls that open a container, whose first state is given.
macro_rules! containers {
    ($($method:ident($($argument:ident: $type:ty),*) -> $container:ident, $state:expr;)*) => {$(
        type $container = Container<'f, S::$container>;

        #[inline]
        fn $method(self, $($argument: $type),*) -> Result<Self::$container, S::Error> {
            Ok(Container { inner: self.0.$method($($argument),*)?, state: $state, findings: self.1 })
        }
    )*};
}

type Name = &'static str;

impl<'f, S: Serializer> Serializer for Watched<'f, S> {
    type Ok = S::Ok;
    type Error = S::Error;

    plain! {
        serialize_bool(value: bool) serialize_char(value: char) serialize_str(value: &str) serialize_bytes(value: &[u8])
        serialize_i8(value: i8) serialize_i16(value: i16) serialize_i32(value: i32) serialize_f32(value: f32)
        serialize_u8(value: u8) serialize_u16(value: u16) serialize_u32(value: u32) serialize_f64(value: f64)
        serialize_none() serialize_unit() serialize_unit_struct(name: Name)
        serialize_unit_variant(name: Name, index: u32, variant: Name)
    }

    wide! {
        serialize_i64(number: i64) u128::from(number.unsigned_abs());
        serialize_u64(number: u64) u128::from(number);
        serialize_i128(number: i128) number.unsigned_abs();
        serialize_u128(number: u128) number;
    }

    wrappers! {
        serialize_some() serialize_newtype_struct(name: Name)
        serialize_newtype_variant(name: Name, index: u32, variant: Name)
    }

    containers! {
        serialize_seq(len: Option<usize>) -> SerializeSeq, State::of(len);
        serialize_map(len: Option<usize>) -> SerializeMap, State::of(len);
        serialize_tuple(len: usize) -> SerializeTuple, State::of(Some(len));
        serialize_tuple_struct(name: Name, len: usize) -> SerializeTupleStruct, State::of(Some(len));
        serialize_tuple_variant(name: Name, index: u32, variant: Name, len: usize)
            -> SerializeTupleVariant, State::of(Some(len));
        serialize_struct(name: Name, len: usize) -> SerializeStruct, State::of_struct(name, len);
        serialize_struct_variant(name: Name, index: u32, variant: Name, len: usize)
            -> SerializeStructVariant, State::of(Some(len));
    }

    #[inline]
    fn collect_str<T: Display + ?Sized>(self, value: &T) -> Result<S::Ok, S::Error> {
        self.0.collect_str(value)
    }
}

/// The place of the next call in a container.
#[derive(Clone, Copy, PartialEq, Eq)]
enum State {
    /// The length was 0, so serde_json has already closed the container.
    Closed,
    BeforeItem,
    AfterKey,
    /// The text may be invalid, whatever follows.
    Unknown,
}

impl State {
    #[inline]
    const fn of(len: Option<usize>) -> Self {
        if matches!(len, Some(0)) { Self::Closed } else { Self::BeforeItem }
    }

    /// serde_json's `RawValue` is a struct with a name that no Rust type has. So is its `Number` with `arbitrary_precision`.
    #[inline]
    fn of_struct(name: &str, len: usize) -> Self {
        if name.starts_with('$') { Self::Unknown } else { Self::of(Some(len)) }
    }
}

/// An open array or object. For a derived `Serialize`, the compiler knows each state and removes the checks.
pub(super) struct Container<'f, C> {
    inner: C,
    state: State,
    findings: &'f Findings,
}

impl<C> Container<'_, C> {
    /// Writes a key or a value, which is valid only in the state `from`.
    #[inline(always)]
    fn step<E>(
        &mut self,
        from: State,
        to: State,
        write: impl FnOnce(&mut C) -> Result<(), E>,
    ) -> Result<(), E> {
        // The state stays unknown after an error or a panic, because the caller can catch both and go on.
        let state = core::mem::replace(&mut self.state, State::Unknown);
        write(&mut self.inner)?;
        if state == from {
            self.state = to;
        }
        Ok(())
    }

    #[inline(always)]
    fn finish(self) -> C {
        if matches!(self.state, State::AfterKey | State::Unknown) {
            self.findings.needs_scan.set(true);
        }
        self.inner
    }
}

/// Implements the traits of containers. Each method has the state that it needs, and the one that follows.
macro_rules! items {
    ($($trait:ident { $($method:ident($($key:ident)?) $from:ident -> $to:ident),+ })*) => {$(
        impl<C: ser::$trait> ser::$trait for Container<'_, C> {
            type Ok = C::Ok;
            type Error = C::Error;

            $(#[inline(always)]
            fn $method<T: Serialize + ?Sized>(&mut self, $($key: Name,)? value: &T) -> Result<(), C::Error> {
                let value = Watched(value, self.findings);
                self.step(State::$from, State::$to, |inner| inner.$method($($key,)? &value))
            })+

            #[inline(always)]
            fn end(self) -> Result<C::Ok, C::Error> {
                self.finish().end()
            }
        }
    )*};
}

items! {
    SerializeSeq { serialize_element() BeforeItem -> BeforeItem }
    SerializeTuple { serialize_element() BeforeItem -> BeforeItem }
    SerializeTupleStruct { serialize_field() BeforeItem -> BeforeItem }
    SerializeTupleVariant { serialize_field() BeforeItem -> BeforeItem }
    SerializeStruct { serialize_field(key) BeforeItem -> BeforeItem }
    SerializeStructVariant { serialize_field(key) BeforeItem -> BeforeItem }
    SerializeMap { serialize_key() BeforeItem -> AfterKey, serialize_value() AfterKey -> BeforeItem }
}

#[cfg(test)]
mod tests;
