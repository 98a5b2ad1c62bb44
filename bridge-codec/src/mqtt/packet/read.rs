//! Reads packets.

use alloc::string::ToString;
use bytes::Bytes;
use core::num::NonZeroU16;
use mqtt_protocol_core::mqtt::packet::{Property, v5_0::Publish};

use super::scan::{malformed, scan};
use super::{MqttPacket, MqttPacketError};
use crate::mqtt::MqttPublish;
use crate::{Counter, Poison, PoisonClass, Settle};
use codec_common::invariant::certain;

/// Bounds the memory of a packet, because a property takes far more of it than its two bytes or more on the wire.
const MAX_PROPERTIES: usize = 65_535;

impl MqttPacket {
    /// Reads exactly one packet, with its fixed header. The payload is a slice of `packet`.
    ///
    /// User properties keep their order and repetitions. An invalid Response Topic is kept too: brokers pass it on, so
    /// closing the connection would only bring the publish again.
    ///
    /// # Errors
    /// - [`MqttPacketError::Malformed`]: MQTT 5 calls the packet malformed or a protocol error.
    /// - [`MqttPacketError::Poison`]: there are more than 65,535 properties.
    pub fn decode(packet: &Bytes) -> Result<Self, MqttPacketError> {
        let parts = scan(packet)?;
        let packet_id = NonZeroU16::new(parts.packet_id);
        if parts.properties > MAX_PROPERTIES {
            let class = PoisonClass::UserProperties;
            let poison = Poison { class, settle: Settle::Acked, counter: Counter::MqttIngressPoisonDropped };
            return Err(MqttPacketError::Poison { poison, packet_id });
        }
        let head = certain(packet.get(parts.start..parts.payload));
        let (read, _) = Publish::parse(parts.flags, head.into())
            .map_err(|_| malformed(parts.start, "a property is invalid or repeated"))?;
        let publish = MqttPublish {
            topic: read.topic_name().to_string(),
            qos: (parts.flags >> 1) & 3,
            retain: read.retain(),
            payload: packet.slice(parts.payload..).into(),
            ..MqttPublish::default()
        };
        let mut made = Self { publish, dup: read.dup(), packet_id, ..Self::default() };
        for property in read.props() {
            made.take(property).map_err(|text| malformed(parts.start, text))?;
        }
        if made.publish.topic.is_empty() && made.topic_alias.is_none() {
            return Err(malformed(parts.start, "the topic and the Topic Alias are missing"));
        }
        if made.publish.topic.contains(['+', '#']) {
            return Err(malformed(parts.start, "the topic contains a wildcard"));
        }
        Ok(made)
    }

    fn take(&mut self, property: &Property) -> Result<(), &'static str> {
        let publish = &mut self.publish;
        match property {
            Property::PayloadFormatIndicator(format) => {
                self.payload_is_text = Some(format.val() != 0);
                publish.payload = publish.payload.clone().marked_as_text(format.val() != 0);
            }
            Property::MessageExpiryInterval(interval) => {
                publish.message_expiry_interval = Some(interval.val());
            }
            Property::ContentType(kind) => publish.content_type = Some(kind.val().to_string()),
            Property::ResponseTopic(topic) => publish.response_topic = Some(topic.val().to_string()),
            Property::CorrelationData(data) => publish.correlation_data = Some(data.val().to_vec().into()),
            Property::SubscriptionIdentifier(id) => self.subscription_identifiers.push(id.val()),
            Property::TopicAlias(alias) => {
                self.topic_alias = Some(NonZeroU16::new(alias.val()).ok_or("the Topic Alias is 0")?);
            }
            Property::UserProperty(user) => {
                publish.user_properties.push((user.key().into(), user.val().into()));
            }
            // `scan` rejects all other properties.
            _ => return Err("a PUBLISH cannot have this property"),
        }
        Ok(())
    }
}
