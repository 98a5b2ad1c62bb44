//! Receiving and confirming messages.

use super::output::Output;
use super::queue::{Queue, Stage};
use super::{Found, Unconfirmed};
use crate::message::Messages;
use crate::schema::QueueFlags;
use crate::session::Handle;
use crate::{ConfirmMessage, DecodeError, Event, MessageGuid, MessageOption, Push, PushMessage, Strictness};
use alloc::collections::VecDeque;
use core::ops::Range;

/// The message that is being delivered. The broker sends it once for all applications of a connection.
#[derive(Debug, Default)]
pub(super) struct Delivering {
    queue_id: u32,
    guid: MessageGuid,
    /// The position in the current event.
    range: Range<usize>,
    /// The subscriptions that have yet to get it.
    wire_ids: VecDeque<u32>,
}

impl Delivering {
    fn start(&mut self, message: &PushMessage<'_>) -> Result<(), DecodeError> {
        let first = message.options().sub_queue_info()?.id;
        (self.queue_id, self.guid) = (message.queue_id(), message.guid());
        self.range = message.offset()..message.offset().saturating_add(message.bytes().len());
        self.wire_ids.push_back(first);
        let mut list = None;
        for option in message.options() {
            match option?.value()? {
                MessageOption::SubQueueInfosPacked(_) => return Ok(()),
                MessageOption::SubQueueInfos(infos) => list = Some(infos),
                MessageOption::SubQueueIdsOld(infos) => list = list.or(Some(infos)),
                _ => {}
            }
        }
        self.wire_ids.extend(list.iter().flat_map(|list| list.iter().skip(1)).map(|info| info.id));
        Ok(())
    }
}

impl Output {
    /// Confirms a processed message. The broker then deletes it, and does not answer.
    ///
    /// This does nothing for a broadcast queue, or unless [`can_settle`](Self::can_settle) is true.
    pub fn confirm(&mut self, message: Unconfirmed) {
        if self.listening_queue(message.handle).is_some_and(|queue| !queue.is_broadcast) {
            let Handle { queue_id, sub_queue_id } = message.handle;
            let confirm = ConfirmMessage { queue_id, sub_queue_id, guid: message.guid };
            let result = self.outgoing.messages::<ConfirmMessage>().push(&confirm);
            debug_assert!(result.is_ok(), "all values can be written, and a long event is not continued");
        }
    }

    /// Returns true if the broker has the queue of a message open.
    ///
    /// That is not so while the queue opens again, or in the last step of closing or disconnecting. The broker
    /// then delivers the message again, except from a broadcast queue.
    #[must_use]
    pub fn can_settle(&self, message: &Unconfirmed) -> bool {
        self.listening_queue(message.handle).is_some()
    }

    /// Returns true if the broker has opened a queue as a broadcast queue. That has no flow control, and delivers nothing again.
    #[must_use]
    pub fn is_broadcast(&self, handle: Handle) -> bool {
        self.queues.get(handle).is_some_and(|queue| queue.is_broadcast)
    }

    fn listening_queue(&self, handle: Handle) -> Option<&Queue> {
        let queue = self.queues.get(handle).filter(|queue| queue.flags.contains(QueueFlags::READ))?;
        (self.link.is_up() && matches!(queue.remote.stage, Stage::Accepted | Stage::Ready)).then_some(queue)
    }

    /// Finds the next consumer of the current message.
    pub(super) fn next_consumer(&mut self) -> Option<Found> {
        let Delivering { queue_id, guid, ref range, ref mut wire_ids } = self.delivering;
        loop {
            if let Some((handle, subscription)) = self.routes.get(queue_id, wire_ids.pop_front()?) {
                return Some(Found::Delivered(Unconfirmed { handle, guid, subscription }, range.clone()));
            }
        }
    }

    /// Finds the next message of a PUSH event that has a consumer.
    pub(super) fn push(
        &mut self,
        event: &Event<'_>,
        position: &mut usize,
    ) -> Result<Option<Found>, DecodeError> {
        let start = (*position).max(event.body_offset());
        let rest = event.bytes().get(start..).unwrap_or_default();
        for message in Messages::<Push>::new(rest, start, Strictness::Official) {
            self.delivering.start(&message?)?;
            *position = self.delivering.range.end;
            if let Some(found) = self.next_consumer() {
                return Ok(Some(found));
            }
        }
        Ok(None)
    }
}
