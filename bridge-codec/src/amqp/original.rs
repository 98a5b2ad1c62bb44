//! The parts of a received AMQP 1.0 message that headers have no place for.

use super::AmqpId;
use crate::envelope::Form;
use crate::{Envelope, Rules, Timestamp};

/// Only senders can tell whether an envelope has these, so they do not count for equality.
#[derive(Clone, Debug, Default)]
pub(crate) struct Original {
    /// Whether the body was anything but one data section.
    pub(super) has_other_body: bool,
    pub(super) ttl: Option<Ttl>,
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

impl Envelope {
    /// Returns the id in a header, if it arrived with another type than string. gobridge's rules keep only its text.
    pub(crate) fn typed_id(&self, name: &str) -> Option<&AmqpId> {
        match self.headers.entries.get(name)?.form(self.rules)? {
            Form::AmqpId(id) => Some(id),
            _ => None,
        }
    }

    /// Returns the `ttl` with which a message arrived from AMQP 1.0, in milliseconds, unless its expiry was changed.
    #[must_use]
    pub fn received_ttl(&self) -> Option<u32> {
        self.original.ttl.filter(|ttl| self.expires_at == ttl.expiry).map(|ttl| ttl.millis)
    }

    /// Returns the time at which that `ttl` ends. For gobridge's rules, only the expiry counts.
    pub(crate) fn ttl_end(&self) -> Option<Timestamp> {
        if self.rules == Rules::Gobridge {
            return None;
        }
        end_of(self.received_ttl()?, self.original.ttl?.received_at)
    }

    /// Returns the milliseconds that are left of that `ttl`. A clock that steps back does not add any.
    pub(crate) fn ttl_left(&self, now: Timestamp) -> Option<u64> {
        Some(self.ttl_end()?.millis_since(now.max(self.original.ttl?.received_at)))
    }
}
