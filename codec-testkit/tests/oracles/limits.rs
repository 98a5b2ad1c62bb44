//! The fields of `Limits` that each decoder enforces.

use bmq_codec::compression::{Deflater, Inflater};
use bmq_codec::schema::ControlMessage;
use bmq_codec::{Body, EncodingType, Event, EventType, NewPut, PutBuilder};
use bytes::BytesMut;
use codec_common::Limits;
use codec_common::frame::{FixedDecoder, FrameCodec, FrameDecoder, FrameHeader, Split, split_frame};
use codec_testkit::mx;
use tokio_util::codec::Decoder;

/// Limits that allow nothing, except for the default `max_frame` and `max_message`.
const TINY: Limits = Limits::new()
    .with_max_fragments(0)
    .with_max_open_streams(0)
    .with_max_buffered(0)
    .with_max_depth(0)
    .with_max_items(0);

/// Returns for each of the four frame decoders whether it accepts the frame.
fn accepted<H: FrameHeader>(frame: &[u8], limits: Limits) -> [bool; 4] {
    [
        matches!(split_frame::<H>(frame, &limits), Ok(Split::Frame { .. })),
        matches!(FrameDecoder::<H>::new(limits).frames(frame).next(), Ok(Some(_))),
        matches!(FixedDecoder::<H, _>::new([0; 512], limits).next_from(&mut &*frame), Ok(Some(_))),
        matches!(FrameCodec::<H>::new(limits).decode(&mut BytesMut::from(frame)), Ok(Some(_))),
    ]
}

#[track_caller]
fn assert_that_only_lengths_apply<H: FrameHeader>(frame: &[u8]) {
    assert_eq!(accepted::<H>(frame, TINY), [true; 4]);
    assert_eq!(accepted::<H>(frame, Limits::new().with_max_frame(20)), [false; 4]);
}

#[test]
fn blazingmq_frame_decoders_leave_the_depth_to_read() {
    let mut frame = Vec::new();
    let json = br#"{"rId":1,"disconnect":{}}"#;
    bmq_codec::build::schema_event(&mut frame, EventType::CONTROL, EncodingType::JSON, json).unwrap();
    assert_that_only_lengths_apply::<bmq_codec::Bmq>(&frame);

    let Body::Control(event) = Event::decode(&frame).unwrap().body().unwrap() else { panic!() };
    let read = |limits| event.read::<ControlMessage<'_>>(&limits, &mut Vec::new(), &mut |_| {}).map(drop);
    assert_eq!(read(TINY).unwrap_err().reason().name(), "too_deep");
    read(Limits::new()).unwrap();
}

#[test]
fn max_message_limits_a_whole_blazingmq_event() {
    let mut builder = PutBuilder::new(Vec::new());
    for _ in 0..2 {
        builder.push(&NewPut { payload: &[0; 100], ..NewPut::default() }).unwrap();
    }
    let event = builder.bytes();
    let limits = |max| bmq_codec::limits::broker().with_max_message(max);
    assert_eq!(accepted::<bmq_codec::Bmq>(event, limits(event.len())), [true; 4]);
    assert_eq!(accepted::<bmq_codec::Bmq>(event, limits(event.len() - 1)), [false; 4]);
}

#[test]
fn max_message_limits_the_text_of_messagex() {
    let text = mx::SAMPLES[0].as_bytes();
    let frame = mx::frame(text);
    for (max, fits) in [(text.len(), true), (text.len() - 1, false)] {
        let limits = mx_codec::LIMITS.with_max_message(max);
        assert_eq!(accepted::<mx_codec::Mx>(&frame, limits), [fits; 4]);
        assert_eq!(mx_codec::Envelope::decode(&frame, &limits).is_ok(), fits);
    }
}

#[test]
fn blazingmq_frame_decoders_leave_the_inflated_length_to_contents() {
    let mut builder = PutBuilder::new(Vec::new());
    let put = NewPut { payload: &[0; 5000], ..NewPut::default() };
    builder.push_compressed(&put, &mut Deflater::default()).unwrap();
    assert_that_only_lengths_apply::<bmq_codec::Bmq>(builder.bytes());

    let Body::Put(mut messages) = Event::decode(builder.bytes()).unwrap().body().unwrap() else { panic!() };
    let message = messages.next().unwrap().unwrap();
    assert_eq!(message.contents(&mut Inflater::new(), 4999).unwrap_err().reason().name(), "too_long");
    assert_eq!(message.contents(&mut Inflater::new(), 5000).unwrap().payload, put.payload);
}

#[test]
fn fila_frame_decoders_leave_max_message_to_the_reassembler() {
    let bytes = [&[0, 0, 0, 106, 0x10, 0, 0, 0, 0, 7][..], &[0; 100]].concat();
    assert_that_only_lengths_apply::<fila_codec::Fila>(&bytes);

    let Ok(Split::Frame { frame, .. }) = fila_codec::split_frame(&bytes, &TINY.with_max_message(0)) else {
        panic!()
    };
    let reassembler = |max| fila_codec::Reassembler::new(Limits::new().with_max_message(max));
    assert_eq!(reassembler(99).push(frame).unwrap_err().name(), "message_too_large");
    assert!(reassembler(100).push(frame).unwrap().is_some());
}

#[test]
fn messagex_frame_decoders_leave_the_depth_to_decode() {
    let bytes = mx::frame(mx::SAMPLES[0].as_bytes());
    assert_that_only_lengths_apply::<mx_codec::Mx>(&bytes);

    let Ok(Split::Frame { frame, .. }) = mx_codec::split_frame(&bytes, &TINY) else { panic!() };
    assert_eq!(frame.decode(&TINY).unwrap_err().reason().name(), "too_deep");
    frame.decode(&Limits::new()).unwrap();
}
