//! The send buffer of clients and brokers.

use super::Transmission;
use crate::build::{Build, EventBuilder};
use crate::{EventHeader, EventType, Kind, MessageGuid, Put};
use alloc::boxed::Box;
use alloc::vec::Vec;
use bytes::Bytes;
use codec_common::invariant::{certain, lossless};
use codec_common::padding::split_padding;
use codec_common::session::Guard;
use codec_common::{Buffer, Secret};

/// The length at which an event is complete.
const LONG: usize = 64 * 1024;

/// A complete PUT event with one message, which can be sent again.
#[derive(Debug)]
pub(super) struct PutEvent {
    pub(super) bytes: Secret<Vec<u8>>,
    /// A payload that is missing from `bytes`, where it belongs before the padding. The box keeps short messages small.
    pub(super) payload: Secret<Option<Box<Bytes>>>,
}

impl PutEvent {
    #[inline]
    pub(super) fn len(&self) -> usize {
        self.bytes.0.len().saturating_add(self.payload.0.as_deref().map_or(0, Bytes::len))
    }

    /// Replaces the GUID, which the checksum does not cover.
    pub(super) fn set_guid(&mut self, guid: MessageGuid) {
        Put::GUID.set_bytes(certain(self.bytes.0.get_mut(EventHeader::LEN..)), guid.0);
    }
}

/// Events to send.
///
/// Consecutive messages of one type share an event until it is long or has been transmitted.
#[derive(Debug, Default)]
pub(super) struct Outgoing {
    buffer: Transmission,
    last: Option<Last>,
}

/// The event at the end of the buffer.
#[derive(Clone, Copy, Debug)]
struct Last {
    event_type: EventType,
    /// Its start in the buffer's own bytes.
    start: usize,
    /// The number of all preceding bytes.
    preceding: usize,
}

impl Outgoing {
    /// Returns the buffer, to append whole events.
    pub(super) fn events(&mut self) -> &mut Vec<u8> {
        self.last = None;
        &mut self.buffer.own
    }

    /// Returns a builder that adds messages to the last event if it has their type, and otherwise to a new one.
    #[inline]
    pub(super) fn messages<M: Build>(&mut self) -> EventBuilder<&mut Vec<u8>, M> {
        let start = self.event(M::EVENT_TYPE).start;
        EventBuilder::resume(&mut self.buffer.own, start)
    }

    /// Adds the message of a PUT event.
    #[inline]
    pub(super) fn put(&mut self, event: &PutEvent) {
        let Last { start, preceding, .. } = self.event(EventType::PUT);
        let skipped = if start == self.buffer.own.len() { 0 } else { EventHeader::LEN };
        let mut rest = certain(event.bytes.0.get(skipped..));
        if let Some(payload) = event.payload.0.as_deref() {
            let (head, padding) = split_padding(rest);
            self.buffer.own.extend_from_slice(head);
            self.buffer.share(payload.clone());
            rest = padding;
        }
        self.buffer.own.put(rest);
        let len = lossless::<u32>(self.len().saturating_sub(preceding));
        EventHeader::LENGTH.set_bytes(certain(self.buffer.own.get_mut(start..)), len.to_be_bytes());
    }

    /// Returns the event to which the next message of this type is added.
    #[inline]
    fn event(&mut self, event_type: EventType) -> Last {
        let end = self.len();
        match self.last {
            Some(last) if last.event_type == event_type && end.saturating_sub(last.preceding) < LONG => last,
            _ => *self.last.insert(Last { event_type, start: self.buffer.own.len(), preceding: end }),
        }
    }

    /// Moves all events to the end of `buffer`.
    #[inline]
    pub(super) fn transmit_into(&mut self, buffer: &mut Vec<u8>, guard: &mut Guard) {
        self.last = None;
        self.buffer.copy_into(buffer, guard);
    }

    /// Moves all events to the end of `transmission`.
    pub(super) fn transmit_vectored(&mut self, transmission: &mut Transmission, guard: &mut Guard) {
        self.last = None;
        self.buffer.move_into(transmission, guard);
    }

    /// Gives back the memory of a burst that is over.
    #[inline]
    pub(super) fn release(&mut self, guard: &Guard) {
        guard.buffers.release(&mut self.buffer.own);
    }

    /// Returns the number of bytes to send.
    #[inline]
    pub(super) const fn len(&self) -> usize {
        self.buffer.len()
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
        let bytes = outgoing.events();
        let events = [(0, 60, 5), (60, 48, 4), (60 + 48, 8, 11), (60 + 48 + 8, 36, 5)];
        for (offset, len, event_type) in events {
            assert_eq!((bytes[offset + 3], bytes[offset + 4] & 0x3F), (len, event_type));
        }
        assert_eq!(bytes.len(), 60 + 48 + 8 + 36);
    }
}
