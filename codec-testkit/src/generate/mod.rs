//! Generates valid values from any bytes, for oracles, seeds and property tests.

#[cfg(feature = "oracles")]
pub mod bmq;
pub mod bridge;
#[cfg(feature = "oracles")]
pub mod control;
