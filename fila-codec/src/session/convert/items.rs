//! Conversion of the items of batches.

use super::UNKNOWN_FIELD;
use crate::message::{AckItem, DeliveredMessage, EnqueueItemResult, EnqueueMessage, NackItem};
use crate::types::Str;
use crate::wire::{Wire, field};
use crate::{EncodeError, ErrorCode, FieldRef, Uuid, deployed};
use alloc::vec::Vec;

/// An item that both layouts have.
pub(super) trait Item {
    /// Appends the item in the other layout.
    fn convert(self, out: &mut Vec<u8>) -> Result<(), EncodeError>;

    /// Returns the server's reason if the item has failed. It can be empty.
    fn reason(&self) -> Option<&str> {
        None
    }
}

impl Item for EnqueueMessage<'_> {
    fn convert(self, out: &mut Vec<u8>) -> Result<(), EncodeError> {
        let Self { queue, headers, payload, fairness_key, weight, delay_ms, idempotency_key } = self;
        absent(fairness_key, field!(EnqueueMessage.fairness_key))?;
        absent(weight, field!(EnqueueMessage.weight))?;
        absent(delay_ms.filter(|delay| *delay != 0), field!(EnqueueMessage.delay_ms))?;
        absent(idempotency_key, field!(EnqueueMessage.idempotency_key))?;
        deployed::EnqueueMessage { queue, headers, payload }.encode(out);
        Ok(())
    }
}

impl Item for deployed::EnqueueMessage<'_> {
    fn convert(self, out: &mut Vec<u8>) -> Result<(), EncodeError> {
        let Self { queue, headers, payload } = self;
        EnqueueMessage { queue, headers, payload, ..Default::default() }.encode(out);
        Ok(())
    }
}

impl Item for EnqueueItemResult {
    fn convert(self, out: &mut Vec<u8>) -> Result<(), EncodeError> {
        deployed::EnqueueItemResult {
            error_code: self.error_code,
            message_id: text(self.message_id, &mut Uuid::encode_buffer()),
        }
        .encode(out);
        Ok(())
    }
}

impl Item for deployed::EnqueueItemResult<'_> {
    /// The node of a cluster puts it in the place of the id. A real id is no reason.
    fn reason(&self) -> Option<&str> {
        let text = self.message_id.as_str();
        (!self.error_code.is_ok()).then(|| if Uuid::try_parse(text).is_ok() { "" } else { text })
    }

    fn convert(self, out: &mut Vec<u8>) -> Result<(), EncodeError> {
        EnqueueItemResult {
            error_code: self.error_code,
            message_id: uuid(self.message_id),
            duplicate: false,
        }
        .encode(out);
        Ok(())
    }
}

impl Item for DeliveredMessage<'_> {
    fn convert(self, out: &mut Vec<u8>) -> Result<(), EncodeError> {
        deployed::DeliveredMessage {
            message_id: text(self.message_id, &mut Uuid::encode_buffer()),
            attempt_count: self.attempt_count.saturating_sub(1),
            queue: self.queue,
            headers: self.headers,
            payload: self.payload,
            fairness_key: self.fairness_key,
            weight: self.weight,
            enqueued_at: self.enqueued_at,
            leased_at: self.leased_at,
            ..Default::default()
        }
        .encode(out);
        Ok(())
    }
}

impl Item for deployed::DeliveredMessage<'_> {
    fn convert(self, out: &mut Vec<u8>) -> Result<(), EncodeError> {
        DeliveredMessage {
            message_id: uuid(self.message_id),
            attempt_count: self.attempt_count.saturating_add(1),
            queue: self.queue,
            headers: self.headers,
            payload: self.payload,
            fairness_key: self.fairness_key,
            weight: self.weight,
            enqueued_at: self.enqueued_at,
            leased_at: self.leased_at,
            ..Default::default()
        }
        .encode(out);
        Ok(())
    }
}

impl Item for AckItem<'_> {
    fn convert(self, out: &mut Vec<u8>) -> Result<(), EncodeError> {
        deployed::AckItem {
            queue: self.queue,
            message_id: text(self.message_id, &mut Uuid::encode_buffer()),
        }
        .encode(out);
        Ok(())
    }
}

impl Item for deployed::AckItem<'_> {
    fn convert(self, out: &mut Vec<u8>) -> Result<(), EncodeError> {
        AckItem { queue: self.queue, message_id: uuid(self.message_id) }.encode(out);
        Ok(())
    }
}

impl Item for NackItem<'_> {
    fn convert(self, out: &mut Vec<u8>) -> Result<(), EncodeError> {
        absent(self.retry_after_ms, field!(NackItem.retry_after_ms))?;
        deployed::NackItem {
            queue: self.queue,
            message_id: text(self.message_id, &mut Uuid::encode_buffer()),
            error: self.error,
        }
        .encode(out);
        Ok(())
    }
}

impl Item for deployed::NackItem<'_> {
    fn convert(self, out: &mut Vec<u8>) -> Result<(), EncodeError> {
        NackItem {
            queue: self.queue,
            message_id: uuid(self.message_id),
            error: self.error,
            retry_after_ms: None,
        }
        .encode(out);
        Ok(())
    }
}

impl Item for ErrorCode {
    fn convert(self, out: &mut Vec<u8>) -> Result<(), EncodeError> {
        self.encode(out);
        Ok(())
    }
}

/// Refuses a value for a field that the deployed layout lacks.
fn absent<T>(value: Option<T>, at: FieldRef) -> Result<(), EncodeError> {
    value.map_or(Ok(()), |_| Err(EncodeError::refused(&UNKNOWN_FIELD, at)))
}

fn text(id: Uuid, buffer: &mut [u8]) -> Str<'_> {
    Str::new(if id.is_nil() { "" } else { id.hyphenated().encode_lower(buffer) })
}

/// Text that is not a UUID becomes 0. No message has either as its id.
fn uuid(text: Str<'_>) -> Uuid {
    Uuid::try_parse_ascii(text.as_bytes()).unwrap_or_default()
}
