//! Converts a BlazingMQ message to a Fila message.

use std::time::SystemTime;

use anyhow::{Result, ensure};
use bmq_codec::compression::Inflater;
use bmq_codec::{CrcScope, QueueUri};
use bridge_codec::{BmqMessage, FilaEnqueue, FilaSender, bmq_to_envelope, envelope_to_fila};

use crate::store::Message;

/// The same limit as for a message that is not compressed. Without it, 64 KiB could inflate to 64 MiB.
const MAX_INFLATED_BYTES: usize = 1 << 20;

/// Returns the message for Fila, and logs the properties that it lacks.
pub fn convert(message: &Message, inflater: &mut Inflater) -> Result<FilaEnqueue> {
    let put = message.stored.message();
    // The session does not check the CRC, and Fila's consumers will not get it.
    ensure!(put.crc_scope() != CrcScope::Mismatch, "the CRC does not match the message");
    let contents = put.contents(inflater, MAX_INFLATED_BYTES)?;
    let received = BmqMessage::received(message.guid, contents.properties, contents.payload);
    let mut envelope =
        bmq_to_envelope(received, SystemTime::now().into(), || unreachable!("the GUID is the id"));

    let queue = QueueUri::parse(&message.uri)?.queue().to_owned();
    let sent = envelope_to_fila(&envelope.value, &FilaSender { address: Some(queue), default_queue: None })?;
    envelope.report.append(sent.report);
    if !envelope.report.is_empty() {
        log!("message {}: left out {:?}", message.guid, envelope.report.to_string());
    }
    Ok(sent.value)
}
