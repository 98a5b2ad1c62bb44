//! Padding to whole words of 4 bytes: `n` bytes with the value `n`, from 1 to 4.
//!
//! BlazingMQ pads this way (`docs/protocols/blazingmq.md#s3.4`).

use crate::{DecodeError, FieldRef, Reason};

/// The padding after `len` bytes.
#[inline]
#[must_use]
pub const fn word_padding(len: usize) -> &'static [u8] {
    match len & 3 {
        0 => &[4; 4],
        1 => &[3; 3],
        2 => &[2; 2],
        _ => &[1],
    }
}

/// The length of `len` bytes with their padding.
#[inline]
#[must_use]
pub const fn padded_len(len: usize) -> usize {
    len.saturating_add(word_padding(len).len())
}

/// Splits bytes from their padding. As in BlazingMQ's decoder, only the last byte decides: if it is not 1
/// to 4, there is no padding.
#[inline]
#[must_use]
pub fn split_padding(area: &[u8]) -> (&[u8], &[u8]) {
    let len = match area.last() {
        Some(len @ 1..=4) => usize::from(*len),
        _ => 0,
    };
    area.len().checked_sub(len).and_then(|len| area.split_at_checked(len)).unwrap_or((area, &[]))
}

/// The error for padding that is not canonical: wrong values, or too few bytes. `data` precedes it and has this offset.
#[inline]
#[must_use]
pub fn padding_finding(data: &[u8], padding: &[u8], offset: usize, at: FieldRef) -> Option<DecodeError> {
    if padding == word_padding(data.len()) {
        return None;
    }
    let last = padding.last().or_else(|| data.last()).copied().unwrap_or_default();
    // A byte that differs from the last one says more.
    let value = padding.iter().copied().find(|byte| *byte != last).unwrap_or(last);
    Some(DecodeError::new(Reason::Padding { value }, offset.saturating_add(data.len()), at))
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;
    use std::vec::Vec;

    #[test]
    fn padding_fills_the_last_word() {
        for (len, expected) in
            [(0, &[4, 4, 4, 4][..]), (1, &[3, 3, 3]), (2, &[2, 2]), (3, &[1]), (4, &[4; 4])]
        {
            assert_eq!(word_padding(len), expected);
            assert_eq!(padded_len(len) % 4, 0);
        }
    }

    #[test]
    fn only_the_last_byte_decides() {
        assert_eq!(split_padding(&[7, 1, 2, 3]), (&[7][..], &[1, 2, 3][..]));
        for area in [&[][..], &[9, 9, 9, 0], &[5; 8], &[4]] {
            assert_eq!(split_padding(area), (area, &[][..]));
        }
    }

    proptest! {
        #[test]
        fn split_padding_undoes_padding(data: Vec<u8>) {
            let area = [&data, word_padding(data.len())].concat();
            prop_assert_eq!(split_padding(&area), (&data[..], word_padding(data.len())));
        }
    }
}
