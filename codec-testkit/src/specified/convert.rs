//! Converts the messages to the types of `bridge-codec`, with the notes that a broker adds to a delivery.

use super::{Message, text_of};
use crate::awkward::NOW;
use bridge_codec::AmqpValue::{self as V, Binary, Long};
use bridge_codec::{
    Amqp091Message, AmqpBody, AmqpHeader, AmqpId, AmqpMessage, AmqpProperties, AsbMessage, FilaDelivery,
    MqttPublish, SqsAttribute, SqsMessage, SqsValue,
};

impl Message {
    /// Converts a message of [`sqs`](super::sqs).
    pub fn to_sqs(&self) -> SqsMessage {
        let attribute = |(name, value): &(String, V)| {
            let V::Described(typed) = value else { panic!("{value:?}") };
            let value = match &typed.1 {
                Binary(bytes) => SqsValue::Binary(bytes.clone()),
                text => SqsValue::Text(text_of(text)),
            };
            (name.clone(), SqsAttribute { data_type: text_of(&typed.0), value })
        };
        let notes = [("SentTimestamp", "1772366400000"), ("ApproximateReceiveCount", "2"), ("SenderId", "A")];
        let system =
            self.fields.iter().map(|(name, value)| (name["sqs.".len()..].to_owned(), text_of(value)));
        SqsMessage {
            message_id: Some("m".into()),
            body: "p".into(),
            attributes: self.entries.iter().map(attribute).collect(),
            system_attributes: system.chain(notes.map(|(name, text)| (name.into(), text.into()))).collect(),
            ..SqsMessage::default()
        }
    }

    /// Converts a message of [`mqtt`](super::mqtt).
    pub fn to_mqtt(&self) -> MqttPublish {
        let is_text = self.get("mqtt.payload-is-text").is_some();
        MqttPublish {
            topic: "in".into(),
            qos: self.number("mqtt.qos").unwrap_or(0),
            retain: self.get("mqtt.retained").is_some(),
            payload: self.bytes("payload").unwrap_or_default().marked_as_text(is_text),
            user_properties: self
                .entries
                .iter()
                .map(|(name, value)| (name.as_str().into(), text_of(value).into()))
                .collect(),
            correlation_data: self.bytes("mqtt.correlation-data"),
            content_type: self.text("mqtt.content-type"),
            response_topic: self.text("mqtt.response-topic"),
            message_expiry_interval: self.number("expiry"),
        }
    }

    /// Converts a message of [`amqp`](super::amqp), without its annotations and its footer.
    pub fn to_amqp(&self) -> AmqpMessage {
        let id = |name| {
            self.get(name).map(|id| match id {
                V::Ulong(number) => AmqpId::Ulong(number),
                V::Uuid(bytes) => AmqpId::Uuid(bytes),
                Binary(bytes) => AmqpId::Binary(bytes),
                text => AmqpId::String(text_of(&text)),
            })
        };
        AmqpMessage {
            header: Some(AmqpHeader {
                priority: self.number("amqp10.priority"),
                ttl: self.number("expiry"),
                first_acquirer: Some(true),
                delivery_count: Some(2),
                durable: None,
            }),
            properties: Some(AmqpProperties {
                message_id: id("amqp10.message-id"),
                user_id: self.bytes("user-id"),
                to: self.text("amqp10.to"),
                subject: self.text("amqp10.subject"),
                reply_to: self.text("amqp10.reply-to"),
                correlation_id: id("amqp10.correlation-id"),
                content_type: self.text("amqp10.content-type"),
                content_encoding: self.text("amqp10.content-encoding"),
                absolute_expiry_time: self.time("amqp10.absolute-expiry-time"),
                creation_time: self.time("amqp10.creation-time"),
                group_id: self.text("amqp10.group-id"),
                group_sequence: self.number("amqp10.group-sequence"),
                reply_to_group_id: self.text("amqp10.reply-to-group-id"),
            }),
            application_properties: Some(self.entries.clone()),
            body: Some(match self.get("body") {
                None => AmqpBody::Data(vec!["p".into()]),
                Some(V::List(parts)) => AmqpBody::Data(vec!["p".into(); parts.len()]),
                Some(value) => AmqpBody::Value(value),
            }),
            ..AmqpMessage::default()
        }
    }

    /// Converts a message of [`amqp091`](super::amqp091).
    pub fn to_amqp091(&self) -> Amqp091Message {
        let notes = [("x-delivery-count".to_owned(), Long(1)), ("x-death".to_owned(), V::List(Vec::new()))];
        Amqp091Message {
            exchange: "e".into(),
            routing_key: "in".into(),
            consumer_tag: "c".into(),
            delivery_tag: 1,
            redelivered: true,
            content_type: self.text("content-type"),
            content_encoding: self.text("content-encoding"),
            headers: [&self.entries[..], &notes].concat(),
            delivery_mode: self.number("delivery-mode"),
            priority: self.number("priority"),
            correlation_id: self.text("correlation-id"),
            reply_to: self.text("reply-to"),
            expiration: self.text("expiration"),
            message_id: self.text("message-id"),
            timestamp: self.time("timestamp"),
            kind: self.text("type"),
            user_id: self.text("user-id"),
            app_id: self.text("app-id"),
            body: "p".into(),
        }
    }

    /// Converts a message of [`asb`](super::asb).
    pub fn to_asb(&self) -> AsbMessage {
        AsbMessage {
            message_id: self.text("asb.message-id"),
            body: "p".into(),
            subject: self.text("asb.subject"),
            correlation_id: self.text("asb.correlation-id"),
            session_id: self.text("asb.session-id"),
            partition_key: self.text("asb.partition-key"),
            content_type: self.text("asb.content-type"),
            to: self.text("asb.to"),
            reply_to: self.text("asb.reply-to"),
            reply_to_session_id: self.text("asb.reply-to-session-id"),
            time_to_live: self.number("expiry"),
            application_properties: self.entries.clone(),
            delivery_count: 2,
            sequence_number: Some(5),
            enqueued_time: Some(NOW),
            expires_at: None,
        }
    }

    /// Converts a message of [`fila`](super::fila).
    pub fn to_fila(&self) -> FilaDelivery {
        FilaDelivery {
            queue: "in".into(),
            headers: self.entries.iter().map(|(name, value)| (name.clone(), text_of(value))).collect(),
            fairness_key: "default".into(),
            weight: 1,
            attempt_count: 2,
            enqueued_at: NOW,
            ..FilaDelivery::default()
        }
    }

    /// Converts a message of [`mx`](super::mx) to the JSON of its delivery.
    pub fn to_mx(&self) -> String {
        let members: Vec<_> =
            self.entries.iter().map(|(name, json)| format!(r#""{name}":{}"#, text_of(json))).collect();
        format!(
            r#"{{"consumerTag":"c","queueName":"q","messageId":"m","deliveryTag":"d","routingKey":"in","deliveryCount":2,"body":{},"headers":{{{}}}}}"#,
            self.text("body").unwrap_or("1".into()),
            members.join(","),
        )
    }
}
