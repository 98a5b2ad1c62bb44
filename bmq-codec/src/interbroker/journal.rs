//! The journal records that storage messages carry (docs/protocols/blazingmq.md#s15.1).

use super::StorageMessage;
use crate::schema::{SyncPoint, Text};
use crate::{CompressionAlgorithmType, MessageGuid};
use codec_common::{DecodeError, Field, Rule, open_enum};

/// The length of every record, and its last bytes.
const LEN: usize = 60;
const MAGIC: [u8; 4] = *b"*rEc";

/// The only operation on the journal.
const SYNC_POINT: u32 = 2;

static RECORD: Field = Field::new(crate::PROTOCOL, "JournalRecord", "");
static NO_MAGIC: Rule = Rule("a record must end with *rEc");

open_enum! {
    /// The type of a journal record.
    JournalRecordType: u8 {
        /// A message was stored.
        MESSAGE = 1,
        /// An application has finished with a message.
        CONFIRM = 2,
        /// A message was deleted.
        DELETION = 3,
        /// A queue has changed.
        QUEUE_OP = 4,
        /// A mark in the journal.
        JOURNAL_OP = 5,
    }
}

open_enum! {
    /// The reason why an application has finished with a message.
    ConfirmReason: u16 {
        /// A consumer confirmed it.
        CONFIRMED = 0,
        /// It has no delivery attempts left.
        REJECTED = 1,
        /// It does not match the subscription of the application.
        AUTO_CONFIRMED = 2,
    }
}

open_enum! {
    /// The reason why a message was deleted.
    DeletionReason: u16 {
        /// No special reason.
        NONE = 0,
        /// The deletion replaces the last confirmation.
        IMPLICIT_CONFIRM = 1,
        /// The message has expired.
        TTL_EXPIRATION = 2,
        /// Too few replicas have stored it.
        NO_SC_QUORUM = 4,
    }
}

open_enum! {
    /// A change of a queue.
    QueueOperation: u32 {
        /// Its messages were removed.
        PURGE = 1,
        /// It was created.
        CREATION = 2,
        /// It was deleted, or one of its applications.
        DELETION = 3,
        /// Applications were added.
        ADDITION = 4,
    }
}

open_enum! {
    /// The occasion of a sync point.
    SyncPointType: u8 {
        /// The primary writes one from time to time.
        REGULAR = 1,
        /// The partition continues in new files.
        ROLLOVER = 2,
    }
}

/// A record of a partition's journal. See [`StorageMessage::journal_record`].
#[derive(Clone, Copy, Debug, PartialEq)]
#[non_exhaustive]
pub struct JournalRecord<'a> {
    /// The type of the record.
    pub record_type: JournalRecordType,
    /// The lease of the primary that wrote it.
    pub primary_lease_id: u32,
    /// Its number within that lease: 48 bits.
    pub sequence_number: u64,
    /// The time in Unix seconds.
    pub timestamp: u64,
    /// The fields of its type.
    pub entry: JournalEntry<'a>,
}

/// The fields of a journal record that depend on its type.
#[derive(Clone, Copy, Debug, PartialEq)]
#[non_exhaustive]
pub enum JournalEntry<'a> {
    /// A message was stored.
    #[non_exhaustive]
    Message {
        /// The key that the cluster has assigned to the queue.
        queue_key: [u8; 5],
        /// The message.
        guid: MessageGuid,
        /// The number of applications that must confirm it.
        ref_count: u32,
        /// The compression of its data.
        compression: CompressionAlgorithmType,
        /// The checksum of its data.
        crc32c: u32,
    },
    /// An application has finished with a message.
    #[non_exhaustive]
    Confirm {
        /// The key that the cluster has assigned to the queue.
        queue_key: [u8; 5],
        /// The key of the application, or zeros for the whole queue.
        app_key: [u8; 5],
        /// The message.
        guid: MessageGuid,
        /// The reason.
        reason: ConfirmReason,
    },
    /// A message was deleted.
    #[non_exhaustive]
    Deletion {
        /// The key that the cluster has assigned to the queue.
        queue_key: [u8; 5],
        /// The message.
        guid: MessageGuid,
        /// The reason.
        reason: DeletionReason,
    },
    /// A queue has changed.
    #[non_exhaustive]
    QueueOp {
        /// The key that the cluster has assigned to the queue.
        queue_key: [u8; 5],
        /// The key of the application, or zeros for the whole queue.
        app_key: [u8; 5],
        /// The change.
        operation: QueueOperation,
        /// The URI of the queue, if its description follows the record.
        uri: Option<Text<'a>>,
    },
    /// A place from which a replica can recover.
    #[non_exhaustive]
    SyncPoint {
        /// The occasion.
        sync_point_type: SyncPointType,
        /// The node that wrote it.
        primary_node_id: i32,
        /// The positions in the files of the partition.
        point: SyncPoint,
    },
    /// An unknown type or operation.
    Unknown,
}

impl<'a> StorageMessage<'a> {
    /// Decodes the journal record at the start of the payload.
    ///
    /// # Errors
    /// If the payload is shorter than a record, or lacks the magic bytes of one.
    pub fn journal_record(&self) -> Result<JournalRecord<'a>, DecodeError> {
        let offset = self.offset().saturating_add(self.header_len());
        let Some((record, data)) = self.payload().split_first_chunk::<LEN>() else {
            return Err(DecodeError::truncated(LEN, self.payload().len(), offset, &RECORD));
        };
        if !record.ends_with(&MAGIC) {
            return Err(DecodeError::refused(&NO_MAGIC, offset, &RECORD));
        }
        let word = |at| u32::from_be_bytes(bytes(record, at));
        let long = |at| u64::from_be_bytes(bytes(record, at));
        let (key, guid) = (|at| bytes(record, at), |at| MessageGuid(bytes(record, at)));
        let record_type = JournalRecordType(record[0] >> 4);
        let flags = u16::from_be_bytes(bytes(record, 0)) & 0x0FFF;
        let entry = match record_type {
            JournalRecordType::MESSAGE => JournalEntry::Message {
                ref_count: u32::from(record[20]) << 12 | u32::from(flags),
                compression: CompressionAlgorithmType(record[21] & 7),
                queue_key: key(22),
                guid: guid(36),
                crc32c: word(52),
            },
            JournalRecordType::CONFIRM => JournalEntry::Confirm {
                reason: ConfirmReason(flags),
                queue_key: key(22),
                app_key: key(27),
                guid: guid(32),
            },
            JournalRecordType::DELETION => {
                JournalEntry::Deletion { reason: DeletionReason(flags), queue_key: key(23), guid: guid(28) }
            }
            JournalRecordType::QUEUE_OP => JournalEntry::QueueOp {
                queue_key: key(22),
                app_key: key(27),
                operation: QueueOperation(word(32)),
                uri: queue_uri(data),
            },
            JournalRecordType::JOURNAL_OP if word(24) == SYNC_POINT => JournalEntry::SyncPoint {
                sync_point_type: SyncPointType(record[23]),
                primary_node_id: word(36).cast_signed(),
                point: SyncPoint {
                    sequence_num: long(28),
                    primary_lease_id: word(40),
                    data_file_offset_dwords: word(44),
                    qlist_file_offset_words: word(48),
                },
            },
            _ => JournalEntry::Unknown,
        };
        let sequence_number = long(0) & 0xFFFF_FFFF_FFFF;
        Ok(JournalRecord {
            record_type,
            sequence_number,
            primary_lease_id: word(8),
            timestamp: long(12),
            entry,
        })
    }
}

/// Returns a field. All offsets are constants inside the record.
fn bytes<const N: usize>(record: &[u8; LEN], at: usize) -> [u8; N] {
    record.get(at..).and_then(<[u8]>::first_chunk).copied().unwrap_or([0; N])
}

/// Returns the URI in the description of a queue.
fn queue_uri(data: &[u8]) -> Option<Text<'_>> {
    let [high, low, _, _, header_words] = *data.first_chunk()?;
    let len = usize::from(u16::from_be_bytes([high, low])) << 2;
    let padded = data.get(usize::from(header_words) << 2..)?.get(..len)?;
    Some(Text::from_bytes(codec_common::padding::split_padding(padded).0))
}
