//! The limit for messages: RabbitMQ gives their properties to consumers of AMQP 0.9.1 in one frame, and does not check its size.
//! Source: tests with RabbitMQ.

use super::{AmqpId, AmqpProperties};
use crate::amqp091::{MAX_PROPERTIES, MAX_SHORT};
use crate::room::total;

/// Returns the bytes that the fields leave in that frame for application properties, or `None` if the ids are too long.
pub(super) fn application_room(fields: &AmqpProperties) -> Option<usize> {
    // Delivery mode, priority, creation time, and the `ttl` as text.
    const NUMBERS: usize = 1 + 1 + 8 + 11;
    // The frame has no place for the other fields, such as `subject`, or for longer texts.
    let texts = [&fields.content_type, &fields.content_encoding, &fields.reply_to, &fields.group_id];
    let texts = texts.into_iter().flatten().filter(|text| text.len() <= MAX_SHORT);
    let ids = [
        id_len("x-message-id", fields.message_id.as_ref()),
        id_len("x-correlation-id", fields.correlation_id.as_ref()),
    ];
    (MAX_PROPERTIES - NUMBERS).checked_sub(total(texts.map(|text| text.len().saturating_add(1)).chain(ids)))
}

/// Returns the length of an id in its longer form: RabbitMQ moves a long or binary id to a header.
fn id_len(header: &str, id: Option<&AmqpId>) -> usize {
    let len = match id {
        None => return 0,
        Some(AmqpId::String(text)) => text.len(),
        Some(AmqpId::Binary(bytes)) => bytes.len(),
        // The text of a UUID, with `urn:uuid:`, is longer than that of any number.
        Some(AmqpId::Uuid(_) | AmqpId::Ulong(_)) => 45,
    };
    // The length of the name, the type, and the length of the value.
    total([1 + 1 + 4, header.len(), len])
}
