//! Whole jobs in BlazingMQ, next to serde_json.

use super::*;
use crate::job::{self, Carrier, Order};
use bmq_codec::compression::Inflater;
use bytes::Bytes;
use serde::{Deserialize, Serialize};

struct Bmq;

impl Carrier for Bmq {
    type Codec = FrameCodec;

    fn codec() -> FrameCodec {
        FrameCodec::new(Limits::default())
    }

    fn publish(order: &Order) -> Bytes {
        let mut event = Vec::new();
        build_puts(&mut event, 1, black_box(&FIVE), &serde_json::to_vec(order).unwrap());
        event.into()
    }

    fn delivery(order: &Order) -> Bytes {
        let mut event = Vec::new();
        build_pushes(&mut event, 1, &PutMessage::decode(&Self::publish(order)[8..]).unwrap());
        event.into()
    }

    fn read(frame: Bytes) -> Order {
        let Body::Push(messages) = Event::decode(&frame).unwrap().body().unwrap() else { panic!() };
        let message = messages.into_iter().next().unwrap().unwrap();
        let message = black_box(OwnedMessage::new(&message, &mut Inflater::new(), 1 << 20).unwrap());
        serde_json::from_slice(message.payload()).unwrap()
    }
}

#[derive(Deserialize, Serialize)]
#[serde(rename_all = "camelCase")]
struct PeerControl {
    r_id: i32,
    open_queue: PeerOpen,
}

#[derive(Deserialize, Serialize)]
#[serde(rename_all = "camelCase")]
struct PeerOpen {
    handle_parameters: PeerHandle,
}

#[derive(Deserialize, Serialize)]
#[serde(rename_all = "camelCase")]
struct PeerHandle {
    uri: String,
    q_id: u32,
    flags: u64,
    read_count: i32,
    write_count: i32,
    admin_count: i32,
}

pub fn rows(table: &mut Table) {
    let uri = "bmq://bmq.test.mem.priority/orders".into();
    let handle_parameters = QueueHandleParameters {
        uri,
        q_id: 1,
        flags: QueueFlags::WRITE,
        write_count: 1,
        ..Default::default()
    };
    let open = ControlMessage::new(1, OpenQueue { handle_parameters });
    let text = &*open.to_json().unwrap().leak();
    let peer: PeerControl = serde_json::from_str(text).unwrap();
    // BlazingMQ escapes slashes, and serde_json does not.
    assert_eq!(serde_json::to_string(&peer).unwrap(), text.replace('\\', ""));
    let ours = work(1, move || black_box(&open).to_json().unwrap());
    let peer = work(1, move || serde_json::to_string(black_box(&peer)).unwrap());
    table.time("job bmq openQueue to JSON : serde_json", ours, peer);

    assert_eq!(ControlMessage::from_json(text.as_bytes(), &mut Vec::new()).unwrap(), open);
    let ours = writing(1, move |space| {
        black_box(&ControlMessage::from_json(black_box(text.as_bytes()), space).unwrap());
    });
    let peer = work(1, move || serde_json::from_str::<PeerControl>(black_box(text)).unwrap());
    table.time("job bmq openQueue from JSON : serde_json", ours, peer);

    job::framed::<Bmq>(table, "bmq");
}
