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

    /// Parses a time as people and programs write it: with a space or `T`, any number of digits, and any UTC offset or
    /// none. Missing parts at the end are the first of their kind.
    pub(crate) fn parse_any(text: &str) -> Option<Self> {
        Self::parse_partial(text).map(|(time, _)| time)
    }

    /// Like [`Self::parse_any`]. Also returns how many characters of the displayed time were given.
    pub(crate) fn parse_partial(text: &str) -> Option<(Self, usize)> {
        let text = text.trim().trim_end_matches("UTC").trim_end_matches(['Z', 'z']);
        let zone_at = text.rfind(['+', '-']).filter(|at| *at > 10).unwrap_or(text.len());
        let (local, zone) = (text[..zone_at].trim_end(), text[zone_at..].replace(':', ""));
        let (whole, fraction) = local.split_once(['.', ',']).unwrap_or((local, "0"));
        let missing =
            "0000-01-01T00:00:00".get(whole.len()..).filter(|rest| !rest.starts_with(char::is_numeric))?;
        let zone = zone.clone() + "+0000".get(zone.len()..).filter(|rest| matches!(rest.len(), 0 | 2 | 5))?;
        let (hours, minutes) = zone.split_at_checked(3).filter(|_| missing.is_empty() || whole == local)?;
        let exact = format!("{}{missing}.{fraction}{hours}:{minutes}", whole.replace(' ', "T"));
        let seconds = u64::try_from(Timestamp::from_rfc3339(&exact)?.as_millis()).ok()? / 1000;
        let time = seconds.checked_mul(SECOND)?.checked_add(format!("{fraction:0<9.9}").parse().ok()?)?;
        Some((Self(time), local.len().min(29)))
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
