//! Finds the end of plain text: the inner loop of every string.

use super::steps;
use codec_common::IS_MICROCONTROLLER;
use codec_common::invariant::{certain, lossless};

/// The number of words to check one by one before checking whole blocks. Most strings of an envelope are
/// shorter, and so is a UUID.
const WORDS: usize = 5;

/// The length of a block for long strings.
const BLOCK: usize = 64;

/// The length of a block for very long strings.
const LARGE_BLOCK: usize = 256;

/// Skips plain text. Returns `bytes` from the first special one on: `"`, `\`, or a control character below
/// 0x20.
#[inline(always)]
pub(super) fn skip_plain(bytes: &[u8]) -> &[u8] {
    // Without 64-bit registers, the code below takes much flash.
    if IS_MICROCONTROLLER {
        return by_bytes(bytes);
    }
    let mut rest = bytes;
    for _ in 0..WORDS {
        steps::add(8);
        let Some((word, tail)) = rest.split_first_chunk::<8>() else { return by_bytes(rest) };
        let found = special(u64::from_le_bytes(*word));
        if found != 0 {
            return at_lowest(rest, found);
        }
        rest = tail;
    }
    in_blocks(rest)
}

/// Returns true if `bytes` contain no special byte.
#[inline]
pub(super) fn is_plain(bytes: &[u8]) -> bool {
    if IS_MICROCONTROLLER {
        return by_bytes(bytes).is_empty();
    }
    let Some(last) = bytes.last_chunk::<8>() else {
        return !bytes.iter().fold(false, |any, byte| any | is_special(*byte));
    };
    let (blocks, rest) = bytes.as_chunks::<BLOCK>();
    let (words, _) = rest.as_chunks::<8>();
    let is_plain = |word: &[u8; 8]| special(u64::from_le_bytes(*word)) == 0;
    !blocks.iter().any(has_special) && words.iter().all(is_plain) && is_plain(last)
}

/// Returns the length of the plain text at the start of `bytes`.
#[inline]
pub(super) fn plain_len(bytes: &[u8]) -> usize {
    bytes.len().wrapping_sub(skip_plain(bytes).len())
}

/// Does the same as [`skip_plain`], for long strings.
#[inline(never)]
fn in_blocks(bytes: &[u8]) -> &[u8] {
    let mut rest = skip_blocks::<BLOCK>(skip_blocks::<LARGE_BLOCK>(bytes));
    while let Some((word, tail)) = rest.split_first_chunk::<8>() {
        steps::add(8);
        let found = special(u64::from_le_bytes(*word));
        if found != 0 {
            return at_lowest(rest, found);
        }
        rest = tail;
    }
    by_bytes(rest)
}

/// Skips complete blocks without special bytes.
#[inline(always)]
fn skip_blocks<const N: usize>(mut bytes: &[u8]) -> &[u8] {
    while let Some((block, tail)) = bytes.split_first_chunk::<N>()
        && !has_special(block)
    {
        steps::add(N);
        bytes = tail;
    }
    bytes
}

/// Does the same as [`skip_plain`], for the last bytes of a text, which are less than a word, and on microcontrollers.
#[cold]
#[inline(never)]
fn by_bytes(mut bytes: &[u8]) -> &[u8] {
    while let [byte, tail @ ..] = bytes
        && !is_special(*byte)
    {
        steps::add(1);
        bytes = tail;
    }
    bytes
}

/// Skips to the byte that has the lowest bit in `found`.
#[inline]
fn at_lowest(bytes: &[u8], found: u64) -> &[u8] {
    let index = lossless::<usize>(found.trailing_zeros() / 8);
    certain(bytes.get(index..))
}

/// Returns true if a string can contain this byte only as an escape.
#[inline]
pub(super) const fn is_special(byte: u8) -> bool {
    byte < 0x20 || byte == b'"' || byte == b'\\'
}

/// Sets the high bit of special bytes, the first byte being the lowest. Bits above the first one found are
/// undefined.
#[inline]
const fn special(word: u64) -> u64 {
    const fn repeat(byte: u8) -> u64 {
        u64::from_ne_bytes([byte; 8])
    }
    /// Sets the high bit of bytes below `bound`, because they borrow from the next byte.
    const fn below(word: u64, bound: u8) -> u64 {
        word.wrapping_sub(repeat(bound))
    }
    // After flipping one bit, `"` follows the control characters directly.
    let quote_or_control = below(word ^ repeat(b'"' ^ 0x20), 0x21);
    let backslash = below(word ^ repeat(b'\\'), 1);
    // Bytes that already had their high bit set are not special.
    (quote_or_control | backslash) & !word & repeat(0x80)
}

/// Returns true if a block contains a special byte.
///
/// This compiles to few vector instructions. After flipping one bit, `"` follows the control characters
/// directly, so one minimum finds both.
#[inline]
fn has_special<const N: usize>(block: &[u8; N]) -> bool {
    const TURNED: u8 = b'"' ^ 0x20;
    let mut lowest = u8::MAX;
    let mut has_backslash = false;
    // No iterator and no `min`: in debug builds, their calls for each byte would take most of the time of long messages.
    let mut rest = block.as_slice();
    while let [byte, tail @ ..] = rest {
        let turned = *byte ^ TURNED;
        lowest = if turned < lowest { turned } else { lowest };
        has_backslash |= *byte == b'\\';
        rest = tail;
    }
    lowest <= 0x20 || has_backslash
}

#[cfg(test)]
mod tests {
    use super::*;
    use alloc::{vec, vec::Vec};
    use proptest::prelude::*;

    fn slow(bytes: &[u8]) -> usize {
        bytes.iter().position(|byte| is_special(*byte)).unwrap_or(bytes.len())
    }

    #[test]
    fn every_byte_at_every_place() {
        for len in (0..90).chain([127, 128, 255, 256, 257, 330]) {
            let mut bytes = vec![b'a'; len];
            assert_eq!((plain_len(&bytes), is_plain(&bytes)), (len, true));
            for at in 0..len {
                for byte in [0, 0x1f, 0x20, b'!', b'"', b'#', b'[', b'\\', b']', 0x7f, 0x80, 0xa2, 0xdc, 0xff]
                {
                    bytes[at] = byte;
                    assert_eq!(plain_len(&bytes), slow(&bytes));
                    assert_eq!(by_bytes(&bytes), skip_plain(&bytes));
                    assert_eq!(is_plain(&bytes), !is_special(byte));
                }
                bytes[at] = b'a';
            }
        }
        for byte in 0..=u8::MAX {
            assert_eq!(special(u64::from_ne_bytes([byte; 8])) != 0, is_special(byte));
        }
    }

    proptest! {
        #[test]
        fn random_bytes(bytes: Vec<u8>) {
            prop_assert_eq!(plain_len(&bytes), slow(&bytes));
            prop_assert_eq!(is_plain(&bytes), slow(&bytes) == bytes.len());
        }
    }
}
