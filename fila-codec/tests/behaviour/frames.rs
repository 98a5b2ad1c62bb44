//! Frames.

use crate::{events, frame, raw, receive};
use fila_codec::{Frame, FrameDecoder, LIMITS, MaxFrame};

#[test]
fn refuses_a_length_below_6_as_soon_as_it_arrives() {
    for length in 0..6u8 {
        assert_eq!(events(&[0, 0, 0, length]), ["length_too_small!"]);
    }
    assert_eq!(events(&[0, 0, 0]), ["eof_in_frame!"]);
}

#[test]
fn accepts_a_frame_of_exactly_the_limit() {
    for (len, outcome) in [(58, "0x42 7"), (59, "frame_too_large!")] {
        assert_eq!(receive(&frame(0x42, &vec![0; len]), LIMITS.with_max_frame(64)), [outcome]);
    }
}

#[test]
fn interprets_the_advertised_frame_size() {
    assert_eq!(MaxFrame::advertised(0).unwrap().get(), 16_777_216);
    assert!((1..=6).all(|size| MaxFrame::advertised(size).is_err()));
    assert_eq!(MaxFrame::advertised(u32::MAX).unwrap().get(), u32::MAX);
}

#[test]
fn continues_after_a_frame_with_reserved_flags() {
    let bytes = [raw(0x03, 0xFE, 1, &[]), raw(0x03, 0, 2, &[])].concat();
    assert_eq!(events(&bytes), ["reserved_flags", "0x03 2"]);
}

#[test]
fn returns_frames_that_arrive_together() {
    let ok = raw(0x02, 0, 0, &[0, 1, 0, 0, 0, 0, 0, 0, 0, 1, 0, 0, 0, 0, 0, 0, 0, 1]);
    let bytes = [ok, raw(0x13, 0, 1, b"\0\x01c"), raw(0x14, 0, 1, &[0; 4])].concat();
    assert_eq!(events(&bytes), ["0x02 0", "0x13 1", "0x14 1"]);
}

#[test]
fn frames_know_their_offset_in_the_stream() {
    let bytes = [raw(0x17, 0, 1, &[0; 4]), raw(0x03, 0, 2, &[])].concat();
    let mut decoder = FrameDecoder::new(LIMITS);
    let mut frames = decoder.frames(&bytes);
    for offset in [0, 14] {
        assert_eq!(frames.next().unwrap().unwrap().offset(), offset);
    }
}

#[test]
fn decodes_exactly_one_frame() {
    let bytes = raw(0x17, 1, 9, b"body");
    assert_eq!(Frame::decode(&bytes), Ok(crate::read(&bytes)));
    let error = |bytes: &[u8]| {
        let error = Frame::decode(bytes).unwrap_err();
        (error.reason().name(), error.offset())
    };
    for len in 0..bytes.len() {
        assert_eq!(error(&bytes[..len]), (if len < 10 { "truncated" } else { "bad_length" }, 0));
    }
    assert_eq!(error(&bytes.repeat(2)), ("bad_length", 0));
    assert_eq!(error(&raw(0x17, 2, 9, b"body")), ("bad_value", 5));
}
