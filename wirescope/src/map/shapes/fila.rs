//! Fila messages.

use super::form::{Form, uuid};
use bridge_codec::{FilaDelivery, FilaEnqueue};

object!(FilaDelivery {
    message_id with uuid,
    queue,
    headers = Vec::new(),
    payload,
    fairness_key = String::new(),
    weight = 1,
    attempt_count = 1,
    redrive_count = 0,
    enqueued_at,
});

object!(FilaEnqueue {
    queue,
    headers = Vec::new(),
    payload,
    fairness_key,
    weight,
    delay_ms,
    idempotency_key,
});
