//! Checks for any protocol that frames do not depend on how the stream is split into chunks.

use crate::alloc_count;
use bytes::BytesMut;
use codec_common::Limits;
use codec_common::frame::{
    FixedDecoder, Frame, FrameCodec, FrameCodecError, FrameDecoder, FrameError, FrameHeader, FrameReason,
    PREFIX, Split, split_frame,
};
use std::marker::PhantomData;
use tokio_util::codec::{Decoder, Encoder};

/// The number of bytes at the end of an input that choose the chunks.
pub const CUTS: usize = 16;

/// Splits `data` into frames at once and in chunks, and checks that frames and errors are the same.
///
/// The last [`CUTS`] bytes choose the limit, the buffer of a `FixedDecoder`, the sizes of the chunks, and the
/// way they are passed to the decoder. The bytes before them are the stream.
///
/// # Panics
/// Panics if a check fails.
pub fn stream<H: FrameHeader>(data: &[u8]) {
    let (stream, cuts) = data.split_at(data.len() - data.len().min(CUTS));
    let (limit, cuts) = cuts.split_first().map_or((0, cuts), |(first, rest)| (*first, rest));
    let limits = Limits::new().with_max_frame([64, 1024, 65_536, 16 << 20][usize::from(limit & 3)]);
    let (items, end) = at_once::<Plain<H>>(stream, &limits);
    // The memory is at most twice the size of the stream, plus the buffer for one read.
    alloc_count::at_most("a stream decoder", 2 * stream.len() + Cut::LARGEST, || {
        in_chunks::<Plain<H>>(stream, cuts, &limits, &items, end);
    });
    // The smallest buffers hold only a prefix, and the largest holds any frame of the stream.
    let capacity = if limit >= 0xC0 { stream.len() } else { usize::from(limit >> 2).pow(2) };
    in_fixed_buffer::<Plain<H>>(stream, cuts, &limits, capacity.max(PREFIX), &items, end);
    with_tokio::<H>(stream, cuts.first().map_or(1, |cut| Cut::of(*cut).len.max(1)), limits, &items, end);
}

/// Checks that the codec for tokio finds the same frames, and that it writes them unchanged.
fn with_tokio<H: FrameHeader>(
    stream: &[u8],
    size: usize,
    limits: Limits,
    items: &[Item<'_>],
    end: Result<(), FrameReason>,
) {
    let reason = |error| match error {
        FrameCodecError::Frame(error) => error.reason(),
        other => panic!("{other}"),
    };
    let mut codec = FrameCodec::<H>::new(limits);
    let mut buffer = BytesMut::new();
    let mut items = items.iter();
    for chunk in stream.chunks(size) {
        buffer.extend_from_slice(chunk);
        while let Some(given) = codec.decode(&mut buffer).map_err(reason).transpose() {
            let (_, expected) = items.next().expect("too many frames");
            assert_eq!(given.as_deref(), expected.map_err(|error| error.reason()).as_deref());
            if let Ok(frame) = given {
                let mut written = BytesMut::new();
                codec.encode(frame.clone(), &mut written).expect("a whole frame");
                assert_eq!(written, frame);
            } else if expected.is_err_and(|error| error.is_fatal()) {
                return;
            }
        }
    }
    assert_eq!((items.next(), codec.decode_eof(&mut buffer).map_err(reason)), (None, end.map(|()| None)));
}

/// The frame format `H`, with frames as plain bytes.
struct Plain<H>(PhantomData<H>);

impl<H: FrameHeader> FrameHeader for Plain<H> {
    const PROTOCOL: &'static str = H::PROTOCOL;
    type Frame<'a> = Frame<'a>;

    fn frame_len(prefix: [u8; PREFIX], limits: &Limits) -> Result<usize, FrameReason> {
        H::frame_len(prefix, limits)
    }

    fn check(frame: &[u8]) -> Result<(), FrameReason> {
        H::check(frame)
    }
}

/// The offset of a frame, and its bytes or the error.
type Item<'a> = (usize, Result<&'a [u8], FrameError>);

/// Returns the results of `split_frame` for the whole stream, and the expected result of `finish`.
fn at_once<'a, H: FrameHeader<Frame<'a> = Frame<'a>>>(
    stream: &'a [u8],
    limits: &Limits,
) -> (Vec<Item<'a>>, Result<(), FrameReason>) {
    let mut items = Vec::new();
    let mut rest = stream;
    loop {
        let at = stream.len() - rest.len();
        match split_frame::<H>(rest, limits) {
            Ok(Split::Frame { frame, rest: behind }) => {
                let len = frame.bytes().len();
                assert!(len >= PREFIX && len + behind.len() == rest.len(), "a frame of {len} bytes at {at}");
                items.push((at, Ok(frame.bytes())));
                rest = behind;
            }
            Ok(Split::NeedMore { at_least }) => {
                assert!(at_least > 0, "more is needed, but nothing");
                let (have, need) = (rest.len() as u64, at_least as u64);
                let end = if rest.is_empty() { Ok(()) } else { Err(FrameReason::EofInFrame { have, need }) };
                return (items, end);
            }
            Err(error) => {
                super::show_error(&error);
                items.push((at, Err(error)));
                match error.frame_len() {
                    Some(len) => rest = &rest[len..],
                    None => return (items, Err(error.reason())),
                }
            }
        }
    }
}

/// A chunk: its length, and the way it is passed to the decoder.
struct Cut {
    len: usize,
    way: Way,
}

enum Way {
    /// Call `frames` and read all frames.
    All,
    /// Call `frames` and read only one frame.
    One,
    /// Call `space` and `advance`.
    Space,
}

impl Cut {
    const LARGEST: usize = 31 * 31 * 5;

    fn of(byte: u8) -> Self {
        let size = usize::from(byte >> 2) % 32;
        // Most chunks have a few bytes, some have thousands.
        let len = if byte & 0x80 == 0 { size } else { size * size * 5 };
        let way = match byte & 3 {
            0 => Way::One,
            1 => Way::Space,
            _ => Way::All,
        };
        Self { len, way }
    }
}

/// Passes the stream to a decoder in chunks, and compares each frame with the next of `items`.
fn in_chunks<H: for<'a> FrameHeader<Frame<'a> = Frame<'a>>>(
    stream: &[u8],
    cuts: &[u8],
    limits: &Limits,
    items: &[Item<'_>],
    end: Result<(), FrameReason>,
) {
    let mut decoder = FrameDecoder::<H>::new(*limits);
    let mut expected = Expected { items: items.iter(), failed: None };
    let mut cuts = cuts.iter().copied().cycle();
    let mut rest = stream;
    while !rest.is_empty() {
        // If there are no bytes to choose chunks, or only zeros, each chunk has one byte.
        let cut = Cut::of(cuts.next().unwrap_or(2));
        let (chunk, behind) = rest.split_at(cut.len.clamp(1, rest.len()));
        rest = behind;
        match cut.way {
            Way::All | Way::One => {
                let mut frames = decoder.frames(chunk);
                while expected.take(frames.next()) && matches!(cut.way, Way::All) {}
            }
            Way::Space => {
                let space = decoder.space(chunk.len());
                assert_eq!(space.len(), chunk.len(), "the space has the length that was asked for");
                space.copy_from_slice(chunk);
                decoder.advance(chunk.len());
                while expected.take(decoder.next()) {}
            }
        }
        if !matches!(cut.way, Way::One) {
            let kept = decoder.buffered();
            assert!(kept <= limits.max_frame() + PREFIX, "{kept} bytes are kept");
            assert!(
                decoder.missing() > 0 || expected.failed.is_some(),
                "nothing is missing and nothing comes"
            );
        }
    }
    while expected.take(decoder.next()) {}
    assert_eq!(expected.items.next(), None, "a frame did not come out of the chunks");
    let finish = decoder.finish();
    assert_eq!(finish.map_err(|error| error.reason()), end, "at the end of the input");
}

/// Passes the stream to a `FixedDecoder` in chunks. It must return `items`, except that it skips the frames that
/// are longer than `capacity`.
fn in_fixed_buffer<H: for<'a> FrameHeader<Frame<'a> = Frame<'a>>>(
    stream: &[u8],
    cuts: &[u8],
    limits: &Limits,
    capacity: usize,
    items: &[Item<'_>],
    end: Result<(), FrameReason>,
) {
    let mut decoder = FixedDecoder::<H, _>::new(vec![0; capacity], *limits);
    let mut expected = Expected { items: items.iter(), failed: None };
    let mut take = |given: Result<Option<Frame<'_>>, FrameError>| match given {
        Err(error) if error.name() == "buffer_too_small" => {
            expected.skip(error, capacity, end);
            true
        }
        _ => expected.take(given),
    };
    let mut cuts = cuts.iter().copied().cycle();
    let mut rest = stream;
    while !rest.is_empty() {
        let cut = Cut::of(cuts.next().unwrap_or(2));
        let mut chunk = &rest[..cut.len.clamp(1, rest.len())];
        if matches!(cut.way, Way::Space) {
            let space = decoder.space();
            assert!(!space.is_empty(), "there is no space, although all frames were taken");
            let len = space.len().min(chunk.len());
            space[..len].copy_from_slice(&chunk[..len]);
            decoder.advance(len);
            rest = &rest[len..];
            while take(decoder.next()) {}
        } else {
            rest = &rest[chunk.len()..];
            while take(decoder.next_from(&mut chunk)) {}
            assert!(chunk.is_empty(), "a part of the chunk is left");
        }
    }
    assert_eq!(expected.items.next(), None, "a frame did not come out of the fixed buffer");
    assert_eq!(decoder.finish().map_err(|error| error.reason()), end, "at the end of the input");
}

/// The expected frames and errors.
struct Expected<'i, 'a> {
    items: std::slice::Iter<'i, Item<'a>>,
    /// The fatal error, which must be returned by every later call.
    failed: Option<FrameError>,
}

impl Expected<'_, '_> {
    /// Checks that `error` is about the next frame, and that this frame does not fit.
    fn skip(&mut self, error: FrameError, capacity: usize, end: Result<(), FrameReason>) {
        let len = match (self.items.next(), end) {
            (Some((at, item)), _) => {
                assert_eq!(error.offset(), *at as u64, "the offset of a skipped frame");
                item.map_or_else(|error| error.frame_len(), |bytes| Some(bytes.len()))
            }
            // The stream ends inside the skipped frame.
            (None, Err(FrameReason::EofInFrame { have, need })) => Some((have + need) as usize),
            (None, _) => panic!("too much came: {error:?}"),
        };
        assert_eq!(error.frame_len(), len, "the length of a skipped frame");
        assert!(len > Some(capacity), "a frame that fits was skipped: {error:?}");
    }

    /// Checks a result of the decoder. Returns true if more frames may follow.
    fn take(&mut self, given: Result<Option<Frame<'_>>, FrameError>) -> bool {
        let given = match given {
            Ok(None) => return false,
            Ok(Some(frame)) => Ok(frame),
            Err(error) => Err(error),
        };
        if let Some(failed) = self.failed {
            assert_eq!(given, Err(failed), "after a fatal error");
            return false;
        }
        let Some((at, expected)) = self.items.next() else { panic!("too much came: {given:?}") };
        match (given, expected) {
            (Ok(frame), Ok(bytes)) => {
                assert_eq!((frame.offset(), frame.bytes()), (*at as u64, *bytes), "frame at {at}");
            }
            (Err(error), Err(same)) => {
                assert_eq!((error.reason(), error.offset()), (same.reason(), *at as u64), "error at {at}");
                assert_eq!(error.frame_len(), same.frame_len(), "error at {at}");
                if error.is_fatal() {
                    self.failed = Some(error);
                    return false;
                }
            }
            (given, expected) => panic!("at {at}: {given:?} in place of {expected:?}"),
        }
        true
    }
}
