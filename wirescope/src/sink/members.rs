//! The members of a line in one flat list. Text for people is written from it, because creating and searching the maps of a
//! JSON object would take most of the time.

use super::Sink;
use crate::model::Protocol;
use crate::{Line, hex};
use serde_json::Value;
use std::fmt::NumBuffer;
use std::ops::Range;

/// The number of bytes of a long payload that people see.
const SHOWN: usize = 32;

/// The members of one line. The memory is reused for the next one.
#[derive(Debug, Default)]
pub(crate) struct Members {
    all: Vec<Node>,
    /// All names and texts.
    text: String,
    /// The first bytes of all payloads.
    payloads: Vec<u8>,
    /// The objects and lists that have not ended.
    open: Vec<usize>,
    /// True if payloads are JSON instead of bytes.
    has_json: bool,
}

#[derive(Debug)]
struct Node {
    name: Range<usize>,
    value: Kept,
}

#[derive(Debug)]
enum Kept {
    /// An object. Its members end at this node.
    Object(usize),
    /// A list. Its items end at this node.
    List(usize),
    Text(Range<usize>),
    Json(Range<usize>),
    Payload(u64, Range<usize>),
}

/// A value in a line.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Member<'m> {
    /// An object.
    Object(Group<'m>),
    /// A list, whose items have no names.
    List(Group<'m>),
    /// Text, or bytes in hexadecimal.
    Text(&'m str),
    /// The JSON text of any other value.
    Json(&'m str),
    /// The length of a payload, and its first bytes.
    Payload(u64, &'m [u8]),
}

/// The members of an object, or the items of a list.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Group<'m> {
    all: &'m Members,
    start: usize,
    end: usize,
}

/// The members that describe a frame as a whole, by name.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Head<'m> {
    pub(crate) offset: u64,
    pub(crate) length: Option<u64>,
    pub(crate) conn: Option<u64>,
    pub(crate) dir: Option<&'m str>,
    pub(crate) time: Option<&'m str>,
    pub(crate) protocol: Option<&'m str>,
    /// The name or the number of the type.
    pub(crate) kind: Option<&'m str>,
    pub(crate) message: Option<Group<'m>>,
    pub(crate) findings: Option<Group<'m>>,
    pub(crate) error: Option<Group<'m>>,
    pub(crate) requests: Option<Group<'m>>,
    pub(crate) answers: Option<Group<'m>>,
}

impl<'m> Head<'m> {
    /// Reads the members of a line.
    pub(crate) fn of(line: Group<'m>) -> Self {
        let mut head = Self::default();
        for (name, value) in line.iter() {
            match name {
                "offset" => head.offset = value.number().unwrap_or(0),
                "length" => head.length = value.number(),
                "conn" => head.conn = value.number(),
                "dir" => head.dir = value.text(),
                "time" => head.time = value.text(),
                "protocol" => head.protocol = value.text(),
                "type" => head.kind = value.scalar(),
                "message" => head.message = value.object(),
                "findings" => head.findings = value.list(),
                "error" => head.error = value.object(),
                "requests" => head.requests = value.list(),
                "answers" => head.answers = value.list(),
                _ => {}
            }
        }
        head
    }
}

impl Members {
    /// Reads the members of a line.
    pub(crate) fn of(line: &Line) -> Self {
        let mut members = Self::default();
        members.begin(line.protocol());
        line.json.iter().for_each(|(name, value)| members.add(name, value));
        members
    }

    /// Forgets the previous line.
    pub(crate) fn begin(&mut self, protocol: Option<Protocol>) {
        self.has_json = protocol == Some(Protocol::Mx);
        self.all.clear();
        self.text.clear();
        self.payloads.clear();
        self.open.clear();
    }

    /// Returns the members of the outer object.
    pub(crate) fn top(&self) -> Group<'_> {
        Group { all: self, start: 0, end: self.all.len() }
    }

    fn add(&mut self, name: &str, value: &Value) {
        if is_payload(name) {
            if self.has_json {
                return self.raw(name, &value.to_string());
            }
            if let Value::String(digits) = value {
                let start = hex::decode(digits.get(..2 * SHOWN).unwrap_or(digits));
                return self.payload(name, digits.len() as u64 / 2, &start.unwrap_or_default());
            }
        }
        match value {
            Value::Object(members) => {
                self.object(name);
                members.iter().for_each(|(name, value)| self.add(name, value));
                self.end();
            }
            Value::Array(items) => {
                self.list(name);
                items.iter().for_each(|item| self.add("", item));
                self.end();
            }
            Value::String(text) => self.text(name, text),
            value => self.raw(name, &value.to_string()),
        }
    }

    fn payload(&mut self, name: &str, len: u64, start: &[u8]) {
        let at = self.payloads.len();
        self.payloads.extend_from_slice(start);
        self.push(name, Kept::Payload(len, at..self.payloads.len()));
    }

    fn push(&mut self, name: &str, value: Kept) {
        let name = self.keep(name);
        self.all.push(Node { name, value });
    }

    fn keep(&mut self, text: &str) -> Range<usize> {
        let start = self.text.len();
        self.text.push_str(text);
        start..self.text.len()
    }

    fn text_at(&self, range: &Range<usize>) -> &str {
        self.text.get(range.clone()).unwrap_or_default()
    }
}

/// Returns true for the members whose bytes belong to an application.
fn is_payload(name: &str) -> bool {
    matches!(name, "payload" | "body")
}

impl Sink for Members {
    fn object(&mut self, name: &str) {
        self.open.push(self.all.len());
        self.push(name, Kept::Object(0));
    }

    fn list(&mut self, name: &str) {
        self.open.push(self.all.len());
        self.push(name, Kept::List(0));
    }

    fn end(&mut self) {
        let next = self.all.len();
        let opened = self.open.pop().and_then(|index| self.all.get_mut(index));
        if let Some(Node { value: Kept::Object(end) | Kept::List(end), .. }) = opened {
            *end = next;
        }
    }

    fn text(&mut self, name: &str, text: &str) {
        let text = self.keep(text);
        self.push(name, Kept::Text(text));
    }

    fn number(&mut self, name: &str, number: u64) {
        self.raw(name, number.format_into(&mut NumBuffer::new()));
    }

    fn bytes(&mut self, name: &str, bytes: &[u8]) {
        if is_payload(name) {
            self.payload(name, bytes.len() as u64, bytes.get(..SHOWN).unwrap_or(bytes));
        } else {
            self.text(name, &hex::encode(bytes));
        }
    }

    fn raw(&mut self, name: &str, text: &str) {
        let text = self.keep(text);
        self.push(name, Kept::Json(text));
    }

    fn value(&mut self, name: &str, value: Value) {
        self.add(name, &value);
    }
}

impl<'m> Group<'m> {
    /// Returns the members with their names.
    pub(crate) fn iter(self) -> impl Iterator<Item = (&'m str, Member<'m>)> {
        let mut next = self.start;
        std::iter::from_fn(move || {
            let members = self.all;
            let node = members.all.get(next).filter(|_| next < self.end)?;
            let start = next + 1;
            next = start;
            let mut inner = |end: usize| {
                next = end;
                Group { all: members, start, end }
            };
            let value = match &node.value {
                Kept::Object(end) => Member::Object(inner(*end)),
                Kept::List(end) => Member::List(inner(*end)),
                Kept::Text(text) => Member::Text(members.text_at(text)),
                Kept::Json(text) => Member::Json(members.text_at(text)),
                Kept::Payload(len, start) => {
                    Member::Payload(*len, members.payloads.get(start.clone()).unwrap_or_default())
                }
            };
            Some((members.text_at(&node.name), value))
        })
    }

    /// Returns the values.
    pub(crate) fn values(self) -> impl Iterator<Item = Member<'m>> {
        self.iter().map(|(_, value)| value)
    }

    /// Returns the member with this name.
    pub(crate) fn get(self, name: &str) -> Option<Member<'m>> {
        self.iter().find(|(known, _)| *known == name).map(|(_, value)| value)
    }
}

impl<'m> Member<'m> {
    /// Returns text.
    pub(crate) fn text(self) -> Option<&'m str> {
        match self {
            Self::Text(text) => Some(text),
            _ => None,
        }
    }

    /// Returns text or a number.
    pub(crate) fn scalar(self) -> Option<&'m str> {
        match self {
            Self::Text(text) | Self::Json(text) => Some(text),
            _ => None,
        }
    }

    /// Returns an integer that is not negative.
    pub(crate) fn number(self) -> Option<u64> {
        match self {
            Self::Json(text) => text.parse().ok(),
            _ => None,
        }
    }

    /// Returns the members of an object.
    pub(crate) fn object(self) -> Option<Group<'m>> {
        match self {
            Self::Object(members) => Some(members),
            _ => None,
        }
    }

    /// Returns the items of a list.
    pub(crate) fn list(self) -> Option<Group<'m>> {
        match self {
            Self::List(items) => Some(items),
            _ => None,
        }
    }
}
