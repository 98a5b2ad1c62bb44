//! Finds the next frame after missing or damaged bytes, or in the middle of a connection.
//!
//! A frame is accepted only as the start of a chain: the first frames must decode without an error, and a
//! plausible header or the end of the data must follow.

use crate::Options;
use crate::protocol::{Framing, Protocol, bmq::Bmq, fila::Fila, mx::MessageX};
use codec_common::frame::{FrameHeader, PREFIX};

/// The maximum length of a frame that a search finds. Longer frames would delay it.
pub(crate) const LONGEST: usize = 4 << 20;

/// The number of bytes that are needed to check a header, except at the end of the data.
const HEADER: usize = 16;

/// The number of bytes that may be decoded without success for each byte that is searched. This keeps the
/// work linear.
const SPEND: usize = 16;

/// The maximum number of bytes that may be saved up for decoding.
const ADVANCE: usize = 4 * LONGEST;

/// Searches the streams of one input. All of them share one limit on unsuccessful decoding. Otherwise, many
/// connections or repeated damage could make the work quadratic.
pub(crate) struct Search {
    /// The number of bytes that may still be decoded without success.
    credit: usize,
}

/// The result of a search so far.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Place {
    /// A frame begins here.
    Found(usize),
    /// No frame begins before this place. Whether one begins here depends on the next bytes.
    Open(usize),
}

/// What follows the bytes that are searched.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum After {
    More,
    /// The next packet. A frame that ends with its packet need not wait for it, or its response would come first.
    Packet,
    Nothing,
}

impl After {
    pub(crate) const fn of(is_end: bool) -> Self {
        if is_end { Self::Nothing } else { Self::More }
    }
}

/// The result of checking one place.
enum Verdict {
    Frame,
    No,
    Unknown,
}

impl Default for Search {
    fn default() -> Self {
        Self { credit: ADVANCE }
    }
}

impl Search {
    /// Searches `bytes` for a frame, starting at `from`.
    pub(crate) fn find<F: Framing>(
        &mut self,
        options: &Options,
        bytes: &[u8],
        from: usize,
        after: After,
    ) -> Place {
        let mut paid = from;
        let next = |place: &usize| (*place < bytes.len()).then(|| candidate::<F>(bytes, place + 1));
        for place in std::iter::successors(Some(candidate::<F>(bytes, from)), next) {
            self.credit = (place - paid).saturating_mul(SPEND).saturating_add(self.credit).min(ADVANCE);
            paid = place;
            match self.check::<F>(options, &bytes[place..], after) {
                Verdict::Frame => return Place::Found(place),
                Verdict::Unknown => return Place::Open(place),
                Verdict::No => {}
            }
        }
        Place::Open(bytes.len())
    }

    /// Checks the chain that starts with `bytes`. Decoding is slow, so it follows only if all headers are
    /// plausible.
    fn check<F: Framing>(&mut self, options: &Options, bytes: &[u8], after: After) -> Verdict {
        let end = after == After::Nothing;
        let limits = F::limits(options);
        let mut rest = bytes;
        let mut links = 0;
        loop {
            if rest.is_empty() && links > 0 && after != After::More {
                break;
            }
            if rest.len() < HEADER && !end {
                return Verdict::Unknown;
            }
            if F::recognise(rest).is_none() {
                return Verdict::No;
            }
            if links == F::CHAIN {
                break;
            }
            let prefix = rest.first_chunk::<PREFIX>().copied().unwrap_or_default();
            let len = match F::Header::frame_len(prefix, &limits) {
                Ok(len) if (PREFIX..=LONGEST).contains(&len) => len,
                _ => return Verdict::No,
            };
            match rest.split_at_checked(len) {
                Some((_, behind)) => rest = behind,
                None => return if end { Verdict::No } else { Verdict::Unknown },
            }
            links += 1;
        }
        let mut frames = &bytes[..bytes.len() - rest.len()];
        let credit = self.credit;
        let Some(left) = credit.checked_sub(frames.len()) else { return Verdict::No };
        self.credit = left;
        while let Some(prefix) = frames.first_chunk::<PREFIX>() {
            let len = F::Header::frame_len(*prefix, &limits).unwrap_or(frames.len());
            match frames.split_at_checked(len) {
                Some((frame, behind)) if F::is_sound(frame, options) => frames = behind,
                _ => return Verdict::No,
            }
        }
        // Reading continues after these frames, so they are not decoded again.
        self.credit = credit;
        Verdict::Frame
    }

    /// Like [`find`](Self::find), for a protocol that is chosen at run time.
    pub(crate) fn find_of(
        &mut self,
        protocol: Protocol,
        options: &Options,
        bytes: &[u8],
        from: usize,
        after: After,
    ) -> Place {
        match protocol {
            Protocol::Bmq => self.find::<Bmq>(options, bytes, from, after),
            Protocol::Fila => self.find::<Fila>(options, bytes, from, after),
            Protocol::Mx => self.find::<MessageX>(options, bytes, from, after),
        }
    }
}

/// Returns the next place where a frame may begin, or the end. A length of at most [`LONGEST`] begins with a zero, which
/// is rare in text and in encrypted data. Binary data is full of zeros, so the bytes after the length count too.
fn candidate<F: Framing>(bytes: &[u8], mut from: usize) -> usize {
    const HEAD: usize = PREFIX + 2;
    const RUN: usize = 32;
    // Without branches, the processor tests the places of a run at once.
    let may_begin = |head: &[u8]| {
        (head[0] == 0) & (head[1] | head[2] | head[3] != 0) & F::may_follow_length(head[4], head[5])
    };
    loop {
        from = memchr::memchr(0, &bytes[from..]).map_or(bytes.len(), |at| from + at);
        let Some(run) = bytes[from..].first_chunk::<{ RUN + HEAD - 1 }>() else { return from };
        let mut marks = [false; RUN];
        for (at, mark) in marks.iter_mut().enumerate() {
            *mark = may_begin(&run[at..at + HEAD]);
        }
        if marks != [false; RUN] {
            return from + marks.iter().take_while(|mark| !**mark).count();
        }
        from += RUN;
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use codec_common::Limits;
    use std::cell::Cell;

    thread_local!(static DECODED: Cell<usize> = const { Cell::new(0) });

    /// Takes all BlazingMQ frames as valid, or none, and counts the bytes to decode.
    struct Counting<const IS_SOUND: bool>;

    impl<const IS_SOUND: bool> Framing for Counting<IS_SOUND> {
        type Header = bmq_codec::Bmq;

        fn limits(_: &Options) -> Limits {
            Limits::new()
        }

        fn recognise(head: &[u8]) -> Option<String> {
            Bmq::recognise(head)
        }

        fn is_sound(frame: &[u8], _: &Options) -> bool {
            DECODED.set(DECODED.get() + frame.len());
            IS_SOUND
        }
    }

    /// Returns nested events, which all end before the last one.
    fn nested(len: usize) -> Vec<u8> {
        let mut bytes = Vec::new();
        while bytes.len() < len {
            let length = u32::try_from(len - bytes.len()).unwrap();
            bytes.extend(length.to_be_bytes());
            bytes.extend([0x42, 2, 0, 0]);
        }
        bytes.extend([0, 0, 0, 8, 0x4B, 2, 0, 0]);
        bytes
    }

    #[test]
    #[ignore = "slow: cargo xtask test --only long"]
    fn slow_all_searches_of_an_input_together_take_linear_time() {
        let bytes = nested(1 << 16);
        let mut search = Search::default();
        for _ in 0..100 {
            search.find::<Counting<false>>(&Options::default(), &bytes, 0, After::Nothing);
        }
        let most = ADVANCE + SPEND * 100 * bytes.len();
        assert!((ADVANCE..=most).contains(&DECODED.get()), "{} of {most}", DECODED.get());
    }

    #[test]
    fn successful_searches_do_not_use_up_the_limit() {
        let bytes = nested(LONGEST);
        let mut search = Search::default();
        for _ in 0..10 {
            assert_eq!(
                search.find::<Counting<true>>(&Options::default(), &bytes, 0, After::Nothing),
                Place::Found(0)
            );
        }
    }
}
