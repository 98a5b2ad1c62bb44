//! The facts about a frame that statistics, pairing and filters need.
#![cfg_attr(not(feature = "stats"), expect(dead_code, reason = "some facts are only for statistics"))]

use super::{Direction, Fault, Finding, Protocol};
use crate::time::Time;
use bmq_codec::MessageGuid;
use codec_common::DecodeError;
use std::borrow::Cow;
use std::ops::Index;

/// The facts about a frame, or about bytes outside of frames. The memory is reused for the next frame.
#[derive(Clone, Debug, Default)]
pub(crate) struct Facts {
    pub(crate) protocol: Option<Protocol>,
    pub(crate) origin: Origin,
    pub(crate) offset: u64,
    pub(crate) length: u64,
    /// True for bytes that are not a whole frame.
    pub(crate) is_unframed: bool,
    /// Fila: the layout of the stream of such bytes, if it is known.
    pub(crate) layout: Option<&'static crate::Layout>,
    /// Fila: true if such bytes begin a frame that continues an operation.
    pub(crate) is_continuation: bool,
    /// The name of the type, or its number. Empty if it cannot be read.
    pub(crate) kind: Cow<'static, str>,
    /// False if the message is malformed or continues in another frame.
    pub(crate) has_message: bool,
    /// The control message, command, event or error code of the whole frame.
    pub(crate) name: Option<Label>,
    pub(crate) request: Option<RequestId>,
    pub(crate) items: Vec<Item>,
    /// The queues that the frame names outside of its items.
    pub(crate) queues: Vec<QueueRef>,
    /// The id and the URI of the queue that the frame opens. The URI has no query.
    pub(crate) opened: Option<(u64, Label)>,
    /// True if the messages of that queue need no confirmation.
    pub(crate) is_broadcast: bool,
    pub(crate) findings: Vec<Finding>,
    /// The first error.
    pub(crate) error: Option<Fault>,
    labels: String,
}

/// A text that is stored in [`Facts`], so that it needs no allocation: `facts[label]`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Label(usize, usize);

/// The id that a response has in common with its request.
#[derive(Clone, Copy, Debug)]
pub(crate) enum RequestId {
    Number(i64),
    Text(Label),
}

/// A queue as a frame refers to it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum QueueRef {
    /// An id that is valid on one connection.
    Id(u64),
    Name(Label),
}

/// A message of a frame, or the result for a message.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Item {
    pub(crate) is_result: bool,
    /// True if its contents cannot be read.
    pub(crate) is_broken: bool,
    pub(crate) queue: Option<QueueRef>,
    pub(crate) status: Option<Label>,
    /// The length of the payload.
    pub(crate) payload: Option<usize>,
    pub(crate) guid: Option<MessageGuid>,
    pub(crate) correlation_id: u64,
    pub(crate) wants_ack: bool,
    pub(crate) subscriptions: usize,
    pub(crate) sub_queue_id: u32,
}

impl Item {
    pub(crate) fn queue_id(&self) -> Option<u64> {
        let Some(QueueRef::Id(id)) = self.queue else { return None };
        Some(id)
    }
}

/// The connection and direction of a frame, and the time of its last byte, if known.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Origin {
    pub(crate) conn: Option<u64>,
    pub(crate) dir: Option<Direction>,
    pub(crate) time: Option<Time>,
}

impl Origin {
    /// Sets the time, if it is known.
    pub(crate) fn at(self, time: Option<Time>) -> Self {
        Self { time: time.or(self.time), ..self }
    }
}

impl Facts {
    /// Forgets the previous frame.
    pub(crate) fn begin(&mut self, protocol: Protocol, origin: Origin, offset: u64, length: u64) {
        (self.protocol, self.origin, self.offset, self.length) = (Some(protocol), origin, offset, length);
        (self.is_unframed, self.has_message, self.kind) = (false, false, "".into());
        (self.name, self.request, self.opened, self.error) = (None, None, None, None);
        self.is_broadcast = false;
        self.items.clear();
        self.queues.clear();
        self.findings.clear();
        self.labels.clear();
    }

    /// Sets the type to its name, or to its number if it has none.
    pub(crate) fn set_kind(&mut self, name: Option<&'static str>, number: u8) {
        self.kind = name.map_or_else(|| number.to_string().into(), Cow::from);
    }

    /// Stores a text. Consecutive items usually repeat it, and then get the same label.
    #[inline]
    pub(crate) fn label(&mut self, text: &str) -> Label {
        if !self.labels.ends_with(text) {
            self.labels.push_str(text);
        }
        Label(self.labels.len() - text.len(), self.labels.len())
    }

    /// Stores the name of a code, or its number if it has none.
    #[inline]
    pub(crate) fn code(&mut self, name: Option<&str>, number: u8) -> Label {
        match name {
            Some(name) => self.label(name),
            None => self.label(&number.to_string()),
        }
    }

    pub(crate) fn name(&self) -> Option<&str> {
        self.name.map(|name| &self[name])
    }

    /// Adds a queue that the frame names.
    pub(crate) fn mention(&mut self, queue: &str) {
        let name = self.label(queue);
        self.queues.push(QueueRef::Name(name));
    }

    #[inline]
    pub(crate) fn add_finding(&mut self, finding: impl Into<Option<DecodeError>>) {
        if let Some(finding) = finding.into() {
            self.findings.push(Finding::Codec(finding));
        }
    }

    /// Sets the error, unless there is an earlier one.
    #[cold]
    pub(crate) fn fail(&mut self, error: impl Into<Fault>) {
        self.error.get_or_insert_with(|| error.into());
    }
}

impl Index<Label> for Facts {
    type Output = str;

    #[inline]
    fn index(&self, Label(start, end): Label) -> &str {
        &self.labels[start..end]
    }
}
