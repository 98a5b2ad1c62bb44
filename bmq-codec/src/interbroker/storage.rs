//! Messages of STORAGE and PARTITION_SYNC events.

use super::{Raw, Record, raw};
use crate::debug::Hidden;
use crate::header::Bits;
use crate::names::interbroker as at;
use codec_common::{EncodeError, FieldRef, Rule, open_enum, open_flags};
use core::fmt;

static FIVE_BITS: Rule = Rule("has 5 bits");

open_enum! {
    /// The type of a storage message.
    StorageMessageType: u8 {
        /// A message: a journal record and data.
        DATA = 1,
        /// A queue: a journal record and data.
        QLIST = 2,
        /// A confirmation: a journal record.
        CONFIRM = 3,
        /// A deletion: a journal record.
        DELETION = 4,
        /// An operation on the journal: a journal record.
        JOURNAL_OP = 5,
        /// An operation on a queue: a journal record.
        QUEUE_OP = 6,
    }
}

open_flags! {
    /// The flags of a storage message: 5 bits.
    StorageFlags: u8 {
        /// The primary wants a receipt.
        RECEIPT_REQUESTED = 1,
    }
}

/// A message of a STORAGE or PARTITION_SYNC event (docs/protocols/blazingmq.md#s15.1).
#[derive(Clone, Copy, PartialEq, Eq)]
pub struct StorageMessage<'a>(Raw<'a>);

raw! { StorageMessage }

impl<'a> StorageMessage<'a> {
    header! { pub "StorageHeader", 12 bytes:
        0:  5 FLAGS          "flags"
           27 MESSAGE_WORDS  "messageWords"
        4:  2 _
            2 VERSION        "storageProtocolVersion"
            4 HEADER_WORDS   "headerWords"
            8 TYPE           "messageType" (StorageMessageType)
           16 PARTITION_ID   "partitionId"
        8: 32 JOURNAL_OFFSET "journalOffsetWords"
    }

    /// The flags.
    #[must_use]
    pub fn flags(&self) -> StorageFlags {
        StorageFlags(Self::FLAGS.get_u8(self.0.header()))
    }

    /// The version of the storage protocol: 2 bits.
    #[must_use]
    pub fn storage_protocol_version(&self) -> u8 {
        Self::VERSION.get_u8(self.0.header())
    }

    /// The type of the message.
    #[must_use]
    pub fn message_type(&self) -> StorageMessageType {
        StorageMessageType(Self::TYPE.get_u8(self.0.header()))
    }

    /// The partition.
    #[must_use]
    pub fn partition_id(&self) -> u16 {
        Self::PARTITION_ID.get_u16(self.0.header())
    }

    /// The position in the journal in words.
    #[must_use]
    pub fn journal_offset_words(&self) -> u32 {
        Self::JOURNAL_OFFSET.get(self.0.header())
    }

    /// The journal record, then for DATA and QLIST the data.
    #[must_use]
    pub fn payload(&self) -> &'a [u8] {
        self.0.body()
    }
}

impl fmt::Debug for StorageMessage<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("StorageMessage")
            .field("flags", &self.flags())
            .field("message_type", &self.message_type())
            .field("partition_id", &self.partition_id())
            .field("journal_offset_words", &self.journal_offset_words())
            .field("payload", &Hidden(self.payload()))
            .finish()
    }
}

impl<'a> Record<'a> for StorageMessage<'a> {
    const NAME: FieldRef = Self::HEADER;
    const LENGTHS: [Bits; 2] = [Self::HEADER_WORDS, Self::MESSAGE_WORDS];
    const LAYOUT: &'static [Bits] = Self::FIELDS;
    const DATA: FieldRef = &at::PAYLOAD;

    fn new(raw: Raw<'a>) -> Self {
        Self(raw)
    }

    fn raw(&self) -> &Raw<'a> {
        &self.0
    }
}

/// A storage message to write with [`StorageBuilder`](crate::build::StorageBuilder).
#[derive(Clone, Copy, PartialEq, Eq)]
pub struct NewStorage<'a> {
    /// The flags: 5 bits.
    pub flags: StorageFlags,
    /// The type of the message. DATA by default.
    pub message_type: StorageMessageType,
    /// The partition.
    pub partition_id: u16,
    /// The position in the journal in words.
    pub journal_offset_words: u32,
    /// The journal record, then for DATA and QLIST the data: whole words.
    pub payload: &'a [u8],
}

/// The same message, to write it again.
impl<'a> From<StorageMessage<'a>> for NewStorage<'a> {
    fn from(message: StorageMessage<'a>) -> Self {
        Self {
            flags: message.flags(),
            message_type: message.message_type(),
            partition_id: message.partition_id(),
            journal_offset_words: message.journal_offset_words(),
            payload: message.payload(),
        }
    }
}

impl Default for NewStorage<'_> {
    fn default() -> Self {
        Self {
            flags: StorageFlags::empty(),
            message_type: StorageMessageType::DATA,
            partition_id: 0,
            journal_offset_words: 0,
            payload: &[],
        }
    }
}

impl fmt::Debug for NewStorage<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("NewStorage")
            .field("flags", &self.flags)
            .field("message_type", &self.message_type)
            .field("partition_id", &self.partition_id)
            .field("journal_offset_words", &self.journal_offset_words)
            .field("payload", &Hidden(self.payload))
            .finish()
    }
}

impl NewStorage<'_> {
    /// The longest payload that the official library writes.
    pub(crate) const MAX_PAYLOAD: usize = 68_157_440;

    /// Returns the header of a message of `words`.
    pub(crate) fn header(&self, words: u32) -> Result<[u8; 12], EncodeError> {
        if self.flags.0 > 0x1F {
            let flags = StorageMessage::FLAGS.at;
            return Err(EncodeError::bad_value(self.flags.0.into(), &FIVE_BITS, flags));
        }
        let mut header = [0; 12];
        StorageMessage::FLAGS.set(&mut header, self.flags.0.into());
        StorageMessage::MESSAGE_WORDS.set(&mut header, words);
        StorageMessage::VERSION.set(&mut header, 1);
        StorageMessage::HEADER_WORDS.set(&mut header, 3);
        StorageMessage::TYPE.set(&mut header, self.message_type.0.into());
        StorageMessage::PARTITION_ID.set(&mut header, self.partition_id.into());
        StorageMessage::JOURNAL_OFFSET.set(&mut header, self.journal_offset_words);
        Ok(header)
    }
}
