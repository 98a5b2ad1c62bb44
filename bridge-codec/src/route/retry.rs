//! How often a source delivered a message.

use crate::names::{
    AMQP_DELIVERY_COUNT, ASB_DELIVERY_COUNT, FILA_ATTEMPT_COUNT, MX_DELIVERY_COUNT, RABBITMQ_DELIVERY_COUNT,
    SQS_RECEIVE_COUNT, retry_counts,
};
use crate::{HeaderValue, Headers};

/// How often the source delivered a message, the same for all transports: 1 is the first delivery.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub struct RetryCount {
    /// The count, or 0 if no header has one. A negative number is taken as it is.
    pub count: i64,
    /// True if there are retry headers and none of them can be read. This does not make the message fail.
    pub unreadable: bool,
}

impl RetryCount {
    /// Reads the count from the first of [`RETRY_COUNTS`](crate::names::RETRY_COUNTS) and
    /// [`RABBITMQ_DELIVERY_COUNT`] that has a number, whole or not, or decimal text. The counts of AMQP 1.0 and
    /// RabbitMQ start at 0, so 1 is added to them.
    ///
    /// ```
    /// use bridge_codec::{Headers, RetryCount};
    /// let headers: Headers = [("amqp10.delivery-count", 3_u64)].into_iter().collect();
    /// assert_eq!(RetryCount::read(&headers).count, 4);
    /// ```
    #[must_use]
    pub fn read(headers: &Headers) -> Self {
        let mut unreadable = false;
        for name in retry_counts() {
            let Some(value) = headers.get(name) else { continue };
            if let Some(count) = number(value) {
                let before = i64::from(name == AMQP_DELIVERY_COUNT || name == RABBITMQ_DELIVERY_COUNT);
                return Self { count: count.saturating_add(before), unreadable: false };
            }
            unreadable = true;
        }
        Self { count: 0, unreadable }
    }
}

/// Reads a number from the types that gobridge reads.
fn number(value: &HeaderValue) -> Option<i64> {
    match value {
        HeaderValue::Text(text) => text.parse().ok(),
        HeaderValue::Int(number) => Some(*number),
        HeaderValue::Uint(number) => u32::try_from(*number).ok().map(i64::from),
        #[allow(clippy::as_conversions, clippy::cast_possible_truncation, reason = "a fraction is truncated")]
        HeaderValue::Float(number) if number.is_finite() => Some(*number as i64),
        _ => None,
    }
}

/// Returns the retry count header for a kind of source.
pub(super) fn count_of_source(source: &str) -> Option<&'static str> {
    const KINDS: [(&str, &str); 14] = [
        ("sqs", SQS_RECEIVE_COUNT),
        ("aws.sqs", SQS_RECEIVE_COUNT),
        ("asb", ASB_DELIVERY_COUNT),
        ("servicebus", ASB_DELIVERY_COUNT),
        ("azure.servicebus", ASB_DELIVERY_COUNT),
        ("amqp10", AMQP_DELIVERY_COUNT),
        ("amqp1.0", AMQP_DELIVERY_COUNT),
        ("amqp.amqp10", AMQP_DELIVERY_COUNT),
        ("amqp091", RABBITMQ_DELIVERY_COUNT),
        ("amqp0.9.1", RABBITMQ_DELIVERY_COUNT),
        ("amqp.amqp091", RABBITMQ_DELIVERY_COUNT),
        ("rabbitmq", RABBITMQ_DELIVERY_COUNT),
        ("fila", FILA_ATTEMPT_COUNT),
        ("mx", MX_DELIVERY_COUNT),
    ];
    KINDS.into_iter().find(|(kind, _)| kind.eq_ignore_ascii_case(source)).map(|(_, name)| name)
}
