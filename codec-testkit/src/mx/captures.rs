//! Reads the cases in `testdata/mx`. The README in that folder explains their notation.

use super::frame;
use crate::fixtures::{hex, json_lines};
use serde_json::Value;

/// A valid frame.
pub struct Good {
    /// The name of the case.
    pub name: String,
    /// The complete frame.
    pub frame: Vec<u8>,
    /// Whether encoding the message gives the same frame.
    pub canonical: bool,
}

/// An invalid frame or stream.
pub struct Bad {
    /// The name of the case.
    pub name: String,
    /// The bytes of the frame or stream.
    pub bytes: Vec<u8>,
    /// The reason why the message is rejected, or `None` if the stream is invalid.
    pub reason: Option<String>,
}

/// Returns the cases of `good.jsonl`.
pub fn good() -> Vec<Good> {
    let case = |case: &Value| Good {
        name: text(&case["name"]),
        frame: whole_frame(case),
        canonical: case["canonical"].as_bool().expect("a bool"),
    };
    cases("good.jsonl").iter().map(case).collect()
}

/// Returns the cases of `bad.jsonl`, except those about encoding.
pub fn bad() -> Vec<Bad> {
    let case = |case: &Value| {
        let is_message = case["expect"]["layer"] == "envelope";
        Bad {
            name: text(&case["name"]),
            bytes: if is_message { whole_frame(case) } else { stream(&case["bytes"]) },
            reason: is_message.then(|| text(&case["expect"]["reason"])),
        }
    };
    cases("bad.jsonl").iter().filter(|case| case["direction"] != "encode").map(case).collect()
}

/// Returns the name and bytes of every case: valid and invalid frames, and the streams of `stream.jsonl`.
pub fn all() -> impl Iterator<Item = (String, Vec<u8>)> {
    let good = good().into_iter().map(|case| (case.name, case.frame));
    let bad = bad().into_iter().map(|case| (case.name, case.bytes));
    let streams = cases("stream.jsonl").into_iter().map(|case| (text(&case["name"]), stream(&case["bytes"])));
    good.chain(bad).chain(streams)
}

/// Returns the cases of a file.
pub fn cases(file: &str) -> Vec<Value> {
    json_lines(&format!("mx/{file}"))
}

fn text(value: &Value) -> String {
    value.as_str().expect("a text").into()
}

/// Returns the frame of a case, which is hexadecimal or generated.
pub fn whole_frame(case: &Value) -> Vec<u8> {
    match case["frame"].as_str() {
        Some(digits) => hex(digits),
        None => frame(generated(&case["generator"]).as_bytes()),
    }
}

/// Returns the bytes of a stream.
pub fn stream(value: &Value) -> Vec<u8> {
    let bytes = |form: &Value| match form {
        Value::String(digits) => hex(digits),
        _ if form["prefix"].is_string() => frame(generated(form).as_bytes()),
        _ => hex(&text(&form["repeat"])).repeat(times(form)),
    };
    value.as_array().expect("a list").iter().flat_map(bytes).collect()
}

/// Returns a text, or the text that a generator describes.
pub fn generated(value: &Value) -> String {
    if value.is_string() {
        return text(value);
    }
    text(&value["prefix"]) + &text(&value["repeat"]).repeat(times(value)) + &text(&value["suffix"])
}

fn times(value: &Value) -> usize {
    value["times"].as_u64().and_then(|times| usize::try_from(times).ok()).expect("a count")
}
