//! Damaged streams: no session panics, or sends much more than it receives.

use crate::specified;
use codec_testkit::fila::vectors;
use fila_codec::Capabilities;
use fila_codec::message::*;
use fila_codec::session::{client, server};
use fila_codec::types::ErrorCode;
use proptest::prelude::*;
use std::sync::LazyLock;
use std::time::Duration;

/// Passes bytes to a server that refuses all requests after the handshake. Returns how many bytes it sends.
fn serve(stream: &[u8]) -> usize {
    let (mut input, mut output) = server::accept(server::Settings::default(), Duration::ZERO);
    for bytes in stream.chunks(1000) {
        input.space()[..bytes.len()].copy_from_slice(bytes);
        input.received(bytes.len(), Duration::ZERO, &mut output);
        loop {
            match input.next(&mut output) {
                Ok(Some(server::ServerEvent::Connect(request, _))) => output.welcome(request),
                Ok(Some(server::ServerEvent::Consume(request, _))) => {
                    output.accept(request, &ConsumeOk::default());
                }
                Ok(Some(event)) => event.refuse(&mut output, ErrorCode::Forbidden, "no"),
                Ok(None) => break,
                Err(_) => return output.transmit().len(),
            }
        }
    }
    output.transmit().len()
}

/// Passes bytes to a client that has sent some requests. Returns how many bytes it sends after that.
fn consume(stream: &[u8]) -> usize {
    let (mut input, mut output) = client::connect(client::Settings::default(), Duration::ZERO);
    for _ in 0..3 {
        output.send(&Consume { queue: "fair".into(), credit: 5, ..Default::default() }).unwrap();
        output.send(&Enqueue::default()).unwrap();
    }
    let requests = output.transmit().len() + 1000;
    for bytes in stream.chunks(1000) {
        input.space()[..bytes.len()].copy_from_slice(bytes);
        input.received(bytes.len(), Duration::ZERO, &mut output);
        loop {
            match input.next(&mut output) {
                Ok(Some(client::ClientEvent::Delivered(message, _))) => output.ack(message),
                Ok(Some(_)) => {}
                Ok(None) => break,
                Err(_) => return 0,
            }
        }
    }
    output.transmit().len().saturating_sub(requests)
}

/// The messages of each side on a connection with the specified layout.
fn specified_streams() -> [Vec<u8>; 2] {
    let (queue, message_id) = ("fair".into(), Default::default());
    let hello = Handshake {
        protocol_version: 1,
        api_key: None,
        client_capabilities: Capabilities::CREDIT_FLOW_CONTROL,
    };
    let enqueue = [EnqueueMessage { queue, ..Default::default() }];
    let ack = [AckItem { queue, message_id }];
    let accepted = HandshakeOk {
        negotiated_version: 1,
        server_capabilities: Capabilities::CREDIT_FLOW_CONTROL,
        ..Default::default()
    };
    let delivery = [DeliveredMessage { queue, ..Default::default() }; 3];
    [
        [
            specified(hello, 0),
            specified(Enqueue { messages: enqueue[..].into() }, 1),
            specified(Consume { queue, credit: 1, ..Default::default() }, 2),
            specified(Credit { additional_credit: 5 }, 2),
            specified(Ack { items: ack[..].into() }, 3),
            specified(Ping {}, 4),
            specified(CancelConsume {}, 2),
        ]
        .concat(),
        [
            specified(accepted, 0),
            specified(ConsumeOk::default(), 1),
            specified(Delivery { messages: delivery[..].into() }, 1),
            specified(EnqueueResult::default(), 2),
            specified(Ping {}, 0x8000_0001),
            specified(Error::default(), 1),
        ]
        .concat(),
    ]
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(1000))]
    #[test]
    fn no_session_panics_or_sends_much_more_than_it_receives(
        index in any::<prop::sample::Index>(),
        changes in prop::collection::vec((any::<prop::sample::Index>(), any::<u8>()), 0..4),
        repetitions in 1..4_usize,
    ) {
        static STREAMS: LazyLock<Vec<Vec<u8>>> = LazyLock::new(|| {
            let recorded = vectors::recorded().into_iter().map(|(_, stream)| stream);
            recorded.chain(std::iter::repeat_n(specified_streams(), 20).flatten()).collect()
        });
        let mut stream = index.get(&STREAMS).repeat(repetitions);
        for (position, byte) in changes {
            if !stream.is_empty() {
                let position = position.index(stream.len());
                stream[position] = byte;
            }
        }
        let most = 200 + 20 * stream.len();
        prop_assert!(serve(&stream) <= most);
        prop_assert!(consume(&stream) <= most);
    }
}
