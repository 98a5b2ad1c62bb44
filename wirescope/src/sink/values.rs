//! Collects members in a JSON object.

use super::Sink;
use crate::hex;
use serde_json::{Map, Value};

/// Creates an object.
#[derive(Debug, Default)]
pub(crate) struct Values {
    /// The objects and lists that have not ended, with their names.
    open: Vec<(String, Value)>,
    top: Map<String, Value>,
}

impl Values {
    /// Returns an object with the members that `write` writes.
    pub(crate) fn collect(write: impl FnOnce(&mut dyn Sink)) -> Map<String, Value> {
        let mut values = Self::default();
        write(&mut values);
        values.top
    }

    fn add(&mut self, name: impl Into<String>, value: Value) {
        match self.open.last_mut() {
            Some((_, Value::Object(members))) => drop(members.insert(name.into(), value)),
            Some((_, Value::Array(items))) => items.push(value),
            _ => drop(self.top.insert(name.into(), value)),
        }
    }
}

impl Sink for Values {
    fn object(&mut self, name: &str) {
        self.open.push((name.to_owned(), Value::Object(Map::new())));
    }

    fn list(&mut self, name: &str) {
        self.open.push((name.to_owned(), Value::Array(Vec::new())));
    }

    fn end(&mut self) {
        if let Some((name, value)) = self.open.pop() {
            self.add(name, value);
        }
    }

    fn text(&mut self, name: &str, text: &str) {
        self.value(name, text.into());
    }

    fn number(&mut self, name: &str, number: u64) {
        self.value(name, number.into());
    }

    fn bytes(&mut self, name: &str, bytes: &[u8]) {
        self.value(name, hex::encode(bytes).into());
    }

    fn value(&mut self, name: &str, value: Value) {
        self.add(name, value);
    }
}
