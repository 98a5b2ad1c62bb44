//! Messages to frames.

use crate::frame::{FrameFlags, Header, MaxFrame, OVERHEAD};
use crate::message::MessageType;
use crate::opcode::Opcode;
use crate::request_id::RequestId;
use crate::wire::{Wire, field};
use codec_common::invariant::lossless;
use codec_common::{Buffer, EncodeError, FirstError};

/// A value that [`FrameEncoder`] encodes: every type of message, [`Message`](crate::Message), and an
/// [`Operation`](crate::Operation) as it was received.
pub trait Encodable<'a> {
    /// Returns the opcode.
    fn opcode(&self) -> Opcode;

    /// Returns true if the layout of the message has rules for request ids.
    fn has_id_rules(&self) -> bool {
        true
    }

    /// Returns true for received bytes, which a sink passes on without judging them.
    #[doc(hidden)]
    fn is_forwarded(&self) -> bool {
        false
    }

    /// Returns the length of the body. Reports a value that cannot be encoded to `errors`.
    fn measure(&self, errors: &mut FirstError) -> usize;

    /// Appends the body: as many bytes as [`measure`](Self::measure) returned.
    fn encode<B: Buffer>(&self, out: &mut B);
}

impl<'a, T: MessageType<'a>> Encodable<'a> for T {
    #[inline]
    fn opcode(&self) -> Opcode {
        T::OPCODE
    }

    #[inline]
    fn has_id_rules(&self) -> bool {
        T::HAS_ID_RULES
    }

    #[inline]
    fn measure(&self, errors: &mut FirstError) -> usize {
        Wire::measure(self, errors, field!(frame.body))
    }

    #[inline]
    fn encode<B: Buffer>(&self, out: &mut B) {
        Wire::encode(self, out);
    }
}

/// Encodes messages as frames. A body that is longer than the peer accepts is split over several frames.
///
/// ```
/// use fila_codec::message::GetStats;
/// use fila_codec::{FrameEncoder, MaxFrame, RequestId};
/// let encoder = FrameEncoder::new(MaxFrame::DEFAULT);
/// let mut out = Vec::new();
/// encoder.encode(&GetStats { queue: "orders".into() }, RequestId(1), &mut out)?;
/// assert_eq!(out, b"\0\0\0\x0e\xf9\0\0\0\0\x01\0\x06orders");
/// # Ok::<(), fila_codec::EncodeError>(())
/// ```
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct FrameEncoder {
    max_frame: MaxFrame,
    any_request_id: bool,
}

impl FrameEncoder {
    /// Creates an encoder for a peer that accepts frames of up to `max_frame`.
    #[must_use]
    pub const fn new(max_frame: MaxFrame) -> Self {
        Self { max_frame, any_request_id: false }
    }

    /// Allows request ids that the specification forbids for a message.
    ///
    /// Use this to forward frames. Messages of the [deployed](crate::deployed) layout can always have any id, if the specification does not
    /// have the same message.
    ///
    /// ```
    /// use fila_codec::{Capabilities, FrameEncoder, RequestId, message::Handshake};
    /// let hello = Handshake { protocol_version: 1, api_key: None, client_capabilities: Capabilities::empty() };
    /// let (encoder, mut out) = (FrameEncoder::default(), Vec::new());
    /// let error = encoder.encode(&hello, RequestId(1), &mut out).unwrap_err();
    /// assert_eq!(error.to_string(), "fila frame.request_id: value 1: must be 0 for a handshake");
    /// assert_eq!(encoder.with_any_request_id().encode(&hello, RequestId(1), &mut out), Ok(17));
    /// ```
    #[must_use]
    pub const fn with_any_request_id(self) -> Self {
        Self { any_request_id: true, ..self }
    }

    /// Returns the length of all frames of `message`.
    ///
    /// # Errors
    /// The first value that cannot be encoded; `too_long` for a handshake that does not fit into one frame.
    #[inline]
    pub fn encoded_len<'a>(&self, message: &impl Encodable<'a>) -> Result<usize, EncodeError> {
        self.body_len(message).map(|body_len| self.frames_len(body_len))
    }

    /// Appends the frames of `message` to `out`, and returns their length. After an error, `out` is unchanged.
    ///
    /// # Errors
    /// The errors of [`encoded_len`](Self::encoded_len); `bad_value` if the message cannot have the request id; `buffer_too_small`.
    #[inline]
    pub fn encode<'a, B: Buffer>(
        &self,
        message: &impl Encodable<'a>,
        request_id: RequestId,
        out: &mut B,
    ) -> Result<usize, EncodeError> {
        let header = Header::new(message.opcode(), request_id);
        if !self.any_request_id && message.has_id_rules() {
            request_id.check_for(header.opcode)?;
        }
        let body_len = self.body_len(message)?;
        let len = self.frames_len(body_len);
        out.reserve(len).map_err(|room| EncodeError::buffer_too_small(len, room, field!(frame.body)))?;
        match u32::try_from(body_len) {
            Ok(body_len) if body_len <= self.max_frame.body() => {
                out.put_array(header.encode(body_len));
                message.encode(out);
            }
            _ => self.split(message, header, body_len, out),
        }
        Ok(len)
    }

    #[inline]
    fn body_len<'a>(&self, message: &impl Encodable<'a>) -> Result<usize, EncodeError> {
        let mut errors = FirstError::new();
        let body_len = message.measure(&mut errors);
        if matches!(message.opcode(), Opcode::HANDSHAKE | Opcode::HANDSHAKE_OK) {
            errors.check_len(body_len, self.max_body(), field!(frame.body));
        }
        errors.result().map(|()| body_len)
    }

    fn max_body(&self) -> usize {
        lossless::<usize>(self.max_frame.body())
    }

    /// The length of all frames of a body.
    #[inline]
    fn frames_len(&self, body_len: usize) -> usize {
        let max_body = self.max_body();
        let frames = if body_len <= max_body { 1 } else { body_len.div_ceil(max_body.max(1)) };
        frames.saturating_mul(OVERHEAD).saturating_add(body_len)
    }

    #[cold]
    #[inline(never)]
    fn split<'a, B: Buffer>(
        &self,
        message: &impl Encodable<'a>,
        header: Header,
        body_len: usize,
        out: &mut B,
    ) {
        let max_body = self.max_frame.body();
        message.encode(&mut Parts { out, header, max_body, left: body_len, room: 0 });
    }
}

/// Splits a body over several frames while it is encoded: puts a header before each part.
struct Parts<'b, B> {
    out: &'b mut B,
    header: Header,
    max_body: u32,
    /// Bytes of the body for which no frame has started.
    left: usize,
    /// Bytes that are missing in the current frame.
    room: usize,
}

impl<B: Buffer> Parts<'_, B> {
    fn start_frame(&mut self) {
        let len = u32::try_from(self.left).unwrap_or(u32::MAX).min(self.max_body);
        self.room = usize::try_from(len).unwrap_or(self.left);
        self.left = self.left.saturating_sub(self.room);
        let flags = if self.left > 0 { FrameFlags::CONTINUATION } else { FrameFlags::empty() };
        self.out.put_array(Header { flags, ..self.header }.encode(len));
    }
}

impl<B: Buffer> Buffer for Parts<'_, B> {
    fn put(&mut self, mut bytes: &[u8]) {
        while !bytes.is_empty() {
            if self.room == 0 {
                self.start_frame();
            }
            match bytes.split_at_checked(bytes.len().min(self.room)) {
                Some((part @ [_, ..], rest)) => {
                    self.out.put(part);
                    self.room = self.room.saturating_sub(part.len());
                    bytes = rest;
                }
                // The body is complete.
                _ => return,
            }
        }
    }

    fn written(&self) -> &[u8] {
        self.out.written()
    }

    fn written_mut(&mut self) -> &mut [u8] {
        self.out.written_mut()
    }

    fn reserve(&mut self, additional: usize) -> Result<(), usize> {
        self.out.reserve(additional)
    }

    fn truncate(&mut self, len: usize) {
        self.out.truncate(len);
    }
}
