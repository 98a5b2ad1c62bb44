//! Requests and responses after the negotiation (`docs/protocols/blazingmq.md#s8.3`).

use super::{
    CloseQueue, CloseQueueResponse, ClusterMessage, ConfigureQueueStream, ConfigureQueueStreamResponse,
    ConfigureStream, ConfigureStreamResponse, OpenQueue, OpenQueueResponse, Status,
};
use crate::schema::Text;
use crate::schema::table::*;

schema! {
    /// A request or response: the contents of every CONTROL event except the first in each direction.
    envelope ControlMessage<'a> {
        /// The request id. A response repeats the id of its request. Only cluster messages may have none.
        0 r_id "rId": Option<i32>,
        /// The request or response.
        1 choice "choice": ControlChoice<'a>,
    }

    /// A request or response without its id.
    choice ControlChoice<'a> {
        /// Response to a request that failed.
        0 "status" => Status(Status<'a>),
        /// Request to end the session.
        1 "disconnect" => Disconnect(Disconnect),
        /// Confirms a [`Disconnect`]. This is the last message of the broker.
        2 "disconnectResponse" => DisconnectResponse(DisconnectResponse),
        /// A command for the broker.
        7 "adminCommand" => AdminCommand(AdminCommand<'a>),
        /// The output of an [`AdminCommand`].
        8 "adminCommandResponse" => AdminCommandResponse(AdminCommandResponse<'a>),
        /// A message between the nodes of a cluster.
        9 "clusterMessage" => ClusterMessage(ClusterMessage<'a>),
        /// Request to open a queue.
        10 "openQueue" => OpenQueue(OpenQueue<'a>),
        /// Response to an [`OpenQueue`].
        11 "openQueueResponse" => OpenQueueResponse(OpenQueueResponse<'a>),
        /// Request to close a queue.
        12 "closeQueue" => CloseQueue(CloseQueue<'a>),
        /// Response to a [`CloseQueue`].
        13 "closeQueueResponse" => CloseQueueResponse(CloseQueueResponse),
        /// Request to configure a consumer, for brokers without the feature `SUBSCRIPTIONS:CONFIGURE_STREAM`.
        14 "configureQueueStream" => ConfigureQueueStream(ConfigureQueueStream<'a>),
        /// Response to a [`ConfigureQueueStream`].
        15 "configureQueueStreamResponse" => ConfigureQueueStreamResponse(ConfigureQueueStreamResponse<'a>),
        /// Request to configure the subscriptions of a consumer.
        16 "configureStream" => ConfigureStream(ConfigureStream<'a>),
        /// Response to a [`ConfigureStream`].
        17 "configureStreamResponse" => ConfigureStreamResponse(ConfigureStreamResponse<'a>),
    }

    /// Ends the session.
    sequence Disconnect {}

    /// Confirms that the session ended.
    sequence DisconnectResponse {}

    /// A command for the broker. The client must have negotiated as [`E_TCPADMIN`](super::ClientType::E_TCPADMIN).
    sequence AdminCommand<'a> {
        /// The command.
        0 command "command": Text<'a>,
    }

    /// The output of a command.
    sequence AdminCommandResponse<'a> {
        /// The output.
        0 text "text": Text<'a>,
    }
}

impl<'a> ControlMessage<'a> {
    /// Creates a message with a request id.
    #[must_use]
    pub fn new(r_id: i32, choice: impl Into<ControlChoice<'a>>) -> Self {
        Self { r_id: Some(r_id), choice: choice.into() }
    }
}
