//! Finds the queues and connections that a user has asked for, but the input does not have.

use super::Selection;
use super::select::{WantedQueue, queues};
use crate::Line;
use crate::model::{Facts, QueueRef};
use crate::text::plain::Plain;
use std::cell::LazyCell;

/// The values of a selection that no frame has had so far.
#[derive(Default)]
pub(crate) struct Absent {
    queues: Vec<String>,
    queue_ids: Vec<u64>,
    conns: Vec<u64>,
}

impl Absent {
    pub(crate) fn new(Selection { queues, queue_ids, conns, .. }: &Selection) -> Self {
        Self { queues: queues.clone(), queue_ids: queue_ids.clone(), conns: conns.clone() }
    }

    /// Removes the values that a frame has, whether it is selected or not.
    pub(crate) fn frame<'l>(&mut self, facts: &Facts, line: impl FnOnce() -> &'l Line) {
        let line = LazyCell::new(line);
        self.conns.retain(|conn| facts.origin.conn != Some(*conn));
        self.queue_ids.retain(|id| !queues(facts).any(|queue| queue == QueueRef::Id(*id)));
        self.queues.retain(|wanted| {
            let wanted = WantedQueue(wanted);
            let is_named = |queue| matches!(queue, QueueRef::Name(name) if wanted.is(facts.protocol, &facts[name], None));
            !queues(facts).any(is_named)
                && !facts.opened.is_some_and(|(_, uri)| wanted.is_opened(&facts[uri], || *line))
        });
    }

    /// Describes each value that is left.
    pub(crate) fn errors(&self) -> impl Iterator<Item = String> {
        let queues = self.queues.iter().map(|name| {
            let advice = if name.contains(',') { "; repeat the option for each queue" } else { "" };
            format!("--queue: no frame names the queue `{}`{advice}", Plain(name))
        });
        let ids = self.queue_ids.iter().map(|id| format!("--queue-id: no frame has the queue id {id}"));
        queues
            .chain(ids)
            .chain(self.conns.iter().map(|conn| format!("--conn: connection {conn} has no frames")))
    }
}
