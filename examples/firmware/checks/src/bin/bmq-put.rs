//! Decodes a PUT of the official BlazingMQ client, and encodes the same bytes.
#![no_std]
#![no_main]

use core::hint::black_box;

use bmq_codec::{Body, FixedDecoder, NewPut, PutBuilder, PutMessage, SliceBuffer, limits};
use checks::{CHUNK_BYTES, Checked, Wrong, ensure};

/// Five events, of 152, 84, 60, 88 and 24 bytes. The third is the PUT.
const RECORDED: &[u8] = include_bytes!("../../../../../testdata/bmq/cpp/cpp-produce-one.c2b.bin");

#[cortex_m_rt::entry]
fn main() -> ! {
    checks::run("stack", decode_and_encode);
    runtime::exit(true)
}

fn decode_and_encode() -> Checked {
    // The first event does not fit.
    let mut decoder = FixedDecoder::new([0; 128], limits::broker());
    let mut puts = 0;
    let mut skipped_bytes = 0;
    for mut chunk in black_box(RECORDED).chunks(CHUNK_BYTES) {
        while let Some(result) = decoder.next_from(&mut chunk).transpose() {
            match result {
                Ok(frame) => {
                    let Body::Put(messages) = frame.decode()?.body()? else { continue };
                    for message in messages {
                        encode(&message?, frame.bytes())?;
                        puts += 1;
                    }
                }
                Err(error) => skipped_bytes += error.frame_len().ok_or(Wrong)?,
            }
        }
    }
    decoder.finish()?;
    ensure(puts == 1 && skipped_bytes == 152)
}

fn encode(message: &PutMessage<'_>, recorded: &[u8]) -> Checked {
    let payload = message.plain_payload()?;
    ensure(payload == b"hello, world" && message.crc_finding().is_none())?;
    let put = NewPut {
        queue_id: message.queue_id(),
        guid: message.guid(),
        flags: message.flags(),
        payload,
        ..NewPut::default()
    };
    let mut memory = [0; 128];
    let mut event = PutBuilder::new(SliceBuffer::new(&mut memory));
    event.push(&black_box(put))?;
    ensure(event.bytes() == recorded)
}
