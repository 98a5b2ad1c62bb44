//! Sends 1,000 messages and receives as many, with tokio. It connects again when the connection is lost.
//!
//! ```sh
//! cargo run -p mx-codec --features serde --example mx_tokio -- 127.0.0.1:5678 USER PASSWORD
//! ```
#![allow(clippy::arithmetic_side_effects, reason = "an example")]

use std::collections::BTreeSet;
use std::io::{self, Cursor};
use std::time::Duration;

use bytes::Buf;
use mx_codec::OwnedMessage;
use mx_codec::json::{Object, Raw};
use mx_codec::payload::{Bind, Consume, ExchangeDeclare, Publish, QueueDeclare};
use mx_codec::session::Error;
use mx_codec::session::client::{ClientEvent, CommandId, Input, Output, Settings, connect};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpStream;
use tokio::time::{Instant, sleep, sleep_until};

type Result<T> = std::result::Result<T, Box<dyn std::error::Error>>;

const QUEUE: &str = "greetings";
const COUNT: usize = 1000;

#[tokio::main(flavor = "current_thread")]
async fn main() -> Result<()> {
    let arguments: Vec<_> = std::env::args().skip(1).collect();
    let Ok([address, username, password]) = <[String; 3]>::try_from(arguments) else {
        return Err("usage: mx_tokio ADDRESS USERNAME PASSWORD".into());
    };
    let settings = Settings { username, password, ..Settings::default() };
    println!("received {} messages", run(&address, settings).await?.len());
    Ok(())
}

pub(crate) async fn run(address: &str, settings: Settings) -> Result<Vec<OwnedMessage>> {
    let (start, mut work) = (Instant::now(), Work::default());
    let (mut input, mut output) = connect(settings, start.elapsed());
    loop {
        match serve(address, &mut input, &mut output, start, &mut work).await {
            Err(error) if error.is::<io::Error>() || error.downcast_ref().is_some_and(Error::is_fatal) => {
                eprintln!("no connection: {error}")
            }
            result => result?,
        }
        if work.is_done() {
            return Ok(work.received);
        }
        sleep(Duration::from_millis(500)).await;
        input.reconnect(start.elapsed(), &mut output);
    }
}

/// Uses one connection.
async fn serve(
    address: &str,
    input: &mut Input,
    output: &mut Output,
    start: Instant,
    work: &mut Work,
) -> Result<()> {
    let stream = TcpStream::connect(address).await?;
    stream.set_nodelay(true)?;
    let (mut reader, mut writer) = stream.into_split();
    let mut unwritten = Cursor::new(Vec::new());
    while !output.has_ended() {
        work.send(output)?;
        if !unwritten.has_remaining() {
            unwritten = Cursor::new(output.transmit());
        }
        let deadline = start + output.deadline().unwrap_or(start.elapsed() + Duration::from_secs(60));
        let mut is_closed = false;
        // Read while writing: the peer may read nothing until its own bytes were read.
        tokio::select! {
            len = writer.write_buf(&mut unwritten), if unwritten.has_remaining() => len.map(drop)?,
            len = reader.read(input.space()) => match len? {
                0 => is_closed = true,
                len => input.received(len, start.elapsed(), output),
            },
            () = sleep_until(deadline) => output.timed_out(start.elapsed()),
        }
        while let Some(event) = input.next(output)? {
            work.handle(event, output)?;
        }
        if is_closed {
            break;
        }
    }
    Ok(())
}

#[derive(Default)]
struct Work {
    /// The last request that prepares the queue. After it has succeeded, the session restores the consumer.
    consume: Option<CommandId>,
    unanswered: BTreeSet<CommandId>,
    stored: usize,
    received: Vec<OwnedMessage>,
}

impl Work {
    fn is_done(&self) -> bool {
        self.stored == COUNT && self.received.len() >= COUNT
    }

    fn send(&mut self, output: &mut Output) -> Result<()> {
        let (name, routing_key) = (QUEUE.into(), "".into());
        if self.consume.is_none() {
            output.send(&ExchangeDeclare { name, r#type: "fanout".into(), durable: None })?;
            output.send(&QueueDeclare { name, ..QueueDeclare::default() })?;
            output.send(&Bind {
                exchange_name: name,
                queue_name: name,
                routing_key,
                arguments: Object::EMPTY,
            })?;
            self.consume = Some(output.send(&Consume { queue_name: name })?);
        }
        let publish = Publish {
            exchange_name: name,
            routing_key,
            message: Raw::new(r#""hello""#)?,
            headers: Object::EMPTY,
        };
        while self.stored + self.unanswered.len() < COUNT && !output.is_full() {
            self.unanswered.insert(output.send(&publish)?);
        }
        if self.is_done() {
            output.disconnect();
        }
        Ok(())
    }

    fn handle(&mut self, event: ClientEvent<'_>, output: &mut Output) -> Result<()> {
        match event {
            ClientEvent::Delivered(unsettled, message) => {
                let message = OwnedMessage::from(message);
                // A message arrives again if its acknowledgement was lost.
                if self.received.iter().all(|known| known.message_id != message.message_id) {
                    self.received.push(message);
                }
                output.ack(unsettled);
            }
            ClientEvent::Response(id, Ok(_)) => self.stored += usize::from(self.unanswered.remove(&id)),
            ClientEvent::Refused(failure) | ClientEvent::Response(_, Err(failure)) => {
                Err(Error::from(failure))?
            }
            ClientEvent::Unanswered(id) if self.consume == Some(id) => self.consume = None,
            // Sending it again can cause a duplicate, unless `was_never_sent` is true.
            ClientEvent::Unanswered(id) => _ = self.unanswered.remove(&id),
            _ => {}
        }
        Ok(())
    }
}
