//! Names of headers and user properties for MQTT. They are case-sensitive.

/// The topic of a received publish.
pub(super) const TOPIC: &str = "mqtt.topic";
/// The quality of service of a received publish.
pub(super) const QOS: &str = "mqtt.qos";
/// The RETAIN flag of a received publish.
pub(super) const RETAINED: &str = "mqtt.retained";
/// The identity.
pub(super) const MESSAGE_ID: &str = "mqtt.message-id";
/// Marks an identity that gobridge's MQTT adapter generated. It is ignored in received publishes.
pub(super) const GENERATED: &str = "mqtt.generated-id";
/// The Content Type.
pub(crate) const CONTENT_TYPE: &str = "mqtt.content-type";
/// The Correlation Data, in the form of the module `correlation`.
pub(super) const CORRELATION_DATA: &str = "mqtt.correlation-data";
/// True if the Payload Format Indicator is 1.
pub(super) const IS_TEXT: &str = "mqtt.payload-is-text";
/// The Response Topic.
pub(super) const RESPONSE_TOPIC: &str = "mqtt.response-topic";
/// The subject.
pub(super) const SUBJECT: &str = "gobridge.subject";
