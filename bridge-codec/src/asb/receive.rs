//! Converts Azure Service Bus messages to envelopes.

use alloc::{format, string::String};

use super::limits::MAX_PROPERTY;
use super::{AsbMessage, PREFIX, REPLY_SESSION};
use crate::amqp::{LARGEST_TTL, nested, set_header};
use crate::amqp091::ROUTING_HEADERS;
use crate::envelope::Role;
use crate::names::{ASB_DELIVERY_COUNT, is_reserved};
use crate::report::EXPIRY;
use crate::{AmqpValue, Envelope, HeaderValue, Headers, Identity, Mapped, Report, Rules, Timestamp, Why};

/// The property with the identity of a message that gobridge has scheduled again.
const ORIGINAL_ID: &str = "x-bridge.original-message-id";
/// The property that counts the deliveries before gobridge scheduled the message again.
const EARLIER_DELIVERIES: &str = "x-bridge.retry-attempt";
/// The `TimeToLive` of a message that never expires: `TimeSpan.MaxValue` of .NET.
const NEVER_MILLIS: i64 = 922_337_203_685_477;

/// The settings of an Azure Service Bus receiver.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct AsbReceiver {
    /// The queue or subscription, as `q:<queue>` or `s:<topic>:<subscription>`. It is part of identities that are made of
    /// sequence numbers.
    pub entity: String,
}

/// Converts an Azure Service Bus message to an envelope.
///
/// | Service Bus message | envelope |
/// |---|---|
/// | application property `x-bridge.original-message-id`, else `MessageId` | identity |
/// | neither | identity `asb-seq:<entity>:<sequence number>`. Without a sequence number, `new_id`, with `x-bridge.generated-id` |
/// | body | payload |
/// | `Subject` | subject, and header `asb.subject`. The queue or topic is never the subject |
/// | receive time | creation time |
/// | `ExpiresAt`, else `TimeToLive` after `EnqueuedTime` or the receive time, unless it is 0, the largest `ttl` of AMQP (2^32 - 1), or means "never" | expiry. The default rules report such a `TimeToLive` of 0 as `expiry` |
/// | `MessageId`, `CorrelationId`, `SessionId`, `PartitionKey`, `ContentType`, `To`, `ReplyTo` | headers `asb.message-id`, `.correlation-id`, `.session-id`, `.partition-key`, `.content-type`, `.to`, `.reply-to` |
/// | `ReplyToSessionId` | header `asb.reply-to-session-id`, except with gobridge's rules |
/// | `TimeToLive`, `EnqueuedTime`, `SequenceNumber` | headers `asb.ttl` (nanoseconds), `asb.enqueued-time`, `asb.sequence-number` |
/// | `DeliveryCount` plus application property `x-bridge.retry-attempt` | header `asb.delivery-count`, used to count retries |
/// | other application properties | headers of the same name and type, also lists and maps. UUIDs and symbols become text. Decimals, characters, arrays and described values, such as .NET's dates and spans, also do, and are [reported](Report::became_text). Names that start with `x-bridge.` are left out, as are the names of headers that the message's own fields have set, and lists named `CC` or `BCC`, by which RabbitMQ would route |
///
/// gobridge sets `x-bridge.retry-attempt` when it schedules a message again. Any other publisher can set it too, and so raise the count.
#[must_use]
pub fn asb_to_envelope(
    message: AsbMessage,
    options: &AsbReceiver,
    now: Timestamp,
    new_id: impl FnOnce() -> Identity,
) -> Mapped<Envelope> {
    Rules::default().asb_to_envelope(message, options, now, new_id)
}

impl Rules {
    /// Runs [`asb_to_envelope`] with these rules.
    #[must_use]
    pub fn asb_to_envelope(
        self,
        message: AsbMessage,
        options: &AsbReceiver,
        now: Timestamp,
        new_id: impl FnOnce() -> Identity,
    ) -> Mapped<Envelope> {
        let mut report = Report::default();
        let mut headers = Headers::new();
        let id = identity(&message, options);
        let earlier = earlier_deliveries(&message);
        let deliveries = i64::from(message.delivery_count).saturating_add(earlier.unwrap_or(0));
        let subject = message.subject.clone().unwrap_or_default();
        let note_if = |is_note| if is_note { Role::Note } else { Role::Data };
        let message_id = message.message_id.unwrap_or_default();
        let text = |text: Option<String>| text.map(HeaderValue::Text);
        let ttl = message.time_to_live.map(|millis| HeaderValue::Uint(millis.saturating_mul(1_000_000)));
        let fields = [
            (note_if(message_id.is_empty()), "asb.message-id", Some(message_id.into())),
            // The header is only a copy if the subject can be sent.
            (note_if((1..=MAX_PROPERTY).contains(&subject.len())), "asb.subject", text(message.subject)),
            (Role::Data, "asb.correlation-id", text(message.correlation_id)),
            (Role::Data, "asb.session-id", text(message.session_id)),
            (Role::Data, "asb.partition-key", text(message.partition_key)),
            (Role::Data, "asb.content-type", text(message.content_type)),
            (Role::Data, "asb.to", text(message.to)),
            (Role::Data, "asb.reply-to", text(message.reply_to)),
            (
                Role::Data,
                REPLY_SESSION,
                if self == Self::Preserve { text(message.reply_to_session_id) } else { None },
            ),
            (Role::Note, ASB_DELIVERY_COUNT, Some(deliveries.into())),
            (Role::Note, "asb.ttl", ttl),
            (Role::Note, "asb.enqueued-time", message.enqueued_time.map(HeaderValue::Time)),
            (Role::Note, "asb.sequence-number", message.sequence_number.map(HeaderValue::Int)),
        ];
        for (name, value) in message.application_properties {
            match (name.as_str(), value) {
                // These two have become the identity and a part of the count.
                (ORIGINAL_ID, AmqpValue::String(text)) if id.as_deref() == Some(&text) => {}
                (EARLIER_DELIVERIES, _) if earlier.is_some() => {}
                // A publisher must not replace the broker's count, or move the copy to another session.
                _ if fields.iter().any(|(_, field, value)| *field == name && value.is_some()) => {
                    report.leave_out(name, Why::Superseded)
                }
                _ if is_reserved(&name) => report.leave_out(name, Why::Reserved),
                (key, AmqpValue::List(_)) if ROUTING_HEADERS.contains(&key) => {
                    report.leave_out(name, Why::TransportName)
                }
                (_, value) => set_header(&mut headers, PREFIX, name, value, &mut report),
            }
        }
        for (role, name, value) in fields {
            match (value, headers.entries.get_mut(name)) {
                (Some(value), _) => _ = headers.insert_as(role, name, value),
                (None, Some(header)) => header.role = Role::Namesake,
                (None, None) => {}
            }
        }
        let mut envelope = Envelope::received(id, new_id, message.body, headers, now).with_rules(self);
        envelope.set_subject(subject);
        if message.time_to_live == Some(0) && message.expires_at.is_none() && self == Self::Preserve {
            report.leave_out(EXPIRY, Why::OutOfRange);
        }
        envelope.expires_at = message.expires_at.or_else(|| {
            let millis = i64::try_from(message.time_to_live?).ok()?;
            if millis == 0 || millis == i64::from(LARGEST_TTL) || millis >= NEVER_MILLIS {
                return None;
            }
            Some(message.enqueued_time.unwrap_or(now).plus_millis(millis))
        });
        Mapped { value: envelope, report }
    }
}

fn identity(message: &AsbMessage, options: &AsbReceiver) -> Option<Identity> {
    let original = match property(&message.application_properties, ORIGINAL_ID) {
        Some(AmqpValue::String(text)) => Identity::new(text.as_str()),
        _ => None,
    };
    let by_number = || {
        let number = message.sequence_number?;
        Identity::new(format!("asb-seq:{}:{number}", options.entity))
    };
    original.or_else(|| message.message_id.clone().and_then(Identity::new)).or_else(by_number)
}

/// Returns the deliveries before the message was scheduled again, unless the count is invalid or negative.
fn earlier_deliveries(message: &AsbMessage) -> Option<i64> {
    let count = property(&message.application_properties, EARLIER_DELIVERIES);
    let count = count.and_then(|count| match nested(count.clone(), &mut false) {
        HeaderValue::Text(text) => text.parse().ok(),
        #[allow(clippy::as_conversions, clippy::cast_possible_truncation, reason = "a fraction is truncated")]
        HeaderValue::Float(number) => Some(number as i64),
        value => value.as_whole().and_then(|number| number.try_into().ok()),
    });
    count.filter(|count: &i64| *count >= 0)
}

fn property<'m>(properties: &'m [(String, AmqpValue)], wanted: &str) -> Option<&'m AmqpValue> {
    properties.iter().rev().find(|(name, _)| name == wanted).map(|(_, value)| value)
}
