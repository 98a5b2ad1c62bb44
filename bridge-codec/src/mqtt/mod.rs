//! MQTT 5 and 3.1.1.

#[cfg(feature = "alloc")]
mod broker;
#[cfg(feature = "alloc")]
mod content_hash;
#[cfg(feature = "alloc")]
mod correlation;
#[cfg(feature = "alloc")]
mod header;
#[cfg(feature = "alloc")]
mod limits;
#[cfg(feature = "alloc")]
mod message;
#[cfg(feature = "mqtt")]
pub mod packet;
mod reason;
#[cfg(feature = "alloc")]
mod receive;
#[cfg(feature = "alloc")]
mod send;
#[cfg(feature = "alloc")]
mod size;
#[cfg(feature = "alloc")]
mod text;
#[cfg(feature = "alloc")]
mod user;

#[cfg(feature = "alloc")]
pub use self::{
    content_hash::ContentHash,
    limits::{MAX_FIELD, check_topic},
    message::MqttPublish,
    receive::{MqttProtocol, MqttReceiver, mqtt_to_envelope},
    send::{MqttSender, envelope_to_mqtt},
    size::{MAX_METADATA, MAX_REMAINING, metadata_len, packet_len},
    text::{MAX_TEXT, MqttText, is_safe},
    user::MAX_USER_PROPERTIES,
};
#[cfg(feature = "mqtt")]
pub use packet::{MqttPacket, MqttPacketError};
pub use reason::{disconnect_reason, publish_reason, subscribe_reason};

#[cfg(feature = "alloc")]
pub(crate) use header::CONTENT_TYPE;
#[cfg(feature = "alloc")]
use header::{
    CORRELATION_DATA, GENERATED, IS_TEXT, MESSAGE_ID, QOS, RESPONSE_TOPIC, RETAINED, SUBJECT, TOPIC,
};
