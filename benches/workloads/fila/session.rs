//! The sessions of Fila, and the same exchanges with the bare codec.

use super::*;

struct Client {
    output: Driver<client::Output>,
    batch: Vec<EnqueueMessage<'static>>,
}

impl Side for Client {
    fn send(&mut self, count: usize, payload: &Payload) {
        self.batch.resize_with(count, || message!(EnqueueMessage, payload.as_str().as_bytes()));
        self.output.send(&Enqueue { messages: self.batch[..].into() }).unwrap();
    }

    fn read(&mut self, bytes: &mut &[u8]) -> usize {
        self.output.read(bytes, |event, output| {
            let mut events = 0;
            match event {
                ClientEvent::Response(_, Ok(Message::EnqueueResult(answer))) => {
                    events += answer.results.iter().filter(|item| black_box(item.message_id) == UUID).count();
                }
                ClientEvent::Delivered(unsettled, message) => {
                    black_box(message.payload);
                    output.ack(unsettled);
                    events += 1;
                }
                ClientEvent::Connected(_) | ClientEvent::Response(_, Ok(Message::ConsumeOk(_))) => {}
                _ => panic!("unexpected event"),
            }
            events
        })
    }

    driven!();
}

struct Server {
    output: Driver<server::Output>,
    subscription: RequestId,
    backlog: Backlog<server::Unanswered<Enqueue<'static>>>,
}

static RESULTS: [EnqueueItemResult; 100] = [STORED; 100];
static CODES: [ErrorCode; 100] = [ErrorCode::Ok; 100];

impl Side for Server {
    fn send(&mut self, count: usize, payload: &Payload) {
        let mut message = message!(DeliveredMessage, payload.as_str().as_bytes());
        for number in 0..count as u128 {
            // The client keeps track of each id.
            message.message_id = Uuid::from_u128(UUID.as_u128() + number);
            assert!(self.output.deliver(self.subscription, &message).unwrap());
        }
    }

    fn read(&mut self, bytes: &mut &[u8]) -> usize {
        self.output.read(bytes, |event, output| {
            let mut events = 0;
            match event {
                ServerEvent::Enqueue(request, enqueue) => {
                    events += enqueue.messages.iter().inspect(|item| _ = black_box(item.payload)).count();
                    if let Some(request) = self.backlog.pass(request) {
                        let results = RESULTS[..enqueue.messages.len()].into();
                        output.accept(request, &EnqueueResult { results, ..Default::default() });
                    }
                }
                ServerEvent::Ack(request, ack) => {
                    events += ack.items.iter().filter(|item| !item.message_id.is_nil()).count();
                    output.accept(request, &AckResult { results: CODES[..ack.items.len()].into() });
                }
                ServerEvent::Connect(request, _) => output.welcome(request),
                ServerEvent::Consume(request, _) => {
                    self.subscription = request.id();
                    output.accept(request, &ConsumeOk { consumer_id: "c".into() });
                }
                ServerEvent::Credit(_) => {}
                _ => panic!("unexpected event"),
            }
            events
        })
    }

    driven!();
}

/// Either side with the codec alone, for the layout in the module `$m`. Like the session, it delivers one
/// message in each frame, checks a frame before it reads it, and converts ids from and to `Uuid`.
macro_rules! bare {
    ($name:ident, $m:ident, $has_credit:expr, $id:expr, $uuid:expr) => {
        fn $name() -> Pair {
            use fila_codec::$m;
            struct Bare {
                is_client: bool,
                frames: FrameDecoder,
                out: Vec<u8>,
                batch: Vec<$m::EnqueueMessage<'static>>,
                delivered: Vec<Uuid>,
            }

            impl Side for Bare {
                fn send(&mut self, count: usize, payload: &Payload) {
                    let (encoder, payload) = (FrameEncoder::default(), payload.as_str().as_bytes());
                    if self.is_client {
                        self.batch.resize_with(count, || message!($m::EnqueueMessage, payload));
                        encoder.encode(&$m::Enqueue { messages: self.batch[..].into() }, ID, &mut self.out).unwrap();
                        return;
                    }
                    for _ in 0..count {
                        let text = &mut [0; 36];
                        let messages = [message!($m::DeliveredMessage, payload, message_id: $id(black_box(UUID), text))];
                        encoder.encode(&$m::Delivery { messages: messages[..].into() }, ID, &mut self.out).unwrap();
                    }
                }

                fn read(&mut self, bytes: &mut &[u8]) -> usize {
                    let (len, mut events) = (fill(self.frames.space(64 << 10), bytes), 0);
                    self.frames.advance(len);
                    while let Some(frame) = self.frames.next().unwrap() {
                        match $m::Message::decode(frame.header().opcode, frame.body()).unwrap().0 {
                            $m::Message::Enqueue(enqueue) => {
                                let count = enqueue.messages.iter().inspect(|item| _ = black_box(item.payload)).count();
                                enqueued($has_credit, count, &mut self.out);
                                events += count;
                            }
                            $m::Message::EnqueueResult(answer) => {
                                events += answer.results.iter().filter(|item| $uuid(item.message_id) == UUID).count();
                            }
                            $m::Message::Delivery(delivery) => {
                                for item in delivery.messages.iter() {
                                    black_box(item.payload);
                                    self.delivered.push($uuid(item.message_id));
                                    events += 1;
                                }
                            }
                            $m::Message::Ack(ack) => {
                                events += ack.items.iter().filter(|item| $uuid(item.message_id) == UUID).count();
                                let answer = $m::AckResult { results: CODES[..ack.items.len()].into() };
                                FrameEncoder::default().encode(&answer, ID, &mut self.out).unwrap();
                            }
                            $m::Message::AckResult(answer) => {
                                assert!(answer.results.iter().all(|code| code == ErrorCode::Ok));
                            }
                            other => _ = black_box(&other),
                        }
                    }
                    if bytes.is_empty() && !self.delivered.is_empty() {
                        let credit = Credit { additional_credit: self.delivered.len() as u32 };
                        let mut acks = BatchBuilder::<$m::Ack, _>::new(&mut self.out, ID, MaxFrame::DEFAULT).unwrap();
                        for id in self.delivered.drain(..) {
                            acks.push(&$m::AckItem { queue: black_box(QUEUE), message_id: $id(id, &mut [0; 36]) }).unwrap();
                        }
                        if $has_credit {
                            FrameEncoder::default().encode(&credit, ID, &mut self.out).unwrap();
                        }
                    }
                    events
                }

                bare_transmit!();
            }
            [true, false].map(|is_client| {
                let frames = FrameDecoder::new(LIMITS);
                Box::new(Bare { is_client, frames, out: vec![], batch: vec![], delivered: vec![] }) as _
            })
        }
    };
}
bare!(bare_specified, message, true, |id, _| id, black_box);
bare!(bare_deployed, deployed, false, id_text, |id: Str<'_>| Uuid::try_parse_ascii(id.as_bytes()).unwrap());

fn id_text(id: Uuid, text: &mut [u8; 36]) -> Str<'_> {
    Str::new(id.hyphenated().encode_lower(text))
}

fn enqueued(is_specified: bool, count: usize, out: &mut Vec<u8>) {
    if is_specified {
        let answer = EnqueueResult { results: RESULTS[..count].into(), ..Default::default() };
        FrameEncoder::default().encode(&answer, ID, out).unwrap();
        return;
    }
    let mut answer = BatchBuilder::<deployed::EnqueueResult, _>::new(out, ID, MaxFrame::DEFAULT).unwrap();
    for _ in 0..count {
        let text = &mut [0; 36];
        let message_id = id_text(black_box(UUID), text);
        answer.push(&deployed::EnqueueItemResult { error_code: ErrorCode::Ok, message_id }).unwrap();
    }
}

pub fn pair(is_deployed: bool, subscriptions: usize, pending: usize) -> Pair {
    let (input, mut output) = client::connect(client::Settings::default(), NOW);
    output.set_limits(output.limits().with_max_requests(20_000));
    let output = Driver::new((input, output));
    let mut client = Client { output, batch: Vec::new() };
    let output = Driver::new(server::accept(server::Settings::default(), NOW));
    let mut server = Server { output, subscription: ID, backlog: Backlog(pending, [].into()) };
    if is_deployed {
        // The server answers an old handshake in the old layout, and the client follows.
        let mut wire = Vec::new();
        client.transmit(&mut Vec::new());
        let hello = deployed::Handshake { protocol_version: 1, api_key: None };
        FrameEncoder::default().encode(&hello, RequestId::HANDSHAKE, &mut wire).unwrap();
        server.read(&mut &wire[..]);
        server.transmit(&mut wire);
        client.read(&mut &wire[..]);
    }
    for _ in 0..subscriptions {
        client.output.send(&Consume { queue: QUEUE, credit: 10_000, ..Default::default() }).unwrap();
    }
    let payload = payload(100);
    (0..pending).for_each(|_| client.send(1, &payload));
    settle(&mut client, &mut server, &mut Meter::default());
    [Box::new(client), Box::new(server)]
}

pub fn rows(table: &mut Table) {
    link::sessions(table, "fila specified", || pair(false, 1, 0), bare_specified);
    link::sessions(table, "fila deployed", || pair(true, 1, 0), bare_deployed);
}

pub fn growth(table: &mut Table) {
    for &n in table.sizes {
        let links = [n, 10].map(|n| Link::new(1, move || pair(false, n, 0)));
        for side in [CLIENT, SERVER] {
            let [many, few] = links.each_ref().map(|link| link.work(SERVER, side, 1, 100));
            table.time(
                &format!("growth fila {} deliver+confirm, {n} subscriptions : 10", SIDES[side]),
                many,
                few,
            );
        }
    }
    for &n in table.sizes {
        let [many, few] =
            [n, 10].map(|n| Link::new(1, move || pair(false, 1, n)).work(CLIENT, CLIENT, 1, 100));
        table.time(&format!("growth fila client produce+ack, {n} pending requests : 10"), many, few);
    }
}
