//! Sizes of publishes.

use super::{MqttPublish, MqttText};
use crate::room::total;

/// The maximum length of the metadata of a publish that gobridge's rules convert.
pub const MAX_METADATA: usize = 131_072;

/// The maximum remaining length of an MQTT packet.
pub const MAX_REMAINING: usize = 268_435_455;

/// Returns the length of the metadata of a publish: 13 bytes, the topic, and all properties as they are encoded.
#[must_use]
pub fn metadata_len(publish: &MqttPublish) -> usize {
    publish.topic.len().saturating_add(13).saturating_add(properties_len(publish))
}

/// Returns the length of the encoded packet, with its fixed header.
///
/// It does not count the properties that an `MqttPacket` adds to the publish, such as `topic_alias`.
#[must_use]
pub fn packet_len(publish: &MqttPublish) -> usize {
    with_fixed_header(remaining_len(publish))
}

/// Returns the length of a packet that has so many bytes after its fixed header.
pub(super) fn with_fixed_header(remaining: usize) -> usize {
    total([1, integer_len(remaining), remaining])
}

/// Returns the number of bytes after the fixed header.
pub(super) fn remaining_len(publish: &MqttPublish) -> usize {
    let packet_id = if publish.qos > 0 { 2 } else { 0 };
    let indicator = if publish.payload.is_marked_as_text() { 2 } else { 0 };
    let properties = properties_len(publish).saturating_add(indicator);
    total([2, publish.topic.len(), packet_id, integer_len(properties), properties, publish.payload.len()])
}

/// Returns the length of the properties, without their length field.
fn properties_len(publish: &MqttPublish) -> usize {
    let user = |(key, value): &(MqttText, MqttText)| key.len().saturating_add(value.len()).saturating_add(5);
    let field = |len: Option<usize>| len.map_or(0, |len| len.saturating_add(3));
    let fields = [
        field(publish.correlation_data.as_ref().map(|data| data.len())),
        field(publish.content_type.as_ref().map(|text| text.len())),
        field(publish.response_topic.as_ref().map(|text| text.len())),
        if publish.message_expiry_interval.is_some() { 5 } else { 0 },
    ];
    total(publish.user_properties.iter().map(user).chain(fields))
}

/// Returns the length of a variable byte integer.
const fn integer_len(number: usize) -> usize {
    match number {
        0..=127 => 1,
        128..=16_383 => 2,
        16_384..=2_097_151 => 3,
        _ => 4,
    }
}
