//! Converts events between brokers to JSON and back.

use super::control;
use crate::fields::{FieldError, Fields, exactly};
use crate::sink::Sink;
use bmq_codec::EventBuilder;
use bmq_codec::build::{Build, RecoveryBuilder, cluster_state_event, replication_receipt_event};
use bmq_codec::interbroker::{
    ClusterStateRecord, ClusterStateRecordType, JournalEntry, JournalRecord, NewClusterStateRecord,
    NewRecovery, NewStorage, RecoveryFileChunkType, RecoveryMessage, ReplicationReceipt, StorageFlags,
    StorageMessage, StorageMessageType,
};
use bmq_codec::schema::ClusterMessage;
use serde_json::Value;

pub(super) fn storage(message: StorageMessage<'_>, json: &mut dyn Sink) {
    let (flags, kind) = (message.flags(), message.message_type());
    json.flags(flags.names(), flags.unknown());
    json.code("messageType", kind.name(), kind.0);
    json.number("partitionId", message.partition_id().into());
    json.number("journalOffsetWords", message.journal_offset_words().into());
    json.bytes("payload", message.payload());
    // The payload is opaque to the wire protocol, so another format is no error.
    if let Ok(record) = message.journal_record() {
        json.object("record");
        journal_record(&record, json);
        json.end();
    }
}

fn journal_record(record: &JournalRecord<'_>, json: &mut dyn Sink) {
    json.code("recordType", record.record_type.name(), record.record_type.0);
    json.number("primaryLeaseId", record.primary_lease_id.into());
    json.number("sequenceNumber", record.sequence_number);
    json.number("timestamp", record.timestamp);
    match record.entry {
        JournalEntry::Message { queue_key, guid, ref_count, compression, crc32c, .. } => {
            json.bytes("queueKey", &queue_key);
            json.guid("guid", guid);
            json.number("refCount", ref_count.into());
            json.code("compression", compression.name(), compression.0);
            json.object("crc32c");
            json.number("value", crc32c.into());
            json.end();
        }
        JournalEntry::Confirm { queue_key, app_key, guid, reason, .. } => {
            json.bytes("queueKey", &queue_key);
            json.bytes("appKey", &app_key);
            json.guid("guid", guid);
            json.code("reason", reason.name(), reason.0);
        }
        JournalEntry::Deletion { queue_key, guid, reason, .. } => {
            json.bytes("queueKey", &queue_key);
            json.guid("guid", guid);
            json.code("reason", reason.name(), reason.0);
        }
        JournalEntry::QueueOp { queue_key, app_key, operation, uri, .. } => {
            json.bytes("queueKey", &queue_key);
            json.bytes("appKey", &app_key);
            json.code("operation", operation.name(), operation.0);
            uri.iter().for_each(|uri| json.text_or_hex("queueUri", uri.as_bytes()));
        }
        JournalEntry::SyncPoint { sync_point_type, primary_node_id, point, .. } => {
            json.code("syncPointType", sync_point_type.name(), sync_point_type.0);
            json.signed("primaryNodeId", primary_node_id.into());
            json.object("syncPoint");
            json.number("primaryLeaseId", point.primary_lease_id.into());
            json.number("sequenceNum", point.sequence_num);
            json.number("dataFileOffsetDwords", point.data_file_offset_dwords.into());
            json.number("qlistFileOffsetWords", point.qlist_file_offset_words.into());
            json.end();
        }
        _ => {}
    }
}

pub(super) fn recovery(message: RecoveryMessage<'_>, json: &mut dyn Sink) {
    let kind = message.chunk_type();
    json.value("isFinalChunk", message.is_final_chunk().into());
    json.code("chunkType", kind.name(), kind.0);
    json.number("partitionId", message.partition_id().into());
    json.number("chunkSequenceNumber", message.chunk_sequence_number().into());
    message.md5().iter().for_each(|digest| json.bytes("md5", digest));
    json.bytes("chunk", message.chunk());
}

pub(super) fn receipt(receipt: &ReplicationReceipt, json: &mut dyn Sink) {
    json.number("partitionId", receipt.partition_id.into());
    json.number("sequenceNumber", receipt.sequence_number);
    json.number("primaryLeaseId", receipt.primary_lease_id.into());
}

/// Returns a record in the form that the builder takes.
pub(super) fn copy_of<'a>(
    record: &ClusterStateRecord<'_>,
    message: ClusterMessage<'a>,
) -> NewClusterStateRecord<'a> {
    NewClusterStateRecord {
        record_type: record.record_type(),
        elector_term: record.elector_term(),
        sequence_number: record.sequence_number(),
        timestamp: record.timestamp(),
        message,
    }
}

/// Writes the members of a record that precede its message.
pub(super) fn cluster_state(record: &ClusterStateRecord<'_>, json: &mut dyn Sink) {
    json.code("recordType", record.record_type().name(), record.record_type().0);
    json.number("electorTerm", record.elector_term());
    json.number("sequenceNumber", record.sequence_number());
    json.number("timestamp", record.timestamp());
    json.object("crc32c");
    json.number("value", record.crc32c().into());
    json.text("scope", if record.crc_finding().is_none() { "record" } else { "mismatch" });
    json.end();
    json.text("encoding", "BER");
}

pub(super) fn build_storage<K>(out: &mut Vec<u8>, message: Fields<'_>) -> Result<(), FieldError>
where
    K: for<'n> Build<New<'n> = NewStorage<'n>>,
{
    let mut event = EventBuilder::<_, K>::new(out);
    for item in message.list("messages")? {
        let fields = Fields::of(item)?;
        let flag = |name: &str| StorageFlags::from_name(name).map(|flag| flag.0);
        let payload = fields.bytes("payload")?;
        let kind = |name: &str| StorageMessageType::from_name(name).map(|kind| kind.0);
        let new = NewStorage {
            flags: StorageFlags(fields.flags(8, flag)?),
            message_type: StorageMessageType(fields.code("messageType", 8, kind)?),
            partition_id: fields.number("partitionId")?,
            journal_offset_words: fields.number_or("journalOffsetWords", 0)?,
            payload: &payload,
        };
        event.push(&new)?;
    }
    Ok(())
}

pub(super) fn build_recovery(out: &mut Vec<u8>, message: Fields<'_>) -> Result<(), FieldError> {
    let mut event = RecoveryBuilder::new(out);
    for item in message.list("messages")? {
        let fields = Fields::of(item)?;
        let chunk = fields.bytes("chunk")?;
        let kind = |name: &str| RecoveryFileChunkType::from_name(name).map(|kind| kind.0);
        let md5 = fields.optional("md5").map(|_| fields.read("md5", exactly)).transpose()?;
        event.push(&NewRecovery {
            is_final_chunk: fields.optional("isFinalChunk").and_then(Value::as_bool).unwrap_or(false),
            chunk_type: RecoveryFileChunkType(fields.code("chunkType", 8, kind)?),
            partition_id: fields.number("partitionId")?,
            chunk_sequence_number: fields.number("chunkSequenceNumber")?,
            md5,
            chunk: &chunk,
        })?;
    }
    Ok(())
}

pub(super) fn build_receipt(out: &mut Vec<u8>, message: Fields<'_>) -> Result<(), FieldError> {
    let receipt = ReplicationReceipt {
        partition_id: message.number("partitionId")?,
        sequence_number: message.number("sequenceNumber")?,
        primary_lease_id: message.number("primaryLeaseId")?,
    };
    Ok(replication_receipt_event(out, &receipt)?)
}

/// Builds a record. Its CRC-32C is computed, unless the line has a number for it.
pub(super) fn build_cluster_state(out: &mut Vec<u8>, message: Fields<'_>) -> Result<(), FieldError> {
    let kind = |name: &str| ClusterStateRecordType::from_name(name).map(|kind| kind.0);
    let mut space = Vec::new();
    let record = NewClusterStateRecord {
        record_type: ClusterStateRecordType(message.code("recordType", 8, kind)?),
        elector_term: message.number("electorTerm")?,
        sequence_number: message.number("sequenceNumber")?,
        timestamp: message.number("timestamp")?,
        message: control::read_cluster(message.required("control")?, &mut space)?,
    };
    cluster_state_event(out, &record)?;
    if let (Some(Value::Number(_)), Some(slot)) = (message.optional("crc32c"), out.last_chunk_mut()) {
        *slot = message.number::<u32>("crc32c")?.to_be_bytes();
    }
    Ok(())
}
