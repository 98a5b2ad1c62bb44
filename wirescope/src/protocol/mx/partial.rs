//! Reads the start of a message whose end is missing.

use super::write::write_payload;
use crate::sink::Sink;
use codec_common::Field;
use codec_common::frame::PREFIX;
use codec_common::inspect::{Value, Visitor};
use mx_codec::VERSION;
use serde_json::{Deserializer, Value as Json};
use std::ops::Range;

const fn field(name: &'static str) -> Field {
    Field::new("mx", "envelope", name)
}

static LENGTH: Field = field("length");
static MESSAGE: Field = field("message");
static MEMBERS: [Field; 8] = [
    field("version"),
    field("type"),
    field("command"),
    field("event"),
    field("requestId"),
    field("success"),
    field("payload"),
    field("error"),
];

/// A member of the envelope.
struct Member {
    at: &'static Field,
    /// `None` if the value lacks its end.
    value: Option<Json>,
    /// The position of the value in the frame.
    range: Range<usize>,
}

/// Returns the members up to the first unknown one.
fn members(start: &[u8]) -> impl Iterator<Item = Member> {
    let text = start.get(PREFIX..).unwrap_or_default().utf8_chunks().next().map_or("", |chunk| chunk.valid());
    let mut end = 0;
    let mut next = move || {
        let rest = text[end..].trim_start().strip_prefix(['{', ':', ','])?.trim_start();
        let from = text.len() - rest.len();
        let mut values = Deserializer::from_str(rest).into_iter::<Json>();
        let value = values.next()?.ok();
        end = if value.is_some() { from + values.byte_offset() } else { text.len() };
        let to = if value.is_some() { PREFIX + end } else { start.len() };
        Some((value, PREFIX + from..to))
    };
    std::iter::from_fn(move || {
        let name = next()?.0?;
        let at = MEMBERS.iter().find(|at| name == at.field)?;
        let (value, range) = next()?;
        Some(Member { at, value, range })
    })
}

/// Visits the length and the members.
pub(crate) fn inspect(start: &[u8], length: usize, visitor: &mut dyn Visitor) {
    visitor.value(&LENGTH, 0..PREFIX, Value::Unsigned(length as u64));
    visitor.enter(&MESSAGE, PREFIX, None);
    for Member { at, value, range } in members(start) {
        let value = match &value {
            Some(Json::Bool(value)) => Value::Bool(*value),
            Some(Json::String(value)) => Value::Text(value.as_bytes()),
            Some(number) if number.is_u64() => Value::Unsigned(number.as_u64().unwrap_or(0)),
            _ => Value::Text(&start[range.clone()]),
        };
        visitor.value(at, range, value);
    }
}

/// Returns the type of the message.
pub(crate) fn kind(start: &[u8]) -> Option<String> {
    let member = members(start).find(|member| member.at.field == "type")?;
    Some(member.value?.as_str()?.to_owned())
}

/// Writes the complete members that belong to the type of the message as `truncated`.
pub(crate) fn write(start: &[u8], kind: &str, sink: &mut dyn Sink) {
    // A response has either a payload or an error.
    let mut success = None;
    sink.object("truncated");
    for Member { at, value, range } in members(start) {
        let Some(value) = value else { break };
        match (kind, at.field, &value) {
            (_, "version", _) if value.as_f64() == Some(VERSION.into()) => {
                sink.number("version", VERSION.into())
            }
            ("COMMAND", "command", Json::String(text))
            | ("EVENT", "event", Json::String(text))
            | ("COMMAND" | "RESPONSE", "requestId", Json::String(text)) => sink.text(at.field, text),
            ("RESPONSE", "success", Json::Bool(value)) => {
                success = Some(*value);
                sink.value("success", (*value).into());
            }
            ("RESPONSE", "error", _) if success == Some(false) => {
                sink.object("error");
                for name in ["code", "message"] {
                    if let Some(text) = value[name].as_str() {
                        sink.text(name, text);
                    }
                }
                sink.end();
            }
            // More digits may follow a number.
            (_, "payload", _) if !value.is_number() && (kind != "RESPONSE" || success == Some(true)) => {
                write_payload(str::from_utf8(&start[range]).unwrap_or_default(), false, sink);
            }
            _ => {}
        }
    }
    sink.end();
}
