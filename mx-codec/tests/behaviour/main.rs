//! The behaviour of the crate, as its users see it.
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

#[cfg(feature = "serde")]
mod broker_session;
mod captures;
mod chunks;
#[cfg(feature = "serde")]
mod client;
#[cfg(feature = "serde")]
mod client_session;
#[cfg(feature = "serde")]
mod consumers;
mod frames;
#[cfg(feature = "serde")]
mod late_responses;
#[cfg(feature = "serde")]
mod overlaps;
#[cfg(feature = "serde")]
mod payloads;
#[cfg(feature = "serde")]
mod publishing;
mod recordings;
#[cfg(feature = "serde")]
mod scripted;
mod strictness;
mod wide_fields;
#[cfg(feature = "serde")]
mod with_serde_json;
#[cfg(all(feature = "serde", feature = "std"))]
mod work_queue;

use codec_testkit::mx::{SAMPLES, frame};
use mx_codec::{Message, Outcome};

codec_testkit::count_allocations!();

/// The payload of a message, as text.
fn payload<'a>(message: &Message<'a>) -> Option<&'a str> {
    let payload = match message {
        Message::Command(command) => Some(command.payload.raw()),
        Message::Response(response) => match response.outcome {
            Outcome::Success { payload } => payload,
            Outcome::Failure(_) => None,
        },
        Message::Event(event) => event.payload,
    };
    payload.map(|payload| payload.as_str())
}
