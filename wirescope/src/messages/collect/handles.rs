//! The sub-queues that BlazingMQ clients have open for reading. The broker ignores a settlement for any other.

use crate::messages::state::clients::Clients;
use crate::messages::state::ids::ClientId;
use crate::messages::state::record::{Place, Via};
use crate::model::Origin;
use crate::text::plain::count;
use crate::{Note, NoteKind};
use std::collections::HashMap;

/// The maximum number of notes.
const NOTES: usize = 16;

/// A sub-queue, as the frames of one connection name it.
#[derive(Clone, Copy, PartialEq, Eq, Hash)]
pub(crate) struct Handle {
    pub(crate) client: ClientId,
    pub(crate) queue_id: u64,
    pub(crate) sub_queue_id: u32,
}

impl Handle {
    pub(crate) const fn via(self) -> Via {
        Via::SubQueue(self.queue_id as u32, self.sub_queue_id)
    }
}

#[derive(Clone, Copy, PartialEq)]
enum Reason {
    NeverOpened,
    WrongSubQueue,
    Closed,
}

/// The settlements with the same mistake.
struct Ignored {
    handle: Handle,
    reason: Reason,
    first: Place,
    count: u64,
}

#[derive(Default)]
pub(crate) struct Handles {
    readers: HashMap<Handle, u64>,
    ignored: Vec<Ignored>,
}

impl Handles {
    /// Adds readers. Returns true if the handle is new.
    pub(crate) fn open(&mut self, handle: Handle, readers: u64) -> bool {
        let before = self.readers.get(&handle).copied().unwrap_or(0);
        self.readers.insert(handle, before.saturating_add(readers)).is_none()
    }

    /// Removes readers. Returns true unless some are known to remain.
    pub(crate) fn close(&mut self, handle: Handle, readers: u64) -> bool {
        let Some(left) = self.readers.get_mut(&handle) else { return true };
        *left = left.saturating_sub(readers);
        *left == 0
    }

    /// Returns true, and counts a settlement, if the broker ignores it. The input must have all `openQueue` requests
    /// of its connection. `is_opened` tells whether one of them had its queue id.
    pub(crate) fn ignores(&mut self, handle: Handle, is_opened: bool, at: Place) -> bool {
        let reason = match self.readers.get(&handle) {
            Some(1..) => return false,
            Some(0) => Reason::Closed,
            None if is_opened => Reason::WrongSubQueue,
            None => Reason::NeverOpened,
        };
        if let Some(known) = self.ignored.iter_mut().find(|one| one.handle == handle && one.reason == reason)
        {
            known.count += 1;
        } else if self.ignored.len() < NOTES {
            self.ignored.push(Ignored { handle, reason, first: at, count: 1 });
        }
        true
    }

    pub(crate) fn notes(&self, clients: &Clients) -> Vec<Note> {
        let note = |ignored: &Ignored| {
            let Handle { client, queue_id, sub_queue_id } = ignored.handle;
            let why = match ignored.reason {
                Reason::NeverOpened => "this connection has never opened that queue id",
                Reason::WrongSubQueue => {
                    "that sub-queue is not open for reading; send the subId of openQueue"
                }
                Reason::Closed => "this connection had closed the queue before",
            };
            let text = format!(
                "the broker ignores the CONFIRM or REJECT of {} with queue id {queue_id} and sub-queue \
                 {sub_queue_id}: {why}",
                count(ignored.count, "message", "messages"),
            );
            let origin = Origin { conn: clients.all[client].conn, dir: None, time: ignored.first.time };
            Note::new(NoteKind::Ignored, text).of(origin)
        };
        self.ignored.iter().map(note).collect()
    }
}
