//! What the `FrameCodec`s send, and their default limits.

use std::time::Duration;

use bytes::BytesMut;
use fila_codec::deployed;
use fila_codec::message::{Enqueue, EnqueueMessage, Handshake, Ping};
use fila_codec::{Frame, FrameCodecError, FrameEncoder, LIMITS, MaxFrame, Message, Reassembler, RequestId};
use mx_codec::json::{Object, Raw};
use mx_codec::payload::{Consume, Heartbeat, Publish, Request};
use mx_codec::{Command, names};
use tokio_util::codec::{Decoder, Encoder};

/// Returns the bytes that a sink writes for an item, or its error. Earlier bytes must stay in both cases.
fn sent<T>(mut codec: impl Encoder<T, Error = FrameCodecError>, item: T) -> Result<Vec<u8>, String> {
    let mut out = BytesMut::from("earlier");
    let result = codec.encode(item, &mut out);
    let written = out.strip_prefix(b"earlier").unwrap().to_vec();
    assert_eq!(result.is_err(), written.is_empty());
    result.map(|()| written).map_err(|error| error.to_string())
}

fn fila_with(max_frame: usize) -> fila_codec::FrameCodec {
    let mut codec = fila_codec::FrameCodec::default();
    codec.set_send_limits(LIMITS.with_max_frame(max_frame));
    codec
}

#[test]
fn the_default_limits_are_those_of_the_decoder() {
    macro_rules! check {
        ($($name:ident)*) => {$(
            let codec = $name::FrameCodec::default();
            let decoder = $name::FrameDecoder::default();
            assert_eq!([codec.limits(), codec.send_limits()], [decoder.limits(); 2]);
        )*};
    }
    check!(bmq_codec fila_codec mx_codec);
}

#[test]
fn a_long_fila_request_is_sent_as_a_message_or_as_its_frames() {
    let messages = [EnqueueMessage { payload: (&[7; 200]).into(), ..EnqueueMessage::default() }];
    let enqueue = Enqueue { messages: (&messages).into() };
    let mut frames = Vec::new();
    FrameEncoder::new(MaxFrame::advertised(64).unwrap()).encode(&enqueue, RequestId(5), &mut frames).unwrap();
    assert_eq!(sent(fila_with(64), (RequestId(5), enqueue)).unwrap(), frames);
    assert_eq!(sent(fila_with(64), (RequestId(5), Message::from(enqueue))).unwrap(), frames);
    assert_eq!(sent(fila_with(64), &frames[..]).unwrap(), frames);
    assert!(sent(fila_with(64), &frames[..frames.len() - 1]).is_err());
    assert!(sent(fila_with(63), &frames[..]).is_err());

    let mut codec = fila_codec::FrameCodec::new(LIMITS.with_max_frame(64));
    let mut reassembler = Reassembler::new(LIMITS);
    let mut stream = BytesMut::from(&frames[..]);
    let mut received = Vec::new();
    while let Some(bytes) = codec.decode(&mut stream).unwrap() {
        if let Some(operation) = reassembler.push(Frame::decode(&bytes).unwrap()).unwrap() {
            assert_eq!(operation.decode_as::<Enqueue<'_>>().unwrap().0, enqueue);
            received.push((operation.request_id(), operation.frames()));
        }
    }
    assert_eq!(received, [(RequestId(5), 4)]);
}

#[test]
fn fila_sends_with_any_limit_that_leaves_room_for_a_body() {
    for max_frame in [7, u32::MAX as usize, usize::MAX] {
        assert_eq!(
            sent(fila_with(max_frame), (RequestId(9), Ping {})).unwrap(),
            [0, 0, 0, 6, 3, 0, 0, 0, 0, 9]
        );
    }
    for max_frame in 0..7 {
        let error = sent(fila_with(max_frame), (RequestId(9), Ping {})).unwrap_err();
        assert!(error.ends_with("expected at least 7"), "{error}");
    }
}

#[test]
fn fila_refuses_what_its_encoder_refuses() {
    let error = sent(fila_with(64), (RequestId(1), Handshake::default())).unwrap_err();
    assert_eq!(error, "fila frame.request_id: value 1: must be 0 for a handshake");
}

#[test]
fn a_typed_messagex_request_is_sent_or_refused_like_its_command() {
    let request = Consume { queue_name: "q".into() };
    let payload = Object::new(r#"{"queueName":"q"}"#).unwrap();
    let text_len = request.encode("1", &mut Vec::new()).unwrap() - 4;
    for (id, max_frame, is_ok) in [("1", text_len, true), ("1", text_len - 1, false), ("", 1000, false)] {
        let codec = || mx_codec::FrameCodec::new(mx_codec::LIMITS.with_max_frame(max_frame));
        let expected = sent(codec(), Command::new(names::CONSUME, id, payload));
        assert_eq!(expected.is_ok(), is_ok);
        assert_eq!(sent(codec(), (id, request)), expected);
        assert_eq!(sent(codec(), (id.to_owned(), request)), expected);
    }
    assert!(sent(mx_codec::FrameCodec::default(), ("1", Heartbeat {})).is_ok());
}

#[test]
fn a_typed_messagex_publish_is_refused_as_by_the_session() {
    use mx_codec::session::{MAX_PUBLISH, client};

    let text = |len| format!("\"{}\"", "x".repeat(len));
    let cases = [
        (r#"{"id":912345678901234567}"#.to_owned(), false),
        (r#"{"id":"912345678901234567"}"#.to_owned(), true),
        (text(MAX_PUBLISH), false),
        (text(MAX_PUBLISH - 100), true),
    ];
    for (message, is_ok) in cases {
        let message = Raw::new(&message).unwrap();
        let publish =
            Publish { exchange_name: "e".into(), routing_key: "".into(), message, headers: Object::EMPTY };
        let (_, mut session) = client::connect(client::Settings::default(), Duration::ZERO);
        let error = sent(mx_codec::FrameCodec::default(), ("1", publish)).err();
        assert_eq!(error, session.send(&publish).err().map(|error| error.to_string()));
        assert_eq!(error.is_none(), is_ok);

        // A proxy forwards whatever it has received.
        let mut frame = Vec::new();
        publish.encode("1", &mut frame).unwrap();
        let envelope = mx_codec::Envelope::decode(&frame, &mx_codec::LIMITS).unwrap();
        assert!(sent(mx_codec::FrameCodec::default(), *envelope.message()).is_ok());
        assert!(sent(mx_codec::FrameCodec::default(), &frame[..]).is_ok());
    }
}

#[test]
fn a_typed_fila_enqueue_is_refused_as_by_the_session() {
    use fila_codec::session::client;

    let (_, mut session) = client::connect(client::Settings::default(), Duration::ZERO);
    session.set_limits(session.limits().with_max_message(1000));
    let codec = || fila_codec::FrameCodec::new(LIMITS.with_max_message(1000));
    let mut accepted = 0;
    for len in 700..800 {
        let payload = vec![7; len];
        // The limit is that of one message, and not of the batch.
        let messages = [EnqueueMessage { payload: payload[..].into(), ..EnqueueMessage::default() }; 3];
        let enqueue = Enqueue { messages: (&messages).into() };
        let error = session.send(&enqueue).err().map(|error| error.to_string());
        assert_eq!(sent(codec(), (RequestId(1), enqueue)).err(), error);
        assert_eq!(sent(codec(), (RequestId(1), Message::from(enqueue))).err(), error);
        accepted += usize::from(error.is_none());

        // A proxy forwards whatever it has received.
        let frame = sent(fila_codec::FrameCodec::default(), (RequestId(1), enqueue)).unwrap();
        let mut reassembler = Reassembler::new(LIMITS);
        let operation = reassembler.push(Frame::decode(&frame).unwrap()).unwrap().unwrap();
        assert_eq!(sent(codec(), (RequestId(1), operation)).unwrap(), frame);
    }
    assert!((1..100).contains(&accepted), "{accepted}");
}

#[test]
fn a_deployed_fila_enqueue_must_fit_into_one_delivery_unless_the_limit_is_raised() {
    const MIB: usize = 1 << 20;
    let payload = vec![7; 16 * MIB];
    let raised = LIMITS.with_max_message(32 * MIB);
    let set_to_default = LIMITS.with_max_message(LIMITS.max_message());
    assert_eq!(set_to_default, LIMITS);
    for (limits, len, is_ok) in [
        (LIMITS, 16 * MIB - 50, false),
        (LIMITS, 16 * MIB - 300, true),
        (LIMITS.with_max_fragments(100), 16 * MIB, false),
        (raised, 16 * MIB, true),
        (set_to_default, 16 * MIB, true),
    ] {
        let messages = [deployed::EnqueueMessage { payload: payload[..len].into(), ..Default::default() }];
        let enqueue = deployed::Enqueue { messages: (&messages).into() };
        assert_eq!(sent(fila_codec::FrameCodec::new(limits), (RequestId(1), enqueue)).is_ok(), is_ok);
    }
}

#[test]
fn blazingmq_and_messagex_send_several_frames() {
    let events = [bmq_codec::build::HEARTBEAT_REQ, bmq_codec::build::HEARTBEAT_RSP].concat();
    assert_eq!(sent(bmq_codec::FrameCodec::default(), &events[..]).unwrap(), events);
    assert!(sent(bmq_codec::FrameCodec::default(), &events[..15]).is_err());
    assert_eq!(sent(bmq_codec::FrameCodec::default(), events.clone()).unwrap(), events);
    assert!(sent(bmq_codec::FrameCodec::default(), events[..15].to_vec()).is_err());
    let frames = b"\0\0\0\x02{}".repeat(2);
    assert_eq!(sent(mx_codec::FrameCodec::default(), &frames[..]).unwrap(), frames);
    assert!(sent(mx_codec::FrameCodec::default(), &frames[..11]).is_err());
}
