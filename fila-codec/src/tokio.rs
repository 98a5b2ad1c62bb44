//! Encoding messages with `tokio_util::codec`.

use crate::encode::Encodable;
use crate::message::{Enqueue, EnqueueMessage};
use crate::session::deliverable::{DELIVERY_FIELDS, check_enqueued, max_deployed_len};
use crate::wire::field;
use crate::{
    EncodeError, Fila, FrameEncoder, Header, Limits, MaxFrame, Opcode, Operation, RequestId, deployed,
};
use alloc::vec::Vec;
use bytes::BytesMut;
use codec_common::Rule;
use codec_common::frame::EncodeWithId;

static NO_ROOM: Rule = Rule("the limit `max_frame` leaves no room for a body: expected at least 7");

impl<'a, M: Encodable<'a>> EncodeWithId<RequestId, M> for Fila {
    fn encode_with_id(
        id: RequestId,
        message: M,
        limits: &Limits,
        out: &mut BytesMut,
    ) -> Result<(), EncodeError> {
        let limit = u32::try_from(limits.max_frame()).unwrap_or(u32::MAX);
        // In a handshake, 0 means the default. In `Limits`, it does not.
        let max_frame = MaxFrame::advertised(limit.max(1))
            .map_err(|_| EncodeError::bad_value(limit, &NO_ROOM, field!(frame.length)))?;
        let start = out.len();
        let len = FrameEncoder::new(max_frame).encode(&message, id, out)?;
        if message.opcode() != Opcode::ENQUEUE || message.is_forwarded() {
            return Ok(());
        }
        let max_message = limits.max_message();
        // Only the deployed layout has no rules for ids.
        let max = if message.has_id_rules() {
            max_message
        } else {
            max_deployed_len(max_message, limits.is_max_message_set(), max_frame)
        };
        if len.saturating_add(DELIVERY_FIELDS) > max {
            check_long_enqueue(&message, max).inspect_err(|_| out.truncate(start))?;
        }
        Ok(())
    }
}

/// Refuses a message that a server would store and could not deliver. Any type can be an `Enqueue`, so only its body shows them.
#[cold]
fn check_long_enqueue<'a>(enqueue: &impl Encodable<'a>, max: usize) -> Result<(), EncodeError> {
    let mut body = Vec::new();
    enqueue.encode(&mut body);
    let operation = Operation::whole(Header::new(Opcode::ENQUEUE, RequestId(1)), &body);
    if enqueue.has_id_rules() {
        let Ok((Enqueue { messages }, _)) = operation.decode_as() else { return Ok(()) };
        return check_enqueued(messages, max);
    }
    let Ok((deployed::Enqueue { messages }, _)) = operation.decode_as() else { return Ok(()) };
    let specified = |deployed::EnqueueMessage { queue, headers, payload }| EnqueueMessage {
        queue,
        headers,
        payload,
        ..EnqueueMessage::default()
    };
    check_enqueued(messages.iter().map(specified), max)
}
