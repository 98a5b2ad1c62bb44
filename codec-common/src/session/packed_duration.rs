//! A duration in 8 bytes instead of 16, for timers.

use core::time::Duration;

/// The first value that counts seconds. As nanoseconds, it would be 292 years.
const SECONDS_FROM: u64 = 1 << 63;

/// A duration that is exact up to 292 years. A longer one is rounded up to whole seconds, and one that no `Instant` can hold
/// becomes [`Duration::MAX`]. The values have the order of their durations.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct PackedDuration(u64);

impl PackedDuration {
    #[inline]
    pub(super) fn new(duration: Duration) -> Self {
        if let Ok(nanos @ ..SECONDS_FROM) = u64::try_from(duration.as_nanos()) {
            return Self(nanos);
        }
        let seconds = duration.as_secs().saturating_add(u64::from(duration.subsec_nanos() > 0));
        Self(SECONDS_FROM.saturating_add(seconds))
    }

    #[inline]
    pub(super) const fn get(self) -> Duration {
        match self.0 {
            ..SECONDS_FROM => Duration::from_nanos(self.0),
            u64::MAX => Duration::MAX,
            _ => Duration::from_secs(self.0.saturating_sub(SECONDS_FROM)),
        }
    }

    #[inline]
    pub(super) fn plus(self, other: Self) -> Self {
        match self.0.checked_add(other.0) {
            // Both count nanoseconds. Each message comes here, and the other arm would divide.
            Some(nanos @ ..SECONDS_FROM) => Self(nanos),
            _ => Self::new(self.get().saturating_add(other.get())),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn keeps_the_order_and_is_never_early() {
        let last_exact = Duration::from_nanos(SECONDS_FROM - 1);
        let next_second = Duration::from_secs(last_exact.as_secs() + 1);
        let longest = Duration::from_secs(SECONDS_FROM - 2);
        let cases = [
            (Duration::ZERO, Duration::ZERO),
            (last_exact, last_exact),
            (Duration::from_nanos(SECONDS_FROM), next_second),
            (next_second, next_second),
            (longest, longest),
            (Duration::from_secs(SECONDS_FROM), Duration::MAX),
            (Duration::MAX, Duration::MAX),
        ];
        for (duration, unpacked) in cases {
            assert_eq!(PackedDuration::new(duration).get(), unpacked);
        }
        assert!(cases.map(|(duration, _)| PackedDuration::new(duration)).is_sorted());
    }
}
