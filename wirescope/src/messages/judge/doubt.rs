//! The reasons why a fate is unknown, and the note that reports them.

use crate::text::plain::count;
use crate::{Note, NoteKind};

/// The evidence that a fate lacks.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Doubt {
    NoAnswer,
    Gap,
    OtherBroker,
    LateStart,
    EarlyEnd,
    EqualContents,
    MixedDump,
    Doubled,
    PassedOver,
    Limit,
}

/// For each doubt in order: what the input lacks, and how to get it.
const TEXTS: [&str; 10] = [
    "no answer to the producer and no delivery \
     (unless the broker has stalled, capture both directions, and ask for ACKs)",
    "missing bytes that may be a delivery or a settlement (capture both directions, with `tcpdump -s 0 -B 65536`)",
    "a way through another broker (add the captures of all nodes)",
    "a capture that starts late, which hides earlier deliveries and the kind of queue or server \
     (start the capture before the clients)",
    "a capture or a connection that ends before the result of a settlement, or before a possible delivery \
     (unless the broker has stalled, capture for longer)",
    "the same contents as another MessageX message (capture the bindings, and start with empty queues)",
    "connections that the dump does not tell apart (capture with tcpdump)",
    "a connection that the input has twice (capture only on the broker's host)",
    "an application that gets only some messages, because of an expression or an expiry \
     (see the `subscriptions` of its domain and its consumers)",
    "an early row because of the limit on memory (--max-memory)",
];

/// The number of messages with each doubt.
#[derive(Default)]
pub(crate) struct Doubts([u64; TEXTS.len()]);

impl Doubts {
    pub(crate) fn add(&mut self, doubt: Doubt) {
        self.0[doubt as usize] += 1;
    }

    pub(crate) fn note(&self) -> Option<Note> {
        let found = self.0.iter().zip(TEXTS).filter(|(number, _)| **number > 0);
        let reasons: Vec<_> = found.map(|(number, text)| format!("{number} with {text}")).collect();
        let total = count(self.0.iter().sum(), "message", "messages");
        let text = format!("the fate of {total} is unknown: {}", reasons.join("; "));
        (!reasons.is_empty()).then(|| Note::new(NoteKind::UnknownFates, text))
    }
}
