//! Leader election (`docs/protocols/blazingmq.md#s15.5`).

use crate::schema::table::*;

schema! {
    /// The contents of an ELECTOR event, which is always in BER.
    envelope ElectorMessage {
        /// The election term.
        0 term "term": u64,
        /// The message.
        1 choice "choice": ElectorChoice,
    }

    /// An election message without its term.
    choice ElectorChoice {
        /// A candidate asks for votes.
        0 "electionProposal" => ElectionProposal(ElectionProposal),
        /// A vote for a candidate.
        1 "electionResponse" => ElectionResponse(ElectionResponse),
        /// The leader is alive.
        2 "leaderHeartbeat" => LeaderHeartbeat(LeaderHeartbeat),
        /// The availability of a node.
        3 "electorNodeStatus" => ElectorNodeStatus(ElectorNodeStatus),
        /// Response to a [`LeaderHeartbeat`].
        4 "heartbeatResponse" => HeartbeatResponse(HeartbeatResponse),
        /// Asks whether a node would vote for the sender.
        5 "scoutingRequest" => ScoutingRequest(ScoutingRequest),
        /// Response to a [`ScoutingRequest`].
        6 "scoutingResponse" => ScoutingResponse(ScoutingResponse),
        /// The leader steps down.
        7 "leadershipCessionNotification" => LeadershipCessionNotification(LeadershipCessionNotification),
    }

    /// Asks for votes.
    sequence ElectionProposal {}

    /// A vote.
    sequence ElectionResponse {}

    /// Reports that the leader is alive.
    sequence LeaderHeartbeat {}

    /// The availability of a node.
    sequence ElectorNodeStatus {
        /// True if the node is available.
        0 is_available "isAvailable": bool,
    }

    /// Confirms a heartbeat of the leader.
    sequence HeartbeatResponse {}

    /// Asks for support before an election.
    sequence ScoutingRequest {}

    /// Answers a [`ScoutingRequest`].
    sequence ScoutingResponse {
        /// True if the node would vote for the sender of the request.
        0 will_vote "willVote": bool,
    }

    /// Reports that the leader steps down.
    sequence LeadershipCessionNotification {}
}
