//! Times of captured packets.

use bridge_codec::Timestamp;
use std::fmt;

/// Nanoseconds since 1970 in UTC. Displayed as RFC 3339 with nine digits: `2026-01-01T00:00:00.000000738Z`.
///
/// These texts sort in the order of the times.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Time(pub u64);

const SECOND: u64 = 1_000_000_000;

impl Time {
    /// Parses the text that [`Display`](fmt::Display) writes.
    ///
    /// ```
    /// use wirescope::time::Time;
    /// let time = Time(1_767_225_600_000_000_738);
    /// assert_eq!(time.to_string(), "2026-01-01T00:00:00.000000738Z");
    /// assert_eq!(Time::parse("2026-01-01T00:00:00.000000738Z"), Some(time));
    /// assert_eq!(Time::parse("2026-02-30T00:00:00.000000000Z"), None);
    /// ```
    #[must_use]
    pub fn parse(text: &str) -> Option<Self> {
        let seconds = u64::try_from(Timestamp::from_rfc3339(text)?.as_millis()).ok()? / 1000;
        let time = Self(seconds.checked_mul(SECOND)?.checked_add(text.get(20..29)?.parse().ok()?)?);
        (time.to_string() == text).then_some(time)
    }

    /// Returns the nanoseconds since an earlier time, or 0 if it is not earlier.
    #[must_use]
    pub const fn since(self, earlier: Self) -> u64 {
        self.0.saturating_sub(earlier.0)
    }
}

impl fmt::Display for Time {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let second = Timestamp::from_millis((self.0 / SECOND * 1000).cast_signed()).to_string();
        write!(f, "{}.{:09}Z", second.trim_end_matches('Z'), self.0 % SECOND)
    }
}

/// Returns nanoseconds with a suitable unit, such as `1.204 ms`.
pub(crate) fn span(nanos: u64) -> String {
    let rounded = |unit: u64| (nanos + unit / 2) / unit;
    let thousandths = |value: u64, unit: &str| format!("{}.{:03} {unit}", value / 1000, value % 1000);
    match nanos {
        1_000_000_000.. => thousandths(rounded(1_000_000), "s"),
        1_000_000.. => thousandths(rounded(1000), "ms"),
        _ => format!("{}.{} us", rounded(100) / 10, rounded(100) % 10),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_day_reads_back_from_its_text() {
        let mut last = String::new();
        for day in 0..(1 << 17) {
            let time = Time(day * 86_400 * SECOND + 1);
            let text = time.to_string();
            assert!(last < text, "{last} {text}");
            assert_eq!(Time::parse(&text), Some(time));
            last = text;
        }
    }

    #[test]
    fn known_times() {
        assert_eq!(Time(0).to_string(), "1970-01-01T00:00:00.000000000Z");
        assert_eq!(Time(951_782_400 * SECOND).to_string(), "2000-02-29T00:00:00.000000000Z");
        assert_eq!(Time(u64::MAX).to_string(), "2554-07-21T23:34:33.709551615Z");
        assert_eq!(Time::parse(&Time(u64::MAX).to_string()), Some(Time(u64::MAX)));
        for text in [
            "",
            "2026",
            "2026-01-01T00:00:00Z",
            "2026-01-01T24:00:00.000000000Z",
            "1969-12-31T00:00:00.000000000Z",
        ] {
            assert_eq!(Time::parse(text), None, "{text}");
        }
    }
}
