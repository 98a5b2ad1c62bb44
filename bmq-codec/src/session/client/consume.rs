//! Receiving and confirming messages.

use super::Unconfirmed;
use super::output::Output;
use super::queue::{Queue, Stage};
use crate::message::cursor::Cursor;
use crate::schema::QueueFlags;
use crate::session::Handle;
use crate::{ConfirmMessage, DecodeError, MessageOption, Options, Push};
use alloc::collections::VecDeque;

/// The PUSH event that is being delivered. The broker sends a message once for all applications of a connection.
#[derive(Debug, Default)]
pub(super) struct Delivering {
    pub(super) messages: Cursor,
    /// The subscriptions that have yet to get the current message.
    wire_ids: VecDeque<u32>,
}

impl Delivering {
    /// Returns the first subscription of a message, and keeps the others.
    #[inline(never)]
    fn subscriptions(&mut self, options: Options<'_>) -> Result<u32, DecodeError> {
        let first = options.clone().sub_queue_info().inspect_err(|_| self.messages.stop())?.id;
        let mut list = None;
        for option in options {
            match option?.value()? {
                MessageOption::SubQueueInfosPacked(_) => return Ok(first),
                MessageOption::SubQueueInfos(infos) => list = Some(infos),
                MessageOption::SubQueueIdsOld(infos) => list = list.or(Some(infos)),
                _ => {}
            }
        }
        self.wire_ids.extend(list.iter().flat_map(|list| list.iter().skip(1)).map(|info| info.id));
        Ok(first)
    }
}

/// # Settling
impl Output {
    /// Confirms a processed message. The broker then deletes it, and does not answer.
    ///
    /// This does nothing for a broadcast queue, or unless [`can_settle`](Self::can_settle) is true.
    #[inline]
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

    #[inline]
    fn listening_queue(&self, handle: Handle) -> Option<&Queue> {
        let queue = self.queues.get(handle).filter(|queue| queue.flags.contains(QueueFlags::READ))?;
        (self.link.is_up() && matches!(queue.remote.stage, Stage::Accepted | Stage::Ready)).then_some(queue)
    }

    /// Finds the next consumer of the current message, or of a later one in its event.
    #[inline(always)]
    pub(super) fn next_delivery(&mut self, event: &[u8]) -> Result<Option<Unconfirmed>, DecodeError> {
        let delivering = &mut self.delivering;
        loop {
            let (message, wire_id) = match delivering.wire_ids.pop_front() {
                Some(wire_id) => (delivering.messages.current(event), wire_id),
                None => {
                    let Some(message) = delivering.messages.next::<Push>(event)? else { return Ok(None) };
                    match message.options().only_sub_queue_info() {
                        Some(info) => (message, info.id),
                        None => (message, delivering.subscriptions(message.options())?),
                    }
                }
            };
            if let Some((handle, subscription)) = self.routes.get(message.queue_id(), wire_id) {
                return Ok(Some(Unconfirmed { handle, guid: message.guid(), subscription }));
            }
        }
    }
}
