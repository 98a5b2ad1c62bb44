//! Properties of [`FrameDecoder`].

#![allow(clippy::arithmetic_side_effects, clippy::indexing_slicing, reason = "a test may panic")]

mod fixed;

use crate::invariant::lossless;
use alloc::{vec, vec::Vec};

use proptest::{collection, prelude::*, sample::Index};

use super::{testing::*, *};

const LIMIT: usize = 300;
const LIMITS: Limits = Limits::new().with_max_frame(LIMIT);

/// A result of a decoder, without the first bytes in an error, because they may depend on the chunks.
#[derive(Clone, Debug, PartialEq)]
enum Event {
    Frame(u64, Vec<u8>),
    Error { reason: FrameReason, offset: u64, frame_len: Option<usize> },
}

fn event(result: Result<Frame<'_>, FrameError>) -> Event {
    match result {
        Ok(frame) => Event::Frame(frame.offset(), frame.bytes().to_vec()),
        Err(error) => {
            Event::Error { reason: error.reason(), offset: error.offset(), frame_len: error.frame_len() }
        }
    }
}

fn is_fatal(event: &Event) -> bool {
    matches!(event, Event::Error { frame_len: None, .. })
}

/// Returns the expected results for a complete stream, found with [`split_frame`].
fn expected(stream: &[u8]) -> Vec<Event> {
    let mut events = Vec::new();
    let mut at = 0;
    while at < stream.len() {
        let offset = lossless::<u64>(at);
        match split_frame::<Test>(&stream[at..], &LIMITS) {
            Ok(Split::Frame { frame, .. }) => {
                events.push(Event::Frame(offset, frame.bytes().to_vec()));
                at += frame.bytes().len();
            }
            Ok(Split::NeedMore { at_least }) => {
                let reason =
                    FrameReason::EofInFrame { have: lossless(stream.len() - at), need: lossless(at_least) };
                events.push(Event::Error { reason, offset, frame_len: None });
                break;
            }
            Err(error) => {
                let (reason, frame_len) = (error.reason(), error.frame_len());
                events.push(Event::Error { reason, offset, frame_len });
                let Some(len) = frame_len else { break };
                at += len;
            }
        }
    }
    events
}

/// How to pass a chunk to the decoder, and the maximum number of frames to take.
#[derive(Clone, Copy, Debug)]
enum Way {
    /// With `frames`.
    Frames(usize),
    /// With `space`, `advance` and `next`.
    Space(usize),
}

fn ways() -> impl Strategy<Value = Way> {
    let most = || prop_oneof![4 => Just(usize::MAX), 1 => 0..3usize];
    prop_oneof![most().prop_map(Way::Frames), most().prop_map(Way::Space)]
}

/// Passes a chunk to the decoder and appends the results, up to a fatal error.
fn feed(decoder: &mut FrameDecoder<Test>, chunk: &[u8], way: Way, events: &mut Vec<Event>) {
    fn take<'a>(next: Result<Option<Frame<'a>>, FrameError>, events: &mut Vec<Event>) -> bool {
        events.extend(next.transpose().map(event));
        !matches!(events.last(), Some(last) if is_fatal(last))
    }
    let most = match way {
        Way::Frames(most) => {
            let mut frames = decoder.frames(chunk);
            let mut taken = 0;
            while taken < most {
                let before = events.len();
                if !take(frames.next(), events) || events.len() == before {
                    break;
                }
                taken += 1;
            }
            return;
        }
        Way::Space(most) => most,
    };
    decoder.space(chunk.len()).copy_from_slice(chunk);
    decoder.advance(chunk.len());
    for _ in 0..most {
        let before = events.len();
        if !take(decoder.next(), events) || events.len() == before {
            break;
        }
    }
}

/// Generates streams of valid and invalid frames, which may end inside a frame or with an invalid length.
fn streams() -> impl Strategy<Value = Vec<u8>> {
    let bodies = prop_oneof![3 => 0..20usize, 1 => 0..LIMIT - 2];
    let one = (prop_oneof![5 => Just(0u8), 1 => any::<u8>()], bodies)
        .prop_map(|(flags, len)| flagged(flags, &vec![flags ^ 0x5a; len]));
    let end = prop_oneof![
        2 => Just(Vec::new()),
        1 => collection::vec(any::<u8>(), 0..12),
        1 => Just(frame(&[0; LIMIT - 1])),
        1 => Just(frame(&[1; 100])[..50].to_vec()),
    ];
    (collection::vec(one, 0..20), end).prop_map(|(frames, end)| [frames.concat(), end].concat())
}

fn chunks<'a>(stream: &'a [u8], cuts: &[Index]) -> Vec<&'a [u8]> {
    let mut cuts: Vec<usize> = cuts.iter().map(|cut| cut.index(stream.len() + 1)).collect();
    cuts.extend([0, stream.len()]);
    cuts.sort_unstable();
    cuts.windows(2).map(|pair| &stream[pair[0]..pair[1]]).collect()
}

proptest! {
    #[test]
    fn frames_do_not_depend_on_the_chunks(
        stream in streams(),
        cuts in collection::vec(any::<Index>(), 0..30),
        ways in collection::vec(ways(), 32),
    ) {
        let mut decoder = FrameDecoder::<Test>::new(LIMITS);
        let mut events = Vec::new();
        for (chunk, way) in chunks(&stream, &cuts).into_iter().zip(ways) {
            feed(&mut decoder, chunk, way, &mut events);
            if events.last().is_some_and(is_fatal) {
                break;
            }
        }
        if !events.last().is_some_and(is_fatal) {
            feed(&mut decoder, &[], Way::Frames(usize::MAX), &mut events);
        }
        let end = decoder.finish();
        match events.last() {
            Some(last) if is_fatal(last) => prop_assert_eq!(&event(Err(end.unwrap_err())), last),
            _ => events.extend(end.err().map(|error| event(Err(error)))),
        }
        prop_assert_eq!(events, expected(&stream));
    }

    #[test]
    fn frames_do_not_depend_on_the_chunk_size(stream in streams(), size in 1..40usize, way in ways()) {
        let mut decoder = FrameDecoder::<Test>::new(LIMITS);
        let mut events = Vec::new();
        for chunk in stream.chunks(size) {
            feed(&mut decoder, chunk, way, &mut events);
            if events.last().is_some_and(is_fatal) {
                break;
            }
        }
        let mut expected = expected(&stream);
        expected.retain(|event| !matches!(event, Event::Error { reason: FrameReason::EofInFrame { .. }, .. }));
        if !events.last().is_some_and(is_fatal) {
            feed(&mut decoder, &[], Way::Space(usize::MAX), &mut events);
        }
        prop_assert_eq!(events, expected);
    }

    #[test]
    fn complete_frames_of_a_chunk_are_not_copied(
        lengths in collection::vec(0..60usize, 1..30),
        cuts in collection::vec(any::<Index>(), 0..6),
    ) {
        let stream: Vec<u8> = lengths.iter().flat_map(|&len| frame(&vec![7; len])).collect();
        let mut decoder = FrameDecoder::<Test>::new(LIMITS);
        for chunk in chunks(&stream, &cuts) {
            let start = decoder.offset() + lossless::<u64>(decoder.buffered());
            let mut frames = decoder.frames(chunk);
            while let Some(frame) = frames.next().unwrap() {
                let bytes = frame.bytes().as_ptr_range();
                let chunk = chunk.as_ptr_range();
                let borrowed = chunk.start <= bytes.start && bytes.end <= chunk.end;
                prop_assert_eq!(borrowed, frame.offset() >= start);
            }
        }
        decoder.finish().unwrap();
    }

    #[test]
    fn bytes_are_copied_an_amortised_constant_number_of_times(
        stream in streams(),
        size in 1..500usize,
        way in ways(),
    ) {
        // Once into the buffer, up to three times when it grows (zeroed, moved), once to the front.
        let mut decoder = FrameDecoder::<Test>::new(LIMITS);
        for chunk in stream.chunks(size) {
            feed(&mut decoder, chunk, way, &mut Vec::new());
        }
        prop_assert!(decoder.buffer.copied <= 6 * stream.len() + 64, "{} of {}", decoder.buffer.copied, stream.len());
    }

    #[test]
    fn stores_less_than_one_frame_if_all_frames_are_taken(
        stream in streams(),
        cuts in collection::vec(any::<Index>(), 0..30),
    ) {
        let mut decoder = FrameDecoder::<Test>::new(LIMITS);
        for chunk in chunks(&stream, &cuts) {
            feed(&mut decoder, chunk, Way::Frames(usize::MAX), &mut Vec::new());
            prop_assert!(decoder.buffered() < LIMIT + PREFIX);
            prop_assert!(decoder.buffer.capacity() <= LIMIT + PREFIX);
        }
    }

    #[test]
    fn keeps_an_incomplete_frame(first in 0..20usize, body in 0..60usize) {
        let mut decoder = FrameDecoder::<Test>::new(LIMITS);
        feed(&mut decoder, &frame(&vec![0; first]), Way::Frames(usize::MAX), &mut Vec::new());
        let (offset, whole) = (lossless::<u64>(HEADER + first), frame(&vec![1; body]));
        for (have, byte) in whole.iter().enumerate() {
            prop_assert_eq!((decoder.offset(), decoder.buffered()), (offset, have));
            prop_assert_eq!(decoder.missing(), if have < PREFIX { PREFIX - have } else { whole.len() - have });
            prop_assert_eq!(decoder.next(), Ok(None));
            decoder.space(1)[0] = *byte;
            decoder.advance(1);
        }
        prop_assert_eq!((decoder.offset(), decoder.missing()), (offset, 0));
        prop_assert_eq!(decoder.next().unwrap().unwrap().bytes(), &whole[..]);
        prop_assert_eq!((decoder.buffered(), decoder.missing()), (0, PREFIX));
    }

    #[test]
    fn rejects_an_invalid_length_before_the_frame_is_complete(
        length in prop_oneof![0..2u32, u32::try_from(LIMIT).unwrap() + 1..=u32::MAX],
        more in collection::vec(any::<u8>(), 0..20),
        way in prop_oneof![Just(Way::Frames(usize::MAX)), Just(Way::Space(usize::MAX))],
    ) {
        let prefix = length.to_be_bytes();
        let mut decoder = FrameDecoder::<Test>::new(LIMITS);
        let mut events = Vec::new();
        feed(&mut decoder, &[frame(&[]), prefix[..3].to_vec()].concat(), way, &mut events);
        prop_assert_eq!(events.len(), 1);
        let end = [&prefix[3..], &more[..]].concat();
        feed(&mut decoder, &end, way, &mut events);
        prop_assert!(is_fatal(&events[1]));
        // The error contains up to 16 received bytes, even if some were already in the buffer.
        let error = decoder.finish().unwrap_err();
        let front = [&prefix[..], &more[..]].concat();
        prop_assert_eq!(error.head(), &front[..front.len().min(16)]);
        prop_assert_eq!(error.offset(), 6);
    }
}

#[test]
fn reading_a_large_frame_byte_by_byte_takes_linear_time() {
    let body = vec![3; 1 << 20];
    let whole = frame(&body);
    for way in [Way::Frames(1), Way::Space(1)] {
        let mut decoder = FrameDecoder::<Test>::new(Limits::new());
        let mut events = Vec::new();
        for byte in whole.chunks(1) {
            feed(&mut decoder, byte, way, &mut events);
        }
        assert_eq!(events, [Event::Frame(0, whole.clone())]);
        assert!(
            decoder.buffer.copied <= 4 * whole.len(),
            "{way:?}: {} of {}",
            decoder.buffer.copied,
            whole.len()
        );
    }
}

#[test]
fn storing_frames_that_nobody_takes_takes_linear_time() {
    let whole = frame(&[9; 94]);
    for way in [Way::Frames(0), Way::Space(0)] {
        let mut decoder = FrameDecoder::<Test>::new(LIMITS);
        let mut events = Vec::new();
        for _ in 0..10_000 {
            feed(&mut decoder, &whole, way, &mut events);
        }
        assert_eq!((events.len(), decoder.buffered()), (0, 1_000_000));
        assert!(decoder.buffer.copied <= 6_000_000, "{way:?}: {}", decoder.buffer.copied);
        feed(&mut decoder, &[], Way::Frames(usize::MAX), &mut events);
        assert_eq!((events.len(), decoder.buffered()), (10_000, 0));
    }
}

#[test]
fn a_declared_length_allocates_nothing() {
    let mut decoder = FrameDecoder::<Test>::new(Limits::new());
    let start = [&16_000_000u32.to_be_bytes()[..], &[1, 0], &[0; 94]].concat();
    feed(&mut decoder, &start, Way::Frames(1), &mut Vec::new());
    assert_eq!((decoder.buffered(), decoder.missing()), (100, 16_000_004 - 100));
    assert!(decoder.buffer.capacity() <= 200);
}

#[test]
fn rejects_frames_above_the_limit() {
    for (body, fits) in [(LIMIT - 2, true), (LIMIT - 1, false)] {
        let mut decoder = FrameDecoder::<Test>::new(LIMITS);
        assert_eq!(decoder.frames(&frame(&vec![0; body])).next().is_ok(), fits);
    }
    let mut decoder = FrameDecoder::<Test>::new(LIMITS);
    decoder.set_limits(Limits::new().with_max_frame(2));
    assert_eq!(decoder.limits().max_frame(), 2);
    assert!(decoder.frames(&frame(&[])).next().is_ok());
    assert!(decoder.frames(&frame(&[0])).next().is_err());
}

#[test]
fn returns_a_fatal_error_again() {
    let mut decoder = FrameDecoder::<Test>::new(LIMITS);
    let chunk = [frame(&[1]), vec![0, 0, 0, 1, 5], frame(&[])].concat();
    let mut frames = decoder.frames(&chunk);
    assert!(frames.next().is_ok());
    let error = frames.next().unwrap_err();
    assert_eq!(error.reason(), FrameReason::LengthTooSmall { length: 1, minimum: 2 });
    assert_eq!(frames.next(), Err(error));
    drop(frames);
    for _ in 0..2 {
        assert_eq!(decoder.frames(&frame(&[])).next(), Err(error));
        let _ = decoder.frames(&frame(&[]));
        decoder.space(12).fill(0);
        decoder.advance(12);
        assert_eq!(decoder.next(), Err(error));
        assert_eq!(decoder.finish(), Err(error));
        assert_eq!((decoder.offset(), decoder.buffered(), decoder.missing()), (7, 0, 0));
    }
    decoder.reset();
    assert_eq!(decoder.offset(), 0);
    assert!(decoder.frames(&frame(&[])).next().unwrap().is_some());
    assert_eq!(decoder.finish(), Ok(()));
}

#[test]
fn continues_after_an_invalid_frame() {
    let stream = [frame(&[1]), flagged(2, &[2]), frame(&[3])].concat();
    for size in [1, 7, stream.len()] {
        let mut decoder = FrameDecoder::<Test>::new(LIMITS);
        let mut events = Vec::new();
        for chunk in stream.chunks(size) {
            feed(&mut decoder, chunk, Way::Frames(usize::MAX), &mut events);
        }
        let reason = FrameReason::ReservedFlags { flags: 2 };
        let bad = Event::Error { reason, offset: 7, frame_len: Some(7) };
        assert_eq!(events, [Event::Frame(0, frame(&[1])), bad, Event::Frame(14, frame(&[3]))]);
        assert_eq!((decoder.finish(), decoder.offset()), (Ok(()), 21));
    }
}

#[test]
fn input_that_ends_inside_a_frame_is_an_error_with_counts() {
    for (have, need) in [(1, 3), (3, 1), (4, 7), (10, 1)] {
        let mut decoder = FrameDecoder::<Test>::new(LIMITS);
        let stream = [frame(&[]), frame(&[0; 5])].concat();
        feed(&mut decoder, &stream[..HEADER + have], Way::Frames(usize::MAX), &mut Vec::new());
        let error = decoder.finish().unwrap_err();
        assert_eq!(error.reason(), FrameReason::EofInFrame { have: lossless(have), need });
        assert_eq!((error.is_fatal(), error.offset(), error.head().len()), (true, 6, have));
    }
}

#[test]
fn advance_is_limited_to_the_buffer() {
    let mut decoder = FrameDecoder::<Test>::new(LIMITS);
    decoder.advance(5);
    assert_eq!(decoder.buffered(), 0);
    decoder.space(HEADER).copy_from_slice(&frame(&[]));
    decoder.advance(usize::MAX);
    assert_eq!(decoder.buffered(), HEADER);
    assert!(decoder.next().unwrap().is_some());
}

#[test]
fn releases_the_memory_of_a_long_frame() {
    let mut decoder = FrameDecoder::<Test>::new(Limits::new().with_max_frame(1 << 20));
    let long = frame(&[7; 200_000]);
    decoder.space(long.len()).copy_from_slice(&long);
    decoder.advance(long.len());
    assert!(decoder.next().unwrap().is_some());
    assert!(decoder.buffer.capacity() >= long.len());
    assert!(decoder.next().unwrap().is_none());
    assert_eq!(decoder.buffer.capacity(), 0);
}

#[test]
fn a_long_frame_takes_its_length_and_one_read_and_leaves_nothing() {
    const READ: usize = 8192;
    let long = frame(&vec![7; 3 << 20]);
    let stream = [&long[..], &[0]].concat();
    let mut decoder = FrameDecoder::<Test>::default();
    for chunk in stream.chunks(READ - 1) {
        assert!(decoder.next().unwrap().is_none());
        decoder.space(READ)[..chunk.len()].copy_from_slice(chunk);
        decoder.advance(chunk.len());
    }
    assert!(decoder.buffer.capacity() <= long.len() + READ, "{}", decoder.buffer.capacity());
    assert_eq!(decoder.next().unwrap().unwrap().bytes(), long);
    assert!(decoder.next().unwrap().is_none());
    assert_eq!(decoder.pending(), [0]);
    assert!(decoder.buffer.capacity() < READ);
}

#[test]
fn a_frame_length_of_zero_still_advances() {
    let mut decoder = FrameDecoder::<Broken>::new(LIMITS);
    let mut frames = decoder.frames(&[0; 9]);
    assert_eq!(frames.next().unwrap().unwrap().bytes().len(), PREFIX);
    assert_eq!(frames.next().unwrap().unwrap().offset(), 4);
    assert_eq!(frames.next(), Ok(None));
}

#[test]
fn debug_shows_only_lengths() {
    let mut decoder = FrameDecoder::<Test>::new(LIMITS);
    let text = alloc::format!("{:?}", decoder.frames(b"secret"));
    assert!(text.starts_with("Frames { chunk: 6, decoder: FrameDecoder { offset: 0, buffered: 0"), "{text}");
}

/// Reads frames as a session does. Returns the number of reads, and the largest memory.
fn read_as_a_session(lens: &[usize], mut arrived: impl FnMut() -> usize) -> (usize, usize) {
    let stream: Vec<u8> = lens.iter().flat_map(|len| frame(&vec![7; *len])).collect();
    let mut decoder = FrameDecoder::<Test>::default();
    decoder.expect(1 << 20);
    let (mut rest, mut reads, mut memory) = (&stream[..], 0, 0);
    while !rest.is_empty() {
        let before = decoder.buffer.capacity();
        let space = crate::session::space(&mut decoder);
        let offered = space.len();
        let len = offered.min(rest.len()).min(arrived());
        space[..len].copy_from_slice(rest.split_off(..len).unwrap());
        decoder.advance(len);
        assert!(offered <= 256 << 10 || decoder.buffer.capacity() == before, "a long read has allocated");
        reads += 1;
        memory = memory.max(decoder.buffer.capacity());
        while decoder.next().unwrap().is_some() {}
    }
    assert_eq!(decoder.finish(), Ok(()));
    (reads, memory)
}

#[test]
fn a_session_reads_a_long_frame_at_once_if_it_has_the_memory() {
    if !crate::IS_MICROCONTROLLER {
        let (reads, memory) = read_as_a_session(&[1 << 20; 20], || usize::MAX);
        assert!(reads <= 30 && memory <= 3 << 19, "{reads} reads, {memory} bytes");
    }
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(32))]

    #[test]
    fn no_lengths_or_packets_make_a_long_read_allocate(
        lens in collection::vec(0..1usize << 20, 2..8),
        packets in collection::vec(10_000..1usize << 20, 1..8),
    ) {
        let mut packets = packets.into_iter().cycle();
        read_as_a_session(&lens, || packets.next().unwrap());
    }
}
