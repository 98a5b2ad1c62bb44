//! The trait of all types of the schema, and its implementations for simple types.

use super::ber::{Element, Reader, Sink};
use super::shape::Shape;
use super::text::Text;
use codec_common::Secret;
use core::fmt;

/// A type of the schema: a message or a part of one. Only this crate implements it.
pub trait Part<'a>: Copy + PartialEq + fmt::Debug {
    /// The type as data.
    const SHAPE: &'static Shape;

    /// The value of a member that is missing.
    #[doc(hidden)]
    const MISSING: Self;

    /// Reads the value of `element`, which was checked by its shape. An array appends its items.
    #[doc(hidden)]
    fn read(&mut self, reader: &mut Reader<'a>, element: &Element<'a>);

    /// Writes an element with this tag.
    #[doc(hidden)]
    fn put(&self, tag: u8, out: &mut dyn Sink);
}

macro_rules! integers {
    ($($type:ident $octets:literal $signed:literal;)*) => {$(
        impl<'a> Part<'a> for $type {
            const SHAPE: &'static Shape = &Shape::Integer { octets: $octets, signed: $signed };
            const MISSING: Self = 0;

            fn read(&mut self, reader: &mut Reader<'a>, element: &Element<'a>) {
                let number = reader.integer(element).to_be_bytes();
                // The check found no more than the low bytes in use.
                *self = number.last_chunk().map_or(0, |low| Self::from_be_bytes(*low));
            }

            fn put(&self, tag: u8, out: &mut dyn Sink) {
                out.integer(tag, (*self).into());
            }
        }
    )*};
}

integers! {
    i32 4 true;
    i64 8 true;
    u32 4 false;
    u64 8 false;
}

impl<'a> Part<'a> for bool {
    const SHAPE: &'static Shape = &Shape::Bool;
    const MISSING: Self = false;

    fn read(&mut self, reader: &mut Reader<'a>, element: &Element<'a>) {
        *self = reader.contents(element).iter().any(|octet| *octet != 0);
    }

    fn put(&self, tag: u8, out: &mut dyn Sink) {
        out.value(tag, &[u8::from(*self)]);
    }
}

impl<'a> Part<'a> for Text<'a> {
    const SHAPE: &'static Shape = &Shape::Text;
    const MISSING: Self = Self::new("");

    fn read(&mut self, reader: &mut Reader<'a>, element: &Element<'a>) {
        *self = Self::from_bytes(reader.contents(element));
    }

    fn put(&self, tag: u8, out: &mut dyn Sink) {
        out.value(tag, self.as_bytes());
    }
}

impl<'a> Part<'a> for &'a [u8] {
    const SHAPE: &'static Shape = &Shape::Binary;
    const MISSING: Self = &[];

    fn read(&mut self, reader: &mut Reader<'a>, element: &Element<'a>) {
        *self = reader.contents(element);
    }

    fn put(&self, tag: u8, out: &mut dyn Sink) {
        out.value(tag, self);
    }
}

impl<'a> Part<'a> for Secret<&'a [u8]> {
    const SHAPE: &'static Shape = &Shape::Secret;
    const MISSING: Self = Self(&[]);

    fn read(&mut self, reader: &mut Reader<'a>, element: &Element<'a>) {
        self.0.read(reader, element);
    }

    fn put(&self, tag: u8, out: &mut dyn Sink) {
        self.0.put(tag, out);
    }
}

impl<'a, T: Part<'a>> Part<'a> for Option<T> {
    const SHAPE: &'static Shape = &Shape::Optional(T::SHAPE);
    const MISSING: Self = None;

    fn read(&mut self, reader: &mut Reader<'a>, element: &Element<'a>) {
        self.insert(T::MISSING).read(reader, element);
    }

    fn put(&self, tag: u8, out: &mut dyn Sink) {
        if let Some(value) = self {
            value.put(tag, out);
        }
    }
}
