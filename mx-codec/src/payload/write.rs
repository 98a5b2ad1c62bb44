//! Writes payloads directly into their frame. serde_json would parse each `Raw` again, and need a copy.

use core::fmt::NumBuffer;

use codec_common::{Buffer, EncodeError, EncodeReason, FieldRef};

use super::Password;
use crate::encode::Body;
use crate::json::{Object, Raw, Text};
use crate::{Encode, LIMITS};

/// Receives JSON text in pieces, to measure or to write it.
pub(super) trait Sink {
    fn json(&mut self, json: &[u8]);
    /// Receives a string, without quotes and escapes.
    fn text(&mut self, text: &Text<'_>);
}

/// A payload or one of its members.
pub(super) trait Value {
    fn is_present(&self) -> bool {
        true
    }
    fn may_have_large_integer(&self) -> bool {
        false
    }
    fn write(&self, sink: &mut impl Sink);
}

/// Implements [`Value`] for the payload of a command or of the event.
macro_rules! value {
    ([$_command:ident] $name:ident $($field:ident)*) => {
        impl write::Value for $name<'_> {
            #[inline]
            fn may_have_large_integer(&self) -> bool {
                $(write::Value::may_have_large_integer(&self.$field))||*
            }

            #[inline]
            fn write(&self, sink: &mut impl write::Sink) {
                let mut separators = core::iter::once(b"{");
                $(if self.$field.is_present() {
                    let (key, len) = &const { write::key(stringify!($field)) };
                    sink.json(separators.next().unwrap_or(b","));
                    sink.json(codec_common::invariant::certain(key.get(..*len)));
                    write::Value::write(&self.$field, sink);
                })*
                sink.json(b"}");
            }
        }
    };
    ([] MessageDelivered $($field:ident)*) => { write::value!([EVENT] MessageDelivered $($field)*); };
    ([] $($response:ident)*) => {};
}
pub(super) use value;

/// Converts `routing_key` to `"routingKey":`, and returns that with its length.
#[allow(clippy::arithmetic_side_effects, clippy::indexing_slicing, reason = "runs in the compiler")]
pub(super) const fn key(field: &str) -> ([u8; 32], usize) {
    let ([b'r', b'#', field @ ..] | field) = field.as_bytes();
    let (mut key, mut len, mut rest) = ([b'"'; 32], 1, field);
    loop {
        (key[len], rest) = match rest {
            [b'_', letter, rest @ ..] => (letter.to_ascii_uppercase(), rest),
            [letter, rest @ ..] => (*letter, rest),
            [] => break,
        };
        len += 1;
    }
    key[len + 1] = b':';
    (key, len + 2)
}

macro_rules! values {
    ($($type:ty => |$value:ident, $sink:ident| $write:expr;)*) => {$(
        impl Value for $type {
            #[inline]
            fn write(&self, $sink: &mut impl Sink) {
                let $value = self;
                $write
            }
        }
    )*};
}

values! {
    Text<'_> => |text, sink| sink.text(text);
    Password<'_> => |password, sink| sink.text(&password.0);
    bool => |flag, sink| sink.json(if *flag { b"true" } else { b"false" });
    u32 => |number, sink| sink.json(number.format_into(&mut NumBuffer::new()).as_bytes());
}

impl Value for Raw<'_> {
    #[inline]
    fn may_have_large_integer(&self) -> bool {
        Raw::may_have_large_integer(self)
    }

    #[inline]
    fn write(&self, sink: &mut impl Sink) {
        sink.json(self.as_str().as_bytes());
    }
}

impl Value for Object<'_> {
    #[inline]
    fn may_have_large_integer(&self) -> bool {
        self.raw().may_have_large_integer()
    }

    #[inline]
    fn write(&self, sink: &mut impl Sink) {
        self.raw().write(sink);
    }
}

impl<T: Value> Value for Option<T> {
    fn is_present(&self) -> bool {
        self.is_some()
    }

    fn write(&self, sink: &mut impl Sink) {
        self.iter().for_each(|value| value.write(sink));
    }
}

#[derive(Default)]
struct Measure {
    len: usize,
    has_lone_surrogate: bool,
}

impl Sink for Measure {
    #[inline]
    fn json(&mut self, json: &[u8]) {
        self.len = self.len.saturating_add(json.len());
    }

    #[inline]
    fn text(&mut self, text: &Text<'_>) {
        self.has_lone_surrogate |= text.is_escaped() && text.has_lone_surrogate();
        self.len = self.len.saturating_add(text.measure()).saturating_add(2);
    }
}

struct Writer<'b, B>(&'b mut B);

impl<B: Buffer> Sink for Writer<'_, B> {
    #[inline(always)]
    fn json(&mut self, json: &[u8]) {
        self.0.put(json);
    }

    #[inline]
    fn text(&mut self, text: &Text<'_>) {
        self.0.put(b"\"");
        text.write(self.0);
        self.0.put(b"\"");
    }
}

/// Appends the frame of a message whose last member is an empty payload, with `payload` in its place.
#[inline]
pub(super) fn frame(
    message: impl Body,
    payload: &impl Value,
    at: FieldRef,
    out: &mut impl Buffer,
) -> Result<usize, EncodeError> {
    let mut measure = Measure::default();
    payload.write(&mut measure);
    if measure.has_lone_surrogate {
        return Err(EncodeError::new(EncodeReason::Utf8, at));
    }
    Filled { message, payload, len: measure.len }.encode(out, &LIMITS)
}

struct Filled<'p, M, P> {
    message: M,
    payload: &'p P,
    len: usize,
}

impl<M: Body, P: Value> Body for Filled<'_, M, P> {
    fn at(&self) -> FieldRef {
        self.message.at()
    }

    fn is_utf8(&self) -> bool {
        self.message.is_utf8()
    }

    fn check(&self) -> Result<(), EncodeError> {
        self.message.check()
    }

    fn measure(&self) -> usize {
        self.message.measure().saturating_sub("{}".len()).saturating_add(self.len)
    }

    fn write<B: Buffer>(&self, out: &mut B) {
        self.message.write(out);
        debug_assert!(out.written().ends_with(b"{}}"));
        out.truncate(out.written().len().saturating_sub("{}}".len()));
        self.payload.write(&mut Writer(out));
        out.put(b"}");
    }
}
