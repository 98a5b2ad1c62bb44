//! Reads payloads as JavaScript does: the last of repeated members counts, and any name is valid.

use alloc::collections::BTreeMap;

use serde::Deserialize;

use crate::json::checked::from_members;
use crate::json::{Error, Raw};

pub(super) fn read<'a, T: Deserialize<'a>>(payload: Raw<'a>) -> Result<T, Error> {
    // Almost all payloads succeed at once, without allocating.
    payload.deserialize().or_else(|error| {
        let mut last = BTreeMap::new();
        for member in payload.as_object().ok_or(error)?.members() {
            last.insert(member.name.to_cow(), member);
        }
        from_members(last.into_values().filter(|member| !member.name.has_lone_surrogate()))
    })
}
