//! Encoding messages with `tokio_util::codec`.

use crate::encode::Encodable;
use crate::wire::field;
use crate::{EncodeError, Fila, FrameEncoder, Limits, MaxFrame, RequestId};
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
        FrameEncoder::new(max_frame).encode(&message, id, out).map(drop)
    }
}
