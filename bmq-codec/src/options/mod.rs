//! The options of a message (docs/protocols/blazingmq.md#s5).

mod infos;
mod write;

pub use infos::{Infos, Rda, SubQueueInfo, SubQueueInfos};
pub(crate) use write::{options_len, write_options};

use crate::message::Strictness;
use crate::names::option as at;
use codec_common::invariant::{certain, lossless};
use codec_common::padding::{padding_finding, split_padding};
use codec_common::{DecodeError, Reason, Rule, open_enum};
use core::fmt;

open_enum! {
    /// The type of an option: 6 bits.
    OptionType: u8 {
        /// Ids of subscriptions, without delivery attempts. Brokers send it to clients.
        SUB_QUEUE_IDS_OLD = 1,
        /// The group of the message.
        MSG_GROUP_ID = 2,
        /// Ids of subscriptions with their remaining delivery attempts. Brokers send it to each other.
        SUB_QUEUE_INFOS = 3,
    }
}

static NOT_ALL_BYTES: Rule = Rule("an option that is not packed has at least 2 words");
static TOO_LONG: Rule = Rule("the option must end inside the options");
static UNKNOWN_TYPE: Rule = Rule("the type of an option is 1, 2 or 3");

/// An iterator over the options of a message.
///
/// It ends after the first error. An unknown type is an error under [`Strictness::Official`]; under
/// [`Strictness::Lenient`] it is [`MessageOption::Unknown`].
#[derive(Clone)]
pub struct Options<'a> {
    rest: &'a [u8],
    offset: usize,
    strictness: Strictness,
    seen: u64,
}

impl fmt::Debug for Options<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Options").field("len", &self.rest.len()).finish_non_exhaustive()
    }
}

impl<'a> Options<'a> {
    /// The largest number of options in a message.
    pub const MAX_OPTIONS: usize = 63;

    pub(crate) const fn new(bytes: &'a [u8], offset: usize, strictness: Strictness) -> Self {
        Self { rest: bytes, offset, strictness, seen: 0 }
    }

    /// Returns true if no option is left.
    #[must_use]
    pub const fn is_empty(&self) -> bool {
        self.rest.is_empty()
    }

    /// The bytes of the options that were not read yet.
    #[must_use]
    pub const fn bytes(&self) -> &'a [u8] {
        self.rest
    }

    /// The error, or the finding, for an option of unknown type.
    #[must_use]
    pub fn unknown_type_finding(option: &OptionView<'_>) -> DecodeError {
        let kind = u32::from(option.option_type().0);
        DecodeError::bad_value(kind, &UNKNOWN_TYPE, option.offset(), OptionView::TYPE.at)
    }

    /// The first subscription that the message is for: that of SUB_QUEUE_INFOS, otherwise of SUB_QUEUE_IDS_OLD,
    /// otherwise the default subscription with unlimited attempts.
    ///
    /// A message of a fan-out queue has an entry for each application on the connection. A client must deliver
    /// it to all of them: iterate over the options to get their [`SubQueueInfos`].
    ///
    /// # Errors
    /// Errors in any option.
    #[inline]
    pub fn sub_queue_info(self) -> Result<SubQueueInfo, DecodeError> {
        match self.only_sub_queue_info() {
            Some(info) => Ok(info),
            // Only this branch needs the options in memory.
            None => Self { ..self }.find_sub_queue_info(),
        }
    }

    /// Returns the subscription if the options contain nothing else, in one of the usual forms.
    #[inline]
    pub(crate) fn only_sub_queue_info(&self) -> Option<SubQueueInfo> {
        match *self.rest {
            [] => Some(SubQueueInfo::DEFAULT),
            // One id: the usual form for clients.
            [0x04, 0, 0, 2, a, b, c, d] if self.seen == 0 => {
                Some(SubQueueInfo { id: u32::from_be_bytes([a, b, c, d]), rda: Rda::UNLIMITED })
            }
            // One packed entry, or one whole entry: the usual forms between brokers.
            [0x0E, 0, 0, rda] if self.seen == 0 => Some(SubQueueInfo { id: 0, rda: Rda(rda) }),
            [0x0C, 0x40, 0, 3, a, b, c, d, rda, _, _, _] if self.seen == 0 => {
                Some(SubQueueInfo { id: u32::from_be_bytes([a, b, c, d]), rda: Rda(rda) })
            }
            _ => None,
        }
    }

    #[cold]
    #[inline(never)]
    fn find_sub_queue_info(self) -> Result<SubQueueInfo, DecodeError> {
        let mut old = None;
        let mut new = None;
        for option in self {
            match option?.value()? {
                MessageOption::SubQueueInfosPacked(rda) => new = Some(SubQueueInfo { id: 0, rda }),
                MessageOption::SubQueueInfos(infos) => new = infos.iter().next(),
                MessageOption::SubQueueIdsOld(infos) => old = infos.iter().next(),
                MessageOption::MsgGroupId(_) | MessageOption::Unknown(_) => {}
            }
        }
        Ok(new.or(old).unwrap_or(SubQueueInfo::DEFAULT))
    }

    fn step(&mut self) -> Result<OptionView<'a>, DecodeError> {
        let offset = self.offset;
        let Some(head) = self.rest.first_chunk::<4>() else {
            return Err(DecodeError::truncated(4, self.rest.len(), offset, OptionView::HEADER));
        };
        let option = OptionView::new(self.rest, offset, u32::from_be_bytes(*head));
        let len = if option.is_packed() {
            4
        } else if option.words() < 2 {
            // With 0 words the iterator would never end.
            let words = lossless::<usize>(option.words());
            return Err(DecodeError::bad_length(words, &NOT_ALL_BYTES, offset, OptionView::WORDS.at));
        } else {
            lossless::<usize>(option.words()).saturating_mul(4)
        };
        let Some((bytes, rest)) = self.rest.split_at_checked(len) else {
            return Err(DecodeError::bad_length(len, &TOO_LONG, offset, OptionView::WORDS.at));
        };
        let option = option.with_bytes(bytes);
        if option.option_type().name().is_none() && self.strictness == Strictness::Official {
            return Err(Self::unknown_type_finding(&option));
        }
        let bit = 1u64.wrapping_shl(option.option_type().0.into());
        if self.seen & bit != 0 {
            return Err(DecodeError::new(Reason::Duplicate, offset, OptionView::TYPE.at));
        }
        self.seen |= bit;
        self.rest = rest;
        self.offset = offset.saturating_add(len);
        Ok(option)
    }
}

impl<'a> Iterator for Options<'a> {
    type Item = Result<OptionView<'a>, DecodeError>;

    fn next(&mut self) -> Option<Self::Item> {
        if self.rest.is_empty() {
            return None;
        }
        let option = self.step();
        if option.is_err() {
            self.rest = &[];
        }
        Some(option)
    }
}

/// One option: its header and its payload.
///
/// A packed option consists of the header only, and `words` is its value.
#[derive(Clone, Copy, PartialEq, Eq)]
pub struct OptionView<'a> {
    bytes: &'a [u8],
    offset: usize,
    first: u32,
}

impl fmt::Debug for OptionView<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("OptionView")
            .field("type", &self.option_type())
            .field("packed", &self.is_packed())
            .field("words", &self.words())
            .finish_non_exhaustive()
    }
}

static NO_ITEM_SIZE: Rule = Rule("an entry has at least 1 word");
static PARTIAL_ITEM: Rule = Rule("the option must contain whole entries");
static GROUP_ID_LENGTH: Rule = Rule("a message group id has 1 to 31 bytes");
static MAY_NOT_BE_PACKED: Rule = Rule("only SUB_QUEUE_INFOS can be packed");

impl<'a> OptionView<'a> {
    header! { pub "OptionHeader", 4 bytes:
        0:  6 TYPE          "type" (OptionType)
            1 PACKED        "packed"
            4 TYPE_SPECIFIC "typeSpecific"
           21 WORDS         "words"
    }

    /// The option with this header. Its bytes are set after its length was checked.
    const fn new(bytes: &'a [u8], offset: usize, first: u32) -> Self {
        Self { bytes, offset, first }
    }

    /// The same option with these bytes.
    const fn with_bytes(self, bytes: &'a [u8]) -> Self {
        Self { bytes, ..self }
    }

    /// The type.
    #[must_use]
    pub const fn option_type(&self) -> OptionType {
        let [.., value] = Self::TYPE.of(self.first).to_be_bytes();
        OptionType(value)
    }

    /// Returns true if the option has 4 bytes and `words` is its value.
    #[must_use]
    pub const fn is_packed(&self) -> bool {
        Self::PACKED.of(self.first) == 1
    }

    /// Four bits whose meaning depends on the type.
    #[must_use]
    pub const fn type_specific(&self) -> u8 {
        let [.., value] = Self::TYPE_SPECIFIC.of(self.first).to_be_bytes();
        value
    }

    /// The length in words, header included; the value of a packed option.
    #[must_use]
    pub const fn words(&self) -> u32 {
        Self::WORDS.of(self.first)
    }

    /// All bytes of the option.
    #[must_use]
    pub const fn bytes(&self) -> &'a [u8] {
        self.bytes
    }

    /// The offset of the option in the event.
    #[must_use]
    pub const fn offset(&self) -> usize {
        self.offset
    }

    /// The bytes after the header.
    #[must_use]
    pub fn payload(&self) -> &'a [u8] {
        certain(self.bytes.get(4..))
    }

    /// Reads the option by its type.
    ///
    /// # Errors
    /// `bad_length` for entries of 0 words or a last entry that is not whole; `padding` or `bad_length` for a message
    /// group id; `bad_value` for a packed option of a type that is never packed.
    pub fn value(&self) -> Result<MessageOption<'a>, DecodeError> {
        match self.option_type() {
            OptionType::SUB_QUEUE_INFOS if self.is_packed() => {
                let [.., rda] = self.words().to_be_bytes();
                Ok(MessageOption::SubQueueInfosPacked(Rda(rda)))
            }
            OptionType::SUB_QUEUE_INFOS => {
                let item = usize::from(self.type_specific()) << 2;
                let infos = Infos { payload: self.payload(), item, has_rda: true };
                self.whole_items(item)?;
                Ok(MessageOption::SubQueueInfos(SubQueueInfos::Encoded(infos)))
            }
            OptionType::SUB_QUEUE_IDS_OLD if !self.is_packed() => {
                let infos = Infos { payload: self.payload(), item: 4, has_rda: false };
                Ok(MessageOption::SubQueueIdsOld(SubQueueInfos::Encoded(infos)))
            }
            OptionType::MSG_GROUP_ID if !self.is_packed() => self.group_id().map(MessageOption::MsgGroupId),
            OptionType::SUB_QUEUE_IDS_OLD | OptionType::MSG_GROUP_ID => {
                let packed = u32::from(self.option_type().0);
                Err(DecodeError::bad_value(packed, &MAY_NOT_BE_PACKED, self.offset, Self::TYPE.at))
            }
            _ => Ok(MessageOption::Unknown(*self)),
        }
    }

    /// Returns a finding if the padding of a message group id is not as official writers make it.
    #[must_use]
    pub fn padding_finding(&self) -> Option<DecodeError> {
        match self.value() {
            Ok(MessageOption::MsgGroupId(id)) => {
                let padding = certain(self.payload().get(id.len()..));
                padding_finding(id, padding, self.offset.saturating_add(4), &at::GROUP_ID)
            }
            _ => None,
        }
    }

    fn whole_items(&self, item: usize) -> Result<(), DecodeError> {
        let offset = self.offset.saturating_add(4);
        match self.payload().len().checked_rem(item) {
            None => Err(DecodeError::bad_length(0, &NO_ITEM_SIZE, self.offset, Self::TYPE_SPECIFIC.at)),
            Some(0) => Ok(()),
            Some(_) => {
                Err(DecodeError::bad_length(self.payload().len(), &PARTIAL_ITEM, offset, &at::PAYLOAD))
            }
        }
    }

    fn group_id(&self) -> Result<&'a [u8], DecodeError> {
        let end = self.offset.saturating_add(self.bytes.len());
        let (id, padding) = split_padding(self.payload());
        if padding.is_empty() {
            let value = self.bytes.last().copied().unwrap_or_default();
            return Err(DecodeError::new(Reason::Padding { value }, end.saturating_sub(1), &at::GROUP_ID));
        }
        match id.len() {
            1..=31 => Ok(id),
            length => {
                let offset = self.offset.saturating_add(4);
                Err(DecodeError::bad_length(length, &GROUP_ID_LENGTH, offset, &at::GROUP_ID))
            }
        }
    }
}

/// The value of an option, to read or to write.
#[derive(Clone, Copy, PartialEq)]
#[non_exhaustive]
pub enum MessageOption<'a> {
    /// One entry for the default subscription, packed into the header.
    SubQueueInfosPacked(Rda),
    /// Ids of subscriptions with their remaining delivery attempts.
    SubQueueInfos(SubQueueInfos<'a>),
    /// Ids of subscriptions, as brokers send them to clients.
    SubQueueIdsOld(SubQueueInfos<'a>),
    /// The group of the message: 1 to 31 bytes. The official library reads it but does not write it.
    MsgGroupId(&'a [u8]),
    /// An option of an unknown type. Only lenient reading returns it.
    Unknown(OptionView<'a>),
}

#[cfg(test)]
mod tests;
