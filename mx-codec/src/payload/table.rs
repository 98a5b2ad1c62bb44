//! The table of payloads, from which their types, readers and writers are generated.

use serde::{Deserialize, Deserializer, Serialize, de};

use super::{Password, Request, whole_number, write};
use crate::{
    Buffer, Command, EncodeError, fields,
    json::{Object, Raw, Text},
    names,
};

/// Declares payloads, and for those of commands the name of the command and the payload of the response.
macro_rules! payloads {
    ($($(#[$meta:meta])* $name:ident $(= $command:ident -> $response:ident)? {
        $($(#[$field_meta:meta])* $field:ident: $type:ty,)*
    })*) => {$(
        $(#[$meta])*
        #[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
        #[serde(rename_all = "camelCase", bound(deserialize = "'de: 'a"))]
        pub struct $name<'a> {
            $($(#[$field_meta])* pub $field: $type,)*
        }

        $(impl Request for $name<'_> {
            const COMMAND: &'static str = names::$command;
            type Response<'r> = $response<'r>;

            fn encode<B: Buffer>(&self, request_id: &str, out: &mut B) -> Result<usize, EncodeError> {
                let command = Command::new(Self::COMMAND, request_id, Object::EMPTY);
                write::frame(command, self, &fields::COMMAND_PAYLOAD, out)
            }

            #[inline]
            fn may_have_large_integer(&self) -> bool {
                write::Value::may_have_large_integer(self)
            }
        })?

        write::value!([$($command)?] $name $($field)*);
    )*

        /// Returns true for the name of a type in this module.
        #[inline(always)]
        pub(crate) fn is_payload(name: &str) -> bool {
            matches!(name, $(stringify!($name))|*)
        }
    };
}

payloads! {
    /// Introduces the client. Send this first, and wait for the response.
    ///
    /// Errors: `ERR_INVALID_CLIENT_NAME`; `ERR_ALREADY_CONNECTED` if the connection has another name. Repeating the same name
    /// always succeeds, so this command can test whether a connection is alive.
    Connect = CONNECT -> ConnectOk {
        /// The name of the client: 1 to 64 characters, not blank. The broker removes white space from both ends.
        client_name: Text<'a>,
    }

    /// The response to [`Connect`].
    ConnectOk {
        /// The broker's id for this connection.
        connection_id: Text<'a>,
        /// The name of the client.
        client_name: Text<'a>,
        /// The version of the protocol: 1.
        protocol_version: u32,
    }

    /// Authenticates the client. Send this after the response to [`Connect`], and wait for the response.
    ///
    /// Errors: `ERR_CONNECT_REQUIRED`, `ERR_ALREADY_AUTHENTICATED`, `ERR_INVALID_CREDENTIALS`; `ERR_AUTH_FAILED` for an unknown
    /// user and for a wrong password; `ERR_AUTH_INTERNAL`. After an error, the client can try again.
    Auth = AUTH -> AuthOk {
        /// The name of the user: 1 to 64 characters, not blank. The broker removes white space from both ends.
        username: Text<'a>,
        /// The password: not empty. It is sent in plain text.
        password: Password<'a>,
    }

    /// The response to [`Auth`].
    #[derive(Default)]
    AuthOk {
        /// Always true.
        authenticated: bool,
        /// The name of the user.
        username: Text<'a>,
        /// The broker's id for this connection.
        connection_id: Text<'a>,
        /// For people.
        message: Text<'a>,
    }

    /// Creates a queue, or confirms that it exists with the same options.
    ///
    /// Errors: `ERR_INVALID_QUEUE_NAME`, `ERR_INVALID_QUEUE_OPTIONS`, `ERR_INVALID_MAX_DELIVERY_COUNT`,
    /// `ERR_INVALID_DEAD_LETTER_QUEUE`; `ERR_QUEUE_DECLARE_FAILED` if the queue has other options or belongs to another
    /// connection, or if the dead-letter queue does not exist.
    ///
    /// ```
    /// use mx_codec::payload::QueueDeclare;
    /// let declare = QueueDeclare { name: "orders".into(), dead_letter_queue: Some("dead".into()), ..Default::default() };
    /// ```
    #[derive(Default)]
    QueueDeclare = QUEUE_DECLARE -> QueueDeclareOk {
        /// The name of the queue.
        name: Text<'a>,
        /// Without effect. Default: true.
        #[serde(default, deserialize_with = "not_null", skip_serializing_if = "Option::is_none")]
        durable: Option<bool>,
        /// Only this connection can use and delete the queue. The queue outlives the connection, and **then no client can use
        /// or delete it**: delete it before closing. Default: false.
        #[serde(default, deserialize_with = "not_null", skip_serializing_if = "Option::is_none")]
        exclusive: Option<bool>,
        /// Without effect. Default: false.
        #[serde(default, deserialize_with = "not_null", skip_serializing_if = "Option::is_none")]
        auto_delete: Option<bool>,
        /// How often a message is delivered before the broker gives it up: 1 to 2,147,483,647. Default: 5.
        #[serde(default, deserialize_with = "count", skip_serializing_if = "Option::is_none")]
        max_delivery_count: Option<u32>,
        /// The queue that gets the messages that were given up: an existing queue, not this one. Default: none, and the messages
        /// are never delivered again.
        #[serde(default, deserialize_with = "not_null", skip_serializing_if = "Option::is_none")]
        dead_letter_queue: Option<Text<'a>>,
    }

    /// The response to [`QueueDeclare`].
    QueueDeclareOk {
        /// The queue.
        queue: Queue<'a>,
    }

    /// A queue with its options.
    Queue {
        /// The id of the queue.
        id: Text<'a>,
        /// The name of the queue.
        name: Text<'a>,
        /// See [`QueueDeclare::durable`].
        durable: bool,
        /// See [`QueueDeclare::exclusive`].
        exclusive: bool,
        /// See [`QueueDeclare::auto_delete`].
        auto_delete: bool,
        /// See [`QueueDeclare::max_delivery_count`].
        max_delivery_count: u32,
        /// See [`QueueDeclare::dead_letter_queue`].
        dead_letter_queue: Option<Text<'a>>,
    }

    /// Deletes a queue with its messages and subscriptions. Consumers of the queue get no notice.
    ///
    /// Errors: `ERR_INVALID_QUEUE_NAME`, `ERR_QUEUE_NOT_FOUND`, `ERR_EXCLUSIVE_QUEUE_ACCESS`, `ERR_QUEUE_DELETE_FAILED`.
    QueueDelete = QUEUE_DELETE -> QueueDeleteOk {
        /// The name of the queue.
        queue_name: Text<'a>,
    }

    /// The response to [`QueueDelete`].
    QueueDeleteOk {
        /// The name of the queue.
        queue_name: Text<'a>,
        /// Always true.
        deleted: bool,
    }

    /// Creates an exchange, or confirms that it exists with the same options.
    ///
    /// Errors: `ERR_INVALID_EXCHANGE_NAME`, `ERR_INVALID_EXCHANGE_TYPE`, `ERR_INVALID_EXCHANGE_OPTIONS`;
    /// `ERR_EXCHANGE_DECLARE_FAILED` if the exchange has other options.
    ///
    /// The default has no `name` and no `type`, and the broker refuses it without either.
    #[derive(Default)]
    ExchangeDeclare = EXCHANGE_DECLARE -> ExchangeDeclareOk {
        /// The name of the exchange.
        name: Text<'a>,
        /// How the exchange selects queues: `direct`, `fanout`, `topic` or `headers`.
        r#type: Text<'a>,
        /// Without effect. Default: true.
        #[serde(default, deserialize_with = "not_null", skip_serializing_if = "Option::is_none")]
        durable: Option<bool>,
    }

    /// The response to [`ExchangeDeclare`].
    ExchangeDeclareOk {
        /// The exchange.
        exchange: Exchange<'a>,
    }

    /// An exchange with its options.
    Exchange {
        /// The id of the exchange.
        id: Text<'a>,
        /// The name of the exchange.
        name: Text<'a>,
        /// See [`ExchangeDeclare::type`].
        r#type: Text<'a>,
        /// See [`ExchangeDeclare::durable`].
        durable: bool,
    }

    /// Deletes an exchange.
    ///
    /// Errors: `ERR_INVALID_EXCHANGE_NAME`, `ERR_EXCHANGE_DELETE_FAILED`.
    ExchangeDelete = EXCHANGE_DELETE -> ExchangeDeleteOk {
        /// The name of the exchange.
        exchange_name: Text<'a>,
    }

    /// The response to [`ExchangeDelete`].
    ExchangeDeleteOk {
        /// The name of the exchange.
        exchange_name: Text<'a>,
        /// False if the exchange did not exist.
        deleted: bool,
    }

    /// Connects an exchange with a queue.
    ///
    /// Errors: `ERR_INVALID_EXCHANGE_NAME`, `ERR_INVALID_QUEUE_NAME`, `ERR_INVALID_ROUTING_KEY`, `ERR_INVALID_BINDING_ARGUMENTS`,
    /// `ERR_EXCLUSIVE_QUEUE_ACCESS`; `ERR_BIND_FAILED` if the exchange or the queue does not exist.
    #[derive(Default)]
    Bind = BIND -> BindOk {
        /// The name of the exchange.
        exchange_name: Text<'a>,
        /// The name of the queue.
        queue_name: Text<'a>,
        /// For exchanges of the types `direct` and `topic`: at most 255 characters.
        #[serde(default)]
        routing_key: Text<'a>,
        /// For exchanges of the type `headers`: at most 32 members, of which `x-match` must be `all` or `any`. Several thousand
        /// characters are too many.
        #[serde(default)]
        arguments: Object<'a>,
    }

    /// The response to [`Bind`].
    BindOk {
        /// The binding.
        binding: Binding<'a>,
    }

    /// A binding between an exchange and a queue.
    Binding {
        /// The id of the binding.
        id: Text<'a>,
        /// The name of the exchange.
        exchange_name: Text<'a>,
        /// The name of the queue.
        queue_name: Text<'a>,
        /// See [`Bind::routing_key`].
        routing_key: Text<'a>,
        /// See [`Bind::arguments`].
        arguments: Object<'a>,
    }

    /// Removes a binding.
    ///
    /// Errors: as for [`Bind`], with `ERR_UNBIND_FAILED` instead of `ERR_BIND_FAILED`. But a missing exchange or queue is not an
    /// error.
    Unbind = UNBIND -> UnbindOk {
        /// The name of the exchange.
        exchange_name: Text<'a>,
        /// The name of the queue.
        queue_name: Text<'a>,
        /// The routing key of the binding.
        #[serde(default)]
        routing_key: Text<'a>,
        /// The arguments of the binding.
        #[serde(default)]
        arguments: Object<'a>,
    }

    /// The response to [`Unbind`].
    UnbindOk {
        /// The name of the exchange.
        exchange_name: Text<'a>,
        /// The name of the queue.
        queue_name: Text<'a>,
        /// False if there was no such binding.
        removed: bool,
    }

    /// Sends a message to an exchange.
    ///
    /// Errors: `ERR_INVALID_EXCHANGE_NAME`, `ERR_INVALID_ROUTING_KEY`, `ERR_MISSING_MESSAGE`, `ERR_INVALID_HEADERS`;
    /// `ERR_PUBLISH_FAILED` if the exchange does not exist.
    ///
    /// ```
    /// use mx_codec::{json::{Object, RawBuf}, payload::{Publish, Request}};
    /// let message = RawBuf::serialize(&["any", "type"])?;
    /// let publish = Publish {
    ///     exchange_name: "sales".into(),
    ///     routing_key: "order.paid".into(),
    ///     message: message.as_raw(),
    ///     headers: Object::EMPTY,
    /// };
    /// publish.encode("7", &mut Vec::new())?;
    /// # Ok::<(), Box<dyn std::error::Error>>(())
    /// ```
    Publish = PUBLISH -> PublishOk {
        /// The name of the exchange.
        exchange_name: Text<'a>,
        /// The key that bindings are compared with: at most 255 characters.
        #[serde(default)]
        routing_key: Text<'a>,
        /// The message: any JSON value. Send binary data as a base64 string, and integers beyond 2^53 as strings.
        message: Raw<'a>,
        /// Values for the application, and for exchanges of the type `headers`. The broker changes the order of members.
        #[serde(default)]
        headers: Object<'a>,
    }

    /// The response to [`Publish`].
    PublishOk {
        /// The name of the exchange.
        exchange_name: Text<'a>,
        /// The number of queues that store the message. If it is 0, the message is lost, and a client session reports
        /// [`ERR_NOT_ROUTED`](names::ERR_NOT_ROUTED) instead of this response.
        routed_queues: u32,
    }

    /// Subscribes the connection to a queue. Repeating this returns the same subscription.
    ///
    /// **The first message can arrive before the response.** A connection gets the next message of a queue after it has settled
    /// the one before it with [`Ack`] or [`Nack`].
    ///
    /// Errors: `ERR_INVALID_QUEUE_NAME`, `ERR_QUEUE_NOT_FOUND`, `ERR_EXCLUSIVE_QUEUE_ACCESS`, `ERR_CONSUME_FAILED`.
    Consume = CONSUME -> ConsumeOk {
        /// The name of the queue.
        queue_name: Text<'a>,
    }

    /// The response to [`Consume`].
    ConsumeOk {
        /// The id of the subscription, for [`Cancel`].
        consumer_tag: Text<'a>,
        /// The name of the queue.
        queue_name: Text<'a>,
        /// The number of messages that can be unsettled at a time: 1.
        prefetch_count: u32,
        /// For people.
        message: Text<'a>,
    }

    /// Confirms a message, which deletes it.
    ///
    /// Errors: `ERR_INVALID_DELIVERY_TAG` if the message was settled or taken back before; `ERR_ACK_FAILED`.
    Ack = ACK -> AckOk {
        /// The [tag of the delivery](MessageDelivered::delivery_tag).
        delivery_tag: Text<'a>,
    }

    /// The response to [`Ack`].
    AckOk {
        /// The tag of the delivery.
        delivery_tag: Text<'a>,
        /// Always true.
        acknowledged: bool,
        /// For people.
        message: Text<'a>,
    }

    /// Rejects a message.
    ///
    /// Errors: `ERR_INVALID_DELIVERY_TAG` if the message was settled or taken back before; `ERR_INVALID_REQUEUE`,
    /// `ERR_NACK_FAILED`.
    Nack = NACK -> NackOk {
        /// The [tag of the delivery](MessageDelivered::delivery_tag).
        delivery_tag: Text<'a>,
        /// Returns the message to its queue. False **deletes the message**, even if the queue has a dead-letter queue. An absent
        /// value counts as true.
        #[serde(default = "requeue")]
        requeue: bool,
    }

    /// The response to [`Nack`].
    NackOk {
        /// The tag of the delivery.
        delivery_tag: Text<'a>,
        /// Always true.
        rejected: bool,
        /// The message returned to its queue.
        requeued: bool,
        /// The message had its last delivery, and was given up.
        dead_lettered: bool,
        /// The queue that the message came from.
        source_queue: Text<'a>,
        /// The queue that has the message now, if any.
        destination_queue: Option<Text<'a>>,
        /// For people.
        message: Text<'a>,
    }

    /// Ends a subscription. A message that was delivered can still be settled.
    ///
    /// Errors: `ERR_INVALID_CONSUMER_TAG`, `ERR_CONSUMER_NOT_FOUND`.
    Cancel = CANCEL -> CancelOk {
        /// The [tag of the subscription](ConsumeOk::consumer_tag).
        consumer_tag: Text<'a>,
    }

    /// The response to [`Cancel`].
    CancelOk {
        /// The tag of the subscription.
        consumer_tag: Text<'a>,
        /// The name of the queue.
        queue_name: Text<'a>,
        /// Always true.
        cancelled: bool,
        /// For people.
        message: Text<'a>,
    }

    /// The payload of the event `MESSAGE_DELIVERED`: a message from a queue.
    ///
    /// Settle it with [`Ack`] or [`Nack`] within 30 seconds, the broker's default. After that, it is delivered again with another
    /// tag.
    ///
    /// Only `deliveryTag` is required. Missing members are empty, `null` or 0.
    #[derive(Default)]
    MessageDelivered {
        /// The tag of the subscription. It is unknown before the response to [`Consume`]: find the consumer by `queue_name`.
        #[serde(default)]
        consumer_tag: Text<'a>,
        /// The name of the queue.
        #[serde(default)]
        queue_name: Text<'a>,
        /// The id of the message in this queue, which stays the same when the message is delivered again.
        #[serde(default)]
        message_id: Text<'a>,
        /// The id of this delivery, for [`Ack`] and [`Nack`].
        delivery_tag: Text<'a>,
        /// The [message](Publish::message), nested to any depth. Read it with [`Raw::deserialize`].
        #[serde(default)]
        body: Raw<'a>,
        /// See [`Publish::headers`]. A dead-letter queue adds headers whose names start with `x-`.
        #[serde(default)]
        headers: Object<'a>,
        /// See [`Publish::routing_key`].
        #[serde(default)]
        routing_key: Text<'a>,
        /// 1 for the first delivery from this queue.
        #[serde(default)]
        delivery_count: u32,
        /// When the message was published: UTC with milliseconds, such as `2026-03-01T09:30:00.125Z`.
        #[serde(default)]
        created_at: Text<'a>,
    }
}

fn count<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Option<u32>, D::Error> {
    let value = <Raw<'_> as Deserialize>::deserialize(deserializer)?;
    whole_number(value).map(Some).ok_or_else(|| de::Error::custom("must be an unsigned integer of 32 bits"))
}

const fn requeue() -> bool {
    true
}

/// Reads an optional member. The broker refuses `null` instead of ignoring it, and so does this.
fn not_null<'de, D: Deserializer<'de>, T: Deserialize<'de>>(deserializer: D) -> Result<Option<T>, D::Error> {
    T::deserialize(deserializer).map(Some)
}
