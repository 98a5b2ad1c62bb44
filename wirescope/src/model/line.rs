//! A frame as a JSON object.

use super::{Direction, Protocol};
use crate::time::Time;
use serde_json::{Map, Value};
use std::fmt;

/// A frame, or bytes that do not form a valid frame.
///
/// `json` contains no credentials unless [`Options::show_secrets`](super::Options::show_secrets) is set. `bytes` contains them, so `Debug`
/// shows only their number. Use [`shown_bytes`](Self::shown_bytes) for output.
#[derive(Clone, PartialEq)]
pub struct Line {
    /// The JSON object.
    pub json: Map<String, Value>,
    /// The original bytes of the frame, including credentials.
    pub bytes: Vec<u8>,
    /// True if the line reports an error.
    pub is_error: bool,
    /// The number of findings.
    pub findings: usize,
}

impl fmt::Debug for Line {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Line")
            .field("json", &self.json)
            .field("bytes_len", &self.bytes.len())
            .field("is_error", &self.is_error)
            .field("findings", &self.findings)
            .finish()
    }
}

impl Line {
    /// Adds the members of a capture after `offset` and `length`.
    pub fn place(&mut self, conn: Option<u64>, dir: Option<Direction>, time: Option<Time>) {
        let mut index = if self.json.contains_key("length") { 2 } else { 1 };
        let mut put = |name: &str, value: Option<Value>| {
            if let Some(value) = value {
                self.json.shift_insert(index, name.to_owned(), value);
                index += 1;
            }
        };
        put("conn", conn.map(Value::from));
        put("dir", dir.map(|dir| dir.name().into()));
        put("time", time.map(|time| time.to_string().into()));
    }

    /// Returns the offset of the frame in its stream.
    #[must_use]
    pub fn offset(&self) -> u64 {
        self.json.get("offset").and_then(Value::as_u64).unwrap_or(0)
    }

    /// Returns the protocol of the line.
    #[must_use]
    pub fn protocol(&self) -> Option<Protocol> {
        self.json.get("protocol").and_then(Value::as_str).and_then(Protocol::from_name)
    }
}
