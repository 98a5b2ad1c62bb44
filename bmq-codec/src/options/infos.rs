//! Subscriptions and their remaining delivery attempts.

use core::fmt;

/// How often the broker will still try to deliver the message (docs/protocols/blazingmq.md#s5.5).
///
/// Bit 7 means "unlimited", bit 6 "potentially poisonous", bits 5 to 0 are the counter.
#[derive(Clone, Copy, PartialEq, Eq, Hash)]
pub struct Rda(pub u8);

impl Rda {
    /// Unlimited attempts.
    pub const UNLIMITED: Self = Self(0x80);
    /// The largest counter.
    pub const MAX_COUNTER: u8 = 63;

    /// Returns this many attempts; `None` for more than 63.
    #[must_use]
    pub const fn limited(counter: u8, potentially_poisonous: bool) -> Option<Self> {
        if counter > Self::MAX_COUNTER {
            return None;
        }
        Some(Self(if potentially_poisonous { counter | 0x40 } else { counter }))
    }

    /// Returns true for unlimited attempts.
    #[must_use]
    pub const fn is_unlimited(self) -> bool {
        self.0 & 0x80 != 0
    }

    /// Returns true if the message may have crashed a consumer before; false for unlimited attempts.
    #[must_use]
    pub const fn is_potentially_poisonous(self) -> bool {
        self.0 & 0xC0 == 0x40
    }

    /// The number of attempts, 0 to 63; `None` for unlimited attempts.
    #[must_use]
    pub const fn counter(self) -> Option<u8> {
        if self.is_unlimited() { None } else { Some(self.0 & 0x3F) }
    }

    /// Returns true for a byte as the official library writes it.
    #[must_use]
    pub const fn is_canonical(self) -> bool {
        !self.is_unlimited() || self.0 == Self::UNLIMITED.0
    }
}

impl fmt::Debug for Rda {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.counter() {
            None => f.write_str("unlimited"),
            Some(counter) if self.is_potentially_poisonous() => {
                write!(f, "{counter} (potentially poisonous)")
            }
            Some(counter) => write!(f, "{counter}"),
        }
    }
}

/// A subscription that a message is for.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct SubQueueInfo {
    /// The subscription: the `sId` of `configureStream`. 0 is the default subscription.
    pub id: u32,
    /// The remaining delivery attempts.
    pub rda: Rda,
}

impl SubQueueInfo {
    /// The entry of a message without such an option: the default subscription with unlimited attempts.
    pub const DEFAULT: Self = Self { id: 0, rda: Rda::UNLIMITED };
}

/// The entries of a SUB_QUEUE_INFOS or SUB_QUEUE_IDS_OLD option.
#[derive(Clone, Copy)]
pub enum SubQueueInfos<'a> {
    /// Entries to write.
    Items(&'a [SubQueueInfo]),
    /// Entries that were read.
    Encoded(Infos<'a>),
}

/// Encoded entries.
#[derive(Clone, Copy, PartialEq, Eq)]
pub struct Infos<'a> {
    pub(super) payload: &'a [u8],
    /// The length of an entry in bytes.
    pub(super) item: usize,
    pub(super) has_rda: bool,
}

impl fmt::Debug for Infos<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let len = SubQueueInfos::Encoded(*self).len();
        f.debug_struct("Infos").field("len", &len).field("item", &self.item).finish_non_exhaustive()
    }
}

impl<'a> SubQueueInfos<'a> {
    /// Iterates over the entries. Unknown bytes at the end of an entry are skipped.
    pub fn iter(&self) -> impl ExactSizeIterator<Item = SubQueueInfo> + use<'a> {
        let (items, encoded) = match *self {
            Self::Items(items) => (items, Infos { payload: &[], item: 4, has_rda: false }),
            Self::Encoded(infos) => (&[][..], infos),
        };
        SubQueueInfoIter { items, chunks: encoded.payload, encoded }
    }

    /// The number of entries.
    #[must_use]
    pub fn len(&self) -> usize {
        self.iter().len()
    }

    /// Returns true if there are no entries.
    #[must_use]
    pub fn is_empty(&self) -> bool {
        self.len() == 0
    }
}

impl PartialEq for SubQueueInfos<'_> {
    fn eq(&self, other: &Self) -> bool {
        self.iter().eq(other.iter())
    }
}

impl fmt::Debug for SubQueueInfos<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_list().entries(self.iter()).finish()
    }
}

struct SubQueueInfoIter<'a> {
    items: &'a [SubQueueInfo],
    chunks: &'a [u8],
    encoded: Infos<'a>,
}

impl Iterator for SubQueueInfoIter<'_> {
    type Item = SubQueueInfo;

    fn next(&mut self) -> Option<SubQueueInfo> {
        if let Some((first, rest)) = self.items.split_first() {
            self.items = rest;
            return Some(*first);
        }
        if self.encoded.item == 0 {
            return None;
        }
        let (item, rest) = self.chunks.split_at_checked(self.encoded.item)?;
        self.chunks = rest;
        let id = u32::from_be_bytes(*item.first_chunk()?);
        // A field that a shorter entry lacks is 0.
        let rda = if self.encoded.has_rda { Rda(item.get(4).copied().unwrap_or(0)) } else { Rda::UNLIMITED };
        Some(SubQueueInfo { id, rda })
    }

    fn size_hint(&self) -> (usize, Option<usize>) {
        let encoded = self.chunks.len().checked_div(self.encoded.item).unwrap_or(0);
        let len = self.items.len().saturating_add(encoded);
        (len, Some(len))
    }
}

impl ExactSizeIterator for SubQueueInfoIter<'_> {}
