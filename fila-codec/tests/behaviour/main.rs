//! The behaviour of the crate, as its users see it.
#![allow(
    clippy::arithmetic_side_effects,
    clippy::indexing_slicing,
    clippy::panic,
    clippy::unwrap_used,
    reason = "tests"
)]

mod batch;
mod connection;
#[cfg(feature = "alloc")]
mod continuation;
mod credit;
mod encoder;
mod errors;
#[cfg(feature = "alloc")]
mod frames;
#[cfg(feature = "alloc")]
mod gaps;
#[cfg(feature = "alloc")]
mod layouts;
mod lengths;
#[cfg(feature = "alloc")]
mod readme;
#[cfg(feature = "alloc")]
mod recovery;
#[cfg(feature = "alloc")]
#[cfg(all(feature = "serde", feature = "arbitrary"))]
mod shapes;
#[cfg(feature = "alloc")]
mod stored;
mod types;
mod values;
#[cfg(feature = "alloc")]
mod wide_fields;

use fila_codec::{
    DecodeError, Frame, FrameEncoder, LIMITS, Message, Opcode, Operation, RequestId, SliceBuffer, Split,
    split_frame,
};

/// Returns a frame with any header.
fn raw(opcode: u8, flags: u8, id: u32, body: &[u8]) -> Vec<u8> {
    let length = u32::try_from(body.len() + 6).unwrap().to_be_bytes();
    [&length[..], &[opcode, flags], &id.to_be_bytes(), body].concat()
}

/// Returns a frame without flags.
fn frame(opcode: u8, body: &[u8]) -> Vec<u8> {
    raw(opcode, 0, 7, body)
}

/// Decodes a complete frame.
fn read(bytes: &[u8]) -> Frame<'_> {
    match split_frame(bytes, &LIMITS.with_max_frame(usize::MAX)) {
        Ok(Split::Frame { frame, rest: [] }) => frame,
        other => panic!("not one frame: {other:?}"),
    }
}

/// Returns the operation of a complete frame.
fn whole(bytes: &[u8]) -> Operation<'_> {
    read(bytes).operation()
}

fn error(opcode: u8, body: &[u8]) -> DecodeError {
    Message::decode(Opcode(opcode), body).unwrap_err()
}

fn decodes(opcode: u8, body: &[u8]) -> Message<'_> {
    Message::decode(Opcode(opcode), body).unwrap().0
}

/// Encodes a message, with request id 7.
fn encoded<'a>(message: impl Into<Message<'a>>) -> Vec<u8> {
    let (encoder, message) = (FrameEncoder::default().with_any_request_id(), message.into());
    let mut bytes = vec![0; encoder.encoded_len(&message).unwrap()];
    encoder.encode(&message, RequestId(7), &mut SliceBuffer::new(&mut bytes)).unwrap();
    bytes
}

/// Receives a stream. Returns the opcode and request id of each operation, and the name of each error, with a `!` if it is fatal.
#[cfg(feature = "alloc")]
fn receive(bytes: &[u8], limits: fila_codec::Limits) -> Vec<String> {
    use fila_codec::{FrameDecoder, Header, Reassembler};
    let failure = |name: &str, fatal| format!("{name}{}", if fatal { "!" } else { "" });
    let (mut decoder, mut reassembler) = (FrameDecoder::new(limits), Reassembler::new(limits));
    let mut events = Vec::new();
    let mut frames = decoder.frames(bytes);
    loop {
        let result = match frames.next() {
            Ok(None) => break,
            Ok(Some(frame)) => reassembler.push(frame).map(|operation| {
                operation.map(|operation| format!("{:#04x} {}", operation.opcode().0, operation.request_id()))
            }),
            Err(error) => {
                events.push(failure(error.name(), error.is_fatal()));
                if error.is_fatal() {
                    return events;
                }
                reassembler.refuse(Header::of_error(&error).unwrap()).map(|()| None)
            }
        };
        match result {
            Ok(operation) => events.extend(operation),
            Err(error) => {
                events.push(failure(error.name(), error.is_fatal()));
                if error.is_fatal() {
                    return events;
                }
            }
        }
    }
    drop(frames);
    let end = decoder.finish().map_err(|error| failure(error.name(), error.is_fatal()));
    let end =
        end.and_then(|()| reassembler.finish().map_err(|error| failure(error.name(), error.is_fatal())));
    events.extend(end.err());
    events
}

/// Receives a stream with the default limits.
#[cfg(feature = "alloc")]
fn events(bytes: &[u8]) -> Vec<String> {
    receive(bytes, LIMITS)
}
