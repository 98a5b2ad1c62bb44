//! Whole jobs in Fila, next to serde_json.

use super::*;
use crate::job::{self, Carrier, Order};
use bytes::Bytes;
use fila_codec::{FrameCodec, OwnedMessage};

struct Fila;

impl Carrier for Fila {
    type Codec = FrameCodec;

    fn codec() -> FrameCodec {
        FrameCodec::new(LIMITS)
    }

    fn publish(order: &Order) -> Bytes {
        let json = serde_json::to_vec(order).unwrap();
        let messages = [message!(EnqueueMessage, json.as_slice())];
        let mut frame = Vec::new();
        FrameEncoder::default().encode(&Enqueue { messages: messages[..].into() }, ID, &mut frame).unwrap();
        frame.into()
    }

    fn delivery(order: &Order) -> Bytes {
        let json = serde_json::to_vec(order).unwrap();
        let messages = [message!(DeliveredMessage, json.as_slice(), message_id: UUID, enqueued_at: TIME)];
        let mut frame = Vec::new();
        FrameEncoder::default().encode(&Delivery { messages: messages[..].into() }, ID, &mut frame).unwrap();
        frame.into()
    }

    fn read(frame: Bytes) -> Order {
        let Ok(Split::Frame { frame, .. }) = split_frame(&frame, &LIMITS) else { panic!() };
        let (delivery, _) = frame.operation().decode_as::<Delivery<'_>>().unwrap();
        let message = black_box(OwnedMessage::from(delivery.messages.iter().next().unwrap()));
        serde_json::from_slice(&message.payload).unwrap()
    }
}

pub fn rows(table: &mut Table) {
    job::framed::<Fila>(table, "fila");
}
