//! Passes checked JSON to serde. A `Raw` member is handed over as it is, and serde_json reads all other types.

use core::fmt;

use serde::de::value::{BorrowedStrDeserializer, MapAccessDeserializer, MapDeserializer, StrDeserializer};
use serde::de::{self, Deserialize, DeserializeSeed, Deserializer, MapAccess, Visitor};
use serde_json::value::RawValue;

use super::{Error, Member, Raw};
use crate::payload::is_payload;

/// The name by which [`raw_text`] and [`Checked`] recognise each other.
const TOKEN: &str = "$mx_codec::Raw";

/// The name with which [`Checked`] answers instead for a string without escapes, or another value without an integer beyond 2^53.
const PLAIN: &str = "$mx_codec::Raw::plain";

/// With `SPLITS`, the structs of `payload` are read member by member. For other structs that is slower, unless their large
/// members are `Raw`.
pub(super) struct Checked<'a, const SPLITS: bool> {
    pub(super) raw: Raw<'a>,
}

impl<'a, const SPLITS: bool> Checked<'a, SPLITS> {
    #[inline]
    fn parse<T>(self, read: impl FnOnce(&mut Parser<'a>) -> Result<T, Error>) -> Result<T, Error> {
        let mut parser = Parser::from_str(self.raw.as_str());
        let value = read(&mut parser)?;
        parser.end().map(|()| value)
    }
}

type Parser<'a> = serde_json::Deserializer<serde_json::de::StrRead<'a>>;

macro_rules! parsed {
    ($($method:ident($($argument:ident: $type:ty),*))*) => {$(
        fn $method<V: Visitor<'a>>(self, $($argument: $type,)* visitor: V) -> Result<V::Value, Error> {
            self.parse(|parser| parser.$method($($argument,)* visitor))
        }
    )*};
}

impl<'a, const SPLITS: bool> Deserializer<'a> for Checked<'a, SPLITS> {
    type Error = Error;

    #[inline]
    fn deserialize_newtype_struct<V: Visitor<'a>>(
        self,
        name: &'static str,
        visitor: V,
    ) -> Result<V::Value, Error> {
        if name != TOKEN {
            return self.parse(|parser| parser.deserialize_newtype_struct(name, visitor));
        }
        let key = if self.raw.needs_scan { TOKEN } else { PLAIN };
        let entry = (BorrowedStrDeserializer::new(key), BorrowedStrDeserializer::new(self.raw.as_str()));
        visitor.visit_map(MapDeserializer::new(core::iter::once(entry)))
    }

    #[inline]
    fn deserialize_struct<V: Visitor<'a>>(
        self,
        name: &'static str,
        fields: &'static [&'static str],
        visitor: V,
    ) -> Result<V::Value, Error> {
        match self.raw.as_object().filter(|_| SPLITS && is_payload(name)) {
            Some(object) => {
                let mut members = object.members();
                visitor.visit_map(Entries::new(|member| members.next_into(member)))
            }
            None => self.parse(|parser| parser.deserialize_struct(name, fields, visitor)),
        }
    }

    /// Each delivery has such a count, and a parser costs more than its digit.
    #[inline]
    fn deserialize_u32<V: Visitor<'a>>(self, visitor: V) -> Result<V::Value, Error> {
        match self.raw.as_str().as_bytes() {
            [digit @ b'0'..=b'9'] => visitor.visit_u64((digit & 0xf).into()),
            _ => self.parse(|parser| parser.deserialize_u32(visitor)),
        }
    }

    parsed! {
        deserialize_any() deserialize_bool() deserialize_char() deserialize_f32() deserialize_f64()
        deserialize_i8() deserialize_i16() deserialize_i32() deserialize_i64() deserialize_i128()
        deserialize_u8() deserialize_u16() deserialize_u64() deserialize_u128()
        deserialize_str() deserialize_string() deserialize_bytes() deserialize_byte_buf()
        deserialize_option() deserialize_unit() deserialize_seq() deserialize_map()
        deserialize_identifier() deserialize_ignored_any() deserialize_unit_struct(name: &'static str)
        deserialize_tuple(len: usize) deserialize_tuple_struct(name: &'static str, len: usize)
        deserialize_enum(name: &'static str, variants: &'static [&'static str])
    }
}

/// Reads a struct from its members.
pub(crate) fn from_members<'a, T: Deserialize<'a>>(
    mut members: impl Iterator<Item = Member<'a>>,
) -> Result<T, Error> {
    let entries = Entries::new(|member| members.next().map(|next| *member = next).is_some());
    T::deserialize(MapAccessDeserializer::new(entries))
}

struct Entries<'a, F> {
    /// Writes the next member to its argument, or returns false.
    advance: F,
    /// The member whose name was read last.
    member: Member<'a>,
}

impl<'a, F: FnMut(&mut Member<'a>) -> bool> Entries<'a, F> {
    #[inline]
    const fn new(advance: F) -> Self {
        Self { advance, member: Member::EMPTY }
    }
}

impl<'a, F: FnMut(&mut Member<'a>) -> bool> MapAccess<'a> for Entries<'a, F> {
    type Error = Error;

    #[inline]
    fn next_key_seed<K: DeserializeSeed<'a>>(&mut self, seed: K) -> Result<Option<K::Value>, Error> {
        if !(self.advance)(&mut self.member) {
            return Ok(None);
        }
        let name = &self.member.name;
        if let Some(plain) = name.as_plain() {
            return seed.deserialize(StrDeserializer::new(plain)).map(Some);
        }
        if name.has_lone_surrogate() {
            return Err(de::Error::custom("half of a surrogate pair in a name"));
        }
        seed.deserialize(StrDeserializer::new(&name.to_cow())).map(Some)
    }

    #[inline]
    fn next_value_seed<V: DeserializeSeed<'a>>(&mut self, seed: V) -> Result<V::Value, Error> {
        // serde_json limits the depth of the rest.
        seed.deserialize(Checked::<false> { raw: self.member.value })
    }
}

/// Returns the text of a value, from [`Checked`] or from serde_json, and false if it is known to be [plain](PLAIN).
#[inline]
pub(super) fn raw_text<'a, D: Deserializer<'a>>(deserializer: D) -> Result<(&'a str, bool), D::Error> {
    deserializer.deserialize_newtype_struct(TOKEN, RawText)
}

struct RawText;

impl<'a> Visitor<'a> for RawText {
    type Value = (&'a str, bool);

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("any valid JSON value")
    }

    fn visit_newtype_struct<D: Deserializer<'a>>(self, deserializer: D) -> Result<Self::Value, D::Error> {
        <&RawValue>::deserialize(deserializer).map(|raw| (raw.get(), true))
    }

    #[inline]
    fn visit_map<A: MapAccess<'a>>(self, mut map: A) -> Result<Self::Value, A::Error> {
        match map.next_entry()? {
            Some((PLAIN, text)) => Ok((text, false)),
            Some((TOKEN, text)) => Ok((text, true)),
            _ => Err(de::Error::invalid_type(de::Unexpected::Map, &self)),
        }
    }
}
