//! Decodes the control messages of an official BlazingMQ consumer, and encodes the same bytes.
#![no_std]
#![no_main]

use core::hint::black_box;

use bmq_codec::schema::{ControlMessage, NegotiationMessage, Schema};
use bmq_codec::{Body, Buffer, EncodingType, FixedDecoder, SliceBuffer, build, limits};
use checks::{CHUNK_BYTES, Checked, Wrong, ensure};

/// It opens, configures and closes a queue, in BER.
const RECORDED: &[u8] = include_bytes!("../../../../../testdata/bmq/cpp/cpp-consume-new.c2b.bin");

#[cortex_m_rt::entry]
fn main() -> ! {
    checks::run("stack", decode_and_encode);

    // A message and its choice, in which unknown elements are nested beyond the limit of 64.
    let mut nested = [[0xA9, 0x80]; 100];
    nested[..3].copy_from_slice(&[[0x30, 0x80], [0xA1, 0x80], [0xA1, 0x80]]);
    checks::run("deepest", || {
        let result = ControlMessage::from_ber(black_box(nested.as_flattened()));
        ensure(result.is_err_and(|error| error.reason().name() == "too_deep"))
    });
    runtime::exit(true)
}

fn decode_and_encode() -> Checked {
    let mut decoder = FixedDecoder::new([0; 256], limits::broker());
    let mut messages = 0;
    for mut chunk in black_box(RECORDED).chunks(CHUNK_BYTES) {
        while let Some(frame) = decoder.next_from(&mut chunk)? {
            let Body::Control(event) = frame.decode()?.body()? else { continue };
            if messages == 0 {
                // This client is older than the member `userAgent`, so encoding would give other bytes.
                let NegotiationMessage::ClientIdentity(client) = event.read_ber()? else { return Err(Wrong) };
                ensure(client.process_name == "/mnt/app/client.py")?;
            } else {
                let mut memory = [0; 256];
                let mut out = SliceBuffer::new(&mut memory);
                build::control_event(&mut out, EncodingType::BER, &event.read_ber::<ControlMessage>()?)?;
                ensure(out.written() == frame.bytes())?;
            }
            messages += 1;
        }
    }
    decoder.finish()?;
    ensure(messages == 6)
}
