//! Writes a PUT of BlazingMQ, and reads it from the same buffer, without a stream decoder.
#![no_std]
#![no_main]

use core::hint::black_box;

use bmq_codec::{Body, Event, NewPut, PutBuilder, SliceBuffer};
use checks::{Checked, Wrong, ensure};

#[cortex_m_rt::entry]
fn main() -> ! {
    checks::run("stack", write_and_read);
    runtime::exit(true)
}

fn write_and_read() -> Checked {
    let mut memory = [0; 128];
    let mut event = PutBuilder::new(SliceBuffer::new(&mut memory));
    event.push(&black_box(NewPut { queue_id: 1, payload: b"hello", ..NewPut::default() }))?;

    let Body::Put(mut messages) = Event::decode(black_box(event.bytes()))?.body()? else { return Err(Wrong) };
    let message = messages.next().ok_or(Wrong)??;
    ensure(message.plain_payload()? == b"hello" && message.crc_finding().is_none())
}
