//! Sessions of clients and servers.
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

mod client;
mod example;
mod layouts;
mod server;
#[cfg(feature = "std")]
mod work_queue;

use fila_codec::{FrameDecoder, FrameEncoder, LIMITS, Operation, RequestId, deployed};

codec_testkit::count_allocations!();

/// Passes the operation of each frame to `each`.
fn operations(stream: &[u8], mut each: impl FnMut(&Operation<'_>)) {
    let mut decoder = FrameDecoder::new(LIMITS);
    let mut frames = decoder.frames(stream);
    while let Some(frame) = frames.next().unwrap() {
        each(&frame.operation());
    }
}

/// Encodes a message of the deployed layout.
fn deployed<'a>(message: impl Into<deployed::Message<'a>>, id: u32) -> Vec<u8> {
    let mut bytes = Vec::new();
    FrameEncoder::default().with_any_request_id().encode(&message.into(), RequestId(id), &mut bytes).unwrap();
    bytes
}

/// Encodes a message of the specified layout.
fn specified<'a>(message: impl Into<fila_codec::Message<'a>>, id: u32) -> Vec<u8> {
    let mut bytes = Vec::new();
    FrameEncoder::default().with_any_request_id().encode(&message.into(), RequestId(id), &mut bytes).unwrap();
    bytes
}
