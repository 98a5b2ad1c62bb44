//! Receiving messages.

use super::Unconfirmed;
use super::copies::Copies;
use super::fill::KEPT;
use super::output::Output;
use crate::message::cursor::Cursor;
use crate::session::Handle;
use crate::{DecodeError, MessageOption, Options, Push};
use alloc::collections::VecDeque;

/// The PUSH event that is being delivered. The broker sends a message once for all applications of a connection.
#[derive(Debug, Default)]
pub(super) struct Delivering {
    pub(super) messages: Cursor,
    /// The subscriptions that have yet to get the current message.
    wire_ids: VecDeque<u32>,
    pub(super) copies: Copies,
}

impl Delivering {
    #[inline]
    pub(super) fn release_memory(&mut self, is_busy: bool) {
        if self.wire_ids.capacity() > KEPT {
            self.wire_ids.shrink_to(KEPT);
        }
        if !is_busy {
            self.copies.release();
        }
    }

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

/// # Receiving
impl Output {
    /// Returns true if the broker has opened a queue as a broadcast queue. That has no flow control, and delivers nothing again.
    #[must_use]
    pub fn is_broadcast(&self, handle: Handle) -> bool {
        self.queues.get(handle).is_some_and(|queue| queue.is_broadcast)
    }

    /// Finds the next consumer of the current message, or of a later one in its event.
    #[inline(always)]
    pub(super) fn next_delivery(&mut self, event: &[u8]) -> Result<Option<Unconfirmed>, DecodeError> {
        loop {
            let delivering = &mut self.delivering;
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
                self.note_delivery(handle);
                let guid = message.guid();
                let unconfirmed = Unconfirmed { handle, guid, subscription, connection: self.connection };
                if !self.is_confirmed(&unconfirmed) {
                    return Ok(Some(unconfirmed));
                }
                // A proxy that passed the copy on after the confirmation counts it as unconfirmed.
                if self.can_settle(&unconfirmed) {
                    self.send_confirmation(handle, guid);
                }
            }
        }
    }
}
