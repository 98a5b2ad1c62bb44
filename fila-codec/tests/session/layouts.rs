//! Every field that both layouts have survives the conversion.

use crate::deployed;
use fila_codec::message::*;
use fila_codec::session::client::{self, ClientEvent};
use fila_codec::session::server::{self, ServerEvent};
use fila_codec::types::Secret;
use fila_codec::{RequestId, Uuid};
use std::time::Duration;

/// Passes bytes to a session, and returns its next event.
macro_rules! event {
    ($session:ident, $bytes:expr) => {{
        let bytes = $bytes;
        codec_testkit::receive!($session.0, $session.1, bytes, Duration::ZERO);
        $session.0.next(&mut $session.1).unwrap().unwrap()
    }};
}

#[test]
fn both_sides_convert_all_fields_of_a_message() {
    let mut client = client::connect(Default::default(), Duration::ZERO);
    let mut server = server::accept(Default::default(), Duration::ZERO);
    let api_key = Some(Secret("key".into()));
    let hello = deployed(deployed::Handshake { protocol_version: 1, api_key }, 0);
    let ServerEvent::Connect(request, hello) = event!(server, hello) else { panic!() };
    assert_eq!(hello.api_key, api_key);
    server.1.welcome(request);
    event!(client, server.1.transmit());
    drop(client.1.transmit());
    client.1.send(&Consume::default()).unwrap();
    let ServerEvent::Consume(request, _) = event!(server, client.1.transmit()) else { panic!() };
    server.1.accept(request, &ConsumeOk::default());
    event!(client, server.1.transmit());

    let headers = [("name".into(), "value".into())];
    let (queue, headers, payload) = ("orders".into(), headers[..].into(), b"hello"[..].into());
    let new = [EnqueueMessage { queue, headers, payload, ..Default::default() }];
    let old = [deployed::EnqueueMessage { queue, headers, payload }];
    let bytes = deployed(deployed::Enqueue { messages: old[..].into() }, 2);
    client.1.send(&Enqueue { messages: new[..].into() }).unwrap();
    assert_eq!(client.1.transmit(), bytes);
    assert!(matches!(event!(server, bytes), ServerEvent::Enqueue(_, got) if got.messages.iter().eq(new)));

    macro_rules! delivered {
        ($($name:ident)::+, $id:expr, $attempt:expr) => {
            $($name)::+ {
                message_id: $id, attempt_count: $attempt, queue, headers, payload, fairness_key: "key".into(),
                weight: 4, enqueued_at: 5, leased_at: 6, ..Default::default()
            }
        };
    }
    let new = delivered!(DeliveredMessage, Uuid::from_u128(7), 3);
    let old = [delivered!(deployed::DeliveredMessage, "00000000-0000-0000-0000-000000000007".into(), 2)];
    let bytes = deployed(deployed::Delivery { messages: old[..].into() }, 1);
    server.1.deliver(RequestId(1), &new).unwrap();
    assert_eq!(server.1.transmit(), bytes);
    assert!(matches!(event!(client, bytes), ClientEvent::Delivered(_, got) if got == new));
}
