//! The example, with a new and empty server that reads nothing while it writes, as the real one.

#[path = "../../examples/client.rs"]
#[allow(dead_code, reason = "the tests do not call `main`")]
mod client;

use fila_codec::deployed::*;
use fila_codec::{ErrorCode, FrameDecoder, LIMITS};
use std::io::{self, Read, Write};
use std::net::{TcpListener, TcpStream};
use std::thread;
use std::time::Duration;

/// Returns the number of messages that were acknowledged before the `Disconnect`.
fn serve(mut stream: TcpStream, stored: ErrorCode) -> io::Result<usize> {
    stream.set_write_timeout(Some(Duration::from_secs(20)))?;
    let (mut frames, mut error_code) = (FrameDecoder::new(LIMITS), ErrorCode::QueueNotFound);
    let (mut subscription, mut acknowledged) = (0, 0);
    let message_id = "01890000-0000-7000-8000-000000000000".into();
    loop {
        while let len @ 1.. = frames.missing() {
            stream.read_exact(frames.space(len))?;
            frames.advance(len);
        }
        let operation = frames.next().unwrap().unwrap().operation();
        let id = operation.request_id().0;
        let mut send = |message: Message<'_>, id| stream.write_all(&crate::deployed(message, id));
        match Message::of(&operation).unwrap().0 {
            Message::Handshake(_) => {
                send(HandshakeOk { negotiated_version: 1, ..Default::default() }.into(), 0)?
            }
            Message::CreateQueue(_) => {
                error_code = stored;
                send(CreateQueueResult::default().into(), id)?;
            }
            Message::Consume(_) => {
                subscription = id;
                send(ConsumeOk::default().into(), id)?;
            }
            Message::Enqueue(enqueue) => {
                send(
                    EnqueueResult { results: [EnqueueItemResult { error_code, message_id }][..].into() }
                        .into(),
                    id,
                )?;
                let EnqueueMessage { queue, payload, .. } = enqueue.messages.iter().next().unwrap();
                let message = DeliveredMessage { message_id, queue, payload, ..Default::default() };
                send(Delivery { messages: [message][..].into() }.into(), subscription)?;
            }
            Message::Ack(ack) => {
                acknowledged += ack.items.len();
                send(AckResult { results: vec![ErrorCode::Ok; ack.items.len()][..].into() }.into(), id)?;
            }
            Message::Disconnect(_) => return Ok(acknowledged),
            other => panic!("{other:?}"),
        }
    }
}

fn run(count: usize, stored: ErrorCode) -> Result<usize, String> {
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let stream = TcpStream::connect(listener.local_addr().unwrap()).unwrap();
    let server = thread::spawn(move || serve(listener.accept()?.0, stored));
    client::run(stream, "orders", count, &"x".repeat(16_000)).map_err(|error| error.to_string())?;
    Ok(server.join().unwrap().unwrap())
}

#[test]
fn sends_more_than_the_sockets_can_buffer_and_acknowledges_everything() {
    assert_eq!(run(1500, ErrorCode::Ok), Ok(1500));
}

#[test]
fn reports_an_error_code_inside_a_result() {
    assert_eq!(run(1, ErrorCode::StorageError), Err("StorageError: 1 of 1 items failed".into()));
}
