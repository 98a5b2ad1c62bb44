//! Finds edits of a line that its frame does not contain, by reading the frame again.

use crate::Options;
use crate::fields::{equal, looks_rounded};
use crate::input::Event;
use crate::input::stream::Stream;
use crate::protocol::{Protocol, fila};
use crate::sink::Sink;
use crate::text::plain::Plain;
use serde_json::{Map, Value};
use std::collections::HashSet;

/// Members of a line that describe its frame.
const DESCRIPTIONS: [&str; 13] = [
    "offset", "length", "conn", "dir", "time", "protocol", "file", "findings", "raw", "requests", "answers",
    "header", "layout",
];

/// Members that follow from others, or that a line has only for some values.
const DERIVED: [&str; 10] = [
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

/// The maximum number of different warnings.
const MAX_WARNINGS: usize = 100;

/// The maximum size of all remembered forms in bytes.
const MAX_FORMS: usize = 4 << 20;

/// Warns about members that have no effect, and about rounded numbers.
#[derive(Default)]
pub(super) struct Audit {
    warned: HashSet<String>,
    /// The forms of lines that were compared. Others of the same form would only repeat their warnings.
    forms: HashSet<Vec<u8>>,
    forms_len: usize,
    /// The first line with a number that looks rounded, and the number.
    rounded: Option<(u64, String)>,
    /// True after a long integer with all its digits. Then the others are round by chance.
    has_exact: bool,
}

impl Audit {
    /// Compares a line with the frame that it was encoded to. Each warning appears once.
    pub(super) fn compare(&mut self, number: u64, line: &Map<String, Value>, frame: &[u8]) {
        let protocol = line.get("protocol").and_then(Value::as_str).and_then(Protocol::from_name);
        // Such lines are encoded from their bytes.
        let Some(protocol) = protocol.filter(|_| !line.contains_key("bytes") && !line.contains_key("body"))
        else {
            return;
        };
        let mut form = Vec::with_capacity(512);
        if line.iter().all(|(name, value)| add_form(name, value, &mut form)) {
            if self.forms.contains(&form) {
                return;
            } else if self.forms_len + form.capacity() <= MAX_FORMS {
                self.forms_len += form.capacity();
                self.forms.insert(form);
            }
        }
        let options = Options { show_secrets: true, layout: fila::named(line).ok(), ..Options::default() };
        let mut comparison = Comparison {
            open: vec![("", Given::Object(line, 0))],
            seen: DESCRIPTIONS.into(),
            warnings: Vec::new(),
        };
        Stream::new(protocol, &options).read(frame, &mut |event| {
            if let Event::Frame(frame) = event
                && let Some(decoded) = frame.decoded.filter(|_| frame.facts.has_message)
            {
                decoded.write(&mut comparison);
                comparison.end();
            }
        });
        for warning in comparison.warnings {
            self.warn(number, warning);
        }
    }

    /// Prints a warning, unless an earlier line had the same one.
    pub(super) fn warn(&mut self, number: u64, warning: String) {
        if self.warned.len() < MAX_WARNINGS && self.warned.insert(warning.clone()) {
            say!("line {number}: warning: {}", Plain(warning));
        }
    }

    /// Looks for long integers.
    pub(super) fn numbers(&mut self, line: u64, value: &Value) {
        match value {
            _ if self.has_exact => {}
            Value::Object(members) => members.values().for_each(|value| self.numbers(line, value)),
            Value::Array(items) => items.iter().for_each(|value| self.numbers(line, value)),
            Value::Number(number) => match looks_rounded(number) {
                Some(true) => _ = self.rounded.get_or_insert_with(|| (line, number.to_string())),
                Some(false) => self.has_exact = true,
                None => {}
            },
            _ => {}
        }
    }

    pub(super) fn finish(self) {
        if let Some((line, number)) = self.rounded.filter(|_| !self.has_exact) {
            say!(
                "line {line}: warning: {number} looks rounded; jq 1.6 and JavaScript round integers above 2^53, \
                 so use jq 1.7 or write them as strings"
            );
        }
    }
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
    open: Vec<(&'l str, Given<'l>)>,
    /// The members of the open objects that the frame has too.
    seen: Vec<&'l str>,
    warnings: Vec<String>,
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
        self.warnings.push(format!("{} is ignored: {why}", path.join(".")));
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
                if value.is_null() || value.as_array().is_some_and(Vec::is_empty) {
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
        // Other text may be a credential.
        let shown = if matches!(name, "type" | "compression") { text } else { "another value" };
        self.check(name, shown, |given| {
            given.as_str().is_some_and(|given| !given.eq_ignore_ascii_case(text))
        });
    }

    fn number(&mut self, name: &str, number: u64) {
        self.check(name, number, |given| given.is_number() && !equal(given, &number.into()));
    }

    fn bytes(&mut self, name: &str, _: &[u8]) {
        self.next(name);
    }

    fn raw(&mut self, name: &str, _: &str) {
        self.next(name);
    }

    fn value(&mut self, name: &str, value: Value) {
        self.check(name, &value, |given| value.is_boolean() && *given != value);
    }
}
