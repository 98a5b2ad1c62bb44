//! Converts envelopes to Fila messages.

use alloc::string::{String, ToString};

use super::{FAIRNESS_KEY, FilaEnqueue, PREFIX, WEIGHT};
use crate::names::IDEMPOTENCY_KEY;
use crate::own::{MESSAGE_ID, SUBJECT, as_text, header_text, outgoing, queue};
use crate::{Code, Envelope, MapError, Mapped, Report, Rules, Why};

/// The maximum length of a string, in bytes: its length field has 16 bits.
pub const MAX_STRING: usize = 65_535;

/// The header with the delay, in milliseconds.
const DELAY: &str = "fila.delay-ms";

/// The settings of a Fila sender.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct FilaSender {
    /// The address of the message: the name of its queue.
    pub address: Option<String>,
    /// The queue of messages without an address.
    pub default_queue: Option<String>,
}

/// Converts an envelope to a Fila message of the deployed layout, which has only `queue`, `headers` and `payload`.
///
/// | envelope | Fila enqueue |
/// |---|---|
/// | identity | header `gobridge.message-id`, the first one. Fila gives the message its own ID |
/// | payload | `payload` |
/// | subject | header `gobridge.subject` |
/// | address, else the sender's default queue | `queue` |
/// | headers `fila.fairness-key`, `fila.weight`, `x-bridge.idempotency-key` | `headers` of the same name. The server does not detect repetitions, so consumers must do it |
/// | other headers | `headers` of the same name: text, numbers, true, false and times, all as text. Left out: bytes, lists, maps, null, other `fila.*` and private headers |
/// | expiry | not sent, as Fila messages do not expire |
///
/// [`Rules::Gobridge`] gives the fields of Fila's specification, which the deployed servers do not have:
///
/// | envelope | Fila enqueue |
/// |---|---|
/// | header `x-bridge.idempotency-key`, else identity | `idempotency_key` |
/// | headers `fila.fairness-key`, `fila.weight`, `fila.delay-ms` | `fairness_key` (text), `weight`, `delay_ms` (whole numbers), and no headers |
///
/// # Errors
/// - [`Code::InvalidTopic`]: there is no queue.
/// - [`Code::InvalidPayload`]: the header `fila.delay-ms` asks the deployed layout for a delay.
/// - [`Code::PayloadTooLarge`]: a string is over 65,535 bytes, or there are more than 65,535 headers.
pub fn envelope_to_fila(envelope: &Envelope, options: &FilaSender) -> Result<Mapped<FilaEnqueue>, MapError> {
    let mut report = envelope.report_repeats();
    let mut made = FilaEnqueue {
        queue: queue(options.address.as_deref(), options.default_queue.as_deref())?,
        payload: envelope.payload.clone(),
        ..FilaEnqueue::default()
    };
    made.headers.push((MESSAGE_ID.to_string(), envelope.id().to_string()));
    if let Some(subject) = envelope.subject() {
        made.headers.push((SUBJECT.to_string(), subject.to_string()));
    }
    for (name, header) in outgoing(envelope, PREFIX, &mut report) {
        match header_text(header, envelope.rules) {
            Ok(text) => made.headers.push((name.to_string(), text)),
            Err(why) => report.leave_out(name, why),
        }
    }
    match envelope.rules {
        Rules::Preserve => add_deployed_headers(envelope, &mut made, &mut report)?,
        Rules::Gobridge => set_specified_fields(envelope, &mut made, &mut report),
    }
    check(&made)?;
    Ok(envelope.sent(made, report))
}

/// Sends fairness key and weight as headers, which a queue's script can read. Other headers `fila.*` are left out.
fn add_deployed_headers(
    envelope: &Envelope,
    made: &mut FilaEnqueue,
    report: &mut Report,
) -> Result<(), MapError> {
    for (name, value) in envelope.headers.iter().filter(|(name, _)| name.starts_with(PREFIX)) {
        match (name, as_text(value)) {
            (FAIRNESS_KEY | WEIGHT, Ok(text)) => made.headers.push((name.to_string(), text)),
            // Sending the message would deliver it too early.
            (DELAY, Ok(text)) if text != "0" => {
                return Err(MapError::new(Code::InvalidPayload, DELAY, "is not supported by Fila's servers"));
            }
            (DELAY, Ok(_)) => {}
            (FAIRNESS_KEY | WEIGHT | DELAY, Err(why)) => report.leave_out(name, why),
            _ => report.leave_out(name, Why::TransportName),
        }
    }
    Ok(())
}

/// Sets the fields that only the specification has. Other headers `fila.*` are left out.
fn set_specified_fields(envelope: &Envelope, made: &mut FilaEnqueue, report: &mut Report) {
    let key = envelope.headers.text(IDEMPOTENCY_KEY).filter(|key| !key.is_empty());
    made.idempotency_key = Some(key.unwrap_or(envelope.id()).to_string());
    for (name, value) in envelope.headers.iter().filter(|(name, _)| name.starts_with(PREFIX)) {
        let why = match name {
            FAIRNESS_KEY => {
                made.fairness_key = value.as_text().map(String::from);
                made.fairness_key.is_none().then_some(Why::NotText)
            }
            WEIGHT => {
                made.weight = value.as_whole().and_then(|number| number.try_into().ok());
                made.weight.is_none().then_some(Why::OutOfRange)
            }
            DELAY => {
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
