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
pub use content_hash::ContentHash;
#[cfg(feature = "alloc")]
pub use limits::{MAX_FIELD, check_topic};
#[cfg(feature = "alloc")]
pub use message::MqttPublish;
#[cfg(feature = "mqtt")]
pub use packet::{MqttPacket, MqttPacketError};
pub use reason::{disconnect_reason, publish_reason, subscribe_reason};
#[cfg(feature = "alloc")]
pub(crate) use receive::receive;
#[cfg(feature = "alloc")]
pub use receive::{MqttProtocol, MqttReceiver, mqtt_to_envelope};
#[cfg(feature = "alloc")]
pub use send::{MqttSender, envelope_to_mqtt};
#[cfg(feature = "alloc")]
pub use size::{MAX_METADATA, MAX_REMAINING, metadata_len, packet_len};
#[cfg(feature = "alloc")]
pub use text::{MAX_TEXT, MqttText, is_safe};
#[cfg(feature = "alloc")]
pub use user::MAX_USER_PROPERTIES;

#[cfg(feature = "alloc")]
pub(crate) use header::CONTENT_TYPE;
#[cfg(feature = "alloc")]
use header::{CORRELATION_DATA, GENERATED, MESSAGE_ID, QOS, RESPONSE_TOPIC, RETAINED, SUBJECT, TOPIC};
