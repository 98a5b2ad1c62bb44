//! Framing for `tokio_util::codec`. It does not depend on the tokio runtime.

use alloc::vec::Vec;
use core::fmt;
use core::marker::PhantomData;
use std::io;

use bytes::{Bytes, BytesMut};
use tokio_util::codec::{Decoder, Encoder};

use super::{Frame, FrameError, FrameHeader, FrameReason, PREFIX, Split, frame_len, split_frame};
use crate::invariant::lossless;
use crate::{EncodeError, limits::Limits};

/// The maximum number of bytes to reserve for the rest of a frame.
const RESERVE: usize = 64 * 1024;

/// The longest frame whose memory the read buffer always keeps.
const KEPT_BYTES: usize = 128 * 1024;

/// The most that one frame counts for the usual length. This limits the memory of a connection that falls idle.
const MAX_USUAL_BYTES: usize = 2 << 20;

/// Frames as [`Bytes`], for `tokio_util::codec::{Framed, FramedRead, FramedWrite}`.
///
/// Decoding splits each complete frame, including its prefix, from the input without a copy. Encoding accepts
/// one or more whole frames, as [`Bytes`], `Vec<u8>` or `&[u8]`, and the messages that each codec's own `FrameCodec` names.
///
/// After a fatal error, all calls return the same error. After any other error, the next call returns the
/// next frame. But `Framed` ends its stream after each error, and if you poll it again, it waits for the socket
/// before it decodes the frames that it has. So continue with `Framed::from_parts(framed.into_parts())`, which
/// also takes the parts of a `FramedRead` (with tokio-util 0.7.17 or later). Each codec's own `FrameCodec` has an
/// example.
///
/// The memory of a frame over 128 KiB is freed once you have dropped that frame and polled the stream again, unless
/// frames of that length are usual on this stream and shorter than 8 MiB. Other frames from the same read share that
/// memory, so drop them too, and copy those that you keep. The write buffer keeps its memory: after
/// sending a long frame, you can replace it through `write_buffer_mut`.
pub struct FrameCodec<H> {
    limits: Limits,
    send_limits: Limits,
    offset: u64,
    failed: Option<FrameError>,
    lengths: Lengths,
    header: PhantomData<fn() -> H>,
}

/// Decides when the read buffer gives its memory back. A `BytesMut` does not show how much it owns.
#[derive(Clone, Copy)]
struct Lengths {
    /// The longest frame since the buffer was last replaced.
    longest: usize,
    /// A moving average, in which the last frame counts for a sixteenth.
    usual: usize,
}

impl Lengths {
    const NONE: Self = Self { longest: 0, usual: 0 };

    fn count(&mut self, len: usize) {
        self.longest = self.longest.max(len);
        self.usual = self.usual.saturating_sub(self.usual / 16).saturating_add(len.min(MAX_USUAL_BYTES) / 16);
    }

    /// Moves an incomplete frame to a new buffer, if the old one has grown for an unusually long frame.
    fn release(&mut self, buffer: &mut BytesMut) {
        if self.longest > KEPT_BYTES && self.longest / 4 >= self.usual {
            self.longest = 0;
            // `Framed` reads only as much as fits, so a buffer without room would make its reads tiny.
            let mut smaller = BytesMut::with_capacity(buffer.len().max(RESERVE));
            smaller.extend_from_slice(buffer);
            *buffer = smaller;
        }
    }
}

impl<H> FrameCodec<H> {
    /// Creates a codec for a new stream, with the same limits for both directions.
    #[must_use]
    pub const fn new(limits: Limits) -> Self {
        Self {
            limits,
            send_limits: limits,
            offset: 0,
            failed: None,
            lengths: Lengths::NONE,
            header: PhantomData,
        }
    }

    /// Returns the limits for received frames.
    #[must_use]
    pub const fn limits(&self) -> &Limits {
        &self.limits
    }

    /// Changes the limits for received frames.
    pub const fn set_limits(&mut self, limits: Limits) {
        self.limits = limits;
    }

    /// Returns the limits for sent frames.
    #[must_use]
    pub const fn send_limits(&self) -> &Limits {
        &self.send_limits
    }

    /// Changes the limits for sent frames, for example to those of the peer's handshake.
    pub const fn set_send_limits(&mut self, limits: Limits) {
        self.send_limits = limits;
    }

    /// Stores an error that ends the stream.
    fn fail(&mut self, error: FrameError) -> FrameCodecError {
        self.failed = Some(error);
        error.into()
    }
}

impl<H: FrameHeader> Default for FrameCodec<H> {
    /// Creates a codec with the limits of `FrameDecoder::default()`, for both directions.
    fn default() -> Self {
        Self::new(H::DEFAULT_LIMITS)
    }
}

impl<H> Clone for FrameCodec<H> {
    fn clone(&self) -> Self {
        Self {
            limits: self.limits,
            send_limits: self.send_limits,
            offset: self.offset,
            failed: self.failed,
            lengths: self.lengths,
            header: PhantomData,
        }
    }
}

impl<H> fmt::Debug for FrameCodec<H> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("FrameCodec")
            .field("offset", &self.offset)
            .field("failed", &self.failed)
            .field("limits", &self.limits)
            .field("send_limits", &self.send_limits)
            .finish()
    }
}

/// The error of [`FrameCodec`].
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum FrameCodecError {
    /// A frame is invalid.
    #[error(transparent)]
    Frame(#[from] FrameError),
    /// Reading or writing failed.
    #[error(transparent)]
    Io(#[from] io::Error),
    /// A message cannot be encoded.
    #[error(transparent)]
    Encode(#[from] EncodeError),
    /// The bytes to write are empty, or end with a partial frame.
    #[error("{length} bytes to write are not one or more whole {protocol} frames")]
    NotOneFrame {
        /// Short name of the protocol.
        protocol: &'static str,
        /// The number of bytes.
        length: usize,
    },
}

impl<H: FrameHeader> Decoder for FrameCodec<H> {
    type Item = Bytes;
    type Error = FrameCodecError;

    fn decode(&mut self, src: &mut BytesMut) -> Result<Option<Bytes>, FrameCodecError> {
        if let Some(error) = self.failed {
            return Err(error.into());
        }
        let Some(prefix) = src.first_chunk::<PREFIX>() else {
            self.lengths.release(src);
            return Ok(None);
        };
        let len = match frame_len::<H>(*prefix, &self.limits) {
            Ok(len) => len,
            Err(reason) => {
                return Err(self.fail(FrameError::of_stream(H::PROTOCOL, reason, self.offset, &**src)));
            }
        };
        let missing = len.saturating_sub(src.len());
        if missing > 0 {
            self.lengths.release(src);
            src.reserve(missing.min(RESERVE));
            return Ok(None);
        }
        let frame = src.split_to(len);
        self.lengths.count(len);
        let start = self.offset;
        self.offset = start.wrapping_add(lossless(len));
        Frame::checked::<H>(&frame, start)?;
        Ok(Some(frame.freeze()))
    }

    fn decode_eof(&mut self, src: &mut BytesMut) -> Result<Option<Bytes>, FrameCodecError> {
        if let Some(frame) = self.decode(src)? {
            return Ok(Some(frame));
        }
        let need = match split_frame::<H>(src, &self.limits) {
            Ok(Split::NeedMore { at_least }) if !src.is_empty() => at_least,
            _ => return Ok(None),
        };
        let reason = FrameReason::EofInFrame { have: lossless(src.len()), need: lossless(need) };
        Err(self.fail(FrameError::of_stream(H::PROTOCOL, reason, self.offset, &**src)))
    }
}

impl<H: FrameHeader> Encoder<&[u8]> for FrameCodec<H> {
    type Error = FrameCodecError;

    /// Appends one or more whole frames. An error leaves `dst` unchanged, and its offset counts from the start of `item`.
    fn encode(&mut self, item: &[u8], dst: &mut BytesMut) -> Result<(), FrameCodecError> {
        let partial = || FrameCodecError::NotOneFrame { protocol: H::PROTOCOL, length: item.len() };
        let mut unchecked = item;
        loop {
            let offset = lossless(item.len().saturating_sub(unchecked.len()));
            let prefix = unchecked.first_chunk::<PREFIX>().ok_or_else(partial)?;
            let len = frame_len::<H>(*prefix, &self.send_limits)
                .map_err(|reason| FrameError::of_stream(H::PROTOCOL, reason, offset, unchecked))?;
            let frame = unchecked.split_off(..len).ok_or_else(partial)?;
            Frame::checked::<H>(frame, offset)?;
            if unchecked.is_empty() {
                dst.extend_from_slice(item);
                return Ok(());
            }
        }
    }
}

impl<H: FrameHeader> Encoder<Bytes> for FrameCodec<H> {
    type Error = FrameCodecError;

    /// Appends one or more whole frames. An error leaves `dst` unchanged.
    fn encode(&mut self, item: Bytes, dst: &mut BytesMut) -> Result<(), FrameCodecError> {
        self.encode(&*item, dst)
    }
}

impl<H: FrameHeader> Encoder<Vec<u8>> for FrameCodec<H> {
    type Error = FrameCodecError;

    /// Appends one or more whole frames. An error leaves `dst` unchanged.
    fn encode(&mut self, item: Vec<u8>, dst: &mut BytesMut) -> Result<(), FrameCodecError> {
        self.encode(&*item, dst)
    }
}

/// A frame format whose [`FrameCodec`] sends the pair of a request id `I` and a message `M`.
///
/// The crate of a protocol implements this trait, because Rust does not let it implement `Encoder` for a pair.
pub trait EncodeWithId<I, M> {
    /// Appends the frames of `message` to `out`.
    ///
    /// # Errors
    /// The message or the id is invalid, or exceeds `limits`. `out` is then unchanged.
    fn encode_with_id(id: I, message: M, limits: &Limits, out: &mut BytesMut) -> Result<(), EncodeError>;
}

impl<H: EncodeWithId<I, M>, I, M> Encoder<(I, M)> for FrameCodec<H> {
    type Error = FrameCodecError;

    /// Appends the frames of a message with its request id. An error leaves `dst` unchanged.
    fn encode(&mut self, (id, message): (I, M), dst: &mut BytesMut) -> Result<(), FrameCodecError> {
        Ok(H::encode_with_id(id, message, &self.send_limits, dst)?)
    }
}

#[cfg(test)]
mod tests {
    use super::super::testing::*;
    use super::*;
    use alloc::string::ToString;

    fn codec() -> FrameCodec<Test> {
        FrameCodec::new(Limits::new().with_max_frame(20))
    }

    fn reason<T: fmt::Debug>(result: Result<T, FrameCodecError>) -> FrameReason {
        match result {
            Err(FrameCodecError::Frame(error)) => error.reason(),
            other => panic!("{other:?}"),
        }
    }

    #[test]
    fn frames_do_not_depend_on_the_reads() {
        let stream = [frame(&[1]), frame(&[]), frame(&[0; 18])].concat();
        for size in 1..=stream.len() {
            let (mut codec, mut src, mut got) = (codec(), BytesMut::new(), Vec::new());
            for read in stream.chunks(size) {
                src.extend_from_slice(read);
                while let Some(frame) = codec.decode(&mut src).unwrap() {
                    got.push(frame);
                }
            }
            assert_eq!(codec.decode_eof(&mut src).unwrap(), None);
            assert_eq!(got, [frame(&[1]), frame(&[]), frame(&[0; 18])]);
        }
    }

    #[test]
    fn frames_are_not_copied() {
        let mut src = BytesMut::from(&frame(&[1, 2, 3])[..]);
        let at = src.as_ptr();
        assert_eq!(codec().decode(&mut src).unwrap().unwrap().as_ptr(), at);
    }

    #[test]
    fn only_a_fatal_error_is_returned_again() {
        let mut codec = codec();
        let mut src =
            BytesMut::from(&[flagged(1, &[]), frame(&[]), u32::MAX.to_be_bytes().to_vec()].concat()[..]);
        assert_eq!(reason(codec.decode(&mut src)), FrameReason::ReservedFlags { flags: 1 });
        assert!(codec.decode(&mut src).unwrap().is_some());
        let too_large = FrameReason::FrameTooLarge { length: u64::from(u32::MAX), limit: 20 };
        for _ in 0..2 {
            assert_eq!(reason(codec.decode(&mut src)), too_large);
            src.extend_from_slice(&frame(&[]));
        }
        assert_eq!(codec.failed.unwrap().offset(), 12);
    }

    #[test]
    fn input_that_ends_inside_a_frame_is_an_error_with_counts() {
        let whole = frame(&[0; 4]);
        for have in 1..whole.len() {
            let (mut codec, mut src) = (codec(), BytesMut::from(&whole[..have]));
            let need = lossless::<u64>(if have < PREFIX { PREFIX - have } else { whole.len() - have });
            let end = FrameReason::EofInFrame { have: lossless(have), need };
            assert_eq!(reason(codec.decode_eof(&mut src)), end);
            assert_eq!(reason(codec.decode(&mut src)), end);
        }
    }

    #[test]
    fn a_declared_length_reserves_little_memory() {
        let mut codec = FrameCodec::<Test>::new(Limits::new());
        let mut src = BytesMut::from(&16_000_000u32.to_be_bytes()[..]);
        assert_eq!(codec.decode(&mut src).unwrap(), None);
        assert!(src.capacity() <= 2 * RESERVE, "{}", src.capacity());
    }

    #[test]
    fn writes_several_frames_or_none_of_them() {
        let (mut codec, mut dst) = (codec(), BytesMut::new());
        let good = [frame(&[1, 2]), frame(&[]), frame(&[0; 18])].concat();
        codec.encode(&good[..], &mut dst).unwrap();
        assert_eq!(dst, good);

        for (bad, name) in [(frame(&[0; 19]), "frame_too_large"), (flagged(1, &[]), "reserved_flags")] {
            let result = codec.encode(&[&good[..], &bad, &good].concat()[..], &mut dst);
            let Err(FrameCodecError::Frame(error)) = result else { panic!("{result:?}") };
            assert_eq!((error.name(), error.offset()), (name, lossless(good.len())));
            assert_eq!(dst, good);
        }
    }

    #[test]
    fn writes_only_whole_frames() {
        let (mut codec, mut dst) = (codec(), BytesMut::new());
        let whole = frame(&[1, 2]);
        codec.encode(&whole[..], &mut dst).unwrap();
        codec.encode(Bytes::from(whole.clone()), &mut dst).unwrap();
        let written = [whole.clone(), whole.clone()].concat();
        assert_eq!(dst, written);

        for bad in [&whole[..7], &whole[..2], &[], &written[..10], &written[..15]] {
            let error = codec.encode(bad, &mut dst).unwrap_err();
            let text = alloc::format!("{} bytes to write are not one or more whole test frames", bad.len());
            assert_eq!(error.to_string(), text);
        }
        assert_eq!(
            reason(codec.encode(&frame(&[0; 19])[..], &mut dst)),
            FrameReason::FrameTooLarge { length: 21, limit: 20 }
        );
        assert_eq!(dst, written);
        // The peer accepts longer frames than we do.
        codec.set_send_limits(Limits::new().with_max_frame(21));
        codec.encode(&frame(&[0; 19])[..], &mut dst).unwrap();
        let mut back = BytesMut::from(&frame(&[0; 19])[..]);
        assert_eq!(reason(codec.decode(&mut back)), FrameReason::FrameTooLarge { length: 21, limit: 20 });
    }
}
