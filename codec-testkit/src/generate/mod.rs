//! Generates valid values from any bytes, for oracles, seeds and property tests.

pub mod bmq;
pub mod bridge;
pub mod control;
