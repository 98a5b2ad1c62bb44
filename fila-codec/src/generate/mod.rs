//! Random valid messages (feature `arbitrary`), for fuzzing, property tests and fixtures.
//!
//! [`AnyMessage`] implements `Arbitrary`, which tests a decoder. To test the handler of a server, use [`fuzz_handler`].
//! Generated data is no secret, so `Debug` shows all of it.
//!
//! ```
//! use fila_codec::Frame;
//! use fila_codec::generate::{AnyMessage, Unstructured};
//! let message: AnyMessage = Unstructured::new(&[7; 64]).arbitrary()?;
//! let bytes = message.bytes()?;
//! let frame = Frame::decode(&bytes)?;
//! assert!(message.layout.fits(frame.header().opcode, frame.body()));
//! # Ok::<(), Box<dyn std::error::Error>>(())
//! ```

mod handler;

use crate::deployed::{self, Opcodes};
use crate::frame::Header;
use crate::shape::Shape;
use crate::wire::{encode_length, max_length};
use crate::{
    Direction, EncodeError, FrameEncoder, Layout, Message, Opcode, Operation, RequestId, Uuid, Validate,
};
use alloc::vec::Vec;
use arbitrary::{Arbitrary, Error};
use codec_common::fuzz::SentIds;
use core::fmt;

pub use arbitrary::{Result, Unstructured};
pub use codec_common::fuzz::FuzzError;
pub use handler::fuzz_handler;

/// The requests of producers and consumers, which are most of a server's work.
const FREQUENT: [Opcode; 8] = [
    Opcode::ENQUEUE,
    Opcode::ENQUEUE,
    Opcode::CONSUME,
    Opcode::CREDIT,
    Opcode::ACK,
    Opcode::NACK,
    Opcode::EXTEND_LEASE,
    Opcode::CANCEL_CONSUME,
];

/// The same in the deployed layout, which has no credit and extends no lease.
const FREQUENT_DEPLOYED: [Opcode; 6] = [
    Opcodes::ENQUEUE,
    Opcodes::ENQUEUE,
    Opcodes::CONSUME,
    Opcodes::ACK,
    Opcodes::NACK,
    Opcodes::CANCEL_CONSUME,
];

/// The number of attempts to draw a request that [`Validate`] accepts.
const TRIES: usize = 8;

/// A message that owns its body.
#[derive(Clone, PartialEq, Eq)]
pub struct AnyMessage {
    /// The layout in which the message is valid.
    pub layout: &'static Layout,
    /// The type of the message.
    pub opcode: Opcode,
    /// The request id.
    pub request_id: RequestId,
    /// The encoded fields.
    pub body: Vec<u8>,
}

impl<'a> Arbitrary<'a> for AnyMessage {
    /// Returns any message of any layout. It decodes, but [`Validate`] may report its values. Even an empty source gives a message.
    fn arbitrary(u: &mut Unstructured<'a>) -> Result<Self> {
        let layout = *u.choose(Layout::ALL)?;
        let row = u.choose(layout.opcodes())?;
        let is_handshake = matches!(row.opcode, Opcode::HANDSHAKE | Opcode::HANDSHAKE_OK);
        let request_id =
            if is_handshake { RequestId::HANDSHAKE } else { RequestId(u.int_in_range(1..=0x7FFF_FFFF)?) };
        let mut body = Vec::new();
        row.shape.generate(u, &mut body)?;
        Ok(Self { layout, opcode: row.opcode, request_id, body })
    }
}

impl AnyMessage {
    /// Returns a message that a client sends after its handshake. It has the specified layout, which a server session expects from
    /// this crate's client.
    ///
    /// Most of these messages pass the checks of a session, and name `queue`. Request ids are small, and so are most message ids, as
    /// numbers of 128 bits. So a message often refers to an earlier one.
    ///
    /// # Errors
    /// `IncorrectFormat` if `queue` has more than 65,535 bytes.
    pub fn request(queue: &str, u: &mut Unstructured<'_>) -> Result<Self> {
        Self::request_in(Layout::SPECIFIED, queue, u)
    }

    /// Returns such a [`request`](Self::request) in any layout. Fila's SDKs speak [`Layout::DEPLOYED`].
    ///
    /// # Errors
    /// `IncorrectFormat` if `queue` has more than 65,535 bytes.
    pub fn request_in(layout: &'static Layout, queue: &str, u: &mut Unstructured<'_>) -> Result<Self> {
        Self::request_after(&SentIds::default(), layout, queue, u)
    }

    /// Returns a [`request`](Self::request) whose message ids are mostly those that the server has delivered.
    fn request_after(
        ids: &SentIds<Uuid>,
        layout: &'static Layout,
        queue: &str,
        u: &mut Unstructured<'_>,
    ) -> Result<Self> {
        if queue.len() > max_length(2) {
            return Err(Error::IncorrectFormat);
        }
        let is_deployed = layout == Layout::DEPLOYED;
        let frequent: &[Opcode] = if is_deployed { &FREQUENT_DEPLOYED } else { &FREQUENT };
        let opcode = if u.ratio(3u8, 4)? { *u.choose(frequent)? } else { any_request(layout, u)? };
        let request_id = RequestId(u.int_in_range(1..=3)?);
        let mut body = Vec::new();
        for _ in 0..TRIES {
            body.clear();
            value(layout.shape(opcode), queue, ids, u, &mut body)?;
            // A session validates only the requests of the specified layout.
            if is_deployed
                || Message::decode(opcode, &body).is_ok_and(|(message, _)| message.validate().is_ok())
            {
                break;
            }
        }
        Ok(Self { layout, opcode, request_id, body })
    }

    /// Returns the frame of the message, or its frames if you have set a body of more than 16 MiB.
    ///
    /// # Errors
    /// Those of [`FrameEncoder::encode`]. A random message has none.
    pub fn bytes(&self) -> core::result::Result<Vec<u8>, EncodeError> {
        let operation = Operation::whole(Header::new(self.opcode, self.request_id), &self.body);
        let mut bytes = Vec::new();
        FrameEncoder::default().with_any_request_id().encode(&operation, self.request_id, &mut bytes)?;
        Ok(bytes)
    }
}

// A fuzzer prints this for a failure. The decoded message hides payloads and keys, so the bytes follow it.
impl fmt::Debug for AnyMessage {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let mut shown = f.debug_struct("AnyMessage");
        shown
            .field("layout", &self.layout)
            .field("opcode", &format_args!("{:#04x}", self.opcode.0))
            .field("request_id", &self.request_id);
        if self.layout == Layout::DEPLOYED {
            if let Ok((message, _)) = deployed::Message::decode(self.opcode, &self.body) {
                shown.field("message", &message);
            }
        } else if let Ok((message, _)) = Message::decode(self.opcode, &self.body) {
            shown.field("message", &message);
        }
        shown.field("body", &format_args!("b\"{}\"", self.body.escape_ascii())).finish()
    }
}

/// Returns the opcode of any message that a client can send after its handshake.
fn any_request(layout: &Layout, u: &mut Unstructured<'_>) -> Result<Opcode> {
    let rows = layout.opcodes().iter().filter(|row| row.direction != Direction::ServerToClient);
    let opcodes: Vec<_> = rows.map(|row| row.opcode).filter(|opcode| *opcode != Opcode::HANDSHAKE).collect();
    u.choose(&opcodes).copied()
}

/// Appends a value as [`Shape::generate`] does, but prefers those that a server knows or accepts.
fn value(
    shape: &Shape,
    queue: &str,
    ids: &SentIds<Uuid>,
    u: &mut Unstructured<'_>,
    out: &mut Vec<u8>,
) -> Result<()> {
    match *shape {
        Shape::Record { fields, .. } => {
            for field in fields {
                let is_queue = field.at.field == "queue"
                    || (field.at.field == "name" && field.at.message.ends_with("Queue"));
                let is_id_as_text =
                    field.at.field == "message_id" && matches!(field.shape, Shape::Text { .. });
                if is_queue && u.ratio(7u8, 8)? {
                    text(queue, out);
                } else if is_id_as_text && u.ratio(3u8, 4)? {
                    text(likely_id(ids, u)?.hyphenated().encode_lower(&mut Uuid::encode_buffer()), out);
                } else {
                    value(field.shape, queue, ids, u, out)?;
                }
            }
        }
        // A long list would nearly always contain an item that is refused.
        Shape::List { prefix, item } => {
            let count = u.int_in_range(0..=3)?;
            encode_length(prefix, count, out);
            for _ in 0..count {
                value(item, queue, ids, u, out)?;
            }
        }
        Shape::Enum { len, values, .. } => {
            let (_, known) = u.choose(values)?;
            out.extend(known.to_be_bytes().into_iter().skip(size_of::<u64>().saturating_sub(len)));
        }
        Shape::Uuid if u.ratio(3u8, 4)? => out.extend(likely_id(ids, u)?.as_bytes()),
        _ => shape.generate(u, out)?,
    }
    Ok(())
}

/// Returns the id of a delivered message, or a small number.
fn likely_id(ids: &SentIds<Uuid>, u: &mut Unstructured<'_>) -> Result<Uuid> {
    let number = u.int_in_range(0..=7u8)?;
    Ok(ids.instead_of(number).copied().unwrap_or(Uuid::from_u128(number.into())))
}

fn text(text: &str, out: &mut Vec<u8>) {
    encode_length(2, text.len(), out);
    out.extend_from_slice(text.as_bytes());
}
