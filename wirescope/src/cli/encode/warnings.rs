//! Prints each warning of `encode` once, and watches for integers that another program has rounded.

use crate::fields::looks_rounded;
use crate::text::plain::Plain;
use serde_json::Value;
use std::collections::HashSet;

/// The maximum number of different warnings.
const MAX_WARNINGS: usize = 100;

#[derive(Default)]
pub(super) struct Warnings {
    said: HashSet<String>,
    /// The first line with a number that looks rounded, and the number.
    rounded: Option<(u64, String)>,
    /// True after a long integer with all its digits. Then the others are round by chance.
    has_exact: bool,
}

impl Warnings {
    /// Prints a text, unless an earlier line had the same one.
    pub(super) fn say(&mut self, number: u64, text: String) {
        if self.said.len() < MAX_WARNINGS && self.said.insert(text.clone()) {
            say!("line {number}: {}", Plain(text));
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
