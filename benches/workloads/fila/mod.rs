//! Fila, in the specified and in the deployed layout. Messages have three headers.

use crate::Table;
use crate::link::{self, *};
use crate::meter::{Meter, bytes, work, writing};
use fila_codec::message::*;
use fila_codec::session::client::{self, ClientEvent};
use fila_codec::session::server::{self, ServerEvent};
use fila_codec::types::{List16, Str};
use fila_codec::{
    BatchBuilder, ErrorCode, FrameDecoder, FrameEncoder, LIMITS, MaxFrame, Operation, RequestId,
};
use fila_codec::{Split, Uuid, deployed, split_frame};
use std::hint::black_box;

const ID: RequestId = RequestId(7);
const UUID: Uuid = Uuid::from_u128(0x019b_76da_a801_7025_8000_0000_0000_0001);
const QUEUE: Str<'static> = Str::new("orders");
const TIME: u64 = 1_767_225_600_000;
const STORED: EnqueueItemResult =
    EnqueueItemResult { error_code: ErrorCode::Ok, message_id: UUID, duplicate: false };
static HEADERS: [(Str<'static>, Str<'static>); 3] = [
    (Str::new("content-type"), Str::new("application/json")),
    (Str::new("region"), Str::new("eu-west-1")),
    (Str::new("trace-id"), Str::new("4bf92f3577b34da6")),
];

/// A message of either layout.
macro_rules! message {
    ($($name:ident)::+, $payload:expr $(, $field:ident: $value:expr)*) => {{
        #[allow(clippy::needless_update)]
        let message = $($name)::+ {
            queue: QUEUE, headers: List16::new(&HEADERS), payload: $payload.into(), $($field: $value,)* ..Default::default()
        };
        black_box(message)
    }};
}

pub mod codec;
pub mod job;
pub mod session;
