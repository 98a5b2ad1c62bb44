//! Decodes an Enqueue of Fila's own SDK, and encodes the same bytes.
#![no_std]
#![no_main]

use core::hint::black_box;

use checks::{CHUNK_BYTES, Checked, Wrong, ensure};
use fila_codec::deployed::{Enqueue, EnqueueMessage};
use fila_codec::{Buffer, FixedDecoder, Frame, FrameEncoder, LIMITS, Opcode, SliceBuffer};

/// A Handshake and an Enqueue: the start of `sdk-errors.c2s` in `testdata/fila/deployed.jsonl`.
const RECORDED: &[u8] = b"\0\0\0\x09\x01\0\0\0\0\0\0\x01\0\
    \0\0\0\x28\x10\0\0\0\0\x01\0\0\0\x01\0\x07nowhere\0\x01\0\x06tenant\0\x04acme\0\0\0\x01x";

#[cortex_m_rt::entry]
fn main() -> ! {
    checks::run("stack", decode_and_encode);
    runtime::exit(true)
}

fn decode_and_encode() -> Checked {
    let mut decoder = FixedDecoder::new([0; 128], LIMITS);
    let mut enqueues = 0;
    for mut chunk in black_box(RECORDED).chunks(CHUNK_BYTES) {
        while let Some(frame) = decoder.next_from(&mut chunk)? {
            if frame.header().opcode == Opcode::ENQUEUE {
                encode(&frame)?;
                enqueues += 1;
            }
        }
    }
    decoder.finish()?;
    ensure(enqueues == 1)
}

fn encode(frame: &Frame<'_>) -> Checked {
    let (enqueue, _) = frame.operation().decode_as::<Enqueue>()?;
    let message = enqueue.messages.iter().next().ok_or(Wrong)?;
    ensure(message.queue == "nowhere")?;
    let headers = [("tenant".into(), "acme".into())];
    let messages = black_box([EnqueueMessage { headers: headers[..].into(), ..message }]);

    let mut memory = [0; 128];
    let mut out = SliceBuffer::new(&mut memory);
    FrameEncoder::default().encode(
        &Enqueue { messages: messages[..].into() },
        frame.header().request_id,
        &mut out,
    )?;
    ensure(Some(out.written()) == RECORDED.get(frame.offset() as usize..))
}
