//! BlazingMQ.

use crate::Table;
use crate::link::{self, *};
use crate::meter::{Meter, Work, bytes, work, writing};
use bmq_codec::schema::{ControlMessage, OpenQueue, QueueFlags, QueueHandleParameters, Schema};
use bmq_codec::session::broker::{self, BrokerEvent, Delivery};
use bmq_codec::session::client::{self, ClientEvent};
use bmq_codec::session::{Handle, Subscription};
use bmq_codec::*;
use std::hint::black_box;

const GUID: MessageGuid = MessageGuid([0x47; 16]);
/// The official broker's form of a subscription id for clients.
const OPTIONS: [MessageOption<'static>; 1] =
    [MessageOption::SubQueueIdsOld(SubQueueInfos::Items(&[SubQueueInfo { id: 1, rda: Rda::UNLIMITED }]))];
const FIVE: [NewProperty<'static>; 5] = [
    NewProperty::new("accountId", PropertyValue::Int64(4_000_000_000_001)),
    NewProperty::new("contentType", PropertyValue::String(b"application/json")),
    NewProperty::new("isRetry", PropertyValue::Bool(true)),
    NewProperty::new("priority", PropertyValue::Int32(5)),
    NewProperty::new("region", PropertyValue::String(b"eu-west-1")),
];

fn build_puts(out: &mut Vec<u8>, count: usize, properties: &[NewProperty<'_>], payload: &[u8]) {
    let mut event = PutBuilder::new(out);
    for _ in 0..count {
        let (flags, payload) = (PutFlags::ACK_REQUESTED, black_box(payload));
        event.push(&NewPut { guid: GUID, flags, properties, payload, ..NewPut::default() }).unwrap();
    }
}

fn build_pushes(out: &mut Vec<u8>, count: usize, message: &PutMessage<'_>) {
    let mut event = PushBuilder::new(out);
    for _ in 0..count {
        event.forward(message, &NewPush { guid: GUID, options: &OPTIONS, ..NewPush::default() }).unwrap();
    }
}

fn build_items<T: Item>(out: &mut Vec<u8>, items: &[T]) {
    let mut event = EventBuilder::<_, T>::new(out);
    black_box(items).iter().for_each(|item| event.push(item).unwrap());
}

fn built(build: impl FnOnce(&mut Vec<u8>)) -> &'static [u8] {
    let mut out = Vec::new();
    build(&mut out);
    out.leak()
}

/// A message as a broker has stored it.
fn stored(payload: &[u8]) -> PutMessage<'static> {
    PutMessage::decode(&built(|out| build_puts(out, 1, &[], payload))[8..]).unwrap()
}

pub mod codec;
pub mod job;
pub mod session;
