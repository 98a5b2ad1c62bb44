//! A Fila client and a server that make every kind of call.

use super::{Answer, Application, answer, pick};
use crate::oracle::show;
use crate::simulation::trace::{self, Step, call};
use fila_codec::message::{self, *};
use fila_codec::session::client::{self, ClientEvent, NackOptions, Unsettled};
use fila_codec::session::server::{self, ServerEvent};
use fila_codec::session::{Error, Refusal};
use fila_codec::{ErrorCode, LIMITS, Layout, MaxFrame, OwnedMessage, RequestId, Split, Uuid, split_frame};
use std::collections::BTreeSet;
use std::time::Duration;

static PAYLOAD: [u8; 5000] = [b'x'; 5000];

/// Checks that each message that fits into one frame is valid in a layout.
fn decode(mut bytes: &[u8]) {
    let mut is_continued = false;
    while let Split::Frame { frame, rest } = split_frame(bytes, &LIMITS).unwrap() {
        let has_more = frame.header().continues();
        let fits = |layout: &&Layout| layout.fits(frame.header().opcode, frame.body());
        assert!(is_continued || has_more || Layout::ALL.iter().any(fits), "{frame:?} is invalid");
        is_continued = has_more;
        bytes = rest;
    }
}

#[derive(Default)]
pub(super) struct Client {
    open: BTreeSet<RequestId>,
    /// A subscription can get further results, when it ends.
    subscriptions: Vec<RequestId>,
    unsettled: Vec<Unsettled>,
}

impl Client {
    fn settle(&mut self, session: &mut client::Output, choice: u8) -> Option<Result<RequestId, Error>> {
        let message = pick(&mut self.unsettled, choice)?;
        let time = Duration::from_secs(choice.into());
        match choice % 7 {
            0 => call!(session.ack(message)),
            1 => call!(session.nack(message, "no")),
            2 => return Some(call!(session.ack_with_result(&message))),
            3 => return Some(call!(session.nack_with(&message, NackOptions::new("no").retry_after(time)))),
            4 => {
                let items = [AckItem { queue: message.queue().into(), message_id: message.id() }];
                return Some(call!(session.send(&Ack { items: items[..].into() })));
            }
            5 => {
                let items = [NackItem { message_id: message.id(), ..Default::default() }; 2];
                return Some(call!(session.send(&Nack { items: items[..].into() })));
            }
            _ => return Some(call!(session.extend_lease(&message, time))),
        }
        None
    }

    fn finish_call(&mut self, id: RequestId) {
        assert!(self.open.remove(&id) || self.subscriptions.contains(&id), "{id} has a second result");
    }
}

impl Application for Client {
    type Session = client::Output;
    const PROTOCOL: &'static str = "fila";

    fn start(options: u8) -> (client::Input, client::Output) {
        let api_key = (options & 1 != 0).then(|| "key".into());
        let (input, mut output) =
            client::connect(client::Settings { api_key, ..Default::default() }, Duration::ZERO);
        if options & 2 != 0 {
            output.set_idle_interval(Duration::from_secs(3));
            output.set_max_stored_bytes(2000);
        }
        (input, output)
    }

    fn call(&mut self, session: &mut client::Output, choice: u8) {
        let index = usize::from(choice >> 4);
        let subscription = self.subscriptions.get(index % 2).copied().unwrap_or(RequestId(1 << 30));
        let queue = "q".into();
        let result = match choice % 16 {
            0 | 1 => {
                let result =
                    call!(session.send(&Consume { queue, credit: index as u32, ..Default::default() }));
                self.subscriptions.extend(result.as_ref().ok());
                result
            }
            2..=5 => {
                let payload = PAYLOAD[..[5, 150, 1100, 5000][index % 4]].into();
                let delay_ms = (index >= 12).then_some(1);
                let messages = [EnqueueMessage { queue, payload, delay_ms, ..Default::default() }; 2];
                call!(session.send(&Enqueue { messages: messages[..=index / 4 % 2].into() }))
            }
            6 if index < 4 => call!(session.send(&GetStats { queue })),
            6 if index < 8 => call!(session.send(&ListQueues::default())),
            6 if index < 12 => call!(session.send(&CreateQueue::default())),
            6 => call!(session.send(&GetThrottleStats::default())),
            7 => {
                self.open.remove(&subscription);
                return call!(session.cancel(subscription));
            }
            8 => return call!(session.grant(subscription, index as u32)),
            9 => {
                if index < 8 {
                    call!(session.pause())
                } else {
                    call!(session.resume())
                }
                return assert_eq!(session.is_paused(), index < 8);
            }
            _ => {
                let Some(result) = self.settle(session, choice) else { return };
                result
            }
        };
        match result {
            Ok(id) => assert!(self.open.insert(id), "{id} is used twice"),
            Err(Error::Full) => assert!(session.is_full()),
            Err(_) => {}
        }
    }

    fn handle(&mut self, session: &mut client::Output, event: ClientEvent<'_>, choice: u8) {
        trace::report(Step::Event(&event));
        show(&event);
        match event {
            ClientEvent::Response(id, result) => {
                self.finish_call(id);
                if let Err(error) = result {
                    let refusal = Refusal::from(error);
                    assert_eq!((refusal.code(), refusal.advice()), (error.error_code, error.advice()));
                }
            }
            ClientEvent::Unanswered(id) => self.finish_call(id),
            ClientEvent::Delivered(unsettled, message) => {
                assert!(self.subscriptions.contains(&unsettled.subscription()), "nobody has subscribed");
                assert_eq!((unsettled.id(), unsettled.queue()), (message.message_id, message.queue.as_str()));
                let owned = OwnedMessage::from(message);
                assert_eq!(
                    (&*owned.payload, owned.headers.len()),
                    (message.payload.as_bytes(), message.headers.len())
                );
                if choice & 1 == 0 { session.ack(unsettled) } else { self.unsettled.push(unsettled) }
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

/// Delivers each message back to the last subscription of the client that sent it.
#[derive(Default)]
pub(super) struct Server {
    later: Vec<Answer<server::Output>>,
    has_login: bool,
    subscription: RequestId,
    last_message: u128,
}

impl Server {
    fn deliver(&mut self, session: &mut server::Output, message: DeliveredMessage<'_>) {
        self.last_message += 1;
        let message = DeliveredMessage { message_id: Uuid::from_u128(self.last_message), ..message };
        let credit = session.credit(self.subscription);
        let result = call!(session.deliver(self.subscription, &message));
        assert!(result != Ok(true) || credit != Some(0), "a delivery without credit");
    }
}

impl Application for Server {
    type Session = server::Output;
    const PROTOCOL: &'static str = "fila";

    fn start(options: u8) -> (server::Input, server::Output) {
        let node_id = (options >> 2 & 1).into();
        let max_frame = if options & 8 == 0 { MaxFrame::DEFAULT } else { MaxFrame::advertised(300).unwrap() };
        server::accept(server::Settings { node_id, max_frame, ..Default::default() }, Duration::ZERO)
    }

    fn call(&mut self, session: &mut server::Output, choice: u8) {
        match choice {
            0..64 => {
                // A server delivers a message again when its lease has ended.
                self.last_message = self.last_message.saturating_sub((choice & 1).into());
                self.deliver(session, DeliveredMessage { queue: "q".into(), ..Default::default() });
            }
            64..80 => {
                let error = message::Error { error_code: ErrorCode::NotLeader, ..Default::default() };
                call!(session.report(self.subscription, &error));
            }
            80..84 => call!(session.disconnect()),
            _ => pick(&mut self.later, choice).into_iter().for_each(|answer| answer(session)),
        }
    }

    fn handle(&mut self, session: &mut server::Output, event: ServerEvent<'_>, choice: u8) {
        trace::report(Step::Event(&event));
        show(&event);
        let is_login = matches!(event, ServerEvent::Connect(..));
        assert_ne!(std::mem::replace(&mut self.has_login, true), is_login, "the login is not first");
        let codes = |len| vec![if choice & 16 == 0 { ErrorCode::Ok } else { ErrorCode::Forbidden }; len];
        let reply: Answer<server::Output> = match event {
            _ if choice >= 240 => return event.refuse(session, ErrorCode::Forbidden, "no"),
            ServerEvent::Connect(request, _) => Box::new(|session| call!(session.welcome(request))),
            ServerEvent::Consume(request, _) if choice >= 224 => {
                Box::new(|session| call!(session.redirect(request, "leader:5555")))
            }
            ServerEvent::Consume(request, _) => {
                self.subscription = request.id();
                Box::new(|session| call!(session.accept(request, &ConsumeOk::default())))
            }
            ServerEvent::Enqueue(request, batch) => {
                for EnqueueMessage { queue, headers, payload, .. } in batch.messages.iter() {
                    self.deliver(session, DeliveredMessage { queue, headers, payload, ..Default::default() });
                }
                let results = vec![EnqueueItemResult::default(); batch.messages.len()];
                Box::new(move |session| {
                    call!(session.accept(
                        request,
                        &EnqueueResult { results: results[..].into(), ..Default::default() }
                    ))
                })
            }
            ServerEvent::Ack(request, batch) => {
                let results = codes(batch.items.len());
                Box::new(move |session| {
                    call!(session.accept(request, &AckResult { results: results[..].into() }))
                })
            }
            ServerEvent::Nack(request, batch) => {
                let results = codes(batch.items.len());
                Box::new(move |session| {
                    call!(session.accept(request, &NackResult { results: results[..].into() }))
                })
            }
            ServerEvent::GetStats(request, _) => {
                Box::new(|session| call!(session.accept(request, &GetStatsResult::default())))
            }
            ServerEvent::ListQueues(request, _) => {
                Box::new(|session| call!(session.accept(request, &ListQueuesResult::default())))
            }
            _ => return event.refuse(session, ErrorCode::Forbidden, "no"),
        };
        answer(&mut self.later, session, choice, reply);
    }

    fn finish(&mut self, session: &mut server::Output) {
        self.later.drain(..).for_each(|answer| answer(session));
    }

    fn check_written(&mut self, bytes: &[u8]) {
        decode(bytes);
    }

    fn open_calls(&self) -> usize {
        self.later.len()
    }
}
