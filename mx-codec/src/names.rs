//! The names that MessageX defines: the [commands](COMMANDS), the event, and the [error codes](ERROR_CODES).
//!
//! The broker closes the connection when it reads any other command. Events and error codes are open: expect names
//! that are not in this list.
//!
//! ```
//! use mx_codec::{Response, json::Object, names};
//! let response = Response::failure("7", names::ERR_QUEUE_NOT_FOUND, "no such queue");
//! let failure = response.result().unwrap_err();
//! assert!(failure.code == names::ERR_QUEUE_NOT_FOUND);
//! ```

/// Declares names as constants, and the list of them.
macro_rules! names {
    ($(#[$list_doc:meta])* $list:ident { $($(#[$doc:meta])* $name:ident)* }) => {
        $($(#[$doc])* pub const $name: &str = stringify!($name);)*

        $(#[$list_doc])*
        pub const $list: &[&str] = &[$($name),*];
    };
}

names! {
    /// All commands.
    COMMANDS {
        /// Introduces the client. The first command of a connection.
        CONNECT
        /// Authenticates the client. The second command of a connection.
        AUTH
        /// Creates a queue, or confirms that it exists with the same options.
        QUEUE_DECLARE
        /// Deletes a queue with its messages and subscriptions.
        QUEUE_DELETE
        /// Creates an exchange, or confirms that it exists with the same options.
        EXCHANGE_DECLARE
        /// Deletes an exchange.
        EXCHANGE_DELETE
        /// Connects an exchange with a queue.
        BIND
        /// Removes a binding.
        UNBIND
        /// Sends a message to an exchange.
        PUBLISH
        /// Subscribes to a queue.
        CONSUME
        /// Confirms a delivery.
        ACK
        /// Rejects a delivery.
        NACK
        /// Ends a subscription.
        CANCEL
        /// Not supported: the broker always answers it with [`ERR_UNKNOWN_COMMAND`].
        HEARTBEAT
    }
}

/// The only event: a message from a queue.
pub const MESSAGE_DELIVERED: &str = "MESSAGE_DELIVERED";

names! {
    /// All error codes.
    ERROR_CODES {
        /// The broker knows the name of the command but does not support it.
        ERR_UNKNOWN_COMMAND
        /// `AUTH` has not succeeded yet.
        ERR_AUTH_REQUIRED
        /// `AUTH` came before `CONNECT`.
        ERR_CONNECT_REQUIRED
        /// `CONNECT` was repeated with another name.
        ERR_ALREADY_CONNECTED
        /// `clientName` is missing or malformed.
        ERR_INVALID_CLIENT_NAME
        /// `AUTH` was repeated after it succeeded.
        ERR_ALREADY_AUTHENTICATED
        /// `username` or `password` is missing or malformed.
        ERR_INVALID_CREDENTIALS
        /// The user is unknown or the password is wrong.
        ERR_AUTH_FAILED
        /// The database failed during `AUTH`.
        ERR_AUTH_INTERNAL
        /// The name of the queue is missing or malformed.
        ERR_INVALID_QUEUE_NAME
        /// `durable`, `exclusive` or `autoDelete` is not a boolean.
        ERR_INVALID_QUEUE_OPTIONS
        /// `maxDeliveryCount` is not an integer in range.
        ERR_INVALID_MAX_DELIVERY_COUNT
        /// `deadLetterQueue` is malformed.
        ERR_INVALID_DEAD_LETTER_QUEUE
        /// The name of the exchange is missing or malformed.
        ERR_INVALID_EXCHANGE_NAME
        /// The type of the exchange is not one of the four.
        ERR_INVALID_EXCHANGE_TYPE
        /// `durable` is not a boolean.
        ERR_INVALID_EXCHANGE_OPTIONS
        /// `routingKey` is not a string, or is too long.
        ERR_INVALID_ROUTING_KEY
        /// `arguments` is malformed.
        ERR_INVALID_BINDING_ARGUMENTS
        /// `headers` is not an object.
        ERR_INVALID_HEADERS
        /// `message` is missing.
        ERR_MISSING_MESSAGE
        /// `deliveryTag` is missing, or the delivery is settled, was taken back, or belongs to another connection.
        ERR_INVALID_DELIVERY_TAG
        /// `requeue` is not a boolean.
        ERR_INVALID_REQUEUE
        /// `consumerTag` is missing or malformed.
        ERR_INVALID_CONSUMER_TAG
        /// The queue does not exist.
        ERR_QUEUE_NOT_FOUND
        /// The connection does not have this subscription.
        ERR_CONSUMER_NOT_FOUND
        /// The queue belongs to another connection.
        ERR_EXCLUSIVE_QUEUE_ACCESS
        /// The queue exists with other options, the dead-letter queue does not exist, or the database failed.
        ERR_QUEUE_DECLARE_FAILED
        /// The database failed during `QUEUE_DELETE`.
        ERR_QUEUE_DELETE_FAILED
        /// The exchange exists with other options, or the database failed.
        ERR_EXCHANGE_DECLARE_FAILED
        /// The database failed during `EXCHANGE_DELETE`.
        ERR_EXCHANGE_DELETE_FAILED
        /// The exchange or the queue does not exist, or the database failed.
        ERR_BIND_FAILED
        /// The database failed during `UNBIND`.
        ERR_UNBIND_FAILED
        /// The exchange does not exist, or the database failed. In the second case, the message may be stored.
        ERR_PUBLISH_FAILED
        /// The database failed during `CONSUME`.
        ERR_CONSUME_FAILED
        /// `deliveryTag` is not a UUID, or the database failed.
        ERR_ACK_FAILED
        /// `deliveryTag` is not a UUID, or the database failed.
        ERR_NACK_FAILED
        /// Present in the broker's source; no input is known that causes it.
        ERR_INTERNAL
        /// Present in the broker's source; no input is known that causes it.
        ERR_CONNECTION_CLOSED
        /// Present in the broker's source; no input is known that causes it.
        ERR_NOT_CONNECTED
    }
}

/// The code with which a client session fails a `PUBLISH` whose message no queue has taken.
///
/// The broker never sends this code: it reports a success with `routedQueues: 0`. If you broadcast, and need no listener, ignore it.
pub const ERR_NOT_ROUTED: &str = "ERR_NOT_ROUTED";
