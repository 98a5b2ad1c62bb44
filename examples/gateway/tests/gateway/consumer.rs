//! A Fila consumer that reads what has arrived.

use std::net::SocketAddr;
use std::time::Instant;

use codec_io::tokio::transfer;
use fila_codec::message::{Consume, Enqueue, EnqueueMessage};
use fila_codec::session::Connection;
use fila_codec::session::client::{self, ClientEvent};
use tokio::net::TcpStream;

use crate::soon;

/// Returns the numbers in the queue, in their order. A last message of its own marks the end, so it needs no timeout.
pub async fn arrived(fila: SocketAddr) -> Vec<usize> {
    let start = Instant::now();
    let mut socket = TcpStream::connect(fila).await.unwrap();
    socket.set_nodelay(true).unwrap();
    let mut connection = Connection::new(client::connect(client::Settings::default(), start.elapsed()));
    let queue = "orders".into();
    let end = EnqueueMessage { queue, payload: b"end"[..].into(), ..EnqueueMessage::default() };
    connection.session_mut().send(&Enqueue { messages: [end][..].into() }).unwrap();
    connection.session_mut().send(&Consume { queue, credit: 1000, ..Consume::default() }).unwrap();

    let mut numbers = Vec::new();
    soon(async {
        loop {
            let mut wait = connection.wait(start.elapsed()).unwrap().unwrap();
            assert!(transfer(&mut wait, &mut socket, start).await.is_none());
            while let Some((event, session)) = connection.next_event() {
                if let ClientEvent::Delivered(unsettled, message) = event.unwrap() {
                    match str::from_utf8(message.payload.as_bytes()).unwrap() {
                        "end" => return,
                        number => numbers.push(number.parse().unwrap()),
                    }
                    session.ack(unsettled);
                }
            }
        }
    })
    .await;
    numbers
}
