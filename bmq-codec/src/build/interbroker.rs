//! Writing the events between brokers.

use super::{Build, EventBuilder};
use crate::crc;
use crate::event::{EventHeader, EventType, limits};
use crate::interbroker::{NewClusterStateRecord, NewRecovery, NewStorage, ReplicationReceipt};
use crate::names::{event as event_at, interbroker as at};
use crate::schema::{ber_len, put_ber};
use codec_common::invariant::{certain, lossless};
use codec_common::padding::{padded_len, word_padding};
use codec_common::{Buffer, EncodeError, FieldRef, Rule};

/// Packs [`NewStorage`] messages into a STORAGE event.
pub type StorageBuilder<B> = EventBuilder<B, Storage>;
/// Packs [`NewStorage`] messages into a PARTITION_SYNC event.
pub type PartitionSyncBuilder<B> = EventBuilder<B, PartitionSync>;
/// Packs [`NewRecovery`] messages into a RECOVERY event.
pub type RecoveryBuilder<B> = EventBuilder<B, Recovery>;

/// Declares the kinds of messages with their events, and the fields that contain their payloads.
macro_rules! build {
    ($($(#[$doc:meta])* $kind:ident $event_type:ident $new:ident $payload:ident $at:ident;)*) => {$(
        $(#[$doc])*
        #[derive(Clone, Copy, Debug)]
        pub enum $kind {}

        impl Build for $kind {
            type New<'n> = $new<'n>;
            const EVENT_TYPE: EventType = EventType::$event_type;

            fn push<B: Buffer>(event: &mut EventBuilder<B, $kind>, message: &$new<'_>) -> Result<(), EncodeError> {
                event.push_record(message.$payload, $new::MAX_PAYLOAD, &at::$at, |words| message.header(words))
            }
        }
    )*};
}

build! {
    /// The kind of messages in STORAGE events.
    Storage STORAGE NewStorage payload PAYLOAD;
    /// The kind of messages in PARTITION_SYNC events.
    PartitionSync PARTITION_SYNC NewStorage payload PAYLOAD;
    /// The kind of messages in RECOVERY events.
    Recovery RECOVERY NewRecovery chunk CHUNK;
}

static WHOLE_WORDS: Rule = Rule("the length must be a multiple of 4");

impl<B: Buffer, M: Build> EventBuilder<B, M> {
    /// Appends a payload of whole words after the header that `header` returns for the length of the message in words.
    fn push_record<const N: usize>(
        &mut self,
        payload: &[u8],
        max_len: usize,
        payload_at: FieldRef,
        header: impl FnOnce(u32) -> Result<[u8; N], EncodeError>,
    ) -> Result<(), EncodeError> {
        if payload.len() & 3 != 0 {
            let len = u32::try_from(payload.len()).unwrap_or(u32::MAX);
            return Err(EncodeError::bad_value(len, &WHOLE_WORDS, payload_at));
        }
        if payload.len() > max_len {
            return Err(EncodeError::too_long(payload.len(), max_len, payload_at));
        }
        let len = payload.len().saturating_add(N);
        let header = header(lossless::<u32>(len >> 2))?;
        self.grow(len)?;
        self.buffer.put(&header);
        self.buffer.put(payload);
        Ok(())
    }
}

/// Appends the header of an event of `len` bytes.
fn put_event(buffer: &mut impl Buffer, event_type: EventType, len: usize) -> Result<(), EncodeError> {
    if len > limits::EVENT_SOFT_MAX {
        return Err(EncodeError::too_long(len, limits::EVENT_SOFT_MAX, &event_at::EVENT));
    }
    buffer.reserve(len).map_err(|room| EncodeError::buffer_too_small(len, room, &event_at::EVENT))?;
    buffer.put(&EventHeader::new(event_type, lossless::<u32>(len)).pack());
    Ok(())
}

/// Appends a REPLICATION_RECEIPT event.
///
/// # Errors
/// `buffer_too_small`. The buffer is then unchanged.
pub fn replication_receipt_event(
    buffer: &mut impl Buffer,
    receipt: &ReplicationReceipt,
) -> Result<(), EncodeError> {
    let body = receipt.to_bytes();
    put_event(buffer, EventType::REPLICATION_RECEIPT, EventHeader::LEN.saturating_add(body.len()))?;
    buffer.put(&body);
    Ok(())
}

/// Appends a CLUSTER_STATE event: one record of the ledger, with padding and CRC.
///
/// # Errors
/// `bad_value` for a record type over 15, errors in the message, `too_long`, `buffer_too_small`. The buffer is then unchanged.
pub fn cluster_state_event(
    buffer: &mut impl Buffer,
    record: &NewClusterStateRecord<'_>,
) -> Result<(), EncodeError> {
    let ber_len = ber_len(&record.message)?;
    let body_len = padded_len(ber_len).saturating_add(4);
    let header = record.header(lossless::<u32>(body_len >> 2))?;
    let len = EventHeader::LEN.saturating_add(header.len()).saturating_add(body_len);
    put_event(buffer, EventType::CLUSTER_STATE, len)?;
    let start = buffer.written().len();
    buffer.put(&header);
    put_ber(&record.message, buffer);
    buffer.put(word_padding(ber_len));
    let crc = crc::crc32c(certain(buffer.written().get(start..)));
    buffer.put(&crc.to_be_bytes());
    Ok(())
}
