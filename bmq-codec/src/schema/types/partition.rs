//! Messages about the storage of partitions (`docs/protocols/blazingmq.md#s15.6`).

use super::Status;
use crate::schema::table::*;

schema! {
    /// The position of a message in a partition.
    sequence PartitionSequenceNumber {
        /// The lease of the primary node.
        0 primary_lease_id "primaryLeaseId": u32,
        /// The number of the message in this lease.
        1 sequence_number "sequenceNumber": u64,
    }

    /// A point up to which the nodes have synchronised a partition.
    sequence SyncPoint {
        /// The lease of the primary node.
        0 primary_lease_id "primaryLeaseId": u32,
        /// The number of the last message.
        1 sequence_num "sequenceNum": u64,
        /// The offset in the data file, in units of 8 bytes.
        2 data_file_offset_dwords "dataFileOffsetDwords": u32,
        /// The offset in the queue list file, in units of 4 bytes.
        3 qlist_file_offset_words "qlistFileOffsetWords": u32,
    }

    /// A sync point and its position.
    sequence SyncPointOffsetPair {
        /// The sync point.
        0 sync_point "syncPoint": SyncPoint,
        /// The offset of the sync point in the journal.
        1 offset "offset": u64,
    }

    /// Asks for the files of a partition.
    sequence StorageSyncRequest {
        /// The partition.
        0 partition_id "partitionId": i32,
        /// The start of the missing part.
        1 begin_sync_point_offset_pair "beginSyncPointOffsetPair": Option<SyncPointOffsetPair>,
        /// The end of the missing part.
        2 end_sync_point_offset_pair "endSyncPointOffsetPair": Option<SyncPointOffsetPair>,
    }

    /// Announces what follows a [`StorageSyncRequest`].
    sequence StorageSyncResponse {
        /// The partition.
        0 partition_id "partitionId": i32,
        /// The kind of data that follows.
        1 storage_sync_response_type "storageSyncResponseType": StorageSyncResponseType,
        /// The position where this data starts.
        2 begin_sync_point "beginSyncPoint": SyncPoint,
        /// The position where this data ends.
        3 end_sync_point "endSyncPoint": SyncPoint,
    }

    /// The kind of data that follows a [`StorageSyncRequest`].
    enumeration StorageSyncResponseType {
        /// Unknown.
        E_UNDEFINED = 0,
        /// The missing part of the files.
        E_PATCH = 1,
        /// Whole files.
        E_FILE = 2,
        /// Nothing, because no part is missing.
        E_IN_SYNC = 3,
        /// Nothing, because the partition is empty.
        E_EMPTY = 4,
    }

    /// Asks for the state of a partition.
    sequence PartitionSyncStateQuery {
        /// The partition.
        0 partition_id "partitionId": i32 = -1,
    }

    /// The state of a partition.
    sequence PartitionSyncStateQueryResponse {
        /// The partition.
        0 partition_id "partitionId": i32,
        /// The lease of the primary node.
        1 primary_lease_id "primaryLeaseId": u32,
        /// The number of the last message.
        2 sequence_num "sequenceNum": u64,
        /// The last sync point.
        3 last_sync_point_offset_pair "lastSyncPointOffsetPair": SyncPointOffsetPair,
    }

    /// Asks for messages of a partition.
    sequence PartitionSyncDataQuery {
        /// The partition.
        0 partition_id "partitionId": i32,
        /// The lease of the last message that the sender has.
        1 last_primary_lease_id "lastPrimaryLeaseId": u32,
        /// The number of the last message that the sender has.
        2 last_sequence_num "lastSequenceNum": u64,
        /// The lease of the last message that is wanted.
        3 upto_primary_lease_id "uptoPrimaryLeaseId": u32,
        /// The number of the last message that is wanted.
        4 upto_sequence_num "uptoSequenceNum": u64,
        /// The last sync point that the sender has.
        5 last_sync_point_offset_pair "lastSyncPointOffsetPair": SyncPointOffsetPair,
    }

    /// Announces the messages of a partition.
    sequence PartitionSyncDataQueryResponse {
        /// The partition.
        0 partition_id "partitionId": i32,
        /// The lease of the last message that follows.
        1 end_primary_lease_id "endPrimaryLeaseId": u32,
        /// The number of the last message that follows.
        2 end_sequence_num "endSequenceNum": u64,
    }

    /// The result of sending the messages of a partition.
    sequence PartitionSyncDataQueryStatus<'a> {
        /// The partition.
        0 partition_id "partitionId": i32,
        /// Success, or the reason of the failure.
        1 status "status": Status<'a>,
    }

    /// The status of a primary node.
    sequence PrimaryStatusAdvisory {
        /// The partition.
        0 partition_id "partitionId": i32,
        /// The lease of the primary node.
        1 primary_lease_id "primaryLeaseId": u32,
        /// The status.
        2 status "status": PrimaryStatus,
    }

    /// Whether a primary node is active.
    enumeration PrimaryStatus {
        /// Unknown.
        E_UNDEFINED = 0,
        /// The node is not active yet.
        E_PASSIVE = 1,
        /// The node is active.
        E_ACTIVE = 5,
    }

    /// A message of the state machine that synchronises a partition.
    ///
    /// The position of `primaryLeaseId` in these messages changed in June and July 2026. The types have the later one.
    holder PartitionMessage {
        /// Asks a replica for its state.
        0 "replicaStateRequest" => ReplicaStateRequest(ReplicaStateRequest),
        /// Response to a [`ReplicaStateRequest`].
        1 "replicaStateResponse" => ReplicaStateResponse(ReplicaStateResponse),
        /// Asks the primary node for its state.
        2 "primaryStateRequest" => PrimaryStateRequest(PrimaryStateRequest),
        /// Response to a [`PrimaryStateRequest`].
        3 "primaryStateResponse" => PrimaryStateResponse(PrimaryStateResponse),
        /// Asks a replica to send, receive or drop data.
        4 "replicaDataRequest" => ReplicaDataRequest(ReplicaDataRequest),
        /// Response to a [`ReplicaDataRequest`].
        5 "replicaDataResponse" => ReplicaDataResponse(ReplicaDataResponse),
    }

    /// Asks a replica for its state.
    sequence ReplicaStateRequest {
        /// The partition.
        0 partition_id "partitionId": i32,
        /// The lease of the primary node.
        1 primary_lease_id "primaryLeaseId": u32,
        /// The position of the last message of the sender.
        2 latest_sequence_number "latestSequenceNumber": PartitionSequenceNumber,
        /// The position of the first sync point in the current files of the sender.
        3 first_sync_point_after_rollover_sequence_number "firstSyncPointAfterRolloverSequenceNumber": PartitionSequenceNumber,
    }

    /// The state of a replica.
    sequence ReplicaStateResponse {
        /// The partition.
        0 partition_id "partitionId": i32,
        /// The lease of the primary node.
        1 primary_lease_id "primaryLeaseId": u32,
        /// The position of the last message of the sender.
        2 latest_sequence_number "latestSequenceNumber": PartitionSequenceNumber,
        /// The position of the first sync point in the current files of the sender.
        3 first_sync_point_after_rollover_sequence_number "firstSyncPointAfterRolloverSequenceNumber": PartitionSequenceNumber,
    }

    /// Asks the primary node for its state.
    sequence PrimaryStateRequest {
        /// The partition.
        0 partition_id "partitionId": i32,
        /// The lease of the primary node.
        1 primary_lease_id "primaryLeaseId": u32,
        /// The position of the last message of the sender.
        2 latest_sequence_number "latestSequenceNumber": PartitionSequenceNumber,
        /// The position of the first sync point in the current files of the sender.
        3 first_sync_point_after_rollover_sequence_number "firstSyncPointAfterRolloverSequenceNumber": PartitionSequenceNumber,
    }

    /// The state of the primary node.
    sequence PrimaryStateResponse {
        /// The partition.
        0 partition_id "partitionId": i32,
        /// The lease of the primary node.
        1 primary_lease_id "primaryLeaseId": u32,
        /// The position of the last message of the sender.
        2 latest_sequence_number "latestSequenceNumber": PartitionSequenceNumber,
        /// The position of the first sync point in the current files of the sender.
        3 first_sync_point_after_rollover_sequence_number "firstSyncPointAfterRolloverSequenceNumber": PartitionSequenceNumber,
    }

    /// Asks a replica to send, receive or drop data.
    sequence ReplicaDataRequest {
        /// The partition.
        0 partition_id "partitionId": i32,
        /// The lease of the primary node.
        1 primary_lease_id "primaryLeaseId": u32,
        /// The action that the replica takes.
        2 replica_data_type "replicaDataType": ReplicaDataType,
        /// The position of the first message.
        3 begin_sequence_number "beginSequenceNumber": PartitionSequenceNumber,
        /// The position of the last message.
        4 end_sequence_number "endSequenceNumber": PartitionSequenceNumber,
    }

    /// Confirms a [`ReplicaDataRequest`].
    sequence ReplicaDataResponse {
        /// The partition.
        0 partition_id "partitionId": i32,
        /// The lease of the primary node.
        1 primary_lease_id "primaryLeaseId": u32,
        /// The action that the replica took.
        2 replica_data_type "replicaDataType": ReplicaDataType,
        /// The position of the first message.
        3 begin_sequence_number "beginSequenceNumber": PartitionSequenceNumber,
        /// The position of the last message.
        4 end_sequence_number "endSequenceNumber": PartitionSequenceNumber,
    }

    /// The action that a replica takes with data.
    enumeration ReplicaDataType {
        /// Unknown.
        E_UNKNOWN = 0,
        /// The replica sends it.
        E_PULL = 10,
        /// The replica receives it.
        E_PUSH = 20,
        /// The replica drops it.
        E_DROP = 30,
    }
}
