//! Limits and memory of a client.

use super::laws::{consume, consumer, deployed_client};
use super::{Client, SECOND, START, delivery};
use crate::{deployed, specified};
use codec_testkit::alloc_count;
use fila_codec::message::*;
use fila_codec::session::client::Settings;
use fila_codec::session::{Error, SessionLimits};
use fila_codec::{FrameEncoder, MaxFrame, RequestId};

const LIMITS: SessionLimits = SessionLimits::new();

#[test]
fn calls_are_limited() {
    for limits in [LIMITS.with_max_requests(1), LIMITS.with_max_unsent(10)] {
        let mut client = Client::connected(0);
        client.output.set_limits(limits);
        client.enqueue(1).unwrap();
        assert_eq!(client.enqueue(1), Err(Error::Full));
    }
    let (mut client, []) = consumer();
    client.output.set_limits(LIMITS.with_max_subscriptions(1));
    assert_eq!(client.output.send(&consume()), Err(Error::Usage("too many subscriptions")));
}

#[test]
fn accepts_1024_requests_unless_the_limit_is_raised() {
    for (limits, expected) in [(LIMITS, 1024), (LIMITS.with_max_requests(2000), 2000)] {
        let mut client = Client::new(Settings::default());
        client.output.set_limits(limits);
        assert_eq!((0..3000).take_while(|_| client.enqueue(1).is_ok()).count(), expected);
    }
}

#[test]
fn settings_above_the_default_limits_apply() {
    let mut client = Client::with_max_requests(1 << 20);
    client.output.set_max_stored_bytes(1 << 30);
    let limits = client.output.limits();
    assert_eq!((limits.max_requests(), limits.max_unsent()), (1 << 20, 1 << 30));
}

#[test]
fn a_message_for_a_deployed_server_must_fit_one_delivery() {
    const FRAME: usize = 16 << 20;
    for (limits, max_frame_size, len, is_sent) in [
        (LIMITS, 0, FRAME - 300, true),
        (LIMITS, 0, FRAME - 40, false),
        (LIMITS, 1000, 2000, true),
        (LIMITS, 32 << 20, 20 << 20, true),
        (LIMITS.with_max_message(FRAME), 0, FRAME - 40, false),
        (LIMITS.with_max_message(32 << 20), 0, 20 << 20, true),
        (LIMITS.with_max_message(LIMITS.max_message()), 0, 20 << 20, true),
    ] {
        let mut client = deployed_client(max_frame_size);
        client.output.set_limits(limits);
        assert_eq!(client.enqueue(len).is_ok(), is_sent, "{len} bytes, frames of {max_frame_size}");
    }
    let payload = vec![0; 10 << 20];
    let messages = [EnqueueMessage { payload: payload[..].into(), ..Default::default() }; 2];
    deployed_client(0).output.send(&Enqueue { messages: messages[..].into() }).unwrap();
}

#[test]
fn a_waiting_message_fails_once_the_server_turns_out_to_be_deployed() {
    let mut client = Client::new(Settings::default());
    client.sent();
    client.enqueue(20 << 20).unwrap();
    let events =
        client.answer(&deployed(deployed::HandshakeOk { negotiated_version: 1, ..Default::default() }, 0));
    assert!(events[1].starts_with("1: InvalidFrame fila Enqueue.messages"), "{events:?}");
    assert!(client.sent().is_empty());
}

#[test]
fn a_long_message_passes_in_short_frames_and_leaves_no_memory() {
    let (mut client, []) = consumer();
    let payload = vec![0; 5 << 20];
    let messages = [DeliveredMessage { payload: payload[..].into(), ..Default::default() }];
    let mut bytes = Vec::new();
    let encoder = FrameEncoder::new(MaxFrame::advertised(1024).unwrap());
    encoder.encode(&Delivery { messages: messages[..].into() }, RequestId(1), &mut bytes).unwrap();
    assert!(client.answer(&bytes)[0].ends_with("attempt 0"));
    client.output.timed_out(START + SECOND);
    client.take().unwrap();
    assert!(alloc_count::owned_by(client) < 1 << 20);
}

#[test]
fn a_burst_of_requests_leaves_no_memory() {
    let (mut client, []) = consumer();
    client.answer(&delivery(1, &(0..50_000).collect::<Vec<_>>()));
    for (number, message) in std::mem::take(&mut client.unsettled).into_iter().enumerate() {
        if number % 2 == 0 { client.output.ack(message) } else { client.output.nack(message, "") }
    }
    client.sent();
    client.output.timed_out(START);
    client.receive_at(&specified(Pong {}, 1), START + SECOND * 30).unwrap();
    assert_eq!(client.events().len(), 50_000);
    assert!(alloc_count::owned_by(client) < 1 << 20);
}
