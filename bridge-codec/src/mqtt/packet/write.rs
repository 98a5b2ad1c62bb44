//! Writes packets.

use alloc::vec::Vec;
use mqtt_protocol_core::mqtt::packet::{
    ContentType, CorrelationData, MessageExpiryInterval, PayloadFormat, PayloadFormatIndicator, Properties,
    Qos, ResponseTopic, SubscriptionIdentifier, TopicAlias, UserProperty, v5_0::Publish,
};
use mqtt_protocol_core::mqtt::result_code::MqttError;

use super::{MAX_SUBSCRIPTION_IDENTIFIER, MqttPacket};
use crate::mqtt::MqttPublish;
use crate::mqtt::limits::{check_fields, is_response_topic};
use crate::mqtt::size::{MAX_REMAINING, remaining_len};
use crate::{Code, MapError};

impl MqttPacket {
    /// Returns the bytes of the packet. Properties are sorted by their identifiers; user properties keep their order.
    ///
    /// # Errors
    /// - [`Code::PayloadTooLarge`]: a field is over 65,535 bytes, or the packet is over the maximum length of MQTT.
    /// - [`Code::InvalidPayload`]: a text contains U+0000 or is not UTF-8.
    /// - [`Code::InvalidTopic`]: there is neither topic nor alias, the Response Topic is empty, or one of them has a
    ///   wildcard.
    /// - [`Code::InvalidConfig`]: MQTT does not allow the QoS, DUP flag, Packet Identifier or a Subscription Identifier.
    pub fn encode(&self) -> Result<Vec<u8>, MapError> {
        let publish = &self.publish;
        check_fields(publish)?;
        self.check_topics()?;
        self.check_flags()?;
        // Each Subscription Identifier takes up to five bytes; Topic Alias and Payload Format Indicator
        // together take five.
        let more = self.subscription_identifiers.len().saturating_mul(5).saturating_add(5);
        if remaining_len(publish).saturating_add(more) > MAX_REMAINING {
            return Err(MapError::new(Code::PayloadTooLarge, "packet", "is over the maximum length of MQTT"));
        }
        // The checks above cover every value that `mqtt-protocol-core` is known to refuse.
        let packet = self.build().map_err(|_| MapError::new(Code::InvalidPayload, "packet", "is refused"))?;
        Ok(packet.to_continuous_buffer())
    }

    fn build(&self) -> Result<Publish, MqttError> {
        let publish = &self.publish;
        let qos = match publish.qos {
            0 => Qos::AtMostOnce,
            1 => Qos::AtLeastOnce,
            _ => Qos::ExactlyOnce,
        };
        let builder = Publish::builder()
            .topic_name(publish.topic.as_str())?
            .qos(qos)
            .dup(self.dup)
            .retain(publish.retain)
            .props(self.properties()?)
            .payload(&*publish.payload);
        match self.packet_id {
            Some(id) => builder.packet_id(id.get()).build(),
            None => builder.build(),
        }
    }

    fn check_topics(&self) -> Result<(), MapError> {
        let refused = |part: &str, text| Err(MapError::new(Code::InvalidTopic, part, text));
        let MqttPublish { topic, response_topic, .. } = &self.publish;
        if topic.is_empty() && self.topic_alias.is_none() {
            return refused("topic", "is missing");
        }
        if topic.contains(['+', '#']) {
            return refused("topic", "contains a wildcard");
        }
        if !response_topic.as_deref().is_none_or(is_response_topic) {
            return refused("Response Topic", "is empty or contains a wildcard");
        }
        Ok(())
    }

    fn check_flags(&self) -> Result<(), MapError> {
        let refused = |part: &str, text| Err(MapError::new(Code::InvalidConfig, part, text));
        match (self.publish.qos, self.packet_id) {
            (3.., _) => return refused("qos", "is not 0, 1 or 2"),
            (0, Some(_)) => return refused("Packet Identifier", "is only allowed at QoS 1 and 2"),
            (1 | 2, None) => return refused("Packet Identifier", "is missing"),
            (0, None) if self.dup => return refused("DUP", "is only allowed at QoS 1 and 2"),
            _ => {}
        }
        let fits = |id: &u32| (1..=MAX_SUBSCRIPTION_IDENTIFIER).contains(id);
        if !self.subscription_identifiers.iter().all(fits) {
            return refused("Subscription Identifier", "must be 1 to 268,435,455");
        }
        Ok(())
    }

    fn properties(&self) -> Result<Properties, MqttError> {
        let publish = &self.publish;
        let mut made = Vec::new();
        if let Some(is_text) = self.payload_is_text.or(publish.payload.is_marked_as_text().then_some(true)) {
            let format = if is_text { PayloadFormat::String } else { PayloadFormat::Binary };
            made.push(PayloadFormatIndicator::new(format)?.into());
        }
        if let Some(seconds) = publish.message_expiry_interval {
            made.push(MessageExpiryInterval::new(seconds)?.into());
        }
        if let Some(kind) = publish.content_type.as_deref() {
            made.push(ContentType::new(kind)?.into());
        }
        if let Some(topic) = publish.response_topic.as_deref() {
            made.push(ResponseTopic::new(topic)?.into());
        }
        if let Some(data) = publish.correlation_data.as_deref() {
            made.push(CorrelationData::new(data.to_vec())?.into());
        }
        for id in &self.subscription_identifiers {
            made.push(SubscriptionIdentifier::new(*id)?.into());
        }
        if let Some(alias) = self.topic_alias {
            made.push(TopicAlias::new(alias.get())?.into());
        }
        for (key, value) in &publish.user_properties {
            let (key, value) = key.as_str().zip(value.as_str()).ok_or(MqttError::MalformedPacket)?;
            made.push(UserProperty::new(key, value)?.into());
        }
        Ok(made)
    }
}
