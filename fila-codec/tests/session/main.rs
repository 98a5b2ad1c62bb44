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
mod damaged;
mod example;
mod layouts;
mod server;

#[path = "../simulation/client/mod.rs"]
mod client_simulation;
#[path = "../../../fuzz/replay.rs"]
mod kept;
#[path = "../simulation/server/mod.rs"]
mod server_simulation;

#[path = "../recorded/mod.rs"]
#[allow(dead_code, reason = "each test uses a part")]
mod recorded;

use fila_codec::{FrameDecoder, FrameEncoder, LIMITS, Operation, RequestId, deployed};
use proptest::prelude::*;

proptest! {
    #![proptest_config(ProptestConfig::with_cases(1000))]

    #[test]
    fn a_client_keeps_the_laws(bytes in prop::collection::vec(any::<u8>(), 0..800)) {
        client_simulation::run(&bytes);
    }

    #[test]
    fn a_server_keeps_the_laws(bytes in prop::collection::vec(any::<u8>(), 0..800)) {
        server_simulation::run(&bytes);
    }
}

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

#[test]
fn both_sides_keep_the_laws_with_inputs_from_fuzzing() {
    kept::replay("session_fila_client", client_simulation::run);
    kept::replay("session_fila_server", server_simulation::run);
}
