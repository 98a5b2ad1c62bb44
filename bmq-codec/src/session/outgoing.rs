//! The send buffer of clients and brokers.

use crate::build::{Build, EventBuilder};
use crate::{EventHeader, EventType};
use alloc::vec::Vec;
use codec_common::Secret;
use codec_common::invariant::{certain, lossless};
use codec_common::session::transmit_into;
use core::mem;

/// The length at which an event is complete.
const LONG: usize = 64 * 1024;

/// Events to send.
///
/// Consecutive messages of one type share an event until it is long or has been transmitted.
#[derive(Debug, Default)]
pub(super) struct Outgoing {
    // It may contain credentials and payloads.
    buffer: Secret<Vec<u8>>,
    /// The type of the last event, and its start in the buffer.
    last: Option<(EventType, usize)>,
}

impl Outgoing {
    /// Returns the buffer, to append whole events.
    pub(super) fn events(&mut self) -> &mut Vec<u8> {
        self.last = None;
        &mut self.buffer.0
    }

    /// Returns a builder that adds messages to the last event if it has their type, and otherwise to a new one.
    #[inline]
    pub(super) fn messages<M: Build>(&mut self) -> EventBuilder<&mut Vec<u8>, M> {
        let start = self.start(M::EVENT_TYPE);
        EventBuilder::resume(&mut self.buffer.0, start)
    }

    /// Adds the messages of a PUT event.
    #[inline]
    pub(super) fn put(&mut self, event: &[u8]) {
        let start = self.start(EventType::PUT);
        let bytes = &mut self.buffer.0;
        let skipped = if start == bytes.len() { 0 } else { EventHeader::LEN };
        bytes.extend_from_slice(certain(event.get(skipped..)));
        let len = lossless::<u32>(bytes.len().saturating_sub(start));
        EventHeader::LENGTH.set_bytes(certain(bytes.get_mut(start..)), len.to_be_bytes());
    }

    /// Returns the start of the event to which the next message of this type is added.
    #[inline]
    fn start(&mut self, event_type: EventType) -> usize {
        let end = self.buffer.0.len();
        let start = match self.last {
            Some((last, start)) if last == event_type && end.saturating_sub(start) < LONG => start,
            _ => end,
        };
        self.last = Some((event_type, start));
        start
    }

    /// Removes and returns all events.
    pub(super) fn transmit(&mut self) -> Vec<u8> {
        self.last = None;
        mem::take(&mut self.buffer.0)
    }

    /// Moves all events to the end of `buffer`.
    pub(super) fn transmit_into(&mut self, buffer: &mut Vec<u8>) {
        transmit_into(self.events(), buffer);
    }

    /// Returns the number of bytes to send.
    pub(super) const fn len(&self) -> usize {
        self.buffer.0.len()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{AckMessage, AckStatus, MessageGuid, NewPush, Push};

    #[test]
    fn messages_of_one_type_share_an_event() {
        let mut outgoing = Outgoing::default();
        let ack = AckMessage::new(AckStatus::SUCCESS, None, MessageGuid([7; 16]), 1);
        outgoing.messages::<AckMessage>().push(&ack).unwrap();
        outgoing.messages::<AckMessage>().push(&ack).unwrap();
        let push = NewPush { payload: b"hello", ..NewPush::default() };
        outgoing.messages::<Push>().push(&push).unwrap();
        outgoing.events().extend([0, 0, 0, 8, 0x4B, 2, 0, 0]);
        outgoing.messages::<AckMessage>().push(&ack).unwrap();
        let bytes = outgoing.transmit();
        let events = [(0, 60, 5), (60, 48, 4), (60 + 48, 8, 11), (60 + 48 + 8, 36, 5)];
        for (offset, len, event_type) in events {
            assert_eq!((bytes[offset + 3], bytes[offset + 4] & 0x3F), (len, event_type));
        }
        assert_eq!(bytes.len(), 60 + 48 + 8 + 36);
    }
}
