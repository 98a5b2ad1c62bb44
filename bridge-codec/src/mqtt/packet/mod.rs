//! PUBLISH packets of MQTT 5 (section 3.3), read and written with `mqtt-protocol-core`.
//!
//! This module also checks what that crate does not: U+0000 in texts, fields over 65,535 bytes, packets over the maximum
//! length, and the number of properties.

mod read;
mod scan;
mod write;

use alloc::vec::Vec;
use core::{fmt, num::NonZeroU16};

use super::MqttPublish;
use crate::Poison;

/// The largest Subscription Identifier.
pub const MAX_SUBSCRIPTION_IDENTIFIER: u32 = 268_435_455;

/// A complete PUBLISH packet: the publish, and the fields that the bridge does not convert.
///
/// ```
/// use bridge_codec::{MqttPacket, MqttPublish};
///
/// let publish = MqttPublish {
///     topic: "t".into(),
///     payload: "x".into(),
///     user_properties: vec![("k".into(), "1".into()), ("k".into(), "2".into())],
///     ..MqttPublish::default()
/// };
/// let bytes = MqttPacket::from(publish.clone()).encode()?;
/// assert_eq!(bytes, b"\x30\x13\0\x01t\x0e\x26\0\x01k\0\x011\x26\0\x01k\0\x012x");
///
/// let read = MqttPacket::decode(&bytes.into())?;
/// assert_eq!(read.publish, publish);
/// # Ok::<(), Box<dyn std::error::Error>>(())
/// ```
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct MqttPacket {
    /// Topic, QoS, RETAIN flag, payload and the properties that the bridge converts. The topic is empty if
    /// [`topic_alias`](Self::topic_alias) replaces it.
    pub publish: MqttPublish,
    /// The DUP flag: the packet may have been delivered before. Not for QoS 0.
    pub dup: bool,
    /// Packet Identifier, for QoS 1 and 2.
    pub packet_id: Option<NonZeroU16>,
    /// Payload Format Indicator: whether the payload is marked as UTF-8 text. The payload of `publish` has
    /// [this mark](crate::Payload::marked_as_text) too, which `encode` uses if this field is `None`.
    pub payload_is_text: Option<bool>,
    /// Topic Alias.
    pub topic_alias: Option<NonZeroU16>,
    /// Subscription Identifiers, from 1 to [`MAX_SUBSCRIPTION_IDENTIFIER`]. Only brokers send them.
    pub subscription_identifiers: Vec<u32>,
}

impl From<MqttPublish> for MqttPacket {
    /// Without a Packet Identifier, which a publish needs at QoS 1 and 2.
    fn from(publish: MqttPublish) -> Self {
        Self {
            payload_is_text: publish.payload.is_marked_as_text().then_some(true),
            publish,
            ..Self::default()
        }
    }
}

/// Why a packet cannot be converted.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum MqttPacketError {
    /// The packet is malformed or not a PUBLISH. Close the connection.
    Malformed {
        /// Offset of the error in the packet.
        offset: usize,
        /// A description of the error.
        text: &'static str,
    },
    /// The publish has too many properties. Drop it and acknowledge it.
    Poison {
        /// The reason and the counter.
        poison: Poison,
        /// The Packet Identifier to acknowledge, for QoS 1 and 2.
        packet_id: Option<NonZeroU16>,
    },
}

impl fmt::Display for MqttPacketError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Malformed { offset, text } => write!(f, "mqtt PUBLISH at byte {offset}: {text}"),
            Self::Poison { poison, .. } => poison.fmt(f),
        }
    }
}

impl core::error::Error for MqttPacketError {}
