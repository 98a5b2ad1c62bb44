//! Finds the queues of a MessageX message from the bindings of its exchange.
//!
//! A MessageX message that was not delivered has a queue only if the captured bindings that match its key explain all its
//! copies. Bindings by headers do not count. Deleting a queue or an exchange removes its bindings.

use crate::messages::state::ids::QueueId;
use crate::messages::state::record::Route;
use crate::text::names::{MAX_NAME, cut};
use crate::time::Time;
use std::collections::{HashMap, HashSet};

/// The maximum number of bindings of an exchange that are kept.
const BINDINGS: usize = 64;

/// The type of an exchange, which decides how a binding matches a message.
#[derive(Clone, Copy, Default)]
pub(crate) enum Kind {
    Direct,
    Fanout,
    /// Also assumed if the declaration is missing. A pattern that matches here matches in a fanout exchange too, and
    /// in a direct one unless it has a wildcard.
    #[default]
    Topic,
    /// Routing keys say nothing, as in an exchange of the type `headers`.
    Other,
}

impl Kind {
    pub(crate) fn from_name(name: &str) -> Self {
        match name {
            "direct" => Self::Direct,
            "fanout" => Self::Fanout,
            "topic" => Self::Topic,
            _ => Self::Other,
        }
    }

    fn matches(self, pattern: &str, key: &str) -> bool {
        match self {
            Self::Direct => pattern == key,
            Self::Fanout => true,
            // Matching takes the product of both lengths.
            Self::Topic => key.len() <= MAX_NAME && matches_topic(pattern, key),
            Self::Other => false,
        }
    }
}

/// What the input has shown of all exchanges so far.
#[derive(Default)]
pub(crate) struct Exchanges {
    by_name: HashMap<Box<str>, Exchange>,
    /// The exchanges to which each queue was bound, so that deleting it need not search all of them.
    by_queue: HashMap<QueueId, HashSet<Box<str>>>,
}

impl Exchanges {
    pub(crate) fn declare(&mut self, name: Box<str>, kind: Kind) {
        self.by_name.entry(name).or_default().kind = kind;
    }

    pub(crate) fn bind(
        &mut self,
        name: Box<str>,
        binding: (Box<str>, QueueId),
        is_bound: bool,
        time: Option<Time>,
    ) {
        if is_bound {
            self.by_queue.entry(binding.1).or_default().insert(name.clone());
        }
        self.by_name.entry(name).or_default().bind(binding, is_bound, time);
    }

    /// Forgets the type and the bindings of an exchange.
    pub(crate) fn delete(&mut self, name: &str, time: Option<Time>) {
        if let Some(exchange) = self.by_name.get_mut(name) {
            *exchange = Exchange { changed: exchange.changed.max(time), ..Exchange::default() };
        }
    }

    /// Removes the bindings of a queue.
    pub(crate) fn delete_queue(&mut self, queue: QueueId, time: Option<Time>) {
        for name in self.by_queue.remove(&queue).unwrap_or_default() {
            if let Some(exchange) = self.by_name.get_mut(&name) {
                exchange.changed = exchange.changed.max(time);
                exchange.bindings.retain(|(_, bound)| *bound != queue);
            }
        }
    }

    /// Returns the queues of a message, if the bindings of its exchange show them.
    pub(crate) fn queues(&self, route: &Route, time: Option<Time>) -> Vec<QueueId> {
        let exchange = route.exchange.as_ref().and_then(|name| self.by_name.get(cut(name)));
        exchange.map_or_else(Vec::new, |exchange| exchange.queues(route, time))
    }
}

/// What the input has shown of an exchange so far.
#[derive(Default)]
struct Exchange {
    kind: Kind,
    /// Patterns and queues.
    bindings: Vec<(Box<str>, QueueId)>,
    changed: Option<Time>,
}

impl Exchange {
    fn bind(&mut self, binding: (Box<str>, QueueId), is_bound: bool, time: Option<Time>) {
        self.changed = self.changed.max(time);
        self.bindings.retain(|known| *known != binding);
        if is_bound && self.bindings.len() < BINDINGS {
            self.bindings.push(binding);
        }
    }

    /// Returns the queues of a message. Any exchange may have bindings from before the capture, so it returns none
    /// unless the known ones explain all copies that the broker has counted.
    fn queues(&self, route: &Route, time: Option<Time>) -> Vec<QueueId> {
        let matching = self.bindings.iter().filter(|(pattern, _)| self.kind.matches(pattern, &route.key));
        let mut queues: Vec<_> = matching.map(|(_, queue)| *queue).collect();
        queues.sort_unstable();
        queues.dedup();
        if Some(queues.len()) == route.copies && self.changed <= time { queues } else { Vec::new() }
    }
}

/// Returns true if a pattern matches a routing key. `*` is one word between dots, and `#` any number of words.
fn matches_topic(pattern: &str, key: &str) -> bool {
    let mut parts = pattern.split('.');
    let mut words = key.split('.');
    // The parts after the last `#`, and the words that it has not taken.
    let mut retry = None;
    loop {
        let part = parts.next();
        if part == Some("#") {
            retry = Some((parts.clone(), words.clone()));
            continue;
        }
        let word = words.next();
        if part.is_none() && word.is_none() {
            return true;
        }
        if part == word || part == Some("*") && word.is_some() {
            continue;
        }
        let Some((later_parts, later_words)) = &mut retry else { return false };
        if later_words.next().is_none() {
            return false;
        }
        parts = later_parts.clone();
        words = later_words.clone();
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_star_is_one_word_and_a_hash_any_number() {
        for (pattern, matching, others) in [
            ("a.b", &["a.b"][..], &["a", "a.b.c", "a.c", ""][..]),
            ("a.*", &["a.b", "a."], &["a", "a.b.c", "b.b"]),
            ("#", &["", "a", "a.b"], &[]),
            ("a.#", &["a", "a.b.c"], &["b.a", "ab"]),
            ("#.b.*", &["b.c", "b.b.c", "a.b.a.b.b"], &["b", "b.c.d"]),
            ("a.#.b.#.c", &["a.b.c", "a.x.b.c.c"], &["a.c.b", "a.c"]),
        ] {
            assert!(matching.iter().all(|key| matches_topic(pattern, key)), "{pattern}");
            assert!(!others.iter().any(|key| matches_topic(pattern, key)), "{pattern}");
        }
    }
}
