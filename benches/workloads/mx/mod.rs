//! MessageX.

use crate::Table;
use crate::link::{self, *};
use crate::meter::{Meter, work, writing};
use mx_codec::json::{Object, RawBuf, Text};
use mx_codec::payload::*;
use mx_codec::session::broker::{self, BrokerEvent};
use mx_codec::session::client::{self, ClientEvent};
use mx_codec::{Encode, Envelope, FrameDecoder, LIMITS, Message, Response, names};
use serde::{Deserialize, Serialize, de::IgnoredAny};
use serde_json::value::RawValue;
use sonic_rs::LazyValue;
use std::borrow::Cow;
use std::hint::black_box;

const UUID: &str = "8e3c1f52-6d0b-4f6a-9a55-0b7f3f3a1c2d";
const PUBLISHED: PublishOk<'static> = PublishOk { exchange_name: Text::new("sales"), routed_queues: 1 };

fn publish(message: Payload) -> Publish<'static> {
    black_box(Publish {
        exchange_name: "sales".into(),
        routing_key: "order.paid".into(),
        message,
        headers: Object::EMPTY,
    })
}

fn delivered(body: Payload) -> MessageDelivered<'static> {
    black_box(MessageDelivered {
        consumer_tag: UUID.into(),
        queue_name: "invoices".into(),
        message_id: UUID.into(),
        delivery_tag: UUID.into(),
        body,
        headers: Object::EMPTY,
        routing_key: "order.paid".into(),
        delivery_count: 1,
        created_at: "2026-01-01T00:00:00.000Z".into(),
    })
}

fn acked(ack: Ack<'_>) -> AckOk<'_> {
    AckOk { delivery_tag: ack.delivery_tag, acknowledged: true, message: "done".into() }
}

fn text_of(message: Payload) -> &'static [u8] {
    let mut frame = Vec::new();
    publish(message).encode(UUID, &mut frame).unwrap();
    &frame.leak()[4..]
}

pub mod codec;
pub mod job;
pub mod session;
