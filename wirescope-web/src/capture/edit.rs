//! Edits the frames of a capture.

use super::copies::Stream;
use super::{Capture, frames, mark};
use crate::Failure;
use serde_json::{Map, Value};
use wasm_bindgen::prelude::wasm_bindgen;
use wirescope::{Audit, Encoder, Ignored, parse_spelled};

#[wasm_bindgen]
impl Capture {
    /// Replaces a member of a frame's line, and encodes the frame again. `path` is a JSON array of names and indices,
    /// and `value` is JSON text.
    ///
    /// # Errors
    /// Returns an error if the frame or member does not exist, the line cannot be encoded, the edit has no effect, or it
    /// would change how other frames are read. The frame then stays as it was.
    pub fn edit(&mut self, index: usize, path: &str, value: &str) -> Result<(), Failure> {
        let path = match serde_json::from_str(path) {
            Ok(Value::Array(steps)) => steps,
            Ok(_) => return Err("invalid path: must be a JSON array".into()),
            Err(error) => return Err(format!("invalid path: {error}").into()),
        };
        let mut line = self.object(index)?;
        if path.get(1).is_some_and(|step| step == "payload")
            && let Some(parsed) = with_parsed_payload(&line)
            && self.rebuilt(index, parsed.clone()).ok() == self.rebuilt(index, line.clone()).ok()
        {
            line = parsed;
        }
        let new = parse_value(&line, value)?;
        let old = std::mem::replace(member(&mut line, &path)?, new.clone());
        // As values, 0.0 and -0.0 are equal.
        if old == new && old.as_f64().map(f64::to_bits) == new.as_f64().map(f64::to_bits) {
            return Ok(());
        }
        let bytes = self.encode(index, &line)?;
        self.check_joins(index, &bytes)?;
        let names: Vec<_> = path.iter().filter_map(Value::as_str).collect();
        let refusal = format!("{} is ignored: ", names.join("."));
        // Other members may be ignored too, because this edit outdates them.
        let ignored = Audit::default().ignored(&line, &bytes);
        if let Some(text) = ignored.iter().map(Ignored::to_string).find(|text| text.starts_with(&refusal)) {
            return Err(text.into());
        }
        // The audit has only the new line, so it cannot tell whether a computed member was edited or is outdated.
        let before = self.bytes(index)?.to_vec();
        let is_only_rebuilt = self.rebuilt(index, self.object(index)?) == self.rebuilt(index, line.clone());
        self.replace(index, &bytes);
        if let Err(refusal) = self.check_layout(index) {
            self.replace(index, &before);
            return Err(refusal);
        }
        let now = self.object(index).map(|mut line| member(&mut line, &path).ok().cloned());
        if let Ok(now) = now.as_ref().map(Option::as_ref)
            && (now == Some(&new) || (now != Some(&old) && !is_only_rebuilt))
        {
            return Ok(());
        }
        self.replace(index, &before);
        now?;
        if may_be_same(&old, &new) {
            Ok(())
        } else if line.contains_key("bytes") {
            Err(Failure(refusal + "a malformed frame is written as it was read"))
        } else {
            Err(Failure(refusal + "it follows from the other members of the frame"))
        }
    }

    /// Undoes the edits of a frame and of its copies.
    pub fn revert(&mut self, index: usize) {
        if let (true, Ok(original)) = (self.is_edited(index), self.frames.bytes(index)) {
            let original = original.to_vec();
            self.replace(index, &original);
        }
    }

    /// Returns a frame and the copies that address translation has made of it. They share their edits, or a saved file
    /// would still have the old value.
    #[must_use]
    pub fn copies(&self, index: usize) -> Vec<usize> {
        let frames = &self.frames;
        let streams = if index < frames.len() { self.copies.of(self.stream(index)) } else { Vec::new() };
        if streams.is_empty() {
            return vec![index];
        }
        let is_copy = |other: usize| {
            let shift = frames.offset(other).wrapping_sub(frames.offset(index)).cast_signed();
            streams.contains(&(self.stream(other), shift)) && frames.bytes(other) == frames.bytes(index)
        };
        (0..frames.len()).filter(|other| *other == index || is_copy(*other)).collect()
    }

    pub(super) fn stream(&self, index: usize) -> Stream {
        let is_reply = self.frames.marks[index] & mark::SERVER_TO_CLIENT != 0;
        (self.frames.conns[index].saturating_sub(1).into(), is_reply.into())
    }

    /// Returns true if a frame has edits.
    #[wasm_bindgen(js_name = isEdited)]
    #[must_use]
    pub fn is_edited(&self, index: usize) -> bool {
        self.edits.get(&index).is_some()
    }

    fn replace(&mut self, index: usize, bytes: &[u8]) {
        for index in self.copies(index) {
            if self.frames.bytes(index) != Ok(bytes) {
                self.edits.insert(index, bytes.to_vec());
            } else if self.edits.remove(&index).is_none() {
                continue;
            }
            self.index_again(index);
        }
    }

    /// Builds a frame from its members alone. An edit without an effect on these bytes can still change those of `raw`.
    fn rebuilt(&self, index: usize, mut line: Map<String, Value>) -> Result<Vec<u8>, Failure> {
        line.remove("raw");
        self.encode(index, &line)
    }

    /// Encodes an edited line. The earlier frames of its operation are encoded first.
    fn encode(&self, index: usize, line: &Map<String, Value>) -> Result<Vec<u8>, Failure> {
        let mut encoder = Encoder::new();
        for part in self.frames.operation(index) {
            if part != index {
                encoder.encode(&self.object(part)?).map_err(|error| error.to_string())?;
            }
        }
        encoder.encode(line).map_err(|error| Failure(error.to_string()))
    }

    /// Updates what the index has of a frame, after its bytes have changed.
    fn index_again(&mut self, index: usize) {
        let Ok(line) = self.line_of(index) else { return };
        let marks = if self.kept(index).is_some() { mark::ERROR } else { frames::marks(&line) };
        self.frames.set_marks(index, marks | if self.is_edited(index) { mark::EDITED } else { 0 });
        self.frames.update(index, &line);
    }
}

/// Replaces a line's `payloadText` by `payload`. The edit of a number such as `19.90` must not close the path to the other members.
fn with_parsed_payload(line: &Map<String, Value>) -> Option<Map<String, Value>> {
    let mut line = line.clone();
    let message = line.get_mut("message")?.as_object_mut()?;
    let payload = parse_spelled(message.remove("payloadText")?.as_str()?)?;
    message.insert("payload".into(), payload);
    Some(line)
}

/// Parses a value for a member of this line. MessageX sends JSON, so its numbers stay as they were typed.
fn parse_value(line: &Map<String, Value>, text: &str) -> Result<Value, Failure> {
    let is_mx = line.get("protocol").is_some_and(|protocol| protocol == "mx");
    let value = if is_mx { parse_spelled(text) } else { serde_json::from_str(text).ok() };
    value.ok_or_else(|| "the value is not valid JSON".into())
}

/// Returns true if two values may be spellings of one: digits in both cases, a name and its number, or a number and its digits.
fn may_be_same(old: &Value, new: &Value) -> bool {
    match (old, new) {
        (Value::String(old), Value::String(new)) => old.eq_ignore_ascii_case(new),
        (Value::String(_), Value::Number(_)) => true,
        (Value::Number(old), Value::String(new)) => {
            new.parse::<i128>().is_ok_and(|new| new.to_string() == old.to_string())
        }
        _ => false,
    }
}

/// Returns the member at a path.
fn member<'l>(line: &'l mut Map<String, Value>, path: &[Value]) -> Result<&'l mut Value, Failure> {
    let missing = |step: &Value| format!("the line has no member {step} at this path");
    let (first, rest) = path.split_first().ok_or("the path is empty")?;
    let name = first.as_str().ok_or_else(|| missing(first))?;
    let mut value = line.get_mut(name).ok_or_else(|| missing(first))?;
    for step in rest {
        value = match (value, step) {
            (Value::Object(members), Value::String(name)) => members.get_mut(name),
            (Value::Array(items), Value::Number(at)) => {
                at.as_u64().and_then(|at| items.get_mut(usize::try_from(at).ok()?))
            }
            _ => None,
        }
        .ok_or_else(|| missing(step))?;
    }
    Ok(value)
}
