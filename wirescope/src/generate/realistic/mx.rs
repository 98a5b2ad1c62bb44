//! The commands, responses and event of MessageX, each with its own payload.

use super::{CITIES, QUEUES, Seed, number, order, uuid};
use crate::generate::wanted::json_of_length;
use mx_codec::names;
use serde_json::{Map, Value, json};

const EXCHANGE: &str = "shop";
const DEAD_LETTER_QUEUE: &str = QUEUES[3];
const ROUTING_KEY: &str = "order.created";

/// Returns the message of a line. `body_len` is the length of the JSON that is published or delivered.
pub(super) fn message(kind: &str, body_len: Option<usize>, seed: &mut Seed) -> Map<String, Value> {
    let body = body_len.map_or_else(|| order(seed), json_of_length);
    let command = seed.pick(names::COMMANDS);
    let request_id = number(seed).to_string();
    let members = match kind {
        "COMMAND" => {
            let (payload, _) = payloads(command, &body, seed);
            json!({ "version": 1, "command": command, "requestId": request_id, "payload": payload })
        }
        "RESPONSE" => match payloads(command, &body, seed) {
            (_, Value::Null) => {
                let error = json!({ "code": names::ERR_UNKNOWN_COMMAND, "message": "unknown command" });
                json!({ "version": 1, "requestId": request_id, "success": false, "error": error })
            }
            (_, payload) => {
                json!({ "version": 1, "requestId": request_id, "success": true, "payload": payload })
            }
        },
        _ => json!({ "version": 1, "event": names::MESSAGE_DELIVERED, "payload": delivery(&body, seed) }),
    };
    members.as_object().cloned().unwrap_or_default()
}

/// Returns the payloads of a command and of its response. That of a heartbeat's response is null, because it always fails.
fn payloads(command: &str, body: &Value, seed: &mut Seed) -> (Value, Value) {
    let queue = seed.pick(&QUEUES);
    let id = uuid(seed);
    let flag = seed.below(2) == 0;
    let binding =
        json!({ "exchangeName": EXCHANGE, "queueName": queue, "routingKey": ROUTING_KEY, "arguments": {} });
    let with_id = |object: &Value| {
        let mut object = object.clone();
        object["id"] = id.as_str().into();
        object
    };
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
                "maxDeliveryCount": 1 + seed.below(10),
            });
            // A dead-letter queue must exist, so it is a queue that other commands declare.
            let dead_letter_queue = (queue != DEAD_LETTER_QUEUE && flag).then_some(DEAD_LETTER_QUEUE);
            let mut created = with_id(&declared);
            created["deadLetterQueue"] = dead_letter_queue.into();
            // The broker refuses `null` in a command.
            if let Some(name) = dead_letter_queue {
                declared["deadLetterQueue"] = name.into();
            }
            (declared, json!({ "queue": created }))
        }
        names::QUEUE_DELETE => {
            (json!({ "queueName": queue }), json!({ "queueName": queue, "deleted": true }))
        }
        names::EXCHANGE_DECLARE => {
            let kind = seed.pick(&["direct", "fanout", "topic", "headers"]);
            let declared = json!({ "name": EXCHANGE, "type": kind, "durable": flag });
            (declared.clone(), json!({ "exchange": with_id(&declared) }))
        }
        names::EXCHANGE_DELETE => {
            (json!({ "exchangeName": EXCHANGE }), json!({ "exchangeName": EXCHANGE, "deleted": true }))
        }
        names::BIND => (binding.clone(), json!({ "binding": with_id(&binding) })),
        names::UNBIND => (binding, json!({ "exchangeName": EXCHANGE, "queueName": queue, "removed": true })),
        names::PUBLISH => (
            json!({ "exchangeName": EXCHANGE, "routingKey": ROUTING_KEY, "message": body, "headers": headers(seed) }),
            json!({ "exchangeName": EXCHANGE, "routedQueues": seed.below(3) }),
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
                "destinationQueue": flag.then_some(queue),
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

fn delivery(body: &Value, seed: &mut Seed) -> Value {
    json!({
        "consumerTag": uuid(seed),
        "queueName": seed.pick(&QUEUES),
        "messageId": uuid(seed),
        "deliveryTag": uuid(seed),
        "body": body,
        "headers": headers(seed),
        "routingKey": ROUTING_KEY,
        "deliveryCount": 1 + seed.below(3),
        "createdAt": "2026-03-01T12:00:00.000Z",
    })
}

fn headers(seed: &mut Seed) -> Value {
    json!({ "city": seed.pick(&CITIES) })
}
