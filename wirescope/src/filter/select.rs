//! Selects lines by their most important properties.

use super::Filter;
use crate::model::control::without_query;
use crate::model::queues::Numbers;
use crate::model::{Facts, Protocol, QueueRef};
use crate::{Direction, Line};
use serde_json::Value;

/// Conditions on a line. Each list that is not empty must contain a value that matches the line. All
/// `filters` must match.
///
/// ```
/// use wirescope::{Options, Stream, filter::Selection, protocol::Protocol};
/// let mut selection = Selection::default();
/// selection.types.push("heartbeat_rsp".into());
/// let mut wanted = Vec::new();
/// let mut stream = Stream::new(Protocol::Bmq, &Options::default());
/// let bytes = [0, 0, 0, 8, 0x4B, 2, 0, 0, 0, 0, 0, 8, 0x4C, 2, 0, 0];
/// stream.feed(&bytes, &mut |line| wanted.push(selection.matches(&line)));
/// assert_eq!(wanted, [false, true]);
/// ```
#[derive(Clone, Debug, Default)]
#[non_exhaustive]
pub struct Selection {
    /// Types of frames, or names of BlazingMQ control messages, in upper or lower case.
    pub types: Vec<String>,
    /// Queue ids of BlazingMQ.
    pub queue_ids: Vec<u64>,
    /// Names of queues. For BlazingMQ, a URI or the name at its end; the queue ids are learned from the lines that
    /// open queues.
    pub queues: Vec<String>,
    /// Numbers of connections in a capture.
    pub conns: Vec<u64>,
    /// Directions.
    pub dirs: Vec<Direction>,
    /// Selects lines with an error. Together with [`findings`](Self::findings), selects lines with either.
    pub errors: bool,
    /// Selects lines with findings.
    pub findings: bool,
    /// Filter expressions.
    pub filters: Vec<Filter>,
    /// For each queue id, whether the queue was selected.
    numbers: Numbers<bool>,
}

impl Selection {
    /// Returns true if the line is selected. Pass all lines in order, so that queue ids are known.
    pub fn matches(&mut self, line: &Line) -> bool {
        self.selects(&line.facts(), || line)
    }

    /// Returns true if a frame is selected. Making its `line` is slow, and only expressions may need it.
    pub(crate) fn selects<'l>(&mut self, facts: &Facts, line: impl FnOnce() -> &'l Line) -> bool {
        let control = || facts.name().filter(|_| facts.protocol == Some(Protocol::Bmq));
        let is_type = |wanted: &String| {
            facts.kind.eq_ignore_ascii_case(wanted)
                || control().is_some_and(|name| name.eq_ignore_ascii_case(wanted))
        };
        // The queue comes first, because frames that are not selected may open it.
        (self.queues.is_empty() || self.in_queue(facts))
            && any(&self.types, is_type)
            && any(&self.queue_ids, |wanted| facts.items.iter().any(|item| item.queue_id() == Some(*wanted)))
            && any(&self.conns, |wanted| facts.origin.conn == Some(*wanted))
            && any(&self.dirs, |wanted| facts.origin.dir == Some(*wanted))
            && (!self.errors && !self.findings
                || self.errors && facts.error.is_some()
                || self.findings && !facts.findings.is_empty())
            && (self.filters.is_empty() || self.satisfies_filters(facts, line))
    }

    fn satisfies_filters<'l>(&self, facts: &Facts, line: impl FnOnce() -> &'l Line) -> bool {
        let kind = facts.kind.starts_with(char::is_alphabetic).then(|| Value::from(&*facts.kind));
        let by_type = |filter: &Filter| filter.expr().decide_by_type(kind.as_ref()?);
        let line = std::cell::LazyCell::new(line);
        self.filters.iter().all(|filter| by_type(filter) != Some(false))
            && self.filters.iter().all(|filter| by_type(filter).is_some() || filter.matches(&line))
    }

    /// Returns true if a filter needs [`Options::raw`](crate::Options::raw).
    #[cfg(feature = "cli")]
    pub(crate) fn needs_raw(&self) -> bool {
        let names = ["raw", "bytes", "redacted"];
        self.filters.iter().any(|filter| names.iter().any(|name| filter.expr().mentions(name)))
    }

    /// Returns true if the frame concerns a selected queue.
    fn in_queue(&mut self, facts: &Facts) -> bool {
        let (conn, has_uris) = (facts.origin.conn, facts.protocol == Some(Protocol::Bmq));
        let is_wanted =
            |name: &str| self.queues.iter().any(|queue| name == queue || has_uris && is_queue(name, queue));
        if let Some((id, uri)) = facts.opened {
            self.numbers.set(conn, id, is_wanted(&facts[uri]));
        }
        let of_items =
            facts.items.chunk_by(|one, next| one.queue == next.queue).flat_map(|items| &items[0].queue);
        facts.queues.iter().chain(of_items).any(|queue| match *queue {
            QueueRef::Id(id) => self.numbers.get(conn, id) == Some(&true),
            QueueRef::Name(name) => is_wanted(&facts[name]),
        })
    }
}

/// Returns true if the list is empty or one of its values matches.
fn any<T>(list: &[T], holds: impl Fn(&T) -> bool) -> bool {
    list.is_empty() || list.iter().any(holds)
}

/// Returns true if `wanted` is the URI of a queue, or the name at its end.
fn is_queue(uri: &str, wanted: &str) -> bool {
    let domain = uri.strip_suffix(without_query(wanted));
    domain.is_some_and(|domain| domain.is_empty() || domain.ends_with('/'))
}
