//! Whole jobs start or end with a struct of the user. This module has that struct, and the jobs through `Framed`.

use std::fmt::Debug;
use std::hint::black_box;

use bytes::Bytes;
use futures_util::{FutureExt, SinkExt, StreamExt};
use serde::{Deserialize, Serialize};
use tokio_util::codec::{Decoder, Encoder, FramedRead, FramedWrite, LengthDelimitedCodec};

use crate::Table;
use crate::meter::{Work, work};

#[derive(Debug, Deserialize, PartialEq, Serialize)]
pub struct Order {
    id: u64,
    customer: String,
    paid: bool,
    items: Vec<Item>,
}

#[derive(Debug, Deserialize, PartialEq, Serialize)]
struct Item {
    sku: String,
    count: u32,
    price: f64,
    note: Option<String>,
}

/// The lengths of orders in JSON, and their numbers of items.
pub const SIZES: [(&str, u32); 3] = [("100 B", 1), ("1 KiB", 16), ("64 KiB", 1100)];

pub fn order(items: u32) -> &'static Order {
    let item = |n| Item {
        sku: format!("A-{n:05}"),
        count: n % 7,
        price: f64::from(n) * 0.25 + 9.99,
        note: (n % 3 == 0).then(|| "für Köln".into()),
    };
    let items = (0..items).map(item).collect();
    Box::leak(Box::new(Order { id: 90_210_331, customer: "c-4711".into(), paid: true, items }))
}

/// How a protocol carries an order through `Framed`, in one frame.
pub trait Carrier: 'static {
    type Codec: Decoder<Error: Debug> + Encoder<Bytes, Error: Debug>;

    fn codec() -> Self::Codec;
    /// Returns the frame that a producer sends.
    fn publish(order: &Order) -> Bytes;
    /// Returns the frame that a consumer receives.
    fn delivery(order: &Order) -> Bytes;
    /// Reads a delivery as an owned message, and then its order.
    fn read(frame: <Self::Codec as Decoder>::Item) -> Order;
}

/// The floor: a length and the JSON of the order, without a queue, headers or a checksum.
struct Plain;

impl Carrier for Plain {
    type Codec = LengthDelimitedCodec;

    fn codec() -> Self::Codec {
        LengthDelimitedCodec::new()
    }

    fn publish(order: &Order) -> Bytes {
        serde_json::to_vec(order).unwrap().into()
    }

    fn delivery(order: &Order) -> Bytes {
        Self::publish(order)
    }

    fn read(frame: bytes::BytesMut) -> Order {
        serde_json::from_slice(&frame).unwrap()
    }
}

/// Sends frames to memory, which never makes a future wait.
fn send<C: Carrier>(sink: &mut FramedWrite<Vec<u8>, C::Codec>, count: usize, frame: impl Fn() -> Bytes) {
    sink.get_mut().clear();
    (0..count).for_each(|_| sink.feed(frame()).now_or_never().unwrap().unwrap());
    SinkExt::<Bytes>::flush(sink).now_or_never().unwrap().unwrap();
}

fn publishing<C: Carrier>(order: &'static Order, count: usize) -> Work {
    let mut sink = FramedWrite::new(Vec::new(), C::codec());
    work(count, move || send::<C>(&mut sink, count, || C::publish(black_box(order))))
}

fn reading<C: Carrier>(order: &'static Order, count: usize) -> Work {
    let mut sink = FramedWrite::new(Vec::new(), C::codec());
    send::<C>(&mut sink, count, || C::delivery(order));
    let wire = &*sink.into_inner().leak();
    let mut stream = FramedRead::new(wire, C::codec());
    let next =
        |stream: &mut FramedRead<_, _>| C::read(stream.next().now_or_never().unwrap().unwrap().unwrap());
    (0..count).for_each(|_| assert_eq!(next(&mut stream), *order));
    work(count, move || {
        *stream.get_mut() = black_box(wire);
        (0..count).for_each(|_| _ = black_box(next(&mut stream)));
    })
}

/// Adds the jobs of a protocol through `Framed`.
pub fn framed<C: Carrier>(table: &mut Table, protocol: &str) {
    for (size, items, count) in [("100 B", 1, 50), ("400 B", 6, 50), ("5 KiB", 90, 10), ("300 KiB", 5000, 1)]
    {
        let order = order(items);
        let name = |job| format!("job {protocol} Framed {job}, {size} : serde_json + LengthDelimitedCodec");
        table.time(&name("publish"), publishing::<C>(order, count), publishing::<Plain>(order, count));
        table.time(&name("read"), reading::<C>(order, count), reading::<Plain>(order, count));
    }
}
