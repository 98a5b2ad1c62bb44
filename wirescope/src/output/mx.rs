//! Describes MessageX commands and events in a few words.

use crate::sink::members::{Group, Member};
use mx_codec::json::Raw;
use mx_codec::names;

/// The members of the payload that describe each command or event, with the text before each.
const DESCRIPTIONS: [(&str, &[(&str, &str)]); 14] = [
    (names::CONNECT, &[(" as ", "clientName")]),
    (names::AUTH, &[(" as ", "username")]),
    (names::QUEUE_DECLARE, &[(" ", "name")]),
    (names::QUEUE_DELETE, &[(" ", "queueName")]),
    (names::EXCHANGE_DECLARE, &[(" ", "name"), (" of type ", "type")]),
    (names::EXCHANGE_DELETE, &[(" ", "exchangeName")]),
    (names::BIND, &[(" ", "queueName"), (" to ", "exchangeName"), (" with key ", "routingKey")]),
    (names::UNBIND, &[(" ", "queueName"), (" from ", "exchangeName"), (" with key ", "routingKey")]),
    (names::PUBLISH, &[(" to ", "exchangeName"), (" with key ", "routingKey")]),
    (names::CONSUME, &[(" from ", "queueName")]),
    (names::ACK, &[(" ", "deliveryTag")]),
    (names::NACK, &[(" ", "deliveryTag")]),
    (names::CANCEL, &[(" ", "consumerTag")]),
    (names::MESSAGE_DELIVERED, &[(" from ", "queueName")]),
];

/// Describes a command or an event in a few words, such as `PUBLISH to orders`. Returns `None` for a response.
pub(crate) fn describe(message: Group<'_>) -> Option<String> {
    let name = message.get("command").or_else(|| message.get("event"))?.text()?;
    let members =
        DESCRIPTIONS.iter().find(|(known, _)| *known == name).map_or(&[][..], |(_, members)| members);
    let payload = match message.get("payload").or_else(|| message.get("payloadText")) {
        Some(Member::Json(payload) | Member::Text(payload)) => Raw::new(payload).ok(),
        _ => None,
    };
    let payload = payload.and_then(|payload| payload.as_object()).unwrap_or_default();
    let mut description = name.to_owned();
    for (before, member) in members {
        if let Some(text) =
            payload.get(member).and_then(|value| value.as_text()).filter(|text| !text.is_empty())
        {
            description.push_str(before);
            description.push_str(&text.to_cow());
        }
    }
    Some(description)
}
