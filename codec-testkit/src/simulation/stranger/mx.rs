//! A MessageX client and a broker that make every kind of call.

use super::{Answer, Application, answer, pick};
use crate::oracle::show;
use crate::simulation::trace::{self, Step, call};
use mx_codec::json::{Object, Raw};
use mx_codec::payload::*;
use mx_codec::session::broker::{self, BrokerEvent};
use mx_codec::session::client::{self, ClientEvent, CommandId, Unsettled};
use mx_codec::{LIMITS, OwnedMessage, Split, names, split_frame};
use std::cell::Cell;
use std::rc::Rc;
use std::time::Duration;

fn decode(mut bytes: &[u8]) {
    while let Split::Frame { frame, rest } = split_frame(bytes, &LIMITS).unwrap() {
        frame.decode(&LIMITS).unwrap().validate().unwrap();
        bytes = rest;
    }
}

#[derive(Default)]
pub(super) struct Client {
    open: Vec<CommandId>,
    unsettled: Vec<Unsettled>,
}

impl Client {
    fn finish_call(&mut self, id: CommandId) {
        let index = self.open.iter().position(|open| *open == id);
        self.open.swap_remove(index.unwrap_or_else(|| panic!("{id:?} has a second result")));
    }
}

impl Application for Client {
    type Session = client::Output;
    const PROTOCOL: &'static str = "mx";

    fn start(options: u8) -> (client::Input, client::Output) {
        let settings = client::Settings {
            username: "ada".into(),
            password: "secret".into(),
            max_concurrent: 1 + usize::from(options & 3),
            ..Default::default()
        };
        client::connect(settings, Duration::ZERO)
    }

    fn call(&mut self, session: &mut client::Output, choice: u8) {
        let index = usize::from(choice >> 4);
        let name = ["q", "r"][index % 2].into();
        let result = match choice % 8 {
            0 => call!(session.send(&Consume { queue_name: name })),
            1 | 2 => {
                let text = format!("[\"{}\"]", "x".repeat([5, 150, 1100, 5000][index % 4]));
                let message = Raw::new(&text).unwrap();
                call!(session.send(&Publish {
                    exchange_name: name,
                    routing_key: name,
                    message,
                    headers: Object::EMPTY
                }))
            }
            3 => call!(session.send(&Cancel { consumer_tag: name })),
            4 => call!(session.send(&QueueDelete { queue_name: name })),
            5 if index < 8 => return call!(session.pause()),
            5 => return call!(session.resume()),
            _ => match pick(&mut self.unsettled, choice) {
                Some(message) if index < 8 => Ok(call!(session.ack(message))),
                Some(message) => Ok(call!(session.nack(message, index < 12))),
                None => return,
            },
        };
        match result {
            Ok(id) => self.open.push(id),
            Err(error) => assert!(!error.is_full() || session.is_full(), "{error}"),
        }
    }

    fn handle(&mut self, session: &mut client::Output, event: ClientEvent<'_>, choice: u8) {
        trace::report(Step::Event(&event));
        show(&event);
        match event {
            ClientEvent::Response(id, _) | ClientEvent::Unanswered(id) => self.finish_call(id),
            ClientEvent::Delivered(unsettled, message) => {
                let owned = OwnedMessage::from(message);
                assert_eq!(owned.body.as_raw(), message.body);
                assert_eq!([unsettled.id(), unsettled.queue()], [&owned.message_id, &owned.queue_name]);
                if choice & 1 == 0 {
                    self.open.push(session.ack(unsettled))
                } else {
                    self.unsettled.push(unsettled)
                }
            }
            _ => {}
        }
    }

    fn finish(&mut self, session: &mut client::Output) {
        call!(session.disconnect());
    }

    fn check_written(&mut self, bytes: &[u8]) {
        decode(bytes);
    }

    fn open_calls(&self) -> usize {
        self.open.len()
    }
}

/// Delivers each message on its own connection. A consumer's tag is the name of its queue.
#[derive(Default)]
pub(super) struct Broker {
    later: Vec<Answer<broker::Output>>,
    is_logged_in: Rc<Cell<bool>>,
    last_message: u32,
}

impl Broker {
    fn deliver(&mut self, session: &mut broker::Output, body: Raw<'_>, headers: Object<'_>) {
        self.last_message += 1;
        let tag = self.last_message.to_string();
        let name = "q".into();
        let message = MessageDelivered {
            consumer_tag: name,
            queue_name: name,
            delivery_tag: (&tag).into(),
            body,
            headers,
            ..Default::default()
        };
        let _ = call!(session.deliver(&message));
    }
}

impl Application for Broker {
    type Session = broker::Output;
    const PROTOCOL: &'static str = "mx";

    fn start(_: u8) -> (broker::Input, broker::Output) {
        let login_timeout = Some(Duration::from_secs(30));
        broker::accept(broker::Settings { connection_id: "c".into(), login_timeout }, Duration::ZERO)
    }

    fn call(&mut self, session: &mut broker::Output, choice: u8) {
        match pick(&mut self.later, choice) {
            Some(answer) => answer(session),
            None if self.is_logged_in.get() => self.deliver(session, Raw::NULL, Object::EMPTY),
            None => {}
        }
    }

    fn handle(&mut self, session: &mut broker::Output, event: BrokerEvent<'_>, choice: u8) {
        trace::report(Step::Event(&event));
        show(&event);
        assert_ne!(self.is_logged_in.get(), matches!(event, BrokerEvent::Auth(..)), "the login is not first");
        let empty = "".into();
        let reply: Answer<broker::Output> = match event {
            _ if choice >= 240 => return event.refuse(session, names::ERR_INTERNAL, "no"),
            BrokerEvent::Auth(command, _) => {
                let is_logged_in = self.is_logged_in.clone();
                Box::new(move |session| {
                    is_logged_in.set(true);
                    call!(session.accept(command, &AuthOk::default()));
                })
            }
            BrokerEvent::Publish(command, publish) => {
                self.deliver(session, publish.message, publish.headers);
                Box::new(move |session| {
                    call!(session.accept(command, &PublishOk { exchange_name: empty, routed_queues: 1 }))
                })
            }
            BrokerEvent::Consume(command, consume) => {
                let queue = consume.queue_name.to_string();
                Box::new(move |session| {
                    let name = (&queue).into();
                    let consumer =
                        ConsumeOk { consumer_tag: name, queue_name: name, prefetch_count: 1, message: empty };
                    call!(session.accept(command, &consumer));
                })
            }
            BrokerEvent::Cancel(command, _) => Box::new(move |session| {
                call!(session.accept(
                    command,
                    &CancelOk { consumer_tag: empty, queue_name: empty, cancelled: true, message: empty }
                ))
            }),
            BrokerEvent::Ack(command, _) => Box::new(move |session| {
                call!(
                    session
                        .accept(command, &AckOk { delivery_tag: empty, acknowledged: true, message: empty })
                )
            }),
            BrokerEvent::QueueDelete(command, _) => Box::new(move |session| {
                call!(session.accept(command, &QueueDeleteOk { queue_name: empty, deleted: true }))
            }),
            _ => return event.refuse(session, names::ERR_QUEUE_NOT_FOUND, "no"),
        };
        answer(&mut self.later, session, choice, reply);
    }

    fn finish(&mut self, session: &mut broker::Output) {
        self.later.drain(..).for_each(|answer| answer(session));
    }

    fn check_written(&mut self, bytes: &[u8]) {
        decode(bytes);
    }

    fn open_calls(&self) -> usize {
        self.later.len()
    }
}
