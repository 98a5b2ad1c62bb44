//! Times of captured packets.

use jiff::Timestamp;
use jiff::fmt::temporal::Pieces;
use jiff::tz::Offset;
use std::fmt;

/// Nanoseconds since 1970 in UTC. Displayed as RFC 3339 with nine digits: `2026-01-01T00:00:00.000000738Z`.
///
/// These texts sort in the order of the times.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Time(pub u64);

/// Parses a date with an optional time as people and programs write it: ISO 8601, also with a space before the time or
/// the offset. Returns the nanoseconds since 1970, and the offset if the text has one. Without one, it is in UTC.
pub(crate) fn parse_instant(text: &str) -> Option<(i128, Option<Offset>)> {
    // Go, Ruby and Rust print these spaces and this word.
    let mut text = text.trim().trim_end_matches(" UTC").replace(" +", "+").replace(" -", "-");
    // RFC 3339 allows any number of digits, but the library only nine.
    let fraction = text.find(['.', ',']).map_or(text.len(), |dot| dot + 1);
    let digits = text[fraction..].bytes().take_while(u8::is_ascii_digit).count();
    text.drain(fraction + digits.min(9)..fraction + digits);
    let pieces = Pieces::parse(&text).ok()?;
    let offset = pieces.to_numeric_offset();
    // The name of a zone would need a database.
    if offset.is_none() && pieces.time_zone_annotation().is_some() {
        return None;
    }
    let local = pieces.date().to_datetime(pieces.time().unwrap_or_default());
    let since = local.duration_since(jiff::civil::date(1970, 1, 1).into());
    let shift = offset.unwrap_or(Offset::UTC).duration_since(Offset::UTC);
    Some(((since - shift).as_nanos(), offset))
}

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
        Self::parse_any(text).filter(|time| time.to_string() == text)
    }

    /// Parses a time as [`parse_instant`] does. A year or a month alone means its first day.
    pub(crate) fn parse_any(text: &str) -> Option<Self> {
        let missing = if matches!(text.len(), 4 | 7) { &"0000-01-01"[text.len()..] } else { "" };
        parse_instant(&[text, missing].concat())?.0.try_into().ok().map(Self)
    }

    /// Like [`Self::parse_any`]. Also returns how many characters of the displayed time were given.
    pub(crate) fn parse_partial(text: &str) -> Option<(Self, usize)> {
        let offset_at = text.rfind(['+', '-']).filter(|at| *at > "0000-00-00".len()).unwrap_or(text.len());
        let digits = text[..offset_at].bytes().filter(u8::is_ascii_digit).count();
        let (last, _) = "0000-00-00T00:00:00.000000000".match_indices('0').take(digits).last()?;
        Some((Self::parse_any(text)?, last + 1))
    }

    /// Returns the nanoseconds since an earlier time, or 0 if it is not earlier.
    #[must_use]
    pub const fn since(self, earlier: Self) -> u64 {
        self.0.saturating_sub(earlier.0)
    }
}

impl fmt::Display for Time {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:.9}", Timestamp::from_nanosecond(self.0.into()).map_err(|_| fmt::Error)?)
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

    const SECOND: u64 = 1_000_000_000;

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
    fn reads_times_as_programs_print_them() {
        let noon = 1_769_860_800 * i128::from(SECOND);
        for (text, after_noon, has_offset) in [
            ("2026-01-31T12:00:00Z", 0, true),
            ("2026-01-31 13:00+01:00", 0, true),
            ("2026-01-31 06:30:00,5 -0530", 500_000_000, true),
            ("2026-01-31 12:00:00.000000001999 +0000 UTC", 1, true),
            ("2026-01-31 12:00:00 UTC", 0, false),
            ("1969-12-31T23:59:59.999999999z", -noon - 1, true),
        ] {
            let (nanos, offset) = parse_instant(text).unwrap();
            assert_eq!((nanos, offset.is_some()), (noon + after_noon, has_offset), "{text}");
        }
        for text in
            ["", "01/02/2026", "2026-02-30", "2026-01-31 +01:00", "2026-01-31T12:00[Europe/Berlin]", "1.é"]
        {
            assert_eq!(parse_instant(text), None, "{text}");
        }
        let given = |text| Time::parse_partial(text).unwrap().1;
        assert_eq!(
            ["2026", "2026-01", "20260131T1200", "2026-01-31 12:00:00.50-01"].map(given),
            [4, 7, 16, 22]
        );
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
