//! The parts of a received AMQP 1.0 message that headers have no place for.

use alloc::{boxed::Box, vec::Vec};

use super::{AmqpId, AmqpProperties, print};
use crate::{Envelope, Timestamp};

/// Only senders can tell whether an envelope has these, so they do not count for equality.
#[derive(Clone, Debug, Default)]
pub(crate) struct Original {
    /// The ids that were not strings, by the names of their headers.
    ids: Box<[(&'static str, AmqpId)]>,
    ttl: Option<Ttl>,
}

/// The largest `ttl`, of 49.7 days. Azure's SDKs write it for every longer lifetime, so it limits nothing.
pub(crate) const LARGEST_TTL: u32 = u32::MAX;

/// A `ttl` that arrived.
#[derive(Clone, Copy, Debug)]
pub(super) struct Ttl {
    pub(super) millis: u32,
    pub(super) received_at: Timestamp,
    /// The expiry that the envelope got. An `absolute-expiry-time` can make it later than the end of the `ttl`.
    pub(super) expiry: Option<Timestamp>,
}

/// Returns the time at which a `ttl` ends, unless it limits nothing.
pub(super) fn end_of(ttl: u32, start: Timestamp) -> Option<Timestamp> {
    (ttl != LARGEST_TTL).then(|| start.plus_millis(ttl.into()))
}

impl PartialEq for Original {
    fn eq(&self, _: &Self) -> bool {
        true
    }
}

impl Original {
    pub(super) fn new(properties: &AmqpProperties, ttl: Option<Ttl>) -> Self {
        let mut ids = Vec::new();
        for (name, id) in [
            ("amqp10.message-id", &properties.message_id),
            ("amqp10.correlation-id", &properties.correlation_id),
        ] {
            match id {
                None | Some(AmqpId::String(_)) => {}
                Some(id) => ids.push((name, id.clone())),
            }
        }
        Self { ids: ids.into(), ttl }
    }

    pub(crate) fn forget_ids(&mut self) {
        self.ids = Box::default();
    }
}

impl Envelope {
    /// Returns the ids that arrived with another type than string, and whose headers are unchanged.
    pub(crate) fn typed_ids(&self) -> impl Iterator<Item = &(&'static str, AmqpId)> {
        self.original.ids.iter().filter(|(name, id)| self.headers.text(name) == Some(&print::id(id)))
    }

    /// Returns the `ttl` that arrived, if the expiry is unchanged.
    pub(super) fn received_ttl(&self) -> Option<u32> {
        self.original.ttl.filter(|ttl| self.expires_at == ttl.expiry).map(|ttl| ttl.millis)
    }

    /// Returns the time at which that `ttl` ends.
    pub(crate) fn ttl_end(&self) -> Option<Timestamp> {
        end_of(self.received_ttl()?, self.original.ttl?.received_at)
    }

    /// Returns the milliseconds that are left of that `ttl`. A clock that steps back does not add any.
    pub(crate) fn ttl_left(&self, now: Timestamp) -> Option<u64> {
        Some(self.ttl_end()?.millis_since(now.max(self.original.ttl?.received_at)))
    }
}
