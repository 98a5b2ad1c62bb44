//! Entry points of `fila-codec`.

use crate::digest::Digest;
use crate::input;
use fila_codec::connection::{Phase, Role, Rules};
use fila_codec::message::*;
use fila_codec::{
    Batch, BatchBuilder, Buffer, CreditLedger, EncodeError, Frame, FrameEncoder, Header, LIMITS, Layout,
    MaxFrame, Opcode, Operation, RequestId, RequestIds, SliceBuffer, Split, Validate, deployed, split_frame,
    truncate,
};

/// Reads every frame of a stream: messages, spans, the items of batches, and rules.
///
/// # Safety
/// See [`input::bytes`].
#[unsafe(no_mangle)]
pub unsafe extern "C" fn fila_read(data: *const u8, len: usize, server: bool) -> u64 {
    // SAFETY: the caller upholds the contract.
    let mut rest = unsafe { input::bytes(data, len) };
    let mut digest = Digest::default();
    if let Some(frame) = digest.result(Frame::decode(rest)) {
        digest.bytes(frame.body());
    }
    loop {
        match split_frame(rest, &LIMITS) {
            Ok(Split::Frame { frame, rest: behind }) => {
                read_frame(&frame, server, &mut digest);
                rest = behind;
            }
            Ok(Split::NeedMore { at_least }) => {
                digest.len(at_least);
                return digest.0;
            }
            Err(error) => {
                digest.number(error.offset());
                digest.bytes(error.name().as_bytes());
                digest.number(Header::of_error(&error).map_or(0, |header| header.request_id.0));
                return digest.0;
            }
        }
    }
}

/// Calls all methods of a frame.
fn read_frame(frame: &Frame<'_>, server: bool, digest: &mut Digest) {
    let operation = frame.operation();
    if let Some((message, trailing)) = digest.result(operation.decode()) {
        digest.bytes(trailing);
        message.problems(&mut |problem| digest.bytes(problem.rule.as_bytes()));
        if let Message::Error(error) = message {
            digest.number(error.retry_after_ms().unwrap_or_default());
            digest.number(error.max_version().unwrap_or_default());
            digest.bytes(error.leader_addr().unwrap_or_default().as_bytes());
        }
    }
    if let Some((message, trailing)) = digest.result(deployed::Message::of(&operation)) {
        digest.bytes(trailing);
        message.problems(&mut |problem| digest.bytes(problem.rule.as_bytes()));
    }
    let layout = Layout::detect(operation.opcode(), operation.body()).unwrap_or(Layout::DEPLOYED);
    let walked = layout.shape(operation.opcode()).inspect(operation.body(), digest);
    digest.result(walked);
    stream::<deployed::Enqueue>(&operation, digest);
    stream::<deployed::Delivery>(&operation, digest);
    stream::<deployed::Ack>(&operation, digest);
    stream::<Enqueue>(&operation, digest);
    stream::<Delivery>(&operation, digest);
    stream::<Ack>(&operation, digest);
    let (role, phase) =
        if server { (Role::Server, Phase::Ready) } else { (Role::Client, Phase::Handshaking) };
    if let Err(violation) = Rules::new(role, phase).with_layout(layout).check(&operation) {
        digest.bytes(violation.reason().name().as_bytes());
    }
}

/// Reads the items of a batch.
fn stream<B: Batch>(operation: &Operation<'_>, digest: &mut Digest) {
    if let Some(items) = digest.result(operation.stream::<B>()) {
        for item in items {
            let len = digest.result(item).map_or(0, |item| size_of_val(&item));
            digest.len(len);
        }
    }
}

/// Decodes a body as a message, and encodes it again in frames of any length.
///
/// # Safety
/// See [`input::bytes`] and [`input::buffer`]; the two do not overlap.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn fila_write(
    data: *const u8,
    len: usize,
    out: *mut u8,
    out_len: usize,
    opcode: u8,
    max_frame: u32,
) -> u64 {
    // SAFETY: the caller upholds the contract.
    let (body, out) = unsafe { (input::bytes(data, len), input::buffer(out, out_len)) };
    let mut digest = Digest::default();
    let max_frame = MaxFrame::advertised(max_frame).unwrap_or_default();
    let mut ids = RequestIds::client();
    let id = ids.next_free(|id| id.0 == max_frame.get()).unwrap_or_default();
    if let Some((message, _)) = digest.result(deployed::Message::decode(Opcode(opcode), body)) {
        let mut buffer = SliceBuffer::new(&mut *out);
        let written = FrameEncoder::new(max_frame).encode(&message, id, &mut buffer);
        digest.written(written.map(|_| buffer.written()));
    }
    if let Some((message, _)) = digest.result(Message::decode(Opcode(opcode), body)) {
        let mut buffer = SliceBuffer::new(&mut *out);
        let written = FrameEncoder::new(max_frame).encode(&message, id, &mut buffer);
        digest.written(written.map(|_| buffer.written()));
        if let Message::Ack(ack) = message {
            let mut buffer = SliceBuffer::new(out);
            let written = batch(ack, &mut buffer, max_frame);
            digest.written(written.map(|()| buffer.written()));
        }
    }
    digest.len(CreditLedger::new(max_frame.get(), true).take(len));
    if let Ok(text) = core::str::from_utf8(body) {
        digest.len(truncate(text).len());
    }
    digest.0
}

/// Adds items to a batch one by one.
fn batch(ack: Ack<'_>, out: &mut SliceBuffer<'_>, max_frame: MaxFrame) -> Result<(), EncodeError> {
    let mut batch = BatchBuilder::<Ack, _>::new(out, RequestId(1), max_frame)?;
    for item in ack.items {
        batch.push(&item)?;
    }
    Ok(())
}
