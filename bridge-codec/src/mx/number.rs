//! Finds the numbers of JSON that a float of 64 bits rounds. MessageX's broker reads every number as such a float.

use alloc::{format, string::String};

/// A float has room for any number with this many digits.
const EXACT_DIGITS: usize = 15;

/// Returns true if a JSON number has another value after it was read as a float and written again.
pub(super) fn is_rounded(number: &str) -> bool {
    if number.len() <= EXACT_DIGITS && !number.contains(['e', 'E']) {
        return false;
    }
    // The nearest float has the same magnitude, so equal digits mean equal values.
    let is_exact = |float: f64| float.is_finite() && digits(&format!("{float:e}")) == digits(number);
    !number.parse().is_ok_and(is_exact)
}

/// Returns the significant digits of a number.
fn digits(number: &str) -> String {
    let mantissa = number.split(['e', 'E']).next().unwrap_or_default();
    mantissa.trim_matches(['-', '0', '.']).replace('.', "")
}

/// Returns the offset of each number that [`is_rounded`] in valid JSON.
pub(super) fn rounded_offsets(json: &str) -> impl Iterator<Item = usize> {
    let mut bytes = json.bytes().enumerate().peekable();
    core::iter::from_fn(move || {
        let mut is_in_string = false;
        while let Some((start, byte)) = bytes.next() {
            match byte {
                b'"' => is_in_string = !is_in_string,
                b'\\' => _ = bytes.next(),
                b'-' | b'0'..=b'9' if !is_in_string => {
                    let mut last = start;
                    while let Some((at, _)) = bytes.next_if(|(_, next)| b"0123456789+-.eE".contains(next)) {
                        last = at;
                    }
                    if json.get(start..=last).is_some_and(is_rounded) {
                        return Some(start);
                    }
                }
                _ => {}
            }
        }
        None
    })
}
