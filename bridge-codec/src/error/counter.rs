//! Names of gobridge's counters.

use core::fmt;

use crate::named::named;

named! {
    /// A counter of the bridge, with the name that gobridge's page on message mapping gives it.
    #[derive(PartialOrd, Ord)]
    pub enum Counter {
        /// Headers that were not sent because an SQS message has too many attributes or is too large.
        SqsDroppedAttributes = "SQSDroppedAttributes",
        /// SQS messages that cannot be converted and stay in the queue.
        SqsMalformedMessages = "SQSMalformedMessages",
        /// SQS messages that cannot be converted and were deleted after too many attempts.
        SqsPoisonDropped = "SQSPoisonDropped",
        /// MQTT publishes that were dropped.
        MqttIngressPoisonDropped = "MQTTIngressPoisonDropped",
        /// Properties of received MQTT publishes that are too long or have unsafe characters.
        MqttIngressHeaderDropped = "MQTTIngressHeaderDropped",
        /// Headers that cannot be sent to MQTT because they are not text.
        MqttNonStringHeaderDropped = "MQTTNonStringHeaderDropped",
        /// MQTT publishes that were refused before sending.
        MqttEgressRejected = "MQTTEgressRejected",
        /// AMQP messages whose body is not bytes.
        Amqp10IngressRejected = "AMQP10IngressRejected",
        /// Messages without a header that the address template needs.
        AddressTemplateErrors = "AddressTemplateErrors",
    }
}

impl fmt::Display for Counter {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.name())
    }
}
