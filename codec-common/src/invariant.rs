//! Operations that cannot fail unless a codec has a bug. Not part of the API.
//!
//! A failure panics in debug builds, so tests and fuzzing see it. Release builds contain no panic, and return
//! a fallback. Do not use these functions where input or an argument can cause the failure.

/// Returns a value that is always present, such as a part of a slice whose length was checked.
///
/// The fallback is the default value.
#[inline(always)]
#[cfg_attr(debug_assertions, track_caller)]
#[must_use]
pub fn certain<T: Default>(value: Option<T>) -> T {
    debug_assert!(value.is_some(), "broken invariant: a value is missing, or a range is out of bounds");
    value.unwrap_or_default()
}

/// Converts a number that always fits `T`.
///
/// The fallback is the maximum of `T`.
#[inline(always)]
#[cfg_attr(debug_assertions, track_caller)]
#[must_use]
pub fn lossless<T: Unsigned>(number: impl TryInto<T>) -> T {
    let converted = number.try_into();
    debug_assert!(converted.is_ok(), "broken invariant: a number does not fit its type");
    converted.unwrap_or(T::MAX)
}

/// The types that [`lossless`] converts to.
pub trait Unsigned {
    /// The largest value.
    const MAX: Self;
}

macro_rules! unsigned {
    ($($type:ty),*) => {
        $(impl Unsigned for $type {
            const MAX: Self = <$type>::MAX;
        })*
    };
}

unsigned!(u8, u16, u32, u64, usize);

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    #[cfg_attr(debug_assertions, should_panic = "a value is missing")]
    fn a_missing_value_panics_only_in_debug_builds() {
        assert_eq!(certain(b"ab".get(3..)), b"");
    }

    #[test]
    #[cfg_attr(debug_assertions, should_panic = "does not fit")]
    fn a_lossy_conversion_panics_only_in_debug_builds() {
        assert_eq!(lossless::<u8>(256), u8::MAX);
    }
}
