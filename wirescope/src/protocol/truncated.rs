//! Finds the fields in the start of a frame, which a log has shortened or a capture has cut.
//!
//! The codecs read only whole frames. So they get a stand-in, which continues the start with filler, and all that comes of
//! the filler is dropped.

use super::{Protocol, ReadFrame, bmq, fila, mx};
use crate::sink::{Sink, Values};
use crate::{Layout, Options};
use codec_common::frame::PREFIX;
use codec_common::inspect::{Value, Visitor};
use codec_common::{DecodeError, FieldRef, Reason};
use fila_codec::Opcode;
use fila_codec::shape::Style;
use serde_json::Value as Json;
use std::borrow::Cow;
use std::ops::Range;

/// The maximum length of the filler. A frame can claim far more bytes than the input has.
const FILLER_BYTES: usize = 64 << 10;

/// This byte is valid as padding, as text and as a boolean.
const FILLER: u8 = 1;

/// Visits the fields of `start`. The last one may lack its end. Returns false if the bytes after them cannot be a part of
/// the message.
pub(super) fn inspect(
    protocol: Protocol,
    start: &[u8],
    layout: &Layout,
    options: &Options,
    visitor: &mut dyn Visitor,
) -> bool {
    let Some(length) = word(start, 0) else { return true };
    let mut captured = Captured::new(start, visitor, Last::Shortened);
    // The filler causes an error sooner or later, also in a character of which up to three bytes were captured.
    // Any other error is damage.
    let is_in_filler = |error: DecodeError| error.offset() + 3 >= start.len();
    let may_continue = match protocol {
        Protocol::Bmq => {
            let event = bmq_stand_in(start, length);
            // The lengths of all properties depend on the padding after the last one.
            bmq::explain(&event, options, &mut captured)
                .is_err_and(|error| is_in_filler(error) || bmq::partial::is_in_properties(&event, error))
        }
        Protocol::Fila => {
            let frame = fila_stand_in(start, length);
            // A stand-in that is shorter than the frame also makes correct lengths and counts too large.
            let is_too_large = |error: DecodeError| {
                frame.len() - PREFIX < length
                    && matches!(error.reason(), Reason::Truncated { .. } | Reason::CountTooLarge { .. })
            };
            fila::inspect(&frame, layout, false, &mut captured)
                .is_err_and(|error| is_in_filler(error) || is_too_large(error))
        }
        Protocol::Mx => {
            mx::partial::inspect(start, length, &mut captured);
            true
        }
    };
    captured.finish();
    may_continue
}

/// Returns the type of a truncated frame. `shown` is its layout, unless its fields may not be shown.
pub(super) fn kind(frame: &ReadFrame<'_>, shown: Option<&Layout>) -> Option<Cow<'static, str>> {
    match frame.protocol {
        Protocol::Bmq => bmq::partial::kind(frame.bytes).map(Cow::from),
        Protocol::Fila => Some(shown?.info(Opcode(*frame.bytes.get(PREFIX)?))?.name.into()),
        Protocol::Mx => mx::partial::kind(shown.and(Some(frame.bytes))?).map(Cow::from),
    }
}

/// Writes the members of `partial` after its type. Each has the name and the value that the whole frame's line has.
pub(super) fn write(
    frame: &ReadFrame<'_>,
    kind: &str,
    shown: Option<&Layout>,
    style: Style,
    sink: &mut dyn Sink,
) {
    let start = frame.bytes;
    let length = word(start, 0).unwrap_or(0);
    match (frame.protocol, shown) {
        (Protocol::Bmq, _) => {
            let stand_in = shown.map(|_| bmq_stand_in(start, length));
            bmq::partial::write(start, stand_in.as_deref(), frame.options, sink);
        }
        // A later frame of an operation does not begin with a field.
        (Protocol::Fila, Some(layout)) if !frame.facts.is_continuation => {
            let stand_in = fila_stand_in(start, length);
            let mut members = Values::collect(|sink| {
                let mut writer = fila::Writer::new(sink, &stand_in, style);
                let mut captured = Captured::new(start, &mut writer, Last::Dropped);
                // The fields before an error are valid.
                let _ = fila::inspect(&stand_in, layout, false, &mut captured);
                captured.finish();
            });
            if let Some(message) = members.get_mut("message") {
                sink.value("truncated", message.take());
            }
        }
        (Protocol::Mx, Some(_)) => mx::partial::write(start, kind, sink),
        _ => {}
    }
}

fn fila_stand_in(start: &[u8], length: usize) -> Vec<u8> {
    let mut frame = start.to_vec();
    frame.resize(length.saturating_add(PREFIX).clamp(start.len(), start.len() + FILLER_BYTES), FILLER);
    frame
}

fn bmq_stand_in(start: &[u8], length: usize) -> Vec<u8> {
    // An ACK or a CONFIRM must keep a whole number of items.
    let excess = length.saturating_sub(start.len() + FILLER_BYTES) / 24 * 24;
    let mut event = start.to_vec();
    event.resize((length - excess).max(start.len()), FILLER);
    shorten_event(&mut event, start);
    event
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
        _ => format!("/partial{}", path.trim_prefix("/message")),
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

/// What happens to a field that lacks its end.
#[derive(Clone, Copy, PartialEq)]
enum Last {
    /// Text and bytes are passed on as far as they were captured.
    Shortened,
    Dropped,
}

/// Passes on the fields that begin in `start`, without their filler.
struct Captured<'v> {
    visitor: &'v mut dyn Visitor,
    start: &'v [u8],
    last: Last,
    /// The end of the last field.
    end: usize,
    /// The number of open groups that begin in `start`, and of those that begin after it.
    open: usize,
    beyond: usize,
}

impl<'v> Captured<'v> {
    fn new(start: &'v [u8], visitor: &'v mut dyn Visitor, last: Last) -> Self {
        Self { visitor, start, last, end: 0, open: 0, beyond: 0 }
    }

    /// Ends the groups that an error has left open.
    fn finish(self) {
        for _ in 0..self.open {
            self.visitor.leave(self.end);
        }
    }
}

impl Visitor for Captured<'_> {
    fn value(&mut self, at: FieldRef, span: Range<usize>, value: Value<'_>) {
        let missing = span.end.saturating_sub(self.start.len());
        let original = |number: Option<usize>| Value::Unsigned(number.unwrap_or(0) as u64);
        let value = match value {
            _ if self.beyond > 0 || missing > 0 && self.last == Last::Dropped => return,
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
