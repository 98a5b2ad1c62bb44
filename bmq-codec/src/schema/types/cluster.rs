//! Messages between the nodes of a cluster (`docs/protocols/blazingmq.md#s15.6`).

use super::{
    PartitionMessage, PartitionSyncDataQuery, PartitionSyncDataQueryResponse, PartitionSyncDataQueryStatus,
    PartitionSyncStateQuery, PartitionSyncStateQueryResponse, PrimaryStatusAdvisory, StorageSyncRequest,
    StorageSyncResponse,
};
use crate::schema::table::*;
use crate::schema::{Array, Text};

schema! {
    /// A message between the nodes of a cluster, in a CONTROL event or a record of a CLUSTER_STATE event.
    holder ClusterMessage<'a> {
        /// The primary nodes of partitions.
        0 "partitionPrimaryAdvisory" => PartitionPrimaryAdvisory(PartitionPrimaryAdvisory<'a>),
        /// The state of the cluster, from the leader.
        1 "leaderAdvisory" => LeaderAdvisory(LeaderAdvisory<'a>),
        /// Queues that were assigned to partitions.
        2 "queueAssignmentAdvisory" => QueueAssignmentAdvisory(QueueAssignmentAdvisory<'a>),
        /// The status of a node.
        3 "nodeStatusAdvisory" => NodeStatusAdvisory(NodeStatusAdvisory),
        /// Asks a node how much of the state of the cluster it has.
        4 "leaderSyncStateQuery" => LeaderSyncStateQuery(LeaderSyncStateQuery),
        /// Response to a [`LeaderSyncStateQuery`].
        5 "leaderSyncStateQueryResponse" => LeaderSyncStateQueryResponse(LeaderSyncStateQueryResponse),
        /// Asks a node for the state of the cluster.
        6 "leaderSyncDataQuery" => LeaderSyncDataQuery(LeaderSyncDataQuery),
        /// Response to a [`LeaderSyncDataQuery`].
        7 "leaderSyncDataQueryResponse" => LeaderSyncDataQueryResponse(LeaderSyncDataQueryResponse<'a>),
        /// Asks the leader to assign a queue to a partition.
        8 "queueAssignmentRequest" => QueueAssignmentRequest(QueueAssignmentRequest<'a>),
        /// Asks for the files of a partition.
        9 "storageSyncRequest" => StorageSyncRequest(StorageSyncRequest),
        /// Response to a [`StorageSyncRequest`].
        10 "storageSyncResponse" => StorageSyncResponse(StorageSyncResponse),
        /// Asks for the state of a partition.
        11 "partitionSyncStateQuery" => PartitionSyncStateQuery(PartitionSyncStateQuery),
        /// Response to a [`PartitionSyncStateQuery`].
        12 "partitionSyncStateQueryResponse" => PartitionSyncStateQueryResponse(PartitionSyncStateQueryResponse),
        /// Asks for messages of a partition.
        13 "partitionSyncDataQuery" => PartitionSyncDataQuery(PartitionSyncDataQuery),
        /// Response to a [`PartitionSyncDataQuery`]. The messages follow.
        14 "partitionSyncDataQueryResponse" => PartitionSyncDataQueryResponse(PartitionSyncDataQueryResponse),
        /// The result of sending the messages of a partition.
        15 "partitionSyncDataQueryStatus" => PartitionSyncDataQueryStatus(PartitionSyncDataQueryStatus<'a>),
        /// The status of a primary node.
        16 "primaryStatusAdvisory" => PrimaryStatusAdvisory(PrimaryStatusAdvisory),
        /// Unused.
        17 "clusterSyncRequest" => ClusterSyncRequest(ClusterSyncRequest),
        /// Unused.
        18 "clusterSyncResponse" => ClusterSyncResponse(ClusterSyncResponse),
        /// Unused.
        19 "queueUnassignedAdvisory" => QueueUnassignedAdvisory(QueueUnassignedAdvisory),
        /// Queues that are no longer assigned to a partition.
        20 "queueUnAssignmentAdvisory" => QueueUnAssignmentAdvisory(QueueUnAssignmentAdvisory<'a>),
        /// Acknowledges an advisory of the leader.
        21 "leaderAdvisoryAck" => LeaderAdvisoryAck(LeaderAdvisoryAck),
        /// Commits an advisory of the leader.
        22 "leaderAdvisoryCommit" => LeaderAdvisoryCommit(LeaderAdvisoryCommit),
        /// The state of a node.
        23 "stateNotification" => StateNotification(StateNotification),
        /// Announces that a node stops.
        24 "stopRequest" => StopRequest(StopRequest<'a>),
        /// Response to a [`StopRequest`].
        25 "stopResponse" => StopResponse(StopResponse<'a>),
        /// Asks the leader to unassign a queue.
        26 "queueUnassignmentRequest" => QueueUnassignmentRequest(QueueUnassignmentRequest<'a>),
        /// Applications that were added to or removed from queues.
        27 "queueUpdateAdvisory" => QueueUpdateAdvisory(QueueUpdateAdvisory<'a>),
        /// A message of the state machine that synchronises the state of the cluster.
        28 "clusterStateFSMMessage" => ClusterStateFSMMessage(ClusterStateFSMMessage<'a>),
        /// A message of the state machine that synchronises a partition.
        29 "partitionMessage" => PartitionMessage(PartitionMessage),
    }

    /// Unused.
    sequence ClusterSyncRequest {}

    /// Unused.
    sequence ClusterSyncResponse {}

    /// Unused.
    sequence QueueUnassignedAdvisory {}

    /// The position of a message among all messages of leaders.
    sequence LeaderMessageSequence {
        /// The term in which the leader was elected.
        0 elector_term "electorTerm": u64,
        /// The number of the message in this term.
        1 sequence_number "sequenceNumber": u64,
    }

    /// The primary node of a partition.
    sequence PartitionPrimaryInfo {
        /// The partition.
        0 partition_id "partitionId": i32,
        /// The number of the node in the cluster.
        1 primary_node_id "primaryNodeId": i32,
        /// The number of the lease. It increases with every change of the primary node.
        2 primary_lease_id "primaryLeaseId": u32,
    }

    /// An application of a queue.
    sequence AppIdInfo<'a> {
        /// The name of the application.
        0 app_id "appId": Text<'a>,
        /// The key of the application in storage.
        1 app_key "appKey": &'a [u8],
    }

    /// A queue that is assigned to a partition.
    sequence QueueInfo<'a> {
        /// The URI of the queue.
        0 uri "uri": Text<'a>,
        /// The key of the queue in storage.
        1 key "key": &'a [u8],
        /// The partition.
        2 partition_id "partitionId": i32,
        /// The applications of the queue.
        3 app_ids "appIds": Array<'a, AppIdInfo<'a>>,
    }

    /// Applications that were added to or removed from a queue.
    sequence QueueInfoUpdate<'a> {
        /// The URI of the queue.
        0 uri "uri": Text<'a>,
        /// The key of the queue in storage.
        1 key "key": &'a [u8],
        /// The partition to which the queue is assigned.
        2 partition_id "partitionId": i32,
        /// The added applications.
        3 added_app_ids "addedAppIds": Array<'a, AppIdInfo<'a>>,
        /// The removed applications.
        4 removed_app_ids "removedAppIds": Array<'a, AppIdInfo<'a>>,
        /// The domain of the queue.
        5 domain "domain": Text<'a>,
    }

    /// The primary nodes of partitions.
    sequence PartitionPrimaryAdvisory<'a> {
        /// The position of this message.
        0 sequence_number "sequenceNumber": LeaderMessageSequence,
        /// The primary nodes.
        1 partitions "partitions": Array<'a, PartitionPrimaryInfo>,
    }

    /// The state of the cluster.
    sequence LeaderAdvisory<'a> {
        /// The position of this message.
        0 sequence_number "sequenceNumber": LeaderMessageSequence,
        /// The primary nodes.
        1 partitions "partitions": Array<'a, PartitionPrimaryInfo>,
        /// The assigned queues.
        2 queues "queues": Array<'a, QueueInfo<'a>>,
    }

    /// Queues that were assigned to partitions.
    sequence QueueAssignmentAdvisory<'a> {
        /// The position of this message.
        0 sequence_number "sequenceNumber": LeaderMessageSequence,
        /// The queues.
        1 queues "queues": Array<'a, QueueInfo<'a>>,
    }

    /// Applications that were added to or removed from queues.
    sequence QueueUpdateAdvisory<'a> {
        /// The position of this message.
        0 sequence_number "sequenceNumber": LeaderMessageSequence,
        /// The changes of each queue.
        1 queue_updates "queueUpdates": Array<'a, QueueInfoUpdate<'a>>,
    }

    /// Queues that are no longer assigned to a partition.
    sequence QueueUnAssignmentAdvisory<'a> {
        /// The position of this message.
        0 sequence_number "sequenceNumber": LeaderMessageSequence,
        /// The partition.
        1 partition_id "partitionId": i32,
        /// The lease of the primary node.
        2 primary_lease_id "primaryLeaseId": u32,
        /// The number of the primary node in the cluster.
        3 primary_node_id "primaryNodeId": i32,
        /// The queues.
        4 queues "queues": Array<'a, QueueInfo<'a>>,
    }

    /// Acknowledges an advisory of the leader.
    sequence LeaderAdvisoryAck {
        /// The position of the advisory.
        0 sequence_number_acked "sequenceNumberAcked": LeaderMessageSequence,
    }

    /// Commits an advisory of the leader.
    sequence LeaderAdvisoryCommit {
        /// The position of this message.
        0 sequence_number "sequenceNumber": LeaderMessageSequence,
        /// The position of the advisory.
        1 sequence_number_committed "sequenceNumberCommitted": LeaderMessageSequence,
    }

    /// The state of a node.
    holder StateNotification {
        /// The leader is passive.
        0 "leaderPassive" => LeaderPassive(LeaderPassive),
    }

    /// Reports that the leader is passive.
    sequence LeaderPassive {}

    /// The status of a node.
    sequence NodeStatusAdvisory {
        /// The status.
        0 status "status": NodeStatus,
    }

    /// Whether a node is available.
    enumeration NodeStatus {
        /// Unknown.
        E_UNKNOWN = 0,
        /// The node is starting.
        E_STARTING = 10,
        /// The node is available.
        E_AVAILABLE = 20,
        /// The node is stopping.
        E_STOPPING = 30,
        /// The node is unavailable.
        E_UNAVAILABLE = 40,
    }

    /// Asks a node how much of the state of the cluster it has.
    sequence LeaderSyncStateQuery {}

    /// Asks a node for the state of the cluster.
    sequence LeaderSyncDataQuery {}

    /// How much of the state of the cluster a node has.
    sequence LeaderSyncStateQueryResponse {
        /// The position of the last message of a leader that the node has.
        0 leader_message_sequence "leaderMessageSequence": LeaderMessageSequence,
    }

    /// The state of the cluster that a node has.
    sequence LeaderSyncDataQueryResponse<'a> {
        /// The state.
        0 leader_sync_data "leaderSyncData": LeaderAdvisory<'a>,
    }

    /// Asks the leader to assign a queue to a partition.
    sequence QueueAssignmentRequest<'a> {
        /// The URI of the queue.
        0 queue_uri "queueUri": Text<'a>,
    }

    /// Asks the leader to unassign a queue.
    sequence QueueUnassignmentRequest<'a> {
        /// The URI of the queue.
        0 queue_uri "queueUri": Text<'a>,
        /// The partition to which the queue is assigned.
        1 partition_id "partitionId": i32,
        /// The key of the queue in storage.
        2 queue_key "queueKey": &'a [u8],
    }

    /// Announces that a node stops.
    sequence StopRequest<'a> {
        /// The name of the cluster.
        0 cluster_name "clusterName": Text<'a>,
        /// The version of the shutdown procedure.
        1 version "version": i32 = 1,
    }

    /// Confirms a [`StopRequest`].
    sequence StopResponse<'a> {
        /// The name of the cluster.
        0 cluster_name "clusterName": Text<'a>,
    }

    /// A message of the state machine that synchronises the state of the cluster.
    holder ClusterStateFSMMessage<'a> {
        /// Asks a follower for the position of its last message.
        0 "followerLSNRequest" => FollowerLsnRequest(FollowerLsnRequest),
        /// Response to a [`FollowerLsnRequest`].
        1 "followerLSNResponse" => FollowerLsnResponse(FollowerLsnResponse),
        /// Registers a follower with the leader.
        2 "registrationRequest" => RegistrationRequest(RegistrationRequest),
        /// Response to a [`RegistrationRequest`].
        3 "registrationResponse" => RegistrationResponse(RegistrationResponse),
        /// Asks a follower for the state of the cluster.
        4 "followerClusterStateRequest" => FollowerClusterStateRequest(FollowerClusterStateRequest),
        /// Response to a [`FollowerClusterStateRequest`].
        5 "followerClusterStateResponse" => FollowerClusterStateResponse(FollowerClusterStateResponse<'a>),
    }

    /// Asks a follower for the position of its last message.
    sequence FollowerLsnRequest {}

    /// The position of the last message of a follower.
    sequence FollowerLsnResponse {
        /// The position.
        0 sequence_number "sequenceNumber": LeaderMessageSequence,
    }

    /// Registers a follower with the leader.
    sequence RegistrationRequest {
        /// The position of the last message that the follower has.
        0 sequence_number "sequenceNumber": LeaderMessageSequence,
    }

    /// Confirms a [`RegistrationRequest`].
    sequence RegistrationResponse {}

    /// Asks a follower for the state of the cluster.
    sequence FollowerClusterStateRequest {}

    /// The state of the cluster that a follower has.
    sequence FollowerClusterStateResponse<'a> {
        /// The state.
        0 cluster_state_snapshot "clusterStateSnapshot": LeaderAdvisory<'a>,
    }
}
