//! Converts Fila messages to envelopes.

use alloc::string::ToString;

use super::{FAIRNESS_KEY, FilaDelivery, PREFIX, WEIGHT};
use crate::envelope::{Header, Role};
use crate::names::FILA_ATTEMPT_COUNT;
use crate::own::Incoming;
use crate::{Envelope, HeaderValue, Identity, Mapped, Report, Rules, Timestamp, amqp};

/// Converts a Fila message to an envelope.
///
/// | Fila delivery | envelope |
/// |---|---|
/// | header `gobridge.message-id` | identity |
/// | `message_id` | identity, if there is no such header: the UUID in its usual form |
/// | `message_id` | header `fila.message-id` |
/// | `payload` | payload |
/// | header `gobridge.subject` | subject, no header |
/// | other `headers` | headers of the same name, the last one of each name. Names that start with `x-bridge.` or `fila.` are left out |
/// | `queue`, `fairness_key` | headers `fila.queue`, and `fila.fairness-key` unless it is empty. The queue is never the subject |
/// | `weight`, `redrive_count` | headers `fila.weight`, `fila.redrive-count`: signed numbers, or unsigned ones with gobridge's rules |
/// | headers `fila.fairness-key`, `fila.weight` | the same headers, unless the server has set another value than its default. gobridge's rules leave them out |
/// | `attempt_count` | header `fila.attempt-count` (number), used to count retries |
/// | `enqueued_at` | creation time, and header `fila.enqueued-at`. Servers of the deployed layout send 0: then the time in `message_id`, a UUID of version 7. Without either, the creation time is 0 and there is no header |
/// | `leased_at`, `lease_expires_at` | left out |
#[must_use]
pub fn fila_to_envelope(delivery: FilaDelivery) -> Mapped<Envelope> {
    Rules::default().fila_to_envelope(delivery)
}

impl Rules {
    /// Runs [`fila_to_envelope`] with these rules.
    #[must_use]
    pub fn fila_to_envelope(self, mut delivery: FilaDelivery) -> Mapped<Envelope> {
        let mut report = Report::default();
        let mut incoming = Incoming::default();
        for (name, text) in core::mem::take(&mut delivery.headers) {
            if self == Self::Gobridge || !stands_for_field(&name, &text, &delivery) {
                incoming.take(&name, Header::new(text, None), PREFIX, &mut report);
            } else {
                incoming.headers.set(name, Header::new(text, None), &mut report);
            }
        }
        let Incoming { mut headers, id, subject } = incoming;
        let uuid = amqp::uuid(delivery.message_id);
        headers.insert_as(Role::Note, "fila.message-id", uuid.as_str());
        headers.insert_as(Role::Address, "fila.queue", delivery.queue);
        if !delivery.fairness_key.is_empty() && headers.get(FAIRNESS_KEY).is_none() {
            let role = if delivery.fairness_key == "default" { Role::Note } else { Role::Data };
            headers.insert_as(role, FAIRNESS_KEY, delivery.fairness_key);
        }
        // An unsigned number goes out as a `ulong` of AMQP 1.0, which gobridge cannot pass on to AMQP 0.9.1.
        let number = |number: u32| match self {
            Self::Preserve => HeaderValue::Int(number.into()),
            Self::Gobridge => HeaderValue::Uint(number.into()),
        };
        if headers.get(WEIGHT).is_none() {
            let role = if delivery.weight <= 1 { Role::Note } else { Role::Data };
            headers.insert_as(role, WEIGHT, number(delivery.weight));
        }
        headers.insert_as(Role::Note, "fila.redrive-count", number(delivery.redrive_count));
        headers.insert_as(Role::Note, FILA_ATTEMPT_COUNT, u64::from(delivery.attempt_count));
        let given = Some(delivery.enqueued_at).filter(|time| time.as_millis() != 0);
        let enqueued_at = given.or_else(|| time_of(delivery.message_id));
        if let Some(time) = enqueued_at {
            headers.insert_as(Role::Note, "fila.enqueued-at", time);
        }
        let id = id.unwrap_or_else(|| Identity::of_text(uuid));
        let mut envelope = Envelope::new(id, delivery.payload, enqueued_at.unwrap_or_default());
        envelope.set_subject(subject);
        envelope.headers = headers;
        Mapped { value: envelope.with_rules(self), report }
    }
}

/// Returns true if a header carries a field that the producer could not set, and the server has not set it differently.
fn stands_for_field(name: &str, text: &str, delivery: &FilaDelivery) -> bool {
    match name {
        FAIRNESS_KEY => ["", "default", text].contains(&delivery.fairness_key.as_str()),
        WEIGHT => delivery.weight <= 1 || text == delivery.weight.to_string(),
        _ => false,
    }
}

/// Returns the time in a UUID of version 7: its first 48 bits (RFC 9562, section 5.7).
fn time_of(uuid: [u8; 16]) -> Option<Timestamp> {
    let [a, b, c, d, e, f, version, ..] = uuid;
    (version >> 4 == 7).then(|| Timestamp::from_millis(i64::from_be_bytes([0, 0, a, b, c, d, e, f])))
}
