//! Received bytes to checked messages of the specified layout.

use super::{Error, convert};
use crate::connection::{Phase, Role, Rules};
use crate::encode::Encodable;
use crate::{
    DecodeError, ErrorCode, FrameDecoder, Header, LIMITS, Layout, Limits, Message, Opcode, Operation,
    Reassembler, RequestId, message, truncate,
};
use alloc::string::ToString;
use alloc::vec::Vec;
use core::fmt;

/// The largest memory to keep for the next message.
const KEPT: usize = 256 * 1024;

/// The receive buffer of a client or a server.
#[derive(Debug)]
pub(super) struct Incoming {
    pub frames: FrameDecoder,
    reassembler: Reassembler,
    role: Role,
    phase: Phase,
    /// The layout of the peer, once its first message has arrived.
    pub layout: &'static Layout,
    /// The last message. After an error, only its header is valid.
    pub message: Stored,
}

impl Incoming {
    /// Waits for a handshake. An unknown peer cannot make the session store more than that.
    pub(super) fn new(role: Role) -> Self {
        const HANDSHAKE: Limits = LIMITS.with_max_frame(128 * 1024).with_max_open_streams(0);
        Self {
            frames: FrameDecoder::new(HANDSHAKE),
            reassembler: Reassembler::new(HANDSHAKE),
            role,
            phase: if role == Role::Client { Phase::Handshaking } else { Phase::New },
            layout: Layout::SPECIFIED,
            message: Stored::default(),
        }
    }

    /// Applies the rules and limits for the messages after the handshake.
    pub(super) fn set_ready(&mut self, max_frame: usize, max_message: usize) {
        let max_buffered = LIMITS.max_buffered().max(max_message);
        let limits =
            LIMITS.with_max_frame(max_frame).with_max_message(max_message).with_max_buffered(max_buffered);
        self.phase = Phase::Ready;
        if *self.frames.limits() != limits {
            self.frames.set_limits(limits);
            self.reassembler.set_limits(limits);
            self.reassembler.set_layout(self.layout);
        }
    }

    /// Returns true if a complete frame waits.
    pub(super) fn has_frame(&self) -> bool {
        self.frames.missing() == 0
    }

    /// Receives the next message. Returns `None` if more bytes are needed. The inner error concerns only this
    /// message.
    pub(super) fn next(&mut self) -> Result<Option<Result<(), Error>>, Error> {
        self.message.body.clear();
        if self.message.body.capacity() > KEPT {
            self.message.body = Vec::new();
        }
        loop {
            let frame = match self.frames.next() {
                Ok(Some(frame)) => frame,
                Ok(None) => return Ok(None),
                Err(error) => {
                    self.message.header = Header::of_error(&error).unwrap_or_default();
                    if error.is_fatal() {
                        return Err(error.into());
                    }
                    self.reassembler.refuse(self.message.header)?;
                    return Ok(Some(Err(error.into())));
                }
            };
            match self.reassembler.push(frame) {
                Ok(None) => {}
                Ok(Some(operation)) => {
                    self.message.header = Header::new(operation.opcode(), operation.request_id());
                    if self.phase != Phase::Ready {
                        self.layout =
                            Layout::detect(operation.opcode(), operation.body()).unwrap_or(Layout::SPECIFIED);
                    }
                    let checked =
                        Rules::new(self.role, self.phase).with_layout(self.layout).check(&operation);
                    return Ok(Some(
                        checked
                            .map_err(Error::from)
                            .and_then(|()| self.message.read(&operation, self.layout)),
                    ));
                }
                Err(error) => {
                    self.message.header = error.header();
                    if error.is_fatal() {
                        return Err(error.into());
                    }
                    return Ok(Some(Err(error.into())));
                }
            }
        }
    }
}

/// A complete message in the specified layout.
#[derive(Clone, Default)]
pub(super) struct Stored {
    pub header: Header,
    pub body: Vec<u8>,
}

impl Stored {
    /// Copies a message that was measured without an error.
    pub(super) fn new(message: &Message<'_>, id: RequestId) -> Self {
        let mut body = Vec::new();
        message.encode(&mut body);
        Self { header: Header::new(message.opcode(), id), body }
    }

    pub(super) fn operation(&self) -> Operation<'_> {
        Operation::whole(self.header, &self.body)
    }

    pub(super) fn decode(&self) -> Result<Message<'_>, DecodeError> {
        Ok(self.operation().decode()?.0)
    }

    /// Checks and stores the body of an operation in the peer's layout.
    fn read(&mut self, operation: &Operation<'_>, layout: &Layout) -> Result<(), Error> {
        if layout == Layout::SPECIFIED {
            operation.decode()?;
            // Both buffers often have nearly the same offset in their pages. On AMD processors, that makes glibc's
            // copy of more than 2 KiB take longer than all other work.
            self.body.reserve(operation.body().len());
            operation.body().chunks(2048).for_each(|part| self.body.extend_from_slice(part));
        } else {
            self.header.opcode = convert::from_deployed(operation, &mut self.body)?;
        }
        Ok(())
    }

    /// Replaces the message by an error message.
    pub(super) fn fail(&mut self, id: RequestId, error: &Error) {
        *self = Self::new(&refusal(ErrorCode::InvalidFrame, &error.to_string()).into(), id);
    }

    pub(super) fn is_error(&self) -> bool {
        self.header.opcode == Opcode::ERROR
    }
}

// The body may contain a payload or a secret.
impl fmt::Debug for Stored {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.operation().fmt(f)
    }
}

/// Returns an error message that can always be encoded.
pub(super) fn refusal(error_code: ErrorCode, description: &str) -> message::Error<'_> {
    message::Error { error_code, message: truncate(description), ..Default::default() }
}
