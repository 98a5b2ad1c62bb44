//! Configuring consumers (`docs/protocols/blazingmq.md#s8.7`).

use super::SubQueueIdInfo;
use crate::schema::table::*;
use crate::schema::{Array, Text};

schema! {
    /// Configures a consumer of a queue, without subscriptions.
    sequence ConfigureQueueStream<'a> {
        /// The queue id.
        0 q_id "qId": u32,
        /// How many messages the consumer can take.
        1 stream_parameters "streamParameters": QueueStreamParameters<'a>,
    }

    /// Confirms a [`ConfigureQueueStream`].
    sequence ConfigureQueueStreamResponse<'a> {
        /// The request.
        0 request "request": ConfigureQueueStream<'a>,
    }

    /// Configures the subscriptions of a consumer.
    sequence ConfigureStream<'a> {
        /// The queue id.
        0 q_id "qId": u32,
        /// The subscriptions.
        1 stream_parameters "streamParameters": StreamParameters<'a>,
    }

    /// Confirms a [`ConfigureStream`].
    sequence ConfigureStreamResponse<'a> {
        /// The request.
        0 request "request": ConfigureStream<'a>,
    }

    /// How many messages a consumer can take.
    sequence QueueStreamParameters<'a> {
        /// The application, for fan-out queues.
        0 sub_id_info "subIdInfo": Option<SubQueueIdInfo<'a>>,
        /// The maximum number of unconfirmed messages.
        1 max_unconfirmed_messages "maxUnconfirmedMessages": i64,
        /// The maximum size of all unconfirmed messages, in bytes.
        2 max_unconfirmed_bytes "maxUnconfirmedBytes": i64,
        /// Consumers with a higher priority are served first. The default means "not a consumer".
        3 consumer_priority "consumerPriority": i32 = i32::MIN,
        /// The number of consumers with this priority.
        4 consumer_priority_count "consumerPriorityCount": i32,
    }

    /// The subscriptions of a consumer.
    sequence StreamParameters<'a> {
        /// The name of the application.
        0 app_id "appId": Text<'a> = Text::new("__default"),
        /// The subscriptions. Without any, the consumer gets no messages.
        1 subscriptions "subscriptions": Array<'a, Subscription<'a>>,
    }

    /// Selects messages of a queue for a consumer.
    sequence Subscription<'a> {
        /// The subscription id, chosen by the client. Each PUSH message contains it. 0 is the default subscription.
        0 s_id "sId": u32,
        /// The condition for the messages.
        1 expression "expression": Expression<'a>,
        /// How many messages the consumer can take.
        2 consumers "consumers": Array<'a, ConsumerInfo>,
    }

    /// A condition on the properties of messages.
    sequence Expression<'a> {
        /// The version of the expression language.
        0 version "version": ExpressionVersion,
        /// The expression. It is empty if all messages match.
        1 text "text": Text<'a>,
    }

    /// The version of the expression language.
    enumeration ExpressionVersion {
        /// No expression: all messages match.
        E_UNDEFINED = 0,
        /// Version 1.
        E_VERSION_1 = 1,
    }

    /// How many messages a consumer can take.
    sequence ConsumerInfo {
        /// The maximum number of unconfirmed messages.
        0 max_unconfirmed_messages "maxUnconfirmedMessages": i64,
        /// The maximum size of all unconfirmed messages, in bytes.
        1 max_unconfirmed_bytes "maxUnconfirmedBytes": i64,
        /// Consumers with a higher priority are served first. The default means "not a consumer".
        2 consumer_priority "consumerPriority": i32 = i32::MIN,
        /// The number of consumers with this priority.
        3 consumer_priority_count "consumerPriorityCount": i32,
    }
}
