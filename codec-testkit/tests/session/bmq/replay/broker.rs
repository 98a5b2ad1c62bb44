//! Plays the broker's side of one connection.
//!
//! A frame is sent after our client has made the requests that precede it in the recording. Confirmations and
//! the client's heartbeats are not awaited, because their order depends on timing.

use super::capture::{self, Frame};
use super::ids::Ids;
use super::request::{Detail, Reader, Request};
use bmq_codec::session::Handle;
use bmq_codec::{Event, EventType, FrameDecoder, MessageGuid, limits};
use std::collections::VecDeque;
use std::mem;

#[derive(Default)]
pub(crate) struct Broker {
    steps: VecDeque<Step>,
    reader: Reader,
    is_introduced: bool,
    /// Requests of our client that have no counterpart yet.
    unmatched: Vec<Request>,
    /// The recorded responses to heartbeats that are still unused.
    pub(crate) heartbeats: Vec<Vec<u8>>,
    pub(crate) confirmed: Vec<(Handle, MessageGuid)>,
}

struct Step {
    awaited: Vec<Request>,
    frame: Vec<u8>,
}

impl Broker {
    pub(crate) fn new(name: &str, connection: usize) -> Self {
        let mut broker = Self::default();
        let (mut reader, mut awaited) = (Reader::default(), Vec::new());
        for frame in capture::connection(name, connection) {
            match frame {
                Frame::Client(frame) => {
                    awaited.extend(reader.read(&frame));
                    awaited.retain(|it| !matches!(it.detail, Detail::Confirm(..) | Detail::Heartbeat));
                }
                Frame::Broker(frame) if is(EventType::HEARTBEAT_RSP, &frame) => broker.heartbeats.push(frame),
                Frame::Broker(frame) => {
                    broker.steps.push_back(Step { awaited: mem::take(&mut awaited), frame })
                }
            }
        }
        broker
    }

    pub(crate) fn receive(&mut self, bytes: &[u8]) {
        for frame in capture::split(&mut FrameDecoder::new(limits::broker()), bytes) {
            for request in self.reader.read(&frame) {
                match request.detail {
                    Detail::Confirm(handle, guid) => self.confirmed.push((handle, guid)),
                    Detail::Heartbeat => {
                        if let Some(frame) = self.heartbeats.pop() {
                            self.steps.push_front(Step { awaited: Vec::new(), frame });
                        }
                    }
                    _ => self.unmatched.push(request),
                }
            }
        }
    }

    /// Returns the next frame, unless it waits for a request.
    pub(crate) fn send(&mut self, ids: &mut Ids) -> Option<Vec<u8>> {
        let step = self.steps.front_mut()?;
        while step.awaited.first().zip(self.unmatched.first()).is_some_and(|(a, b)| a.text == b.text) {
            ids.learn(&step.awaited.remove(0).detail, &self.unmatched.remove(0).detail);
        }
        // An ACK needs only its PUT. Our client may wait for it where the recorded one did not.
        let is_ack = is(EventType::ACK, &step.frame);
        if step.awaited.iter().any(|it| !is_ack || matches!(it.detail, Detail::Put(..))) {
            return None;
        }
        let Step { awaited, frame } = self.steps.pop_front()?;
        if let Some(next) = self.steps.front_mut() {
            next.awaited.splice(..0, awaited);
        }
        if self.is_introduced {
            return Some(ids.translate(&frame));
        }
        self.is_introduced = is(EventType::CONTROL, &frame);
        Some(frame)
    }

    /// Skips the recording up to this request.
    pub(crate) fn skip_to(&mut self, request: &str) {
        while self.awaited().first() != Some(&request) {
            assert!(self.steps.pop_front().is_some(), "`{request}` is not in the recording");
        }
    }

    /// Returns the recorded requests that the next frame waits for.
    pub(crate) fn awaited(&self) -> Vec<&str> {
        self.steps.iter().take(1).flat_map(|step| &step.awaited).map(|it| it.text.as_str()).collect()
    }

    /// Returns the requests of our client that the recording has not answered.
    pub(crate) fn unanswered(&self) -> Vec<&str> {
        self.unmatched.iter().map(|it| it.text.as_str()).collect()
    }
}

fn is(event_type: EventType, frame: &[u8]) -> bool {
    Event::decode(frame).unwrap().event_type() == event_type
}
