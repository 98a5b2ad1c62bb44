//! The sessions of BlazingMQ, and the same exchanges with the bare codec.

use super::*;

/// Goes through a list in steps that reach all of it evenly.
#[inline]
fn pick<T: Copy>(list: &[T], turn: &mut u32) -> T {
    *turn = turn.wrapping_add(0x9E37_79B9);
    list[(*turn as usize * list.len()) >> 32]
}

struct Client {
    output: Driver<client::Output>,
    queues: Vec<Handle>,
    turn: u32,
}

impl Side for Client {
    fn send(&mut self, count: usize, payload: &Payload) {
        for _ in 0..count {
            self.output.put(pick(&self.queues, &mut self.turn), &[], payload.as_str().as_bytes()).unwrap();
        }
    }

    fn read(&mut self, bytes: &mut &[u8]) -> usize {
        self.output.read(bytes, |event, output| {
            match event {
                ClientEvent::Ack(ack) => assert!(ack.status == Some(AckStatus::SUCCESS)),
                ClientEvent::Delivered(unconfirmed, message) => {
                    black_box(message.plain_payload().unwrap());
                    output.confirm(unconfirmed);
                }
                ClientEvent::Connected(_) | ClientEvent::Opened(_, Ok(())) | ClientEvent::Closed(_) => {}
                _ => panic!("unexpected event"),
            }
            1
        })
    }

    driven!();
}

struct Broker {
    output: Driver<broker::Output>,
    consumers: Vec<(Handle, u32)>,
    turn: u32,
    message: Option<PutMessage<'static>>,
    backlog: Backlog<broker::Unacknowledged>,
}

impl Broker {
    fn new(backlog: usize) -> Self {
        let output = Driver::new(broker::accept(broker::Settings::new([2; 6]), NOW));
        Self { output, consumers: Vec::new(), turn: 0, message: None, backlog: Backlog(backlog, [].into()) }
    }
}

impl Side for Broker {
    fn send(&mut self, count: usize, payload: &Payload) {
        let message = self.message.get_or_insert_with(|| stored(payload.as_str().as_bytes()));
        for _ in 0..count {
            let (handle, subscription) = pick(&self.consumers, &mut self.turn);
            let to = Delivery { handle, subscription, guid: GUID, is_redelivery: false };
            assert!(self.output.deliver(&to, message).unwrap());
        }
    }

    fn read(&mut self, bytes: &mut &[u8]) -> usize {
        self.output.read(bytes, |event, output| {
            match event {
                BrokerEvent::Put(put, message) => {
                    black_box(message.plain_payload().unwrap());
                    if let Some(put) = self.backlog.pass(put) {
                        output.ack(put, AckStatus::SUCCESS);
                    }
                }
                BrokerEvent::Confirm(handle, guid) => _ = black_box((handle, guid)),
                BrokerEvent::Open(_, open) if open.queue.contains("unanswered") => {}
                BrokerEvent::Connect(request, _) | BrokerEvent::Open(request, _) => output.accept(request),
                BrokerEvent::Configure(request, to) => {
                    self.consumers.extend(to.subscriptions.iter().map(|each| (to.handle, each.id)));
                    output.accept(request);
                }
                BrokerEvent::Close(_) => {}
                _ => panic!("unexpected event"),
            }
            1
        })
    }

    driven!();
}

/// Either side with the codec alone. A producer keeps a copy of what it sends, as the session must.
struct Bare {
    is_client: bool,
    frames: FrameDecoder,
    out: Vec<u8>,
    copy: Vec<u8>,
    message: Option<PutMessage<'static>>,
}

impl Side for Bare {
    fn send(&mut self, count: usize, payload: &Payload) {
        let payload = payload.as_str().as_bytes();
        if self.is_client {
            build_puts(&mut self.out, count, &[], payload);
            self.copy.clone_from(&self.out);
        } else {
            build_pushes(&mut self.out, count, self.message.get_or_insert_with(|| stored(payload)));
        }
    }

    fn read(&mut self, bytes: &mut &[u8]) -> usize {
        let (len, mut events) = (fill(self.frames.space(64 << 10), bytes), 0);
        self.frames.advance(len);
        while let Some(frame) = self.frames.next().unwrap() {
            match frame.decode().unwrap().body().unwrap() {
                Body::Put(messages) => {
                    let mut acks = AckBuilder::new(&mut self.out);
                    for message in messages {
                        let put = message.unwrap();
                        black_box(put.plain_payload().unwrap());
                        acks.push(&AckMessage::new(AckStatus::SUCCESS, None, put.guid(), put.queue_id()))
                            .unwrap();
                    }
                    events += acks.len();
                }
                Body::Push(messages) => {
                    let mut confirms = ConfirmBuilder::new(&mut self.out);
                    for message in messages {
                        let push = message.unwrap();
                        black_box((
                            push.plain_payload().unwrap(),
                            push.options().sub_queue_info().unwrap().id,
                        ));
                        let (queue_id, guid) = (push.queue_id(), push.guid());
                        confirms.push(&ConfirmMessage { queue_id, guid, sub_queue_id: 0 }).unwrap();
                    }
                    events += confirms.len();
                }
                Body::Ack(acks) => events += acks.iter().inspect(|ack| _ = black_box(*ack)).count(),
                Body::Confirm(items) => events += items.iter().inspect(|item| _ = black_box(*item)).count(),
                _ => panic!("unexpected event"),
            }
        }
        events
    }

    bare_transmit!();
}

#[derive(Clone, Copy)]
pub struct Load {
    queues: usize,
    subscriptions: usize,
    unacknowledged: usize,
    requests: usize,
}

pub const ONE: Load = Load { queues: 1, subscriptions: 1, unacknowledged: 0, requests: 0 };

impl Load {
    fn connect(self) -> (Client, Broker) {
        let mut output = Driver::new(client::connect(client::Settings::new([1; 6]), NOW));
        let all: Vec<_> =
            (0..self.subscriptions as u32).map(|id| Subscription { id, ..Default::default() }).collect();
        let flags = QueueFlags::READ | QueueFlags::WRITE;
        let mut open = |name, n| output.open(&format!("bmq://shop/{name}{n}"), flags, &all).unwrap();
        let queues = (0..self.queues).map(|n| open("q", n)).collect();
        (0..self.requests).for_each(|n| _ = open("unanswered", n));
        let (mut client, mut broker) = (Client { output, queues, turn: 0 }, Broker::new(self.unacknowledged));
        client.send(self.unacknowledged, &payload(100));
        settle(&mut client, &mut broker, &mut Meter::default());
        (client, broker)
    }

    pub fn pair(self) -> Pair {
        let (client, broker) = self.connect();
        [Box::new(client), Box::new(broker)]
    }

    fn link(self) -> Link {
        Link::new(1, move || self.pair())
    }

    fn work(self, step: fn(&mut Client, &mut Broker, &mut Meter)) -> Work {
        let mut pair = None;
        Box::new(move |meter| {
            let (client, broker) = pair.get_or_insert_with(|| self.connect());
            step(client, broker, meter);
        })
    }
}

pub fn rows(table: &mut Table) {
    let bare = || {
        [true, false].map(|is_client| {
            let frames = FrameDecoder::new(limits::client());
            Box::new(Bare { is_client, frames, out: Vec::new(), copy: Vec::new(), message: None }) as _
        })
    };
    link::sessions(table, "bmq", || ONE.pair(), bare);
}

fn open_and_close(client: &mut Client, broker: &mut Broker, meter: &mut Meter) {
    let mut handle = Handle::default();
    meter.time(&mut || handle = client.output.open("bmq://shop/more", QueueFlags::WRITE, &[]).unwrap());
    settle(client, broker, meter);
    meter.time(&mut || client.output.close(handle).unwrap());
    settle(client, broker, meter);
    meter.units += 1;
}

fn reconnect(client: &mut Client, broker: &mut Broker, meter: &mut Meter) {
    *broker = Broker::new(broker.backlog.0);
    let (input, output) = client.output.parts();
    meter.time(&mut || input.reconnect(NOW, output));
    settle(client, broker, meter);
    assert_eq!((broker.consumers.len(), broker.backlog.1.len()), (client.queues.len(), broker.backlog.0));
    meter.units += client.queues.len();
}

pub fn growth(table: &mut Table) {
    for &n in table.sizes {
        let mut compare = |what: &str, load: fn(usize) -> Load, batch, cases: &[(usize, usize)]| {
            let links = [n, 10].map(|n| load(n).link());
            for &(flow, side) in cases {
                let [many, few] = links.each_ref().map(|link| link.work(flow, side, batch, 100));
                table.time(
                    &format!("growth bmq {} {}, {n} {what} : 10", SIDES[side], FLOWS[flow]),
                    many,
                    few,
                );
            }
        };
        compare("queues", |queues| Load { queues, ..ONE }, 100, &CASES);
        compare("subscriptions", |subscriptions| Load { subscriptions, ..ONE }, 100, &CASES[2..]);
        compare("× 10 unacknowledged", |n| Load { unacknowledged: n * 10, ..ONE }, 100, &CASES[..1]);
        compare("pending requests", |requests| Load { requests, ..ONE }, 1, &CASES[..1]);
    }
    let n = table.sizes[0];
    let [many, few] = [n, 10].map(|queues| Load { queues, ..ONE }.work(open_and_close));
    table.time(&format!("growth bmq client open+close, {n} queues : 10"), many, few);
    let [many, few] =
        [n, 10].map(|queues| Load { queues, unacknowledged: queues * 5, ..ONE }.work(reconnect));
    table.time(&format!("growth bmq reconnect of a queue with 5 messages, {n} queues : 10"), many, few);
}
