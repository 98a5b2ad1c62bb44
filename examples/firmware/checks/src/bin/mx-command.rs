//! Decodes a command of MessageX, and encodes the same bytes.
#![no_std]
#![no_main]

use core::hint::black_box;

use checks::{CHUNK_BYTES, Checked, Wrong, ensure};
use mx_codec::json::Object;
use mx_codec::{Buffer, Command, Encode, FixedDecoder, LIMITS, Message, SliceBuffer, names};

/// `kat/command` in `testdata/mx/good.jsonl`, the example of the specification.
const FRAME: &[u8] = b"\0\0\0\x7e{\"version\":1,\"type\":\"COMMAND\",\"command\":\"QUEUE_DECLARE\",\
    \"requestId\":\"request-uuid\",\"payload\":{\"name\":\"orders\",\"durable\":true}}";

/// Beyond 128 levels, the scanner uses a table whose size does not depend on the depth.
const LEVELS: usize = 1000;

#[cortex_m_rt::entry]
fn main() -> ! {
    checks::run("stack", decode_and_encode);

    let mut nested = [b']'; 2 * LEVELS + 5];
    nested[..4].copy_from_slice(br#"{"":"#);
    nested[4..4 + LEVELS].fill(b'[');
    nested[2 * LEVELS + 4] = b'}';
    checks::run("deepest", || Ok(Object::new(str::from_utf8(black_box(&nested))?).map(drop)?));
    runtime::exit(true)
}

fn decode_and_encode() -> Checked {
    let mut decoder = FixedDecoder::new([0; 256], LIMITS);
    let mut commands = 0;
    for mut chunk in black_box(FRAME).chunks(CHUNK_BYTES) {
        while let Some(frame) = decoder.next_from(&mut chunk)? {
            let Message::Command(command) = *frame.decode(&LIMITS)?.message() else { return Err(Wrong) };
            ensure(command.payload.get("name").and_then(|name| name.as_text()).ok_or(Wrong)? == "orders")?;
            commands += 1;
        }
    }
    decoder.finish()?;

    let payload = Object::new(black_box(r#"{"name":"orders","durable":true}"#))?;
    let mut memory = [0; 256];
    let mut out = SliceBuffer::new(&mut memory);
    black_box(Command::new(names::QUEUE_DECLARE, "request-uuid", payload)).encode(&mut out, &LIMITS)?;
    ensure(commands == 1 && out.written() == FRAME)?;

    // A microcontroller has its own code to find the characters that need an escape.
    out.truncate(0);
    black_box(Command::new(names::QUEUE_DECLARE, "a\"b", payload)).encode(&mut out, &LIMITS)?;
    ensure(out.written().windows(6).any(|text| text == br#""a\"b""#))
}
