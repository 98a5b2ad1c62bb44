//! The distribution of values: minimum, mean, maximum and percentiles.

use hdrhistogram::Histogram;
use serde_json::Value;

/// The largest value that percentiles distinguish.
const CEILING: u64 = 1 << 48;

/// The number, sum, minimum and maximum of values.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct Extent {
    pub(crate) count: u64,
    pub(crate) sum: u128,
    pub(crate) min: u64,
    pub(crate) max: u64,
}

impl Extent {
    #[inline]
    pub(crate) fn add(&mut self, value: u64) {
        self.merge(Self { count: 1, sum: value.into(), min: value, max: value });
    }

    #[inline]
    pub(crate) fn merge(&mut self, other: Self) {
        if other.count == 0 {
            return;
        }
        self.min = if self.count == 0 { other.min } else { self.min.min(other.min) };
        self.max = self.max.max(other.max);
        self.count += other.count;
        self.sum += other.sum;
    }

    /// Returns the mean, or 0 if there are no values.
    pub(crate) fn mean(&self) -> f64 {
        if self.count == 0 { 0.0 } else { self.sum as f64 / self.count as f64 }
    }
}

/// The distribution of any number of values, in constant memory. Minimum, maximum and sum are exact,
/// percentiles to two digits.
#[derive(Clone, Debug, PartialEq, Default)]
pub struct Spread {
    extent: Extent,
    histogram: Option<Histogram<u64>>,
}

impl Spread {
    /// Adds a value.
    pub fn add(&mut self, value: u64) {
        self.extent.add(value);
        if self.histogram.is_none() {
            self.histogram = Histogram::new(2).ok();
        }
        if let Some(histogram) = &mut self.histogram {
            // The histogram grows on demand, so every value up to the ceiling fits.
            let _ = histogram.record(value.min(CEILING));
        }
    }

    /// Adds all values of another distribution.
    pub(crate) fn merge(&mut self, other: &Self) {
        self.extent.merge(other.extent);
        match (&mut self.histogram, &other.histogram) {
            // Both have the same precision and grow on demand.
            (Some(histogram), Some(other)) => drop(histogram.add(other)),
            (Some(_), None) => {}
            (histogram, other) => histogram.clone_from(other),
        }
    }

    /// Returns the number of values.
    #[must_use]
    pub const fn count(&self) -> u64 {
        self.extent.count
    }

    /// Returns the minimum, or 0 if there are no values.
    #[must_use]
    pub const fn min(&self) -> u64 {
        self.extent.min
    }

    /// Returns the maximum, or 0 if there are no values.
    #[must_use]
    pub const fn max(&self) -> u64 {
        self.extent.max
    }

    /// Returns the sum.
    #[must_use]
    pub const fn sum(&self) -> u128 {
        self.extent.sum
    }

    /// Returns the mean, or 0 if there are no values.
    #[must_use]
    pub fn mean(&self) -> f64 {
        self.extent.mean()
    }

    /// Returns the value that `percent` of all values do not exceed.
    #[must_use]
    pub fn percentile(&self, percent: f64) -> u64 {
        let value = self.histogram.as_ref().map_or(0, |histogram| histogram.value_at_percentile(percent));
        value.clamp(self.extent.min, self.extent.max)
    }

    /// Returns `min`, `mean`, `p50`, `p90`, `p99` and `max`, each converted by `show`.
    pub(crate) fn json(&self, show: impl Fn(f64) -> Value) -> Value {
        let members = [
            ("min", self.extent.min as f64),
            ("mean", self.mean()),
            ("p50", self.percentile(50.0) as f64),
            ("p90", self.percentile(90.0) as f64),
            ("p99", self.percentile(99.0) as f64),
            ("max", self.extent.max as f64),
        ];
        members.into_iter().map(|(name, value)| (name, show(value))).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn percentiles_are_exact_to_two_digits() {
        let mut spread = Spread::default();
        (1..=100_000).for_each(|value| spread.add(value));
        assert_eq!((spread.min(), spread.max(), spread.count()), (1, 100_000, 100_000));
        assert!((spread.mean() - 50_000.5).abs() < 1e-9);
        for (percent, exact) in [(50.0, 50_000.0), (90.0, 90_000.0), (99.0, 99_000.0)] {
            let found = spread.percentile(percent) as f64;
            assert!((found - exact).abs() <= exact / 100.0, "p{percent}: {found}");
        }
    }

    #[test]
    fn merged_distributions_have_all_values() {
        let (mut whole, mut parts) = (Spread::default(), [Spread::default(), Spread::default()]);
        for value in (1..1000).chain([1 << 40]) {
            whole.add(value);
            parts[usize::from(value > 300)].add(value);
        }
        let mut merged = Spread::default();
        parts.iter().for_each(|part| merged.merge(part));
        assert_eq!(merged.json(Value::from), whole.json(Value::from));
        assert_eq!((merged.count(), merged.sum()), (whole.count(), whole.sum()));
    }

    #[test]
    fn stores_minimum_and_maximum_exactly() {
        let mut spread = Spread::default();
        assert_eq!((spread.percentile(50.0), spread.min(), spread.max()), (0, 0, 0));
        spread.add(u64::MAX);
        spread.add(0);
        assert_eq!((spread.min(), spread.max(), spread.sum()), (0, u64::MAX, u64::MAX.into()));
        assert_eq!(spread.percentile(0.0), 0);
    }
}
