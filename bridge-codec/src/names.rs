//! Names of headers that the bridge uses.
//!
//! The case of reserved names does not matter; other names are case-sensitive. U+017F and U+212A count as `s` and `k`, as in
//! Unicode.

/// The prefix of all reserved names, in any case.
pub const RESERVED_PREFIX: &str = "x-bridge.";
/// The same for all messages that belong together. Routes add it if it is missing.
pub const CORRELATION_ID: &str = "x-bridge.correlation-id";
/// With gobridge's rules: MQTT Correlation Data that is not text, as unpadded URL-safe base64.
pub const CORRELATION_DATA: &str = "x-bridge.correlation-data";
/// With gobridge's rules: MQTT Content Type on its way through a receiver.
pub const CONTENT_TYPE: &str = "x-bridge.content-type";
/// `true` if the receiver had to make up the identity. Routes keep this header, as such a message has another identity each
/// time that it is delivered, so its retries cannot be counted; it is never sent.
pub const GENERATED_ID: &str = "x-bridge.generated-id";
/// The route that carries the message.
pub const ROUTE_ID: &str = "x-bridge.route-id";
/// The route that the message should take instead.
pub const ROUTE_OVERRIDE: &str = "x-bridge.route-override";
/// The bridge that carries the message.
pub const SOURCE_ID: &str = "x-bridge.source-id";
/// The key with which the sender marks repetitions of a message.
pub const IDEMPOTENCY_KEY: &str = "x-bridge.idempotency-key";
/// The deduplication id of an SQS FIFO queue.
pub const DEDUP_ID: &str = "x-bridge.dedup-id";
/// The message group of an SQS FIFO queue.
pub const ORDERING_KEY: &str = "x-bridge.ordering-key";
/// W3C trace context. Routes do not remove it.
pub const TRACEPARENT: &str = "traceparent";
/// W3C trace context. Routes do not remove it.
pub const TRACESTATE: &str = "tracestate";
/// How often SQS delivered the message: 1 on the first delivery.
pub const SQS_RECEIVE_COUNT: &str = "sqs.ApproximateReceiveCount";
/// How often Azure Service Bus delivered the message: 1 on the first delivery.
pub const ASB_DELIVERY_COUNT: &str = "asb.delivery-count";
/// How often AMQP 1.0 delivered the message before: 0 on the first delivery.
pub const AMQP_DELIVERY_COUNT: &str = "amqp10.delivery-count";

/// How often Fila delivered the message: 1 on the first delivery. Defined by this crate, as gobridge has no Fila side.
pub const FILA_ATTEMPT_COUNT: &str = "fila.attempt-count";

/// How often MessageX delivered the message: 1 on the first delivery. Defined by this crate, as gobridge has no
/// MessageX side.
pub const MX_DELIVERY_COUNT: &str = "mx.delivery-count";

/// How often a quorum queue of RabbitMQ delivered the message before. It is read after [`RETRY_COUNTS`].
pub const RABBITMQ_DELIVERY_COUNT: &str = "x-delivery-count";

/// Private bookkeeping. These headers are never sent under their own names, and a route removes them on arrival, also on
/// trusted routes; only [`GENERATED_ID`] stays.
pub const INTERNAL_ONLY: [&str; 6] =
    [ROUTE_ID, ROUTE_OVERRIDE, SOURCE_ID, CONTENT_TYPE, GENERATED_ID, CORRELATION_DATA];

/// The headers that bridges send to each other.
pub const BRIDGE_TO_BRIDGE: [&str; 10] = [
    CORRELATION_ID,
    "x-bridge.causation-id",
    IDEMPOTENCY_KEY,
    DEDUP_ID,
    ORDERING_KEY,
    "x-bridge.tenant-id",
    "x-bridge.forwarded-from",
    "x-bridge.forwarded-hop",
    TRACEPARENT,
    TRACESTATE,
];

/// The headers that count deliveries, in the order in which they are read.
pub const RETRY_COUNTS: [&str; 5] =
    [SQS_RECEIVE_COUNT, ASB_DELIVERY_COUNT, AMQP_DELIVERY_COUNT, FILA_ATTEMPT_COUNT, MX_DELIVERY_COUNT];

/// Returns all headers that count deliveries. The length of [`RETRY_COUNTS`] is part of its public type.
#[cfg(feature = "alloc")]
pub(crate) fn retry_counts() -> impl Iterator<Item = &'static str> {
    RETRY_COUNTS.into_iter().chain([RABBITMQ_DELIVERY_COUNT])
}

/// The keys that receivers find in a message for the route.
pub const LIFTED: [&str; 3] = [IDEMPOTENCY_KEY, DEDUP_ID, ORDERING_KEY];

/// Returns true if a name starts with `x-bridge.`, in any case.
///
/// ```
/// use bridge_codec::names::is_reserved;
/// assert!(is_reserved("X-Bridge.anything") && !is_reserved("x-bridge") && !is_reserved("traceparent"));
/// ```
#[must_use]
pub fn is_reserved(name: &str) -> bool {
    is_reserved_bytes(name.as_bytes())
}

pub(crate) fn is_reserved_bytes(name: &[u8]) -> bool {
    name.get(..RESERVED_PREFIX.len())
        .is_some_and(|head| head.eq_ignore_ascii_case(RESERVED_PREFIX.as_bytes()))
}

/// Returns true if a name is one of [`INTERNAL_ONLY`], in any case.
#[must_use]
pub fn is_internal_only(name: &str) -> bool {
    is_reserved(name) && among(&INTERNAL_ONLY, name)
}

/// Returns true if a header is never sent under its own name.
#[cfg(feature = "alloc")]
pub(crate) fn is_private(name: &str) -> bool {
    is_internal_only(name) || name == crate::mx::BODY_TYPE
}

/// Returns true if a name is one of [`BRIDGE_TO_BRIDGE`], in any case.
#[must_use]
pub fn is_bridge_to_bridge(name: &str) -> bool {
    among(&BRIDGE_TO_BRIDGE, name)
}

/// Returns true if a text is a valid W3C `traceparent` of version 00.
///
/// ```
/// use bridge_codec::names::is_traceparent;
/// assert!(is_traceparent("00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01"));
/// assert!(!is_traceparent("00-00000000000000000000000000000000-00f067aa0ba902b7-01"));
/// ```
#[must_use]
pub fn is_traceparent(text: &str) -> bool {
    let mut parts = text.split('-');
    let mut hex = |digits| parts.next().filter(|part| part.len() == digits && part.bytes().all(is_lower_hex));
    let version = hex(2) == Some("00");
    let ids = [32, 16].map(|digits| hex(digits).is_some_and(|id| id.bytes().any(|digit| digit != b'0')));
    let flags = hex(2).is_some();
    version && ids == [true, true] && flags && parts.next().is_none()
}

const fn is_lower_hex(byte: u8) -> bool {
    matches!(byte, b'0'..=b'9' | b'a'..=b'f')
}

fn among(names: &[&str], name: &str) -> bool {
    names.iter().any(|known| is_same(known, name))
}

/// Returns true if two reserved names are the same.
pub(crate) fn is_same(one: &str, other: &str) -> bool {
    let fold = |character| match character {
        'ſ' => 's',
        '\u{212A}' => 'k',
        _ => character.to_ascii_lowercase(),
    };
    one.chars().map(fold).eq(other.chars().map(fold))
}

/// Removes the entry with a reserved name and returns its text, unless `text` finds none or it is empty. The exact name
/// takes precedence over variants in other case, and among those the first one in byte order.
#[cfg(feature = "alloc")]
pub(crate) fn take_reserved<V>(
    entries: &mut alloc::vec::Vec<(alloc::string::String, V)>,
    wanted: &str,
    text: impl FnOnce(&V) -> Option<&str>,
) -> Option<alloc::string::String> {
    // If a name is repeated, the last value is used.
    let variants = entries.iter().enumerate().rev().filter(|(_, (name, _))| is_same(name, wanted));
    let (index, (_, value)) = variants.min_by_key(|&(_, (name, _))| (name != wanted, name))?;
    let text = text(value).filter(|text| !text.is_empty())?.into();
    entries.remove(index);
    Some(text)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_two_classes_are_disjoint_and_hold_all_lifted_names() {
        assert!(INTERNAL_ONLY.iter().all(|name| is_reserved(name) && !is_bridge_to_bridge(name)));
        assert!(BRIDGE_TO_BRIDGE.iter().all(|name| !is_internal_only(name)));
        assert!(LIFTED.iter().all(|name| is_bridge_to_bridge(name)));
    }

    #[test]
    fn reserved_names_ignore_case() {
        assert!(is_reserved("X-BRIDGE.x") && is_internal_only("X-Bridge.Route-ID"));
        assert!(
            is_internal_only("x-bridge.ſource-id") && is_bridge_to_bridge("X-BRIDGE.IDEMPOTENCY-\u{212A}EY")
        );
        assert!(!is_reserved("x-brıdge.x") && !is_reserved("x-bridged.x") && !is_reserved(""));
    }
}
