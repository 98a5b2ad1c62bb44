//! Reads payloads as JavaScript does: the last of repeated members counts, and any name is valid.

use alloc::borrow::Cow;
use alloc::collections::BTreeMap;

use serde::de::value::{MapAccessDeserializer, StrDeserializer};
use serde::de::{Deserialize, DeserializeSeed, MapAccess};

use crate::json::{Error, Raw};

pub(super) fn read<'a, T: Deserialize<'a>>(payload: Raw<'a>) -> Result<T, Error> {
    // Almost all payloads succeed at once, without allocating.
    payload.deserialize().or_else(|error| {
        let mut rest = BTreeMap::new();
        for member in payload.as_object().ok_or(error)?.members() {
            rest.insert(member.name.to_cow(), member.value);
        }
        T::deserialize(MapAccessDeserializer::new(Members { rest, value: Raw::NULL }))
    })
}

struct Members<'a> {
    rest: BTreeMap<Cow<'a, str>, Raw<'a>>,
    /// The value for the name that was read last.
    value: Raw<'a>,
}

impl<'a> MapAccess<'a> for Members<'a> {
    type Error = Error;

    fn next_key_seed<K: DeserializeSeed<'a>>(&mut self, seed: K) -> Result<Option<K::Value>, Error> {
        let Some((name, value)) = self.rest.pop_first() else { return Ok(None) };
        self.value = value;
        seed.deserialize(StrDeserializer::new(&name)).map(Some)
    }

    fn next_value_seed<V: DeserializeSeed<'a>>(&mut self, seed: V) -> Result<V::Value, Error> {
        seed.deserialize(&mut serde_json::Deserializer::from_str(self.value.as_str()))
    }
}
