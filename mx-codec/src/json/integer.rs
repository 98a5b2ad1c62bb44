//! Finds the integers that JavaScript changes. It reads each number as an `f64`, and writes the shortest digits that give the same `f64`.
//!
//! This uses only integers, because the code that parses and formats floats is too large for a device.

#[cfg(feature = "serde")]
use super::grammar;

/// 2^53, up to which an `f64` has all integers.
#[cfg(feature = "serde")]
const MAX_EXACT: &[u8] = b"9007199254740992";

/// Returns false if the digits between `start` and `end` are below 2^53. The scanner asks this for each number, so it is only an estimate.
#[inline]
pub(super) fn may_be_large(start: &[u8], end: &[u8]) -> bool {
    let len = start.len().wrapping_sub(end.len());
    // Only sessions need the result. Times in microseconds are common, and have 16 digits.
    cfg!(feature = "serde") && len >= 16 && (len > 16 || matches!(start, [b'9', ..]))
}

/// Returns the digits of an integer beyond ±2^53.
#[cfg(feature = "serde")]
fn large_digits(scalar: &[u8]) -> Option<&[u8]> {
    let ([b'-', digits @ ..] | digits) = scalar;
    (digits.iter().all(u8::is_ascii_digit) && (digits.len(), digits) > (MAX_EXACT.len(), MAX_EXACT))
        .then_some(digits)
}

/// Returns true if JavaScript would write an integer of this JSON text with other digits.
#[cfg(feature = "serde")]
pub(crate) fn has_changing_integer(mut json: &[u8]) -> bool {
    while let [first, tail @ ..] = json {
        let start = json;
        json = match first {
            b'"' => grammar::string(tail).map_or(tail, |(end, _)| end),
            b'-' | b'0'..=b'9' => {
                let end = grammar::scalar(start, &mut false).map_or(tail, |(end, _)| end);
                let number = start.get(..start.len().wrapping_sub(end.len()));
                if number.and_then(large_digits).is_some_and(|digits| !is_kept(digits)) {
                    return true;
                }
                end
            }
            _ => tail,
        };
    }
    false
}

/// Returns true if JavaScript writes these digits again, as it does for each number that it has written itself.
#[cfg(feature = "serde")]
fn is_kept(digits: &[u8]) -> bool {
    // A longer integer gets an exponent.
    if digits.len() > 21 {
        return false;
    }
    let append = |value: u128, digit: &u8| value.wrapping_mul(10).wrapping_add((digit & 0xf).into());
    let value = digits.iter().fold(0, append);
    let float = nearest_float(value);
    // JavaScript chooses the most zeros at the end, and then the nearest number. Floats of 21 digits are less than a million
    // apart, so a larger step would find the same number as the first one.
    let written = [1_000_000, 100_000, 10_000, 1000, 100, 10, 1].into_iter().find_map(|step| {
        let below = float.wrapping_sub(float.checked_rem(step)?);
        let neighbours = [below, below.wrapping_add(step)].into_iter();
        neighbours
            .filter(|number| nearest_float(*number) == float)
            .min_by_key(|number| number.abs_diff(float))
    });
    written == Some(value)
}

/// Rounds to the 53 bits of an `f64`. A tie goes to the even one.
#[cfg(feature = "serde")]
fn nearest_float(value: u128) -> u128 {
    let lost_bits = (u128::BITS - f64::MANTISSA_DIGITS).saturating_sub(value.leading_zeros());
    if lost_bits == 0 {
        return value;
    }
    let below_half = 1_u128.wrapping_shl(lost_bits.wrapping_sub(1)).wrapping_sub(1);
    let odd = value.wrapping_shr(lost_bits) & 1;
    value.wrapping_add(below_half).wrapping_add(odd).wrapping_shr(lost_bits).wrapping_shl(lost_bits)
}

#[cfg(all(test, feature = "serde"))]
mod tests {
    use alloc::string::ToString;

    use proptest::prelude::*;

    use super::*;

    /// Below 10^21, Rust writes the same digits as JavaScript.
    fn check(value: u128) {
        let digits = value.to_string();
        let is_same =
            value < 10_u128.pow(21) && digits.parse::<f64>().is_ok_and(|float| float.to_string() == digits);
        assert_eq!(has_changing_integer(digits.as_bytes()), !is_same, "{digits}");
    }

    #[test]
    fn agrees_with_floats_around_powers_of_two_and_ten() {
        for power in (52..72).map(|bits| 1 << bits).chain((15..23).map(|zeros| 10_u128.pow(zeros))) {
            for step in [1, 10, 100, 1000, 10_000, 100_000] {
                (0..60).for_each(|index| check((power / step + index - 30) * step));
            }
        }
    }

    proptest! {
        #[test]
        fn agrees_with_floats(value: u128, bits in 53..71_u32, zeros in 0..7_u32) {
            let value = value >> (128 - bits);
            check(value - value % 10_u128.pow(zeros));
            check((value as f64).to_string().parse().unwrap());
        }
    }
}
