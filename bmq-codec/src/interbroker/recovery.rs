//! Chunks of files, in RECOVERY events.

use super::{Raw, Record, raw};
use crate::debug::Hidden;
use crate::header::Bits;
use crate::names::interbroker as at;
use codec_common::{EncodeError, FieldRef, Rule, open_enum};
use core::fmt;

static FOUR_BITS: Rule = Rule("has 4 bits");

open_enum! {
    /// The file that a chunk belongs to: 4 bits.
    RecoveryFileChunkType: u8 {
        /// The data file.
        DATA = 1,
        /// The journal.
        JOURNAL = 2,
        /// The list of queues.
        QLIST = 3,
    }
}

/// A chunk of a file, in a RECOVERY event (docs/protocols/blazingmq.md#s15.2).
#[derive(Clone, Copy, PartialEq, Eq)]
pub struct RecoveryMessage<'a>(Raw<'a>);

raw! { RecoveryMessage }

impl<'a> RecoveryMessage<'a> {
    header! { pub "RecoveryHeader", 28 bytes:
         0:   1 IS_FINAL      "isFinalChunk"
              3 _
             28 MESSAGE_WORDS "messageWords"
         4:   8 _
              4 HEADER_WORDS  "headerWords"
              4 TYPE          "chunkType" (RecoveryFileChunkType)
             16 PARTITION_ID  "partitionId"
         8:  32 NUMBER        "chunkSequenceNumber"
        12: 128 MD5           "md5"
    }

    /// Returns true for the last chunk of a file.
    #[must_use]
    pub fn is_final_chunk(&self) -> bool {
        Self::IS_FINAL.get(self.0.header()) == 1
    }

    /// The file.
    #[must_use]
    pub fn chunk_type(&self) -> RecoveryFileChunkType {
        RecoveryFileChunkType(Self::TYPE.get_u8(self.0.header()))
    }

    /// The partition.
    #[must_use]
    pub fn partition_id(&self) -> u16 {
        Self::PARTITION_ID.get_u16(self.0.header())
    }

    /// The number of the chunk.
    #[must_use]
    pub fn chunk_sequence_number(&self) -> u32 {
        Self::NUMBER.get(self.0.header())
    }

    /// The MD5 digest of the chunk; `None` if it is not set.
    #[must_use]
    pub fn md5(&self) -> Option<[u8; 16]> {
        Some(Self::MD5.bytes(self.0.header())).filter(|digest| *digest != [0; 16])
    }

    /// The chunk. It may be empty.
    #[must_use]
    pub fn chunk(&self) -> &'a [u8] {
        self.0.body()
    }
}

impl fmt::Debug for RecoveryMessage<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("RecoveryMessage")
            .field("is_final_chunk", &self.is_final_chunk())
            .field("chunk_type", &self.chunk_type())
            .field("partition_id", &self.partition_id())
            .field("chunk_sequence_number", &self.chunk_sequence_number())
            .field("chunk", &Hidden(self.chunk()))
            .finish_non_exhaustive()
    }
}

impl<'a> Record<'a> for RecoveryMessage<'a> {
    const NAME: FieldRef = Self::HEADER;
    const LENGTHS: [Bits; 2] = [Self::HEADER_WORDS, Self::MESSAGE_WORDS];
    const LAYOUT: &'static [Bits] = Self::FIELDS;
    const DATA: FieldRef = &at::CHUNK;

    fn new(raw: Raw<'a>) -> Self {
        Self(raw)
    }

    fn raw(&self) -> &Raw<'a> {
        &self.0
    }
}

/// A chunk to write with [`RecoveryBuilder`](crate::build::RecoveryBuilder).
#[derive(Clone, Copy, PartialEq, Eq)]
pub struct NewRecovery<'a> {
    /// True for the last chunk of a file.
    pub is_final_chunk: bool,
    /// The file. DATA by default.
    pub chunk_type: RecoveryFileChunkType,
    /// The partition.
    pub partition_id: u16,
    /// The number of the chunk.
    pub chunk_sequence_number: u32,
    /// The MD5 digest of the chunk, if any.
    pub md5: Option<[u8; 16]>,
    /// The chunk: whole words, possibly none.
    pub chunk: &'a [u8],
}

/// The same chunk, to write it again.
impl<'a> From<RecoveryMessage<'a>> for NewRecovery<'a> {
    fn from(message: RecoveryMessage<'a>) -> Self {
        Self {
            is_final_chunk: message.is_final_chunk(),
            chunk_type: message.chunk_type(),
            partition_id: message.partition_id(),
            chunk_sequence_number: message.chunk_sequence_number(),
            md5: message.md5(),
            chunk: message.chunk(),
        }
    }
}

impl Default for NewRecovery<'_> {
    fn default() -> Self {
        Self {
            is_final_chunk: false,
            chunk_type: RecoveryFileChunkType::DATA,
            partition_id: 0,
            chunk_sequence_number: 0,
            md5: None,
            chunk: &[],
        }
    }
}

impl fmt::Debug for NewRecovery<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("NewRecovery")
            .field("is_final_chunk", &self.is_final_chunk)
            .field("chunk_type", &self.chunk_type)
            .field("partition_id", &self.partition_id)
            .field("chunk_sequence_number", &self.chunk_sequence_number)
            .field("chunk", &Hidden(self.chunk))
            .finish_non_exhaustive()
    }
}

impl NewRecovery<'_> {
    /// The longest chunk that the official library writes.
    pub(crate) const MAX_PAYLOAD: usize = 67_108_864;

    /// Returns the header of a message of `words`.
    pub(crate) fn header(&self, words: u32) -> Result<[u8; 28], EncodeError> {
        if self.chunk_type.0 > 0x0F {
            let chunk_type = RecoveryMessage::TYPE.at;
            return Err(EncodeError::bad_value(self.chunk_type.0.into(), &FOUR_BITS, chunk_type));
        }
        let mut header = [0; 28];
        RecoveryMessage::IS_FINAL.set(&mut header, self.is_final_chunk.into());
        RecoveryMessage::MESSAGE_WORDS.set(&mut header, words);
        RecoveryMessage::HEADER_WORDS.set(&mut header, 7);
        RecoveryMessage::TYPE.set(&mut header, self.chunk_type.0.into());
        RecoveryMessage::PARTITION_ID.set(&mut header, self.partition_id.into());
        RecoveryMessage::NUMBER.set(&mut header, self.chunk_sequence_number);
        RecoveryMessage::MD5.set_bytes(&mut header, self.md5.unwrap_or_default());
        Ok(header)
    }
}
