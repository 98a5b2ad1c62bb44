//! A receiver that collects operations and errors.

use codec_testkit::fila::vectors::to_hex;
use fila_codec::shape::Style;
use fila_codec::{
    Frame, FrameDecoder, FrameError, FrameReason, Header, Limits, Opcode, Operation, Reassembler,
    ReassemblyError,
};
use serde_json::Value;

/// An operation or an error.
#[derive(Clone, Debug, PartialEq)]
pub(crate) enum Event {
    /// An operation.
    Message {
        /// Its opcode.
        opcode: Opcode,
        /// Its request id.
        request_id: u32,
        /// Its body, unless it was drained.
        body: Option<Vec<u8>>,
        /// Its fields as JSON; `null` for an unknown opcode.
        fields: Value,
        /// The bytes after its last field, in hexadecimal digits.
        trailing: String,
    },
    /// An error.
    Error(Failure),
}

/// An error of any layer.
#[derive(Clone, Debug, PartialEq)]
pub(crate) struct Failure {
    /// `frame`, `reassembly` or `message`.
    pub(crate) layer: &'static str,
    /// Its name.
    pub(crate) reason: &'static str,
    /// Whether the connection must be closed.
    pub(crate) fatal: bool,
    /// The header of the frame, if it is known.
    pub(crate) header: Option<Header>,
    /// The field, for an error in a message.
    pub(crate) field: &'static str,
    /// Further numbers: `length`, `limit`, `flags`, `left`.
    pub(crate) numbers: Vec<(&'static str, u64)>,
}

/// How the decoder receives bytes.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Feed {
    /// With `frames`.
    Chunks,
    /// With `space` and `advance`.
    Buffer,
}

/// Sends `bytes` to a new receiver, in pieces of the given lengths. Stops at the first fatal error.
pub(crate) fn receive(bytes: &[u8], limits: Limits, feed: Feed, pieces: &[usize]) -> Vec<Event> {
    let mut receiver = Receiver { reassembler: Reassembler::new(limits), events: Vec::new(), dead: false };
    let mut decoder = FrameDecoder::new(limits);
    let mut lengths = pieces.iter().copied().cycle();
    let mut rest = bytes;
    while !rest.is_empty() && !receiver.dead {
        let len = lengths.next().unwrap_or(rest.len()).clamp(1, rest.len());
        let (piece, behind) = rest.split_at(len);
        rest = behind;
        match feed {
            Feed::Chunks => {
                let mut frames = decoder.frames(piece);
                while !receiver.dead && receiver.take(frames.next()) {}
            }
            Feed::Buffer => {
                decoder.space(len).copy_from_slice(piece);
                decoder.advance(len);
                while !receiver.dead && receiver.take(decoder.next()) {}
            }
        }
    }
    receiver.end(&decoder);
    receiver.events
}

struct Receiver {
    reassembler: Reassembler,
    events: Vec<Event>,
    dead: bool,
}

impl Receiver {
    /// Handles a result of the decoder. Returns false if the decoder needs more bytes.
    fn take(&mut self, next: Result<Option<Frame<'_>>, FrameError>) -> bool {
        let frame = match next {
            Ok(None) => return false,
            Ok(Some(frame)) => frame,
            Err(error) => {
                self.fail(frame_failure(&error));
                if let Some(header) = Header::of_error(&error).filter(|_| !error.is_fatal())
                    && let Err(error) = self.reassembler.refuse(header)
                {
                    self.fail(reassembly_failure(&error));
                }
                return true;
            }
        };
        match self.reassembler.push(frame) {
            Ok(None) => {}
            Ok(Some(operation)) => {
                let event = message(&operation);
                self.events.push(event);
            }
            Err(error) => self.fail(reassembly_failure(&error)),
        }
        true
    }

    fn end(&mut self, decoder: &FrameDecoder) {
        if self.dead {
            return;
        }
        if let Err(error) = decoder.finish() {
            self.fail(frame_failure(&error));
        } else if let Err(error) = self.reassembler.finish() {
            self.fail(reassembly_failure(&error));
        }
    }

    fn fail(&mut self, failure: Failure) {
        self.dead |= failure.fatal;
        self.events.push(Event::Error(failure));
    }
}

/// Decodes an operation.
fn message(operation: &Operation<'_>) -> Event {
    let header = Header::new(operation.opcode(), operation.request_id());
    // Some truncated vectors are messages of the deployed layout, which `Operation::decode` would report instead.
    match fila_codec::Message::decode(header.opcode, operation.body()) {
        Ok((_, trailing)) => Event::Message {
            opcode: header.opcode,
            request_id: header.request_id.0,
            body: (!operation.is_drained()).then(|| operation.body().to_vec()),
            fields: match header.opcode.is_known() {
                true => fields(operation),
                false => Value::Null,
            },
            trailing: to_hex(trailing),
        },
        Err(error) => Event::Error(Failure {
            layer: "message",
            reason: error.reason().name(),
            fatal: false,
            header: Some(header),
            field: error.field(),
            numbers: Vec::new(),
        }),
    }
}

/// Returns the fields of a message as JSON, with secrets.
pub(crate) fn fields(operation: &Operation<'_>) -> Value {
    let style = Style { secrets: true, names: false };
    serde_json::to_value(operation.opcode().shape().json(operation.body(), style)).unwrap()
}

fn frame_failure(error: &FrameError) -> Failure {
    let numbers = match error.reason() {
        FrameReason::LengthTooSmall { length, .. } => vec![("length", length)],
        FrameReason::FrameTooLarge { length, limit } => vec![("length", length), ("limit", limit)],
        FrameReason::ReservedFlags { flags } => vec![("flags", u64::from(flags))],
        FrameReason::EofInFrame { have, .. } => vec![("left", have)],
        _ => Vec::new(),
    };
    Failure {
        layer: "frame",
        reason: error.name(),
        fatal: error.is_fatal(),
        header: Header::of_error(error),
        field: "",
        numbers,
    }
}

fn reassembly_failure(error: &ReassemblyError) -> Failure {
    Failure {
        layer: "reassembly",
        reason: error.name(),
        fatal: error.is_fatal(),
        header: Some(error.header()),
        field: "",
        numbers: Vec::new(),
    }
}
