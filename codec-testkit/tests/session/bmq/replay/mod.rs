//! Our client against recordings of the official broker, which `testdata/bmq/broker/README.md` describes.
//!
//! Each test makes the calls of the recorded application and asserts the events. `ack 2` is the success of the
//! client's third message, and `got m0` is a delivery with this payload.

mod broker;
mod capture;
mod client;
mod ids;
mod request;

mod connections;
mod messages;
mod routing;

use bmq_codec::session::Subscription;

fn window(max_unconfirmed_messages: i64, max_unconfirmed_bytes: i64) -> Subscription {
    Subscription { max_unconfirmed_messages, max_unconfirmed_bytes, ..Subscription::default() }
}
