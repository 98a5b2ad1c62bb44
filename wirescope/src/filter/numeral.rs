//! Compares numbers by their digits. A float would take two long ids for the same one.

use super::parse::is_numeral;
use std::cmp::Ordering;

/// A decimal number of any length: `sign * 0.digits * 10^exponent`.
#[derive(PartialEq, Eq)]
pub(super) struct Numeral {
    sign: i8,
    exponent: i64,
    /// Without leading and trailing zeros.
    digits: String,
}

impl Numeral {
    /// Reads a number as JSON writes it. It may have leading zeros.
    pub(super) fn read(text: &str) -> Option<Self> {
        if !is_numeral(text) {
            return None;
        }
        let (mantissa, exponent) = text.split_once(['e', 'E']).unwrap_or((text, "0"));
        let mantissa = mantissa.trim_start_matches('-');
        let (whole, fraction) = mantissa.split_once('.').unwrap_or((mantissa, ""));
        let all = [whole, fraction].concat();
        let digits = all.trim_start_matches('0');
        if digits.is_empty() {
            return Some(Self { sign: 0, exponent: 0, digits: String::new() });
        }
        Some(Self {
            sign: if text.starts_with('-') { -1 } else { 1 },
            exponent: i64::from(exponent.parse::<i32>().ok()?) + digits.len() as i64 - fraction.len() as i64,
            digits: digits.trim_end_matches('0').into(),
        })
    }

    /// Returns its value if that is an integer of 128 bits.
    pub(super) fn integer(&self) -> Option<i128> {
        let zeros = u32::try_from(self.exponent - self.digits.len() as i64).ok()?;
        let digits: i128 = if self.sign == 0 { 0 } else { self.digits.parse().ok()? };
        Some(digits.checked_mul(10_i128.checked_pow(zeros)?)? * i128::from(self.sign))
    }
}

/// Returns the order of two texts if both are numbers.
pub(super) fn order(one: &str, other: &str) -> Option<Ordering> {
    let other = Numeral::read(other)?;
    let one = Numeral::read(one)?;
    let size = (one.exponent, &one.digits).cmp(&(other.exponent, &other.digits));
    Some(one.sign.cmp(&other.sign).then(if one.sign < 0 { size.reverse() } else { size }))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn orders_numbers_of_any_length_exactly() {
        let rising = "-1e300 -3 -2.5 -2 -0.01 0 1e-9 0.5 2 2.5 10 9007199254740992.0 9007199254740993 1e30 \
                      1000000000000000000000000000001 1e999";
        for (at, one) in rising.split(' ').enumerate() {
            for (other_at, other) in rising.split(' ').enumerate() {
                assert_eq!(order(one, other), Some(at.cmp(&other_at)), "{one} {other}");
            }
        }
        for (one, other) in [("007", "7.0"), ("-0", "0e5"), ("195000e-9", "0.000195"), ("1E+3", "1000")] {
            assert_eq!(order(one, other), Some(Ordering::Equal), "{one} {other}");
        }
        assert_eq!(["", "1st", "1.", "--1", " 1"].map(|text| order(text, "1")), [None; 5]);
        let integer = |text| Numeral::read(text).unwrap().integer();
        assert_eq!(["-1.20e2", "0.0", "1.5", "1e40"].map(integer), [Some(-120), Some(0), None, None]);
    }
}
