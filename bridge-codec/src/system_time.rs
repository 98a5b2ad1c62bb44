//! Converts times of the standard library. The clock is never read.

use std::time::SystemTime;

use crate::Timestamp;

impl From<SystemTime> for Timestamp {
    /// Rounds down to whole milliseconds.
    ///
    /// ```
    /// use bridge_codec::Timestamp;
    /// use std::time::{Duration, UNIX_EPOCH};
    /// assert_eq!(Timestamp::from(UNIX_EPOCH + Duration::from_micros(1500)).as_millis(), 1);
    /// assert_eq!(Timestamp::from(UNIX_EPOCH - Duration::from_micros(1500)).as_millis(), -2);
    /// ```
    fn from(time: SystemTime) -> Self {
        Self::from_millis(match time.duration_since(SystemTime::UNIX_EPOCH) {
            Ok(after) => i64::try_from(after.as_millis()).unwrap_or(i64::MAX),
            Err(before) => {
                let millis = before.duration().as_nanos().div_ceil(1_000_000);
                i64::try_from(millis).map_or(i64::MIN, i64::saturating_neg)
            }
        })
    }
}
