//! Creates a queue, sends messages to it, and receives as many, with a blocking socket.
//!
//! ```sh
//! cargo run -p fila-codec --example client -- 127.0.0.1:5555 orders
//! ```
//!
//! Start a server first, such as `cargo run -p mini-broker -- --fila 127.0.0.1:5555`.

use std::error::Error;
use std::io::{self, ErrorKind, Read, Write};
use std::net::TcpStream;
use std::sync::mpsc;
use std::thread;
use std::time::{Duration, Instant};

use fila_codec::message::{Consume, CreateQueue, Enqueue, EnqueueMessage};
use fila_codec::session::client::{ClientEvent, Input, Output, Settings, connect};
use fila_codec::{ErrorCode, Message};

fn main() -> Result<(), Box<dyn Error>> {
    let mut arguments = std::env::args().skip(1);
    let (Some(address), Some(queue)) = (arguments.next(), arguments.next()) else {
        return Err("usage: client ADDRESS QUEUE [COUNT [TEXT]]".into());
    };
    let count = arguments.next().map_or(Ok(1), |count| count.parse())?;
    run(TcpStream::connect(address)?, &queue, count, arguments.next().as_deref().unwrap_or("hello"))
}

pub(crate) fn run(stream: TcpStream, queue: &str, count: usize, text: &str) -> Result<(), Box<dyn Error>> {
    // A server reads nothing while it writes. A second thread writes, so that this one can always read.
    let (unsent, chunks) = mpsc::channel::<Vec<u8>>();
    let mut socket = stream.try_clone()?;
    let writer = thread::spawn(move || chunks.iter().try_for_each(|bytes| socket.write_all(&bytes)));

    let start = Instant::now();
    let settings = Settings { api_key: std::env::var("FILA_API_KEY").ok(), ..Settings::default() };
    let (mut input, mut output) = connect(settings, start.elapsed());
    // The official SDK cannot receive a longer message.
    output.set_limits(output.limits().with_max_message(16 << 20));
    // The session keeps requests until the server has accepted the connection.
    let queue = queue.into();
    let creation = output.send(&CreateQueue { name: queue, ..CreateQueue::default() })?;
    // Servers of the deployed layout ignore the credit: they deliver as fast as this loop reads.
    output.send(&Consume { queue, credit: 100, ..Consume::default() })?;
    let message = EnqueueMessage { queue, payload: text.as_bytes().into(), ..EnqueueMessage::default() };

    let (mut to_send, mut to_receive) = (0..count, 0..count);
    while !output.has_ended() {
        while !output.is_full() && to_send.next().is_some() {
            output.send(&Enqueue { messages: [message][..].into() })?;
        }
        if to_send.is_empty() && to_receive.is_empty() {
            output.disconnect();
        }
        unsent.send(output.transmit()).map_err(|_| "cannot write to the server")?;
        let is_open = read(&stream, start, &mut input, &mut output)?;
        while let Some(event) = input.next(&mut output)? {
            match event {
                ClientEvent::Delivered(unsettled, message) if to_receive.next().is_some() => {
                    println!("received {:?}", String::from_utf8_lossy(message.payload.as_bytes()));
                    output.ack(unsettled);
                }
                // A key that may not create queues can still use an existing one.
                ClientEvent::Response(id, Err(error)) if id == creation => {
                    eprintln!("queue not created: {error}")
                }
                ClientEvent::Response(_, result) => check(&result?)?,
                ClientEvent::Refused(error) => Err(error)?,
                ClientEvent::Unanswered(id) => Err(format!("no answer to request {id}"))?,
                // The leader in a cluster answers this even if it has deleted the message.
                ClientEvent::NotSettled(_, Some(ErrorCode::MessageNotFound)) => {}
                ClientEvent::NotSettled(id, _) => Err(format!("message {id} was not acknowledged"))?,
                ClientEvent::Disconnected if !to_receive.is_empty() => Err("the server disconnected")?,
                _ => {}
            }
        }
        if !is_open && !output.has_ended() {
            return Err("the server closed the connection".into());
        }
    }
    drop(unsent);
    Ok(writer.join().map_err(|_| "the writer panicked")??)
}

/// Waits for bytes or for the deadline. Returns false at the end of the stream.
fn read(mut stream: &TcpStream, start: Instant, input: &mut Input, output: &mut Output) -> io::Result<bool> {
    let wait = output.deadline().map(|deadline| deadline.saturating_sub(start.elapsed()));
    // A timeout of 0 is not allowed.
    stream.set_read_timeout(wait.map(|wait| wait.max(Duration::from_millis(1))))?;
    match stream.read(input.space()) {
        Ok(0) => return Ok(false),
        Ok(len) => input.received(len, start.elapsed(), output),
        Err(error)
            if matches!(
                error.kind(),
                ErrorKind::WouldBlock | ErrorKind::TimedOut | ErrorKind::Interrupted
            ) =>
        {
            output.timed_out(start.elapsed());
        }
        Err(error) => return Err(error),
    }
    Ok(true)
}

/// Checks the error codes inside a result.
fn check(result: &Message<'_>) -> Result<(), String> {
    let code = match result {
        Message::CreateQueueResult(result) => Some(result.error_code),
        Message::EnqueueResult(result) => {
            result.results.iter().map(|item| item.error_code).find(|code| !code.is_ok())
        }
        _ => None,
    };
    match code {
        None | Some(ErrorCode::Ok | ErrorCode::QueueAlreadyExists) => Ok(()),
        Some(code) => Err(format!("the server answered {code}")),
    }
}
