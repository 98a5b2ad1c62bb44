//! Replaces the ids of the recorded client with those that our client chose.

use super::request::Detail;
use bmq_codec::build::control_event;
use bmq_codec::schema::ControlChoice::{
    ConfigureStream, ConfigureStreamResponse, OpenQueue, OpenQueueResponse,
};
use bmq_codec::schema::ControlMessage;
use bmq_codec::{AckBuilder, Acks, Body, CorrelationId, Event, MessageGuid, OptionType, PushMessage};
use std::collections::HashMap;

/// Our ids, by the recorded ones.
#[derive(Default)]
pub(crate) struct Ids {
    /// Whole requests, because responses repeat them.
    requests: HashMap<i32, Vec<u8>>,
    queues: HashMap<u32, u32>,
    subscriptions: HashMap<u32, u32>,
    guids: HashMap<MessageGuid, MessageGuid>,
    correlations: HashMap<CorrelationId, CorrelationId>,
}

impl Ids {
    /// Pairs the ids of two equivalent requests.
    pub(crate) fn learn(&mut self, recorded: &Detail, ours: &Detail) {
        match (recorded, ours) {
            (Detail::Control(recorded), Detail::Control(ours)) => self.learn_control(recorded, ours),
            (Detail::Put(_, Some(recorded)), Detail::Put(_, ours)) => {
                self.correlations.insert(*recorded, ours.unwrap());
            }
            (Detail::Put(recorded, _), Detail::Put(ours, _)) => {
                let first = self.guids.entry(*recorded).or_insert(*ours);
                assert_eq!(first, ours, "a repeated message must keep its GUID");
            }
            _ => {}
        }
    }

    fn learn_control(&mut self, recorded: &[u8], ours: &[u8]) {
        let (mut space, mut our_space) = (Vec::new(), Vec::new());
        let recorded = control(recorded, &mut space);
        self.requests.insert(recorded.r_id.unwrap(), ours.to_vec());
        match (recorded.choice, control(ours, &mut our_space).choice) {
            (OpenQueue(recorded), OpenQueue(ours)) => {
                self.queues.insert(recorded.handle_parameters.q_id, ours.handle_parameters.q_id);
            }
            (ConfigureStream(recorded), ConfigureStream(ours)) => {
                let [recorded, ours] = [recorded, ours].map(|it| it.stream_parameters.subscriptions.iter());
                self.subscriptions
                    .extend(recorded.zip(ours).map(|(recorded, ours)| (recorded.s_id, ours.s_id)));
            }
            _ => {}
        }
    }

    /// Returns a frame that follows the negotiation, with our ids.
    pub(crate) fn translate(&self, frame: &[u8]) -> Vec<u8> {
        match Event::decode(frame).unwrap().body().unwrap() {
            Body::Control(_) => self.response(frame),
            Body::Ack(acks) => self.acks(acks),
            Body::Push(messages) => {
                let mut frame = frame.to_vec();
                messages.for_each(|message| self.push(&message.unwrap(), &mut frame));
                frame
            }
            _ => frame.to_vec(),
        }
    }

    fn response(&self, frame: &[u8]) -> Vec<u8> {
        let (mut space, mut our_space) = (Vec::new(), Vec::new());
        let recorded = control(frame, &mut space);
        let request = control(&self.requests[&recorded.r_id.unwrap()], &mut our_space);
        let mut response = ControlMessage { r_id: request.r_id, ..recorded };
        match (&mut response.choice, request.choice) {
            (OpenQueueResponse(response), OpenQueue(request)) => response.original_request = request,
            (ConfigureStreamResponse(response), ConfigureStream(request)) => response.request = request,
            _ => {}
        }
        // The broker's own encoding is the better test.
        if response == recorded {
            return frame.to_vec();
        }
        let mut event = Vec::new();
        control_event(&mut event, Event::decode(frame).unwrap().header().encoding(), &response).unwrap();
        event
    }

    fn acks(&self, acks: Acks<'_>) -> Vec<u8> {
        let mut event = AckBuilder::new(Vec::new());
        for mut ack in acks {
            ack.queue_id = self.queues[&ack.queue_id];
            ack.guid = self.guid(ack.guid);
            ack.correlation_id = ack.correlation_id.map(|id| self.correlations[&id]);
            event.push(&ack).unwrap();
        }
        event.into_buffer()
    }

    /// Changes a message in place, so that its options and compression remain the broker's.
    fn push(&self, message: &PushMessage<'_>, frame: &mut [u8]) {
        let header = &mut frame[message.offset()..];
        header[8..12].copy_from_slice(&self.queues[&message.queue_id()].to_be_bytes());
        header[12..28].copy_from_slice(&self.guid(message.guid()).0);
        for option in message.options().map(Result::unwrap) {
            assert_eq!(option.option_type(), OptionType::SUB_QUEUE_IDS_OLD);
            for id in frame[option.offset()..][4..option.bytes().len()].as_chunks_mut().0 {
                *id = self.subscriptions[&u32::from_be_bytes(*id)].to_be_bytes();
            }
        }
    }

    /// GUIDs of the broker and of other producers remain.
    fn guid(&self, recorded: MessageGuid) -> MessageGuid {
        self.guids.get(&recorded).copied().unwrap_or(recorded)
    }
}

fn control<'a>(frame: &'a [u8], space: &'a mut Vec<u8>) -> ControlMessage<'a> {
    match Event::decode(frame).unwrap().body().unwrap() {
        Body::Control(event) => event.control(space).unwrap(),
        other => panic!("expected a control message, found {other:?}"),
    }
}
