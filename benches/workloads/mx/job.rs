//! Whole jobs in MessageX, next to what a user would write with serde_json alone.

use super::*;
use crate::job::{Order, SIZES, order};
use serde_json::{Map, Value};

#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
struct PlainCommand<'a, P> {
    version: u32,
    r#type: &'a str,
    command: &'a str,
    request_id: &'a str,
    payload: P,
}

#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
struct PlainPublish<'a> {
    exchange_name: &'a str,
    routing_key: &'a str,
    message: &'a Order,
    headers: Map<String, Value>,
}

/// A delivery or a response. It skips the members that the job does not need.
#[derive(Deserialize)]
struct PlainMessage<P> {
    payload: P,
}

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct PlainDelivered<'a, T> {
    delivery_tag: &'a str,
    body: T,
}

#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
struct PlainAck<'a> {
    delivery_tag: &'a str,
}

fn plain_command(command: &str, payload: impl Serialize, out: &mut Vec<u8>) {
    let start = out.len();
    out.extend([0; 4]);
    let command = PlainCommand { version: 1, r#type: "COMMAND", command, request_id: "request-1", payload };
    serde_json::to_writer(&mut *out, &command).unwrap();
    let len = (out.len() - start - 4) as u32;
    out[start..start + 4].copy_from_slice(&len.to_be_bytes());
}

fn plain_publish(order: &Order, out: &mut Vec<u8>) {
    let message = black_box(order);
    let payload = PlainPublish { exchange_name: "sales", routing_key: "paid", message, headers: Map::new() };
    plain_command(names::PUBLISH, payload, out);
}

fn plain_payload<'a, P: Deserialize<'a>>(text: &'a [u8]) -> P {
    serde_json::from_str::<PlainMessage<P>>(str::from_utf8(black_box(text)).unwrap()).unwrap().payload
}

fn plain_body<'a, T: Deserialize<'a>>(text: &'a [u8]) -> T {
    let delivered: PlainDelivered<'_, T> = plain_payload(text);
    black_box(delivered.delivery_tag);
    delivered.body
}

fn our_publish<R>(order: &Order, send: impl FnOnce(&Publish<'_>) -> R) -> R {
    let json = RawBuf::serialize(black_box(order)).unwrap();
    let message = json.as_raw();
    send(&Publish {
        exchange_name: "sales".into(),
        routing_key: "paid".into(),
        message,
        headers: Object::EMPTY,
    })
}

fn our_body<'a, T: Deserialize<'a>>(text: &'a [u8]) -> T {
    let envelope = Envelope::from_text(black_box(text), &LIMITS).unwrap();
    let Message::Event(event) = envelope.message() else { panic!() };
    let delivered: MessageDelivered<'_> = event.payload.unwrap().deserialize().unwrap();
    black_box(delivered.delivery_tag);
    delivered.body.deserialize().unwrap()
}

/// A client session that publishes and reads orders.
struct Client {
    output: Driver<client::Output>,
    order: &'static Order,
}

impl Side for Client {
    fn send(&mut self, count: usize, _: &Payload) {
        (0..count).for_each(|_| _ = our_publish(self.order, |publish| self.output.send(publish)).unwrap());
    }

    fn read(&mut self, bytes: &mut &[u8]) -> usize {
        self.output.read(bytes, |event, output| {
            match event {
                ClientEvent::Delivered(unsettled, message) => {
                    black_box((message.body.deserialize::<Order>().unwrap(), output.ack(unsettled)));
                }
                event => assert!(matches!(event, ClientEvent::Response(_, Ok(_)))),
            }
            1
        })
    }

    driven!();
}

/// The same with serde_json. It tracks no requests, and tells a delivery by its first bytes.
struct PlainClient {
    order: &'static Order,
    frames: FrameDecoder,
    out: Vec<u8>,
}

impl Side for PlainClient {
    fn send(&mut self, count: usize, _: &Payload) {
        (0..count).for_each(|_| plain_publish(self.order, &mut self.out));
    }

    fn read(&mut self, bytes: &mut &[u8]) -> usize {
        let len = fill(self.frames.space(64 << 10), bytes);
        self.frames.advance(len);
        let mut events = 0;
        while let Some(frame) = self.frames.next().unwrap() {
            events += 1;
            let text = &frame.bytes()[4..];
            if text.starts_with(br#"{"version":1,"type":"EVENT""#) {
                let PlainDelivered::<Order> { delivery_tag, body } = plain_payload(text);
                black_box(body);
                plain_command(names::ACK, PlainAck { delivery_tag }, &mut self.out);
            } else {
                plain_payload::<IgnoredAny>(text);
            }
        }
        events
    }

    bare_transmit!();
}

/// A broker that delivers an order, whichever payload the link gives it.
struct Delivering(Box<dyn Side>, Payload);

impl Side for Delivering {
    fn send(&mut self, count: usize, _: &Payload) {
        self.0.send(count, &self.1);
    }

    fn read(&mut self, bytes: &mut &[u8]) -> usize {
        self.0.read(bytes)
    }

    fn transmit(&mut self, wire: &mut Vec<u8>) {
        self.0.transmit(wire);
    }
}

fn sessions(table: &mut Table, size: &str, order: &'static Order, body: Payload) {
    let ours = move || -> Pair {
        let (output, broker) = session::logged_in(0);
        [Box::new(Client { output, order }), Box::new(Delivering(broker, body))]
    };
    let plain = move || -> Pair {
        let client = PlainClient { order, frames: FrameDecoder::new(LIMITS), out: Vec::new() };
        [Box::new(client), Box::new(Delivering(session::logged_in(0).1, body))]
    };
    let batch = if body.as_str().len() < 10_000 { 50 } else { 1 };
    for (job, starter) in [("publish a struct + response", CLIENT), ("delivery into a struct + ACK", SERVER)]
    {
        let [ours, plain] =
            [Link::new(1, ours), Link::new(1, plain)].map(|link| link.work(starter, CLIENT, batch, 100));
        table.time(&format!("job mx client {job}, {size} : serde_json"), ours, plain);
    }
}

pub fn rows(table: &mut Table) {
    for (size, items) in SIZES {
        let order = order(items);
        let name = |job| format!("job mx {job}, {size} : serde_json");
        let ours = move |out: &mut Vec<u8>| {
            _ = our_publish(order, |publish| publish.encode("request-1", out)).unwrap()
        };
        let plain = move |out: &mut Vec<u8>| plain_publish(order, out);
        let [mut our_frame, mut plain_frame] = [Vec::new(), Vec::new()];
        ours(&mut our_frame);
        plain(&mut plain_frame);
        assert_eq!(our_frame, plain_frame);
        table.time(&name("publish a struct"), writing(1, ours), writing(1, plain));

        let body = Payload::new(serde_json::to_string(order).unwrap().leak()).unwrap();
        let mut frame = Vec::new();
        delivered(body).encode(&mut frame).unwrap();
        let text = &frame.leak()[4..];
        assert_eq!([&our_body::<Order>(text), &plain_body(text)], [order; 2]);
        let ours = work(1, move || our_body::<Order>(text));
        table.time(&name("delivery into a struct"), ours, work(1, move || plain_body::<Order>(text)));
        let ours = work(1, move || our_body::<Value>(text));
        table.time(&name("delivery into a Value"), ours, work(1, move || plain_body::<Value>(text)));

        sessions(table, size, order, body);
    }
}
