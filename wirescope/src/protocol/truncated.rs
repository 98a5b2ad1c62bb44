//! Finds the fields in the start of a frame, which a log has shortened or a capture has cut.
//!
//! The codecs read only whole frames. So they get a stand-in, which continues the start with filler, and [`Captured`] drops
//! all that comes of the filler.

use super::{Protocol, bmq, fila};
use crate::sink::Values;
use crate::{Layout, Options};
use codec_common::frame::PREFIX;
use codec_common::inspect::{Value, Visitor};
use codec_common::{DecodeError, Field, FieldRef, Reason};
use serde_json::{Deserializer, Value as Json, json};
use std::ops::Range;

/// The maximum length of the filler. A frame can claim far more bytes than the input has.
const FILLER_BYTES: usize = 64 << 10;

/// This byte is valid as padding, as text and as a boolean.
const FILLER: u8 = 1;

/// Visits the fields of `start`. The last one may lack its end, unless they are for a line. Returns false if
/// the bytes after them cannot be a part of the message.
pub(super) fn inspect(
    protocol: Protocol,
    start: &[u8],
    layout: &Layout,
    is_for_line: bool,
    options: &Options,
    visitor: &mut dyn Visitor,
) -> bool {
    let Some(length) = word(start, 0) else { return true };
    let captured = &mut Captured { visitor, start, is_for_line, end: 0, open: 0, beyond: 0 };
    let mut frame = start.to_vec();
    // The filler causes an error sooner or later, also in a character of which up to three bytes were captured.
    // Any other error is damage.
    let is_in_filler = |error: DecodeError| error.offset() + 3 >= start.len();
    let may_continue = match protocol {
        Protocol::Bmq => {
            // An ACK or a CONFIRM must keep a whole number of items.
            let excess = length.saturating_sub(start.len() + FILLER_BYTES) / 24 * 24;
            frame.resize((length - excess).max(start.len()), FILLER);
            shorten_event(&mut frame, start);
            // The lengths of all properties depend on the padding after the last one.
            let is_in_properties = |error: DecodeError| error.message().starts_with("MessagePropert");
            bmq::explain(&frame, options, captured)
                .is_err_and(|error| is_in_filler(error) || is_in_properties(error))
        }
        Protocol::Fila => {
            let len = length.saturating_add(PREFIX);
            frame.resize(len.clamp(start.len(), start.len() + FILLER_BYTES), FILLER);
            // A stand-in that is shorter than the frame also makes correct lengths and counts too large.
            let is_too_large = |error: DecodeError| {
                frame.len() < len
                    && matches!(error.reason(), Reason::Truncated { .. } | Reason::CountTooLarge { .. })
            };
            fila::inspect(&frame, layout, false, captured)
                .is_err_and(|error| is_in_filler(error) || is_too_large(error))
        }
        Protocol::Mx => {
            inspect_members(start, length, captured);
            true
        }
    };
    (0..captured.open).for_each(|_| captured.visitor.leave(captured.end));
    may_continue
}

/// Returns the member `partial` of a line. Without a `layout`, the fields of the truncated message may not be shown.
pub(super) fn partial(
    protocol: Protocol,
    start: &[u8],
    layout: Option<&Layout>,
    options: &Options,
) -> Option<Json> {
    let complete = if protocol == Protocol::Bmq { bmq::partial(start, options) } else { None };
    let Some(layout) = layout else { return complete };
    let mut all = Json::from(Values::collect(|sink| {
        inspect(protocol, start, layout, true, options, &mut fila::Writer::new(sink));
    }));
    let kind = all.get("type").or(all.pointer("/message/type"));
    let mut partial = complete.or_else(|| Some(json!({ "type": kind?.as_str()? })))?;
    if let Some(fields) = all.pointer_mut(&truncated_path(&partial)) {
        partial["truncated"] = fields.take();
    }
    Some(partial)
}

/// Returns the path that the truncated message would have in the line of a whole frame.
fn truncated_path(partial: &Json) -> String {
    match partial["messages"].as_array() {
        Some(complete) => format!("/message/messages/{}", complete.len()),
        None => "/message".to_owned(),
    }
}

/// Converts the path of a field in the line of a whole frame to that in a line with this `partial`.
pub(super) fn path_in(partial: &Json, path: &str) -> String {
    match path.strip_prefix(&truncated_path(partial)) {
        Some(rest) if rest.is_empty() || rest.starts_with('/') => format!("/partial/truncated{rest}"),
        _ => format!("/partial{}", path.strip_prefix("/message").unwrap_or(path)),
    }
}

pub(super) fn word(bytes: &[u8], at: usize) -> Option<usize> {
    u32::from_be_bytes(*bytes.get(at..)?.first_chunk()?).try_into().ok()
}

/// Returns the length in words of the PUT, PUSH or STORAGE message at an offset. The bits before it are flags.
fn message_words(event: &[u8], at: usize) -> Option<usize> {
    Some(word(event, at)? & 0x07FF_FFFF)
}

/// Makes the lengths of an event and of its truncated message fit the stand-in.
fn shorten_event(event: &mut [u8], start: &[u8]) {
    let len = event.len();
    let mut reduce = |at: usize, by: usize| {
        let reduced = word(start, at).unwrap_or(0).saturating_sub(by) as u32;
        event[at..at + 4].copy_from_slice(&reduced.to_be_bytes());
    };
    reduce(0, word(start, 0).unwrap_or(0).saturating_sub(len));
    let (true, Some(header_words)) = (bmq::has_payloads(start), start.get(5)) else { return };
    let mut at = 4 * usize::from(*header_words);
    while let Some(words @ 1..) = message_words(start, at) {
        reduce(at, words.saturating_sub((len - at) / 4));
        at += 4 * words;
    }
}

/// Visits the members of a MessageX message, up to the first unknown one.
fn inspect_members(start: &[u8], length: usize, visitor: &mut dyn Visitor) {
    const fn member(name: &'static str) -> Field {
        Field::new("mx", "envelope", name)
    }
    static FIELDS: [Field; 10] = [
        member("length"),
        member("message"),
        member("version"),
        member("type"),
        member("command"),
        member("event"),
        member("requestId"),
        member("success"),
        member("payload"),
        member("error"),
    ];
    let [length_at, message_at, members @ ..] = &FIELDS;
    visitor.value(length_at, 0..PREFIX, Value::Unsigned(length as u64));
    visitor.enter(message_at, PREFIX, None);
    let text = start[PREFIX..].utf8_chunks().next().map_or("", |chunk| chunk.valid());
    let mut end = 0;
    let mut next = || {
        let rest = text[end..].trim_start().strip_prefix(['{', ':', ','])?.trim_start();
        let from = text.len() - rest.len();
        let mut values = Deserializer::from_str(rest).into_iter::<Json>();
        let value = values.next()?.ok();
        end = if value.is_some() { from + values.byte_offset() } else { text.len() };
        let to = if value.is_some() { PREFIX + end } else { start.len() };
        Some((value, PREFIX + from..to))
    };
    while let (Some((Some(name), _)), Some((value, range))) = (next(), next())
        && let Some(at) = members.iter().find(|at| name == at.field)
    {
        let value = match &value {
            Some(Json::Bool(value)) => Value::Bool(*value),
            Some(Json::String(value)) => Value::Text(value.as_bytes()),
            Some(number) if number.is_u64() => Value::Unsigned(number.as_u64().unwrap_or(0)),
            _ => Value::Text(&start[range.clone()]),
        };
        visitor.value(at, range, value);
    }
}

/// Passes on the fields that begin in `start`, without their filler.
struct Captured<'v> {
    visitor: &'v mut dyn Visitor,
    start: &'v [u8],
    is_for_line: bool,
    /// The end of the last field.
    end: usize,
    /// The number of open groups that begin in `start`, and of those that begin after it.
    open: usize,
    beyond: usize,
}

impl Visitor for Captured<'_> {
    fn value(&mut self, at: FieldRef, span: Range<usize>, value: Value<'_>) {
        let missing = span.end.saturating_sub(self.start.len());
        let original = |number: Option<usize>| Value::Unsigned(number.unwrap_or(0) as u64);
        let value = match value {
            _ if self.beyond > 0 => return,
            Value::Bytes(_) | Value::Text(_) if self.is_for_line && span.end >= self.start.len() => return,
            // Lines have no padding, and their list of properties does not begin with the headers.
            _ if self.is_for_line
                && (matches!(value, Value::Filler(_)) || at.field == "headers" && at.protocol == "bmq") =>
            {
                return;
            }
            Value::Bytes(bytes) if bytes.len() > missing => Value::Bytes(&bytes[..bytes.len() - missing]),
            Value::Text(bytes) if bytes.len() > missing => Value::Text(&bytes[..bytes.len() - missing]),
            _ if missing > 0 => return,
            // The stand-in has other lengths.
            _ if at.field == "length" && span.start == 0 => original(word(self.start, 0)),
            _ if at.field == "messageWords" => original(message_words(self.start, span.start)),
            value => value,
        };
        self.end = self.end.max(span.end - missing);
        self.visitor.value(at, span.start..span.end - missing, value);
    }

    fn enter(&mut self, at: FieldRef, offset: usize, first: Option<usize>) {
        if offset < self.start.len() {
            self.open += 1;
            self.visitor.enter(at, offset, first);
        } else {
            self.beyond += 1;
        }
    }

    fn leave(&mut self, offset: usize) {
        if self.beyond > 0 {
            self.beyond -= 1;
        } else {
            self.open -= 1;
            self.end = if offset <= self.start.len() { offset } else { self.end };
            self.visitor.leave(self.end);
        }
    }
}
