//! Drives a server with a client on the bare codec that does not wait for the welcome. A model predicts each event and frame.

pub mod deliverable;

use crate::simulation::is_deadline;
use crate::simulation::trace::{self, Step, call};
use fila_codec::message::*;
use fila_codec::session::server::{Input, Output, ServerEvent, Settings, Unanswered, accept};
use fila_codec::session::{Error, SessionLimits};
use fila_codec::{
    Capabilities, ErrorCode, FrameEncoder, LIMITS, Layout, MaxFrame, RequestId, Split, deployed, split_frame,
};
use std::collections::{BTreeMap, VecDeque};
use std::time::Duration;

const TIMEOUT: Duration = Duration::from_secs(30);
const MAX_REQUESTS: usize = 5;
const MAX_FRAME: u32 = 1000;
/// From this length on, a session takes its input for a burst, and uses the buffers again.
const BURST_BYTES: usize = 8 << 10;

/// Each pair of bytes is a step and its argument.
pub fn run(bytes: &[u8]) {
    let Some((first, steps)) = bytes.split_first() else { return };
    super::memory::bounded(steps.len(), || simulate(first.is_multiple_of(2), steps));
}

fn simulate(is_deployed: bool, steps: &[u8]) -> (Input, Output) {
    let mut world = World::new(is_deployed);
    for step in steps.as_chunks::<2>().0 {
        world.check();
        world.step(step[0], step[1]);
    }
    world.check();
    // Any bytes can follow, but none opens a session.
    world.feed(steps, u8::MAX);
    while let Ok(Some(event)) = trace::next(world.input.next(&mut world.output)) {
        assert_eq!(world.model.phase, Phase::Ready);
        event.refuse(&mut world.output, ErrorCode::Forbidden, "no");
    }
    assert!(world.output.transmit().len() <= super::max_answer(steps.len()));
    (world.input, world.output)
}

#[derive(Clone, Copy, Debug, Default, PartialEq)]
enum Phase {
    #[default]
    Deciding,
    Ready,
    ClientLeft,
    Closed,
    Silent,
    Broken,
}

/// A frame of the client.
#[derive(Clone, Copy)]
enum Sent {
    Enqueue,
    Consume,
    Credit,
    Cancel,
    Ping,
    Damaged,
    Disconnect,
    BadLength,
}

enum Open {
    Connect(Unanswered<Handshake<'static>>),
    Enqueue(Unanswered<Enqueue<'static>>),
    Consume(Unanswered<Consume<'static>>),
}

#[derive(Default)]
struct Model {
    is_deployed: bool,
    phase: Phase,
    now: Duration,
    /// The start of the current timeout.
    since: Duration,
    is_asked: bool,
    is_paused: bool,
    unanswered: usize,
    last_id: u32,
    unread: VecDeque<(u32, Sent)>,
    /// Whether each subscription is accepted, and its credit.
    subscriptions: BTreeMap<u32, (bool, u32)>,
    /// The length of the payload of each `Enqueue`.
    lengths: BTreeMap<u32, usize>,
    events: Vec<(u32, &'static str)>,
    frames: Vec<(u32, &'static str)>,
}

impl Model {
    fn read(&mut self, id: u32, sent: Sent) {
        match sent {
            Sent::Enqueue | Sent::Consume if self.unanswered == MAX_REQUESTS => {
                self.frames.push((id, "Error"))
            }
            Sent::Enqueue => {
                self.unanswered += 1;
                self.events.push((id, "Enqueue"));
            }
            Sent::Consume => {
                self.unanswered += 1;
                self.subscriptions.insert(id, (false, 2));
                self.events.push((id, "Consume"));
            }
            Sent::Credit => {
                let Some((_, credit)) = self.subscriptions.get_mut(&id) else { return };
                *credit += 1;
                self.events.push((id, "Credit"));
            }
            Sent::Cancel => self.cancel(id),
            Sent::Ping => self.frames.push((id, "Pong")),
            Sent::Damaged => self.frames.push((id, "Error")),
            Sent::Disconnect => {
                self.events.push((0, "Disconnect"));
                self.end(Phase::ClientLeft);
            }
            Sent::BadLength => {
                self.frames.push((0, "Error"));
                self.end(Phase::Broken);
            }
        }
    }

    fn answer(&mut self, id: u32, name: &'static str) {
        if self.phase != Phase::Closed {
            self.frames.push((id, name));
        }
    }

    fn subscribe(&mut self, id: u32) {
        self.answer(id, "ConsumeOk");
        let Some((_, credit)) = self.subscriptions.remove(&id) else {
            return self.events.push((id, "Cancel"));
        };
        for (other, (is_accepted, _)) in self.subscriptions.clone() {
            if is_accepted && self.is_deployed {
                if other > id {
                    return self.events.push((id, "Cancel"));
                }
                self.cancel(other);
            }
        }
        self.subscriptions.insert(id, (true, credit));
    }

    fn cancel(&mut self, id: u32) {
        if let Some((true, _)) = self.subscriptions.remove(&id) {
            self.events.push((id, "Cancel"));
        }
    }

    fn end(&mut self, phase: Phase) {
        self.phase = phase;
        self.subscriptions.clear();
    }

    fn deadline(&self) -> Option<Duration> {
        (self.phase == Phase::Deciding || self.phase == Phase::Ready && !self.is_deployed)
            .then_some(self.since + TIMEOUT)
    }

    fn wait(&mut self, time: Duration) {
        self.now += time;
        self.is_asked &= !self.is_paused;
        if self.deadline().is_none_or(|deadline| deadline > self.now) {
            return;
        }
        if self.is_asked || self.phase == Phase::Deciding {
            return self.end(Phase::Silent);
        }
        (self.since, self.is_asked) = (self.now, !self.is_paused);
        self.frames.push((0, "Ping"));
    }
}

struct World {
    input: Input,
    output: Output,
    open: Vec<Open>,
    model: Model,
}

impl World {
    fn new(is_deployed: bool) -> Self {
        trace::report(Step::Connection("fila"));
        let (input, mut output) = accept(Settings::default(), Duration::ZERO);
        output.set_limits(
            SessionLimits::new().with_max_requests(MAX_REQUESTS).with_max_frame(MAX_FRAME as usize),
        );
        let model = Model { is_deployed, events: vec![(0, "Connect")], unanswered: 1, ..Model::default() };
        let mut world = Self { input, output, open: Vec::new(), model };
        let hello = match is_deployed {
            true => frame(0, deployed::Handshake { protocol_version: 1, api_key: None }),
            false => frame(
                0,
                Handshake {
                    protocol_version: 1,
                    api_key: None,
                    client_capabilities: Capabilities::CREDIT_FLOW_CONTROL,
                },
            ),
        };
        world.feed(&hello, 5);
        world
    }

    fn step(&mut self, step: u8, choice: u8) {
        let model = &mut self.model;
        model.last_id += 1;
        let new = model.last_id;
        let known = model.subscriptions.keys().nth(usize::from(choice % 3)).copied().unwrap_or(new);
        match step % 24 {
            0 | 1 => self.send(new, Sent::Enqueue, choice),
            2 | 3 => self.send(new, Sent::Consume, choice),
            4 if !model.is_deployed => self.send(known, Sent::Credit, choice),
            5 => self.send(known, Sent::Cancel, choice),
            6 => self.send(new, Sent::Ping, choice),
            7 => self.send(new, Sent::Damaged, choice),
            8 if choice < 16 => self.send(0, Sent::Disconnect, choice),
            8 if choice < 32 => self.send(0, Sent::BadLength, choice),
            8 if choice < 48 => {
                call!(self.output.disconnect());
                if !matches!(model.phase, Phase::Silent | Phase::Broken) {
                    model.answer(0, "Disconnect");
                    model.end(Phase::Closed);
                }
            }
            9..=14 if !self.open.is_empty() => self.answer(choice),
            15..=19 => {
                let state = model
                    .subscriptions
                    .get_mut(&known)
                    .filter(|(is_accepted, credit)| *is_accepted && *credit > 0);
                assert_eq!(
                    call!(self.output.deliver(RequestId(known), &DeliveredMessage::default())),
                    Ok(state.is_some())
                );
                if let Some((_, credit)) = state {
                    *credit -= u32::from(!model.is_deployed);
                    model.frames.push((known, "Delivery"));
                }
            }
            20 | 21 => {
                model.wait(Duration::from_secs(u64::from(choice % 35)));
                call!(self.output.timed_out(model.now));
            }
            22 | 23 if self.output.has_ended() => *self = Self::new(choice.is_multiple_of(2)),
            22 => {
                model.is_paused = choice < 128;
                if model.is_paused {
                    call!(self.output.pause_reading())
                } else {
                    call!(self.output.resume_reading())
                }
            }
            _ => {}
        }
    }

    fn send(&mut self, id: u32, sent: Sent, choice: u8) {
        let bytes = match (sent, self.model.is_deployed) {
            (Sent::Enqueue, _) => self.enqueue(id, choice),
            (Sent::Consume, false) => frame(id, Consume { credit: 2, ..Default::default() }),
            (Sent::Consume, true) => frame(id, deployed::Consume::default()),
            (Sent::Cancel, false) => frame(id, CancelConsume {}),
            (Sent::Cancel, true) => frame(id, deployed::CancelConsume {}),
            (Sent::Credit, _) => frame(id, Credit { additional_credit: 1 }),
            (Sent::Ping, _) => frame(id, Ping {}),
            (Sent::Disconnect, _) => frame(id, Disconnect {}),
            (Sent::BadLength, _) => vec![0; 10],
            (Sent::Damaged, _) => {
                // The opcode, the flags or the count.
                let mut bytes = frame(id, Enqueue::default());
                bytes[[4, 5, 13][usize::from(choice % 3)]] = 0x42;
                bytes
            }
        };
        self.model.unread.push_back((id, sent));
        if self.model.phase == Phase::Ready {
            (self.model.since, self.model.is_asked) = (self.model.now, false);
        }
        let (first, rest) = bytes.split_at(usize::from(choice) % if id == 0 { 4 } else { bytes.len() });
        self.feed(first, choice);
        assert!(
            !matches!(trace::next(self.input.next(&mut self.output)), Ok(Some(_))),
            "the frame is incomplete"
        );
        self.feed(rest, choice);
    }

    /// Returns an `Enqueue` with a payload of its own. After the welcome, some need several frames.
    fn enqueue(&mut self, id: u32, choice: u8) -> Vec<u8> {
        let len = match choice {
            160..192 if self.model.phase == Phase::Ready => MAX_FRAME as usize,
            192.. if self.model.phase == Phase::Ready => BURST_BYTES + usize::from(choice),
            _ => usize::from(choice % 8),
        };
        self.model.lengths.insert(id, len);
        let contents = contents(id, len);
        let payload = contents[..].into();
        if self.model.is_deployed {
            let messages = [deployed::EnqueueMessage { payload, ..Default::default() }];
            frame(id, deployed::Enqueue { messages: messages[..].into() })
        } else {
            frame(id, Enqueue { messages: [EnqueueMessage { payload, ..Default::default() }][..].into() })
        }
    }

    fn feed(&mut self, bytes: &[u8], choice: u8) {
        for chunk in bytes.chunks(1 + usize::from(choice)) {
            trace::report(Step::Received(chunk, self.model.now));
            crate::receive!(self.input, self.output, chunk, self.model.now);
        }
    }

    fn answer(&mut self, choice: u8) {
        let Self { output, model, open, .. } = self;
        model.unanswered -= 1;
        match (open.remove(usize::from(choice) % open.len()), choice >= 32) {
            (Open::Connect(request), true) => {
                call!(output.welcome(request));
                if model.phase == Phase::Deciding {
                    (model.phase, model.since) = (Phase::Ready, model.now);
                    model.answer(0, "HandshakeOk");
                }
            }
            (Open::Connect(request), false) => {
                call!(output.refuse(request, ErrorCode::Unauthorized, "no"));
                model.answer(0, "Error");
                if model.phase == Phase::Deciding {
                    model.end(Phase::Closed);
                }
            }
            (Open::Enqueue(request), is_complete) => {
                model.answer(request.id().0, if is_complete { "EnqueueResult" } else { "Error" });
                let results = vec![EnqueueItemResult::default(); is_complete.into()];
                call!(
                    output.accept(
                        request,
                        &EnqueueResult { results: results[..].into(), ..Default::default() }
                    )
                );
            }
            (Open::Consume(request), true) => {
                model.subscribe(request.id().0);
                call!(output.accept(request, &ConsumeOk::default()));
            }
            (Open::Consume(request), false) => {
                model.answer(request.id().0, "Error");
                model.cancel(request.id().0);
                call!(output.refuse(request, ErrorCode::Forbidden, "no"));
            }
        }
    }

    fn check(&mut self) {
        let Self { input, output, model, open } = self;
        while model.phase == Phase::Ready
            && let Some((id, sent)) = model.unread.pop_front()
        {
            model.read(id, sent);
        }
        for expected in model.events.drain(..) {
            let (id, name, request) = match trace::next(input.next(output)).unwrap().unwrap() {
                ServerEvent::Connect(request, _) => (request.id(), "Connect", Some(Open::Connect(request))),
                ServerEvent::Enqueue(request, enqueue) => {
                    let id = request.id();
                    let sent = contents(id.0, model.lengths[&id.0]);
                    let is_same =
                        enqueue.messages.iter().map(|message| message.payload).eq([sent[..].into()]);
                    assert!(is_same, "request {id} has another payload than the client sent");
                    (id, "Enqueue", Some(Open::Enqueue(request)))
                }
                ServerEvent::Consume(request, _) => (request.id(), "Consume", Some(Open::Consume(request))),
                ServerEvent::Credit(id) => (id, "Credit", None),
                ServerEvent::Cancel(id) => (id, "Cancel", None),
                ServerEvent::Disconnect => (RequestId(0), "Disconnect", None),
                other => panic!("{other:?}"),
            };
            assert_eq!((id.0, name), expected);
            open.extend(request);
        }
        match (trace::next(input.next(output)), model.phase) {
            (Err(Error::Silent), Phase::Silent) | (Err(Error::Frame(_)), Phase::Broken) => {}
            (Ok(None), Phase::Deciding | Phase::Ready | Phase::ClientLeft | Phase::Closed) => {}
            other => panic!("{other:?}"),
        }
        assert!(is_deadline(output.deadline(), model.deadline(), model.now));
        assert_eq!(output.fill().pending, model.unanswered);
        let holds_input = model.phase == Phase::Deciding && output.fill().buffered_bytes > 0;
        assert_eq!(output.wants_input(), !model.is_paused && !output.has_ended() && !holds_input);
        assert_eq!(output.has_ended(), !matches!(model.phase, Phase::Deciding | Phase::Ready));

        let layout = if model.is_deployed { Layout::DEPLOYED } else { Layout::SPECIFIED };
        let mut buffer = Vec::new();
        output.transmit_into(&mut buffer);
        trace::sent(&buffer);
        let mut bytes = &buffer[..];
        for (id, name) in model.frames.drain(..) {
            let Ok(Split::Frame { frame, rest }) = split_frame(bytes, &LIMITS) else {
                panic!("{name} is missing")
            };
            let header = frame.header();
            assert_eq!(layout.info(header.opcode).unwrap().name, name);
            assert!(
                layout.fits(header.opcode, frame.body()) && (header.request_id.0 == id || name == "Ping")
            );
            // The model allows one answer for each request, so this limits their sum too.
            assert!(bytes.len() - rest.len() <= super::max_answer(0), "{name} is too long");
            bytes = rest;
        }
        assert!(bytes.is_empty(), "{bytes:?}");
    }
}

/// Returns a payload that differs from those of other requests.
fn contents(id: u32, len: usize) -> Vec<u8> {
    let mut contents = id.to_le_bytes().repeat(len.div_ceil(4));
    contents.truncate(len);
    contents
}

/// Returns the frames of a message.
fn frame<'a>(id: u32, message: impl MessageType<'a>) -> Vec<u8> {
    let mut bytes = Vec::new();
    FrameEncoder::new(MaxFrame::advertised(MAX_FRAME).unwrap())
        .encode(&message, RequestId(id), &mut bytes)
        .unwrap();
    bytes
}
