//! Converts envelopes to Fila messages.

use alloc::string::{String, ToString};

use super::{FilaEnqueue, PREFIX};
use crate::names::IDEMPOTENCY_KEY;
use crate::own::{MESSAGE_ID, SUBJECT, as_text, outgoing, queue};
use crate::{Code, Envelope, MapError, Mapped, Report, Why};

/// The maximum length of a string, in bytes: its length field has 16 bits.
pub const MAX_STRING: usize = 65_535;

/// The settings of a Fila sender.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct FilaSender {
    /// The address of the message: the name of its queue.
    pub address: Option<String>,
    /// The queue of messages without an address.
    pub default_queue: Option<String>,
}

/// Converts an envelope to a Fila message of the specification. Servers of the deployed layout need [`envelope_to_deployed_fila`].
///
/// | envelope | Fila enqueue |
/// |---|---|
/// | identity | header `gobridge.message-id`, the first one. Fila gives the message its own ID |
/// | payload | `payload` |
/// | subject | header `gobridge.subject` |
/// | address, else the sender's default queue | `queue` |
/// | header `x-bridge.idempotency-key`, else identity | `idempotency_key`, with which Fila detects repetitions |
/// | headers `fila.fairness-key`, `fila.weight`, `fila.delay-ms` | `fairness_key` (text), `weight`, `delay_ms` (whole numbers) |
/// | other headers | `headers` of the same name: text, numbers, true, false and times, all as text. Left out: bytes, lists, maps, null, `fila.*` and private headers |
/// | expiry | not sent, as Fila messages do not expire |
///
/// # Errors
/// - [`Code::InvalidTopic`]: there is no queue.
/// - [`Code::PayloadTooLarge`]: a string is over 65,535 bytes, or there are more than 65,535 headers.
pub fn envelope_to_fila(envelope: &Envelope, options: &FilaSender) -> Result<Mapped<FilaEnqueue>, MapError> {
    let mut report = Report::default();
    let mut made = FilaEnqueue {
        queue: queue(options.address.as_deref(), options.default_queue.as_deref())?,
        payload: envelope.payload.clone(),
        ..FilaEnqueue::default()
    };
    made.headers.push((MESSAGE_ID.to_string(), envelope.id().to_string()));
    if let Some(subject) = envelope.subject() {
        made.headers.push((SUBJECT.to_string(), subject.to_string()));
    }
    for (name, value) in outgoing(envelope, PREFIX, &mut report) {
        match as_text(value) {
            Ok(text) => made.headers.push((name.to_string(), text)),
            Err(why) => report.leave_out(name, why),
        }
    }
    own(envelope, &mut made, &mut report);
    let key = envelope.headers.text(IDEMPOTENCY_KEY).filter(|key| !key.is_empty());
    made.idempotency_key = Some(key.unwrap_or(envelope.id()).to_string());
    check(&made)?;
    Ok(Mapped { value: made, report })
}

/// Converts an envelope to a message for Fila servers of the deployed layout, which have only `queue`, `headers` and `payload`.
///
/// The mapping is that of [`envelope_to_fila`] without `fairness_key`, `weight`, `delay_ms` and `idempotency_key`. The
/// report names each of these that had a value. That always includes `idempotency_key`: these servers do not detect
/// repetitions, so consumers must do it, by the header `gobridge.message-id`.
///
/// # Errors
/// The same as for [`envelope_to_fila`].
pub fn envelope_to_deployed_fila(
    envelope: &Envelope,
    options: &FilaSender,
) -> Result<Mapped<FilaEnqueue>, MapError> {
    let Mapped { mut value, mut report } = envelope_to_fila(envelope, options)?;
    for (field, had_value) in [
        ("fairness_key", value.fairness_key.take().is_some()),
        ("weight", value.weight.take().is_some()),
        ("delay_ms", value.delay_ms.take().is_some_and(|delay| delay > 0)),
        ("idempotency_key", value.idempotency_key.take().is_some()),
    ] {
        if had_value {
            report.leave_out(field, Why::NotInProtocol);
        }
    }
    Ok(Mapped { value, report })
}

/// Sets the fields that come from headers `fila.*`. Other headers with that prefix are left out.
fn own(envelope: &Envelope, made: &mut FilaEnqueue, report: &mut Report) {
    for (name, value) in envelope.headers.iter().filter(|(name, _)| name.starts_with(PREFIX)) {
        let why = match name {
            "fila.fairness-key" => {
                made.fairness_key = value.as_text().map(String::from);
                made.fairness_key.is_none().then_some(Why::NotText)
            }
            "fila.weight" => {
                made.weight = value.as_whole().and_then(|number| number.try_into().ok());
                made.weight.is_none().then_some(Why::OutOfRange)
            }
            "fila.delay-ms" => {
                made.delay_ms = value.as_whole().and_then(|number| number.try_into().ok());
                made.delay_ms.is_none().then_some(Why::OutOfRange)
            }
            _ => Some(Why::TransportName),
        };
        if let Some(why) = why {
            report.leave_out(name, why);
        }
    }
}

/// Checks that all strings and the number of headers fit their length fields.
fn check(made: &FilaEnqueue) -> Result<(), MapError> {
    let too_large = |part: &str, text| Err(MapError::new(Code::PayloadTooLarge, part, text));
    if made.headers.len() > MAX_STRING {
        return too_large("headers", "must be at most 65,535");
    }
    let own = [("queue", Some(&made.queue)), ("fairness_key", made.fairness_key.as_ref())];
    let own = own.into_iter().chain([("idempotency_key", made.idempotency_key.as_ref())]);
    let own = own.filter_map(|(part, text)| Some((part, text?)));
    let headers = made.headers.iter().flat_map(|(name, text)| [("header", name), ("header", text)]);
    for (part, text) in own.chain(headers) {
        if text.len() > MAX_STRING {
            return too_large(part, "is over 65,535 bytes");
        }
    }
    Ok(())
}
