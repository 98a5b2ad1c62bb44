//! The sessions of MessageX, and the same exchanges with the bare codec.

use super::*;

struct Client {
    output: Driver<client::Output>,
}

impl Side for Client {
    fn send(&mut self, count: usize, payload: &Payload) {
        (0..count).for_each(|_| _ = self.output.send(&publish(*payload)).unwrap());
    }

    fn read(&mut self, bytes: &mut &[u8]) -> usize {
        self.output.read(bytes, |event, output| {
            match event {
                ClientEvent::Delivered(unsettled, message) => {
                    _ = black_box((message.body, output.ack(unsettled)))
                }
                ClientEvent::Response(_, Ok(_)) | ClientEvent::Connected => {}
                _ => panic!("unexpected event"),
            }
            1
        })
    }

    driven!();
}

struct Broker {
    output: Driver<broker::Output>,
    backlog: Backlog<broker::Unanswered<Publish<'static>>>,
}

impl Side for Broker {
    fn send(&mut self, count: usize, payload: &Payload) {
        (0..count).for_each(|_| self.output.deliver(&delivered(*payload)).unwrap());
    }

    fn read(&mut self, bytes: &mut &[u8]) -> usize {
        self.output.read(bytes, |event, output| {
            match event {
                BrokerEvent::Publish(command, publish) => {
                    black_box(publish.message);
                    if let Some(command) = self.backlog.pass(command) {
                        output.accept(command, &PUBLISHED);
                    }
                }
                BrokerEvent::Ack(command, ack) => output.accept(command, &acked(ack)),
                BrokerEvent::Auth(command, Auth { username, .. }) => {
                    let (connection_id, message) = (UUID.into(), "welcome".into());
                    output.accept(command, &AuthOk { authenticated: true, username, connection_id, message });
                }
                _ => panic!("unexpected event"),
            }
            1
        })
    }

    driven!();
}

/// Either side with the codec and its typed payloads alone.
struct Bare {
    is_client: bool,
    frames: FrameDecoder,
    out: Vec<u8>,
}

impl Side for Bare {
    fn send(&mut self, count: usize, payload: &Payload) {
        for _ in 0..count {
            if self.is_client {
                publish(*payload).encode(black_box("12345"), &mut self.out).unwrap();
            } else {
                delivered(*payload).encode(&mut self.out).unwrap();
            }
        }
    }

    fn read(&mut self, bytes: &mut &[u8]) -> usize {
        let (len, mut events) = (fill(self.frames.space(64 << 10), bytes), 0);
        self.frames.advance(len);
        while let Some(frame) = self.frames.next().unwrap() {
            events += 1;
            match frame.decode(&LIMITS).unwrap().message() {
                Message::Command(command) => {
                    let answer = if command.command == names::PUBLISH {
                        black_box(command.payload.deserialize::<Publish<'_>>().unwrap().message);
                        RawBuf::serialize(&PUBLISHED).unwrap()
                    } else {
                        RawBuf::serialize(&acked(command.payload.deserialize().unwrap())).unwrap()
                    };
                    let response = Response::success(command.request_id, answer.as_object().unwrap());
                    response.encode(&mut self.out, &LIMITS).unwrap();
                }
                Message::Event(event) => {
                    let message: MessageDelivered<'_> = event.payload.unwrap().deserialize().unwrap();
                    black_box(message.body);
                    Ack { delivery_tag: message.delivery_tag }
                        .encode(black_box("12345"), &mut self.out)
                        .unwrap();
                }
                Message::Response(response) => assert!(response.result().is_ok()),
            }
        }
        events
    }

    bare_transmit!();
}

pub fn pair(pending: usize) -> Pair {
    let (output, broker) = logged_in(pending);
    [Box::new(Client { output }), broker]
}

/// Returns a client, and a broker that has not answered its last `pending` commands.
pub fn logged_in(pending: usize) -> (Driver<client::Output>, Box<dyn Side>) {
    let (username, password) = ("ada".into(), "test".into());
    let settings = client::Settings { username, password, max_concurrent: 20_000, ..Default::default() };
    let output = Driver::new(client::connect(settings, NOW));
    let mut client = Client { output };
    let output = Driver::new(broker::accept(
        broker::Settings { connection_id: UUID.into(), login_timeout: None },
        NOW,
    ));
    let mut broker = Broker { output, backlog: Backlog(pending, [].into()) };
    client.send(pending, &payload(100));
    settle(&mut client, &mut broker, &mut Meter::default());
    (client.output, Box::new(broker))
}

pub fn rows(table: &mut Table) {
    let bare = || {
        [true, false].map(|is_client| {
            Box::new(Bare { is_client, frames: FrameDecoder::new(LIMITS), out: vec![] }) as _
        })
    };
    link::sessions(table, "mx", || pair(0), bare);
}

pub fn growth(table: &mut Table) {
    for &n in table.sizes {
        let [many, few] = [n, 10].map(|n| Link::new(1, move || pair(n)).work(CLIENT, CLIENT, 1, 100));
        table.time(&format!("growth mx client produce+ack, {n} pending requests : 10"), many, few);
    }
}
