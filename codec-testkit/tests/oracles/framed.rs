//! `FrameCodec` in tokio-util's own `Framed`. The streams are in memory, so nothing has to wait.

use codec_testkit::alloc_count;
use fila_codec::{FrameCodec, FrameCodecError, LIMITS};
use futures_util::{FutureExt, StreamExt};
use tokio::io::{AsyncRead, AsyncWriteExt, DuplexStream};
use tokio_util::codec::Framed;

const RESERVED_FLAG: u8 = 0x80;

fn frame(flags: u8, body_len: usize) -> Vec<u8> {
    let length = u32::try_from(body_len + 6).unwrap().to_be_bytes();
    [&length[..], &[3, flags, 0, 0, 0, 9], &vec![0; body_len]].concat()
}

fn pair() -> (DuplexStream, Framed<DuplexStream, FrameCodec>) {
    let (ours, theirs) = tokio::io::duplex(64 * 1024);
    (ours, Framed::new(theirs, FrameCodec::new(LIMITS)))
}

/// Passes one frame in pieces, and then polls the reader once more, as a task does before it sleeps.
fn pass(writer: &mut DuplexStream, framed: &mut Framed<impl AsyncRead + Unpin, FrameCodec>, frame: &[u8]) {
    let mut received = None;
    for piece in frame.chunks(64 * 1024) {
        alloc_count::uncounted(|| writer.write_all(piece).now_or_never().unwrap().unwrap());
        received = framed.next().now_or_never();
    }
    assert!(received.unwrap().unwrap().unwrap() == frame);
    assert!(framed.next().now_or_never().is_none());
}

fn kept_bytes(framed: Framed<DuplexStream, FrameCodec>) -> u64 {
    alloc_count::owned_by(framed.into_parts().read_buf)
}

#[test]
fn the_memory_of_a_long_frame_is_given_back_at_once() {
    for (body_len, times) in [(200_000, 1), (1 << 20, 3), (10 << 20, 1), (10 << 20, 50)] {
        let (mut writer, mut framed) = pair();
        let long = frame(0, body_len);
        (0..times).for_each(|_| pass(&mut writer, &mut framed, &long));
        assert!(kept_bytes(framed) < 100_000, "after {times} frames of {body_len} bytes");
    }
}

#[test]
fn steady_traffic_allocates_nothing_and_gives_its_memory_back_when_it_ends() {
    let short = frame(0, 0);
    for body_len in [100, 100_000, 200_000, 4 << 20] {
        let (mut writer, mut framed) = pair();
        let long = frame(0, body_len);
        let mut rounds = |count| {
            for _ in 0..count {
                pass(&mut writer, &mut framed, &long);
                pass(&mut writer, &mut framed, if body_len < 1 << 20 { &short } else { &long });
            }
        };
        rounds(12);
        alloc_count::none("steady traffic", || rounds(12));
        (0..30).for_each(|_| pass(&mut writer, &mut framed, &short));
        assert!(kept_bytes(framed) < 300_000, "after frames of {body_len} bytes");
    }
}

#[test]
fn the_start_of_the_next_frame_moves_to_the_smaller_buffer() {
    let next = frame(0, 5);
    for kept in 0..next.len() {
        let stream = [frame(0, 200_000), next.clone()].concat();
        let (first, second) = stream.split_at(stream.len() - next.len() + kept);
        let framed = Framed::new(tokio::io::AsyncReadExt::chain(first, second), FrameCodec::new(LIMITS));
        let frames: Vec<_> = framed.map(Result::unwrap).collect().now_or_never().unwrap();
        assert!(frames.len() == 2 && frames.concat() == stream);
    }
}

#[test]
fn the_documented_loop_returns_the_frames_after_refused_ones() {
    let refused = frame(RESERVED_FLAG, 0);
    for has_ended in [false, true] {
        let (mut writer, mut framed) = pair();
        let stream = [&refused[..], &frame(0, 1), &refused, &refused, &frame(0, 2), &refused].concat();
        writer.write_all(&stream).now_or_never().unwrap().unwrap();
        let _open_writer = (!has_ended).then_some(writer);
        let mut lengths = Vec::new();
        while let Some(Some(result)) = framed.next().now_or_never() {
            lengths.push(result.as_ref().ok().map(|bytes| bytes.len()));
            match result {
                Ok(_) => {}
                Err(FrameCodecError::Frame(error)) if !error.is_fatal() => {
                    framed = Framed::from_parts(framed.into_parts());
                }
                Err(error) => panic!("{error}"),
            }
        }
        assert_eq!(lengths, [None, Some(11), None, None, Some(12), None]);
    }
}
