//! Sends a message every second with tokio, and connects again when the connection is lost.
//!
//! Start a broker first: `cargo run -p mini-broker -- --bmq 127.0.0.1:30114`. An argument gives another address.
//! Stop and restart the broker while this runs: each message still gets its result.
#![allow(clippy::arithmetic_side_effects, reason = "an example")]

use std::convert::Infallible;
use std::error::Error;
use std::io::Cursor;
use std::time::{Duration, UNIX_EPOCH};

use bmq_codec::schema::QueueFlags;
use bmq_codec::session::client::{ClientEvent, Input, Output, Refusal, Settings, connect};
use bytes::Buf;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpStream;
use tokio::time::{Instant, interval, sleep, sleep_until};

const ADDRESS: &str = "127.0.0.1:30114";

#[tokio::main(flavor = "current_thread")]
async fn main() -> Result<(), Box<dyn Error>> {
    let start = Instant::now();
    // Six bytes that no other client has: the broker drops a message if it knows its GUID.
    let [.., a, b, c, d, e, f] = UNIX_EPOCH.elapsed()?.as_nanos().to_be_bytes();
    let (mut input, mut output) = connect(Settings::new([a, b, c, d, e, f]), start.elapsed());
    let queue = output.open("bmq://bmq.test.mem.priority/ticks", QueueFlags::WRITE, &[])?;
    let address = std::env::args().nth(1).unwrap_or_else(|| ADDRESS.into());
    loop {
        let Err(error) = run(&address, &mut input, &mut output, queue, start).await;
        if error.is::<Refusal>() {
            return Err(error);
        }
        println!("no connection: {error}");
        sleep(Duration::from_secs(1)).await;
        input.reconnect(start.elapsed(), &mut output);
    }
}

/// Uses a connection until it ends.
async fn run(
    address: &str,
    input: &mut Input,
    output: &mut Output,
    queue: bmq_codec::session::Handle,
    start: Instant,
) -> Result<Infallible, Box<dyn Error>> {
    let (mut reader, mut writer) = TcpStream::connect(address).await?.into_split();
    let mut unwritten = Cursor::new(Vec::new());
    let mut ticks = interval(Duration::from_secs(1));
    loop {
        if !unwritten.has_remaining() {
            unwritten = Cursor::new(output.transmit());
        }
        let deadline = output.deadline().unwrap_or(start.elapsed() + Duration::from_secs(60));
        // Read while writing: a broker may stop reading until its answers were read.
        tokio::select! {
            len = writer.write_buf(&mut unwritten), if unwritten.has_remaining() => {
                len?;
            }
            len = reader.read(input.space()) => match len? {
                0 => Err("the broker closed the connection")?,
                len => input.received(len, start.elapsed(), output),
            },
            () = sleep_until(start + deadline) => output.timed_out(start.elapsed()),
            _ = ticks.tick() => if let Err(error) = output.put(queue, &[], b"tick") {
                println!("not sent: {error}");
            },
        }
        while let Some(event) = input.next(output).transpose() {
            match event {
                Ok(ClientEvent::Ack(ack)) => match output.outcome(&ack) {
                    Ok(guid) => println!("{} is stored as {guid}", ack.number),
                    Err(error) => println!("{} failed: {error}", ack.number),
                },
                Ok(ClientEvent::Refused(refusal) | ClientEvent::Opened(_, Err(refusal))) => Err(refusal)?,
                Ok(_) => {}
                Err(error) if error.is_fatal() => Err(error)?,
                Err(error) => eprintln!("skipped an event: {error}"),
            }
        }
    }
}
