//! Tests with recorded bytes, unusual bytes, and built messages.
#![cfg(feature = "alloc")]
#![allow(
    clippy::arithmetic_side_effects,
    clippy::as_conversions,
    clippy::cast_possible_truncation,
    clippy::indexing_slicing,
    clippy::panic,
    clippy::unwrap_used,
    reason = "tests"
)]

mod building;
mod captures;
mod empty_events;
mod expressions;
mod forwarding;
mod golden;
mod interbroker;
mod outcome;
#[cfg(feature = "std")]
mod proxy;
#[cfg(feature = "serde")]
mod serialising;
#[cfg(feature = "std")]
mod storage;
mod tolerance;
mod wide_fields;
#[cfg(feature = "std")]
mod work_queue;
