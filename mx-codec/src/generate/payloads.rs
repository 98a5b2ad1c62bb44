//! The valid payloads of all commands, responses and events. `wirescope gen --realistic` shares them.

use crate::names;
use alloc::string::String;
use serde_json::{Value, json};

pub(super) const EXCHANGE: &str = "shop";
pub(super) const ROUTING_KEY: &str = "order.created";
const DEAD_LETTER_QUEUE: &str = "shipments";
const EXCHANGE_TYPES: [&str; 4] = ["direct", "fanout", "topic", "headers"];

/// Draws the parts of payloads.
///
/// The order of the calls decides the bytes that wirescope writes for a seed.
pub trait Values {
    /// Returns a number below `end`, which is not 0.
    fn below(&mut self, end: u64) -> u64;

    /// Returns the name of a queue.
    fn queue(&mut self) -> String;

    /// Returns an id or a tag.
    fn id(&mut self) -> String;

    /// Returns the headers of a message: an object.
    fn headers(&mut self) -> Value;

    /// Returns the name of an exchange.
    fn exchange(&mut self) -> String {
        EXCHANGE.into()
    }

    /// Returns a routing key.
    fn routing_key(&mut self) -> String {
        ROUTING_KEY.into()
    }
}

/// Returns the payloads of a command and of its response. That of a heartbeat's response is null, because it always fails.
pub fn of_command(command: &str, body: &Value, values: &mut impl Values) -> (Value, Value) {
    let queue = values.queue();
    let id = values.id();
    let flag = values.below(2) == 0;
    let exchange = values.exchange();
    let routing_key = values.routing_key();
    let binding =
        json!({ "exchangeName": exchange, "queueName": queue, "routingKey": routing_key, "arguments": {} });
    let with_id = |object: &Value| with(object.clone(), "id", id.as_str().into());
    match command {
        names::CONNECT => (
            json!({ "clientName": "orders-service" }),
            json!({ "connectionId": id, "clientName": "orders-service", "protocolVersion": 1 }),
        ),
        names::AUTH => (
            json!({ "username": "guest", "password": "guest" }),
            json!({ "authenticated": true, "username": "guest", "connectionId": id, "message": "authenticated" }),
        ),
        names::QUEUE_DECLARE => {
            let mut declared = json!({
                "name": queue,
                "durable": flag,
                "exclusive": false,
                "autoDelete": false,
                "maxDeliveryCount": values.below(10).saturating_add(1),
            });
            // A dead-letter queue must exist, so it is a queue that wirescope's other commands declare.
            let dead_letter_queue = (queue != DEAD_LETTER_QUEUE && flag).then_some(DEAD_LETTER_QUEUE);
            let created = with(with_id(&declared), "deadLetterQueue", json!(dead_letter_queue));
            // The broker refuses `null` in a command.
            if let Some(name) = dead_letter_queue {
                declared = with(declared, "deadLetterQueue", name.into());
            }
            (declared, json!({ "queue": created }))
        }
        names::QUEUE_DELETE => {
            (json!({ "queueName": queue }), json!({ "queueName": queue, "deleted": true }))
        }
        names::EXCHANGE_DECLARE => {
            let kind = usize::try_from(values.below(4)).ok().and_then(|index| EXCHANGE_TYPES.get(index));
            let declared = json!({ "name": exchange, "type": kind, "durable": flag });
            (declared.clone(), json!({ "exchange": with_id(&declared) }))
        }
        names::EXCHANGE_DELETE => {
            (json!({ "exchangeName": exchange }), json!({ "exchangeName": exchange, "deleted": true }))
        }
        names::BIND => (binding.clone(), json!({ "binding": with_id(&binding) })),
        names::UNBIND => (binding, json!({ "exchangeName": exchange, "queueName": queue, "removed": true })),
        names::PUBLISH => (
            json!({ "exchangeName": exchange, "routingKey": routing_key, "message": body, "headers": values.headers() }),
            json!({ "exchangeName": exchange, "routedQueues": values.below(3) }),
        ),
        names::CONSUME => (
            json!({ "queueName": queue }),
            json!({ "consumerTag": id, "queueName": queue, "prefetchCount": 1, "message": "consuming" }),
        ),
        names::ACK => (
            json!({ "deliveryTag": id }),
            json!({ "deliveryTag": id, "acknowledged": true, "message": "acknowledged" }),
        ),
        names::NACK => (
            json!({ "deliveryTag": id, "requeue": flag }),
            json!({
                "deliveryTag": id,
                "rejected": true,
                "requeued": flag,
                "deadLettered": false,
                "sourceQueue": queue,
                "destinationQueue": flag.then_some(&queue),
                "message": "rejected",
            }),
        ),
        names::CANCEL => (
            json!({ "consumerTag": id }),
            json!({ "consumerTag": id, "queueName": queue, "cancelled": true, "message": "cancelled" }),
        ),
        _ => (json!({}), Value::Null),
    }
}

/// Returns the payload of a delivery.
pub fn of_delivery(body: &Value, values: &mut impl Values) -> Value {
    json!({
        "consumerTag": values.id(),
        "queueName": values.queue(),
        "messageId": values.id(),
        "deliveryTag": values.id(),
        "body": body,
        "headers": values.headers(),
        "routingKey": values.routing_key(),
        "deliveryCount": values.below(3).saturating_add(1),
        "createdAt": "2026-03-01T12:00:00.000Z",
    })
}

/// Adds a member to an object.
fn with(mut object: Value, name: &str, value: Value) -> Value {
    if let Value::Object(members) = &mut object {
        members.insert(name.into(), value);
    }
    object
}
