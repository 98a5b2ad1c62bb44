//! Finds edits of a line that its frame does not contain, by reading the frame again.

use crate::fields::equal;
use crate::input::{Event, Stream};
use crate::protocol::{self, Protocol, fila};
use crate::sink::Sink;
use crate::{Dialect, Options, hex};
use serde_json::{Map, Value};
use std::collections::HashSet;

/// Members of a line that describe its frame.
const DESCRIPTIONS: [&str; 14] = [
    "offset", "length", "conn", "dir", "time", "protocol", "file", "findings", "raw", "requests", "answers",
    "header", "layout", "frames",
];

/// Members that follow from others, or that a line has only for some values.
const DERIVED: [&str; 11] = [
    "error",
    "crc32c",
    "flags",
    "guid",
    "style",
    "schemaId",
    "dialect",
    "correlationId",
    "reserved",
    "payloadText",
    "valueText",
];

/// The maximum number of different members that are reported for a line.
const MAX_IGNORED: usize = 100;

/// The maximum size of all remembered forms in bytes.
const MAX_FORMS: usize = 4 << 20;

/// A member of a line that its frame does not contain. `Display` shows the member and the reason.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Ignored {
    text: String,
    is_edit: bool,
}

impl Ignored {
    /// Returns true if an edit was lost. Otherwise the member may only be outdated by the edit of another one.
    #[must_use]
    pub const fn is_edit(&self) -> bool {
        self.is_edit
    }
}

impl std::fmt::Display for Ignored {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str(&self.text)
    }
}

/// Finds the members of lines that the [`Encoder`](crate::Encoder) has ignored.
///
/// ```
/// use wirescope::{Audit, Encoder, parse_line};
/// let line = parse_line(r#"{"protocol":"bmq","type":"HEARTBEAT_REQ","message":{"bdy":"00"}}"#)?;
/// let ignored = Audit::default().ignored(&line, &Encoder::new().encode(&line)?);
/// assert_eq!(ignored[0].to_string(), "message.bdy is ignored: the frame has no such member");
/// # Ok::<(), wirescope::EncodeLineError>(())
/// ```
#[derive(Debug, Default)]
pub struct Audit {
    /// The forms of lines in which nothing was ignored. Others of the same form need not be read again.
    forms: HashSet<Vec<u8>>,
    forms_len: usize,
}

/// The part of a line that its frame was made from.
#[derive(Clone, Copy, PartialEq)]
enum Source {
    Members,
    /// `raw`, or the `body` of a part of a Fila operation. The encoder has compared them with `message`.
    Checked,
    /// `bytes`. The other members depend on the options for reading, so only different values count.
    Bytes,
}

impl Audit {
    /// Compares a line with the frame that it was encoded to.
    pub fn ignored(&mut self, line: &Map<String, Value>, frame: &[u8]) -> Vec<Ignored> {
        let protocol = line.get("protocol").and_then(Value::as_str).and_then(Protocol::from_name);
        let Some(protocol) = protocol else { return Vec::new() };
        let is_part = protocol == Protocol::Fila && line.contains_key("body");
        if !is_part && !line.contains_key("message") {
            return Vec::new();
        }
        let is_raw =
            line.get("raw").and_then(Value::as_str).and_then(hex::decode).is_some_and(|raw| raw == frame);
        let mut form = Vec::with_capacity(512);
        form.push(u8::from(is_raw));
        let has_form =
            !line.contains_key("bytes") && line.iter().all(|(name, value)| add_form(name, value, &mut form));
        if has_form && self.forms.contains(&form) {
            return Vec::new();
        }
        let source = if line.contains_key("bytes") {
            Source::Bytes
        } else if is_part || is_raw && protocol::decodes_to(protocol, frame, line) {
            // Equal bytes alone do not show that `raw` was used: a line with a misspelt member is built anew.
            Source::Checked
        } else {
            Source::Members
        };
        let mut ignored = compare(line, source, protocol, None, frame);
        // Some messages can be read in both dialects, so the one that the line names decides.
        if let Some(dialect) = named_dialect(line).filter(|_| !ignored.is_empty()) {
            ignored = compare(line, source, protocol, Some(dialect), frame);
        }
        if has_form && ignored.is_empty() && self.forms_len + form.capacity() <= MAX_FORMS {
            self.forms_len += form.capacity();
            self.forms.insert(form);
        }
        ignored
    }
}

/// Returns the dialect of the messages of a line, unless they differ in it.
fn named_dialect(line: &Map<String, Value>) -> Option<Dialect> {
    let messages = line.get("message")?.get("messages")?.as_array()?;
    let is_named = |dialect: &Dialect| messages.iter().any(|message| message["dialect"] == dialect.name());
    let mut named = [Dialect::Official, Dialect::NodeSdk].into_iter().filter(is_named);
    named.next().filter(|_| named.next().is_none())
}

fn compare(
    line: &Map<String, Value>,
    source: Source,
    protocol: Protocol,
    dialect: Option<Dialect>,
    frame: &[u8],
) -> Vec<Ignored> {
    let options =
        Options { show_secrets: true, layout: fila::named(line).ok(), dialect, ..Options::default() };
    let mut comparison = Comparison {
        source,
        has_raw: line.contains_key("raw"),
        open: vec![("", Given::Object(line, 0))],
        seen: DESCRIPTIONS.into(),
        ignored: Vec::new(),
    };
    if source == Source::Checked {
        comparison.seen.extend(["type", "message"]);
        if protocol == Protocol::Fila {
            comparison.seen.extend(["opcode", "flags", "request_id", "body", "trailing"]);
        }
        comparison.end();
        return comparison.ignored;
    }
    Stream::new(protocol, &options).read(frame, &mut |event| {
        if let Event::Frame(frame) = event
            && let Some(decoded) = frame.decoded.filter(|_| frame.facts.has_message)
        {
            decoded.write(&mut comparison);
            comparison.end();
        }
    });
    comparison.ignored
}

/// Appends the names and types in a member, and the values that decide which members a frame has. Returns false if
/// other values decide whether it has an effect.
fn add_form(name: &str, value: &Value, form: &mut Vec<u8>) -> bool {
    form.extend(name.as_bytes());
    let (is_enough, mark) = match (name, value) {
        (_, Value::Null) => (true, 0),
        ("payload" | "value", _) => (true, 1),
        ("type" | "opcode" | "layout" | "compression", Value::String(text)) => {
            form.extend(text.as_bytes());
            (text != "ZLIB", 2)
        }
        (_, Value::String(_)) => (true, 2),
        (_, Value::Number(_)) => (name != "type", 3),
        (_, Value::Bool(value)) => (true, 4 + u8::from(*value)),
        (_, Value::Array(items)) => (items.iter().all(|item| add_form("", item, form)), 6),
        (_, Value::Object(members)) => {
            (name != "record" && members.iter().all(|(name, value)| add_form(name, value, form)), 7)
        }
    };
    form.push(mark);
    is_enough
}

/// Follows the members of the frame in the given line.
struct Comparison<'l> {
    source: Source,
    has_raw: bool,
    open: Vec<(&'l str, Given<'l>)>,
    /// The members of the open objects that the frame has too.
    seen: Vec<&'l str>,
    ignored: Vec<Ignored>,
}

/// The part of the given line that corresponds to an open object or list.
enum Given<'l> {
    /// The members, and the start of their names in `seen`.
    Object(&'l Map<String, Value>, usize),
    List(std::slice::Iter<'l, Value>),
    Missing,
}

impl<'l> Comparison<'l> {
    /// Returns the given name and value of the next member.
    fn next(&mut self, name: &str) -> Option<(&'l str, &'l Value)> {
        match &mut self.open.last_mut()?.1 {
            Given::Object(members, _) => {
                let (name, value) = (*members).get_key_value(name)?;
                self.seen.push(name);
                Some((name, value))
            }
            Given::List(items) => Some(("", items.next()?)),
            Given::Missing => None,
        }
    }

    fn enter(&mut self, name: &str) {
        let given = match self.next(name) {
            Some((name @ "crc32c", Value::String(_) | Value::Bool(_))) => {
                self.warn(name, "it must be a number");
                (name, Given::Missing)
            }
            _ if DERIVED.contains(&name) => ("", Given::Missing),
            Some((name, Value::Object(members))) => (name, Given::Object(members, self.seen.len())),
            Some((name, Value::Array(items))) => (name, Given::List(items.iter())),
            _ => ("", Given::Missing),
        };
        self.open.push(given);
    }

    fn check(&mut self, name: &str, read: impl std::fmt::Display, differs: impl FnOnce(&Value) -> bool) {
        if self.next(name).is_some_and(|(_, given)| differs(given)) && !DERIVED.contains(&name) {
            self.warn(name, &format!("the frame has {read}"));
        }
    }

    fn warn(&mut self, name: &str, why: &str) {
        let path: Vec<_> =
            self.open.iter().map(|(name, _)| *name).chain([name]).filter(|name| !name.is_empty()).collect();
        // `record` explains the payload, which may have been edited instead.
        let is_edit = !path.contains(&"record");
        let ignored = Ignored { text: format!("{} is ignored: {why}", path.join(".")), is_edit };
        if !self.ignored.contains(&ignored) && self.ignored.len() < MAX_IGNORED {
            self.ignored.push(ignored);
        }
    }
}

// A name can be given as its number and the other way round, so only values of the same type are compared.
impl Sink for Comparison<'_> {
    fn object(&mut self, name: &str) {
        self.enter(name);
    }

    fn list(&mut self, name: &str) {
        self.enter(name);
    }

    fn end(&mut self) {
        if let Some(&(_, Given::Object(members, start))) = self.open.last() {
            for (name, value) in members {
                if self.source == Source::Bytes
                    || value.is_null()
                    || value == ""
                    || value.as_array().is_some_and(Vec::is_empty)
                {
                    continue;
                }
                // If a line has only the text, jq's edit of one member creates the other form with nothing else in it.
                if let Some(form @ ("payload" | "value")) = name.strip_suffix("Text")
                    && members.contains_key(form)
                {
                    self.warn(name, &format!("`{form}` replaces all of it"));
                } else if !self.seen[start..].contains(&&**name)
                    && (start == 0 || !DERIVED.contains(&&**name))
                {
                    self.warn(name, "the frame has no such member");
                }
            }
            self.seen.truncate(start);
        }
        self.open.pop();
    }

    fn text(&mut self, name: &str, text: &str) {
        // The line of a compressed message has `raw`. Its new payload may be too short to be compressed again.
        if name == "compression" && self.has_raw {
            self.next(name);
            return;
        }
        // JSON that a parser would change, such as a long number, is read back as text.
        if let Some(form @ ("payload" | "value")) = name.strip_suffix("Text") {
            self.next(form);
        }
        // Other text may be a credential.
        let shown = if matches!(name, "type" | "compression") { text } else { "another value" };
        self.check(name, shown, |given| {
            given.as_str().is_some_and(|given| !given.eq_ignore_ascii_case(text))
        });
    }

    fn number(&mut self, name: &str, number: u64) {
        self.check(name, number, |given| given.is_number() && !equal(given, &number.into()));
    }

    fn bytes(&mut self, name: &str, bytes: &[u8]) {
        let is_compared = self.source == Source::Bytes;
        self.check(name, "other bytes", |given| {
            is_compared
                && given.as_str().is_some_and(|given| hex::decode(given).is_none_or(|given| given != bytes))
        });
    }

    fn raw(&mut self, name: &str, _: &str) {
        self.next(name);
    }

    fn value(&mut self, name: &str, value: Value) {
        // The default subscription is always written in the packed form.
        if name == "packed" && self.next(name).is_none() {
            self.next("infos");
        }
        let is_compared = value.is_boolean() || value.is_number() && self.source == Source::Bytes;
        self.check(name, &value, |given| is_compared && !equal(given, &value));
    }
}
