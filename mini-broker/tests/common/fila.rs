//! A Fila client.

use std::time::Instant;

use fila_codec::message::{self, Consume, Enqueue, EnqueueMessage};
use fila_codec::session::client::{ClientEvent, Output, Settings, connect};

use super::{Broker, drive};

pub struct Message {
    pub id: String,
    /// Names and values, sorted.
    pub headers: Vec<(String, String)>,
    pub payload: Vec<u8>,
}

/// Connects, and passes all events to `take` until it returns something.
pub fn run<T>(
    broker: &Broker,
    start: impl FnOnce(&mut Output),
    take: impl FnMut(&mut Output, ClientEvent<'_>) -> Option<T>,
) -> T {
    let began = Instant::now();
    let stream = broker.connect("fila");
    let (input, mut output) = connect(Settings::default(), began.elapsed());
    start(&mut output);
    drive(stream, began, input, output, take)
}

/// Sends a message, and returns its id.
pub fn produce(broker: &Broker, queue: &str, payload: &[u8], headers: &[(&str, &str)]) -> String {
    let start = |output: &mut Output| {
        let headers: Vec<_> = headers.iter().map(|(name, text)| ((*name).into(), (*text).into())).collect();
        let (queue, headers, payload) = (queue.into(), headers[..].into(), payload.into());
        let message = EnqueueMessage { queue, headers, payload, ..EnqueueMessage::default() };
        output.send(&Enqueue { messages: [message][..].into() }).unwrap();
    };
    run(broker, start, |_, event| {
        let ClientEvent::Response(_, result) = event else { return None };
        let message::Message::EnqueueResult(result) = result.unwrap() else { panic!("another result") };
        let result = result.results.iter().next().unwrap();
        Some(result.message_id.to_string())
    })
}

/// Receives and acknowledges a message.
pub fn consume(broker: &Broker, queue: &str) -> Message {
    let start = |output: &mut Output| {
        output.send(&Consume { queue: queue.into(), credit: 1, ..Consume::default() }).unwrap();
    };
    run(broker, start, |output, event| {
        let ClientEvent::Delivered(unsettled, message) = event else { return None };
        output.ack(unsettled);
        output.disconnect();
        let headers = message.headers.iter().map(|(name, text)| (name.to_string(), text.to_string()));
        let mut headers: Vec<_> = headers.collect();
        headers.sort();
        Some(Message {
            id: message.message_id.to_string(),
            headers,
            payload: message.payload.as_bytes().to_vec(),
        })
    })
}
