//! BlazingMQ messages.

use super::Form;
use bridge_codec::{BmqMessage, BmqValue};

object!(BmqMessage {
    queue,
    guid,
    properties = Vec::new(),
    payload,
});

typed!(BmqValue {
    "BOOL" Bool,
    "CHAR" Char,
    "SHORT" Short,
    "INT32" Int32,
    "INT64" Int64,
    "STRING" String,
    "BINARY" Binary,
});
