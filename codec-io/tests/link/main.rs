//! `Link`, and the `Producer` on top of it.
#![allow(clippy::unwrap_used, clippy::panic, clippy::arithmetic_side_effects, reason = "tests")]

mod clients;
mod law;
mod producer;
mod reconnect;

/// Turns a hang into a failure.
const PATIENCE: std::time::Duration = std::time::Duration::from_secs(60);
