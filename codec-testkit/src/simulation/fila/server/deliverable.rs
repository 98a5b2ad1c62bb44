//! With default limits on both sides, a server can deliver what it has confirmed.
//!
//! Each run passes a message near a limit from a producer on the bare codec through a server to consumers of both layouts. That takes
//! too long for the steps of the other simulations, and for fuzzing.

use fila_codec::message::*;
use fila_codec::session::client::{self, ClientEvent};
use fila_codec::session::server::{self, ServerEvent};
use fila_codec::{
    Capabilities, FrameEncoder, LIMITS, Layout, RequestId, Split, StoredMessage, Uuid, deployed, split_frame,
};
use std::time::Duration;

const NOW: Duration = Duration::ZERO;
const ID: RequestId = RequestId(1);

/// Sends a message with a producer of this layout, and returns true if the server has confirmed it.
pub fn run(layout: &Layout, message: EnqueueMessage<'_>) -> bool {
    let mut requests = hello(layout);
    if layout == Layout::DEPLOYED {
        let EnqueueMessage { queue, headers, payload, .. } = message;
        let messages = [deployed::EnqueueMessage { queue, headers, payload }];
        requests.extend(frames(ID, deployed::Enqueue { messages: messages[..].into() }));
    } else {
        requests.extend(frames(ID, Enqueue { messages: [message][..].into() }));
    }
    let Some(stored) = serve(&requests).1 else { return false };
    let delivered = stored.message().delivered(Uuid::from_u128(7), 1);
    assert!(delivered.payload == message.payload);
    reaches_a_deployed_consumer(&delivered);
    reaches_our_client(&delivered);
    true
}

/// Like the official Rust SDK, this consumer joins no frames and reads none over 16 MiB.
fn reaches_a_deployed_consumer(message: &DeliveredMessage<'_>) {
    let mut server = serve(&[hello(Layout::DEPLOYED), frames(ID, deployed::Consume::default())].concat()).0;
    drop(server.transmit());
    assert_eq!(server.deliver(ID, message), Ok(true));
    let bytes = server.transmit();
    let Ok(Split::Frame { frame, rest: [] }) = split_frame(&bytes, &LIMITS) else { panic!("not one frame") };
    let (delivery, _) = frame.operation().decode_as::<deployed::Delivery<'_>>().unwrap();
    assert!(delivery.messages.iter().map(|delivered| delivered.payload).eq([message.payload]));
}

fn reaches_our_client(message: &DeliveredMessage<'_>) {
    let (mut input, mut output) = client::connect(client::Settings::default(), NOW);
    assert_eq!(output.send(&Consume::default()), Ok(ID));
    let mut server = serve(&[output.transmit(), frames(ID, Consume::default())].concat()).0;
    let answers = server.transmit();
    assert_eq!(server.deliver(ID, message), Ok(true));
    for bytes in [answers, server.transmit()] {
        crate::receive!(input, output, bytes, NOW);
        while let Some(event) = input.next(&mut output).unwrap() {
            if let ClientEvent::Delivered(_, delivered) = event {
                return assert!(delivered == *message);
            }
        }
    }
    panic!("the message has not arrived");
}

/// Returns a server that has accepted these requests, and the message that it has stored.
fn serve(requests: &[u8]) -> (server::Output, Option<StoredMessage>) {
    let (mut input, mut output) = server::accept(server::Settings::default(), NOW);
    let mut stored = None;
    for chunk in requests.chunks(1 << 16) {
        crate::receive!(input, output, chunk, NOW);
        while let Some(event) = input.next(&mut output).unwrap() {
            match event {
                ServerEvent::Connect(request, _) => output.welcome(request),
                ServerEvent::Consume(request, _) => output.accept(request, &ConsumeOk::default()),
                ServerEvent::Enqueue(request, enqueue) => {
                    stored = enqueue.messages.iter().map(|one| StoredMessage::new(&one).unwrap()).next();
                    let results = [EnqueueItemResult::default()];
                    output.accept(
                        request,
                        &EnqueueResult { results: results[..].into(), ..Default::default() },
                    );
                }
                other => panic!("{other:?}"),
            }
        }
    }
    (output, stored)
}

fn hello(layout: &Layout) -> Vec<u8> {
    let id = RequestId::HANDSHAKE;
    if layout == Layout::DEPLOYED {
        return frames(id, deployed::Handshake { protocol_version: 1, api_key: None });
    }
    frames(id, Handshake { protocol_version: 1, api_key: None, client_capabilities: Capabilities::empty() })
}

fn frames<'a>(id: RequestId, message: impl MessageType<'a>) -> Vec<u8> {
    let mut bytes = Vec::new();
    FrameEncoder::default().encode(&message, id, &mut bytes).unwrap();
    bytes
}
