//! Reads members of JSON objects without copying them.

use alloc::{string::String, vec::Vec};
use serde_json::{Map, Value};

use super::SqsResponseError;

/// Members that no successful response has. If they were ignored, the object would read as an empty queue.
const FOREIGN: [(&str, &str); 5] = [
    ("__type", "marks an error reply"),
    ("message", "marks an error reply"),
    ("Message", "marks an error reply"),
    ("Error", "marks an error reply"),
    ("Records", "marks a Lambda event, which is not supported"),
];

/// A JSON object.
#[derive(Debug)]
pub(super) struct Members(Map<String, Value>);

impl Members {
    /// Parses a successful response, which must be one JSON object.
    pub(super) fn parse(response: &[u8]) -> Result<Self, SqsResponseError> {
        let value =
            serde_json::from_slice(response).map_err(|_| SqsResponseError::new("", "invalid JSON"))?;
        let members = Self::of(value).ok_or(SqsResponseError::new("", "must be a JSON object"))?;
        match FOREIGN.iter().find(|(name, _)| members.0.contains_key(*name)) {
            Some((name, text)) => Err(SqsResponseError::new(name, text)),
            None => Ok(members),
        }
    }

    pub(super) fn of(value: Value) -> Option<Self> {
        match value {
            Value::Object(members) => Some(Self(members)),
            _ => None,
        }
    }

    pub(super) fn into_iter(self) -> impl Iterator<Item = (String, Value)> {
        self.0.into_iter()
    }

    /// Removes and returns a text member. It may be missing or null.
    pub(super) fn text(&mut self, name: &'static str) -> Result<Option<String>, SqsResponseError> {
        match self.0.remove(name) {
            None | Some(Value::Null) => Ok(None),
            Some(Value::String(text)) => Ok(Some(text)),
            Some(_) => Err(SqsResponseError::new(name, "must be text")),
        }
    }

    /// Removes and returns a text member that is required.
    pub(super) fn needed(&mut self, name: &'static str) -> Result<String, SqsResponseError> {
        self.text(name)?.ok_or(SqsResponseError::new(name, "is missing"))
    }

    pub(super) fn boolean(&mut self, name: &'static str) -> bool {
        matches!(self.0.remove(name), Some(Value::Bool(true)))
    }

    /// Removes and returns an object member. It may be missing or null.
    pub(super) fn object(&mut self, name: &'static str) -> Result<Option<Self>, SqsResponseError> {
        match self.0.remove(name) {
            None | Some(Value::Null) => Ok(None),
            Some(Value::Object(members)) => Ok(Some(Self(members))),
            Some(_) => Err(SqsResponseError::new(name, "must be an object")),
        }
    }

    /// Removes and returns a list member. A missing one is empty.
    pub(super) fn list(&mut self, name: &'static str) -> Result<Vec<Value>, SqsResponseError> {
        match self.0.remove(name) {
            None | Some(Value::Null) => Ok(Vec::new()),
            Some(Value::Array(items)) => Ok(items),
            Some(_) => Err(SqsResponseError::new(name, "must be a list")),
        }
    }
}
