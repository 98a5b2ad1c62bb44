//! Evaluates filters.

use super::compare;
use super::expr::{Check, Comparison, Expr, Path, Step, Value as Wanted};
use serde_json::{Map, Value};

/// Members that contain bytes in hexadecimal.
const BYTES: [&str; 8] = ["payload", "body", "bytes", "raw", "chunk", "md5", "trailing", "hex"];

/// The context of a value.
#[derive(Clone, Copy)]
struct Place {
    /// True if payloads are JSON instead of bytes in hexadecimal.
    json_payloads: bool,
}

impl Expr {
    /// Returns true if the line satisfies the expression.
    pub(super) fn matches(&self, line: &Map<String, Value>) -> bool {
        match self {
            Self::Or(parts) => parts.iter().any(|part| part.matches(line)),
            Self::And(parts) => parts.iter().all(|part| part.matches(line)),
            Self::Not(part) => !part.matches(line),
            Self::Test(path, check) => path.any(line, check),
        }
    }

    /// Returns true if the expression contains a path with this name.
    #[cfg(feature = "cli")]
    pub(super) fn mentions(&self, name: &str) -> bool {
        match self {
            Self::Or(parts) | Self::And(parts) => parts.iter().any(|part| part.mentions(name)),
            Self::Not(part) => part.mentions(name),
            Self::Test(path, _) => {
                let is_step = |step: &Step| matches!(step, Step::Name(step) if step == name);
                path.first == name || path.steps.iter().any(is_step)
            }
        }
    }

    /// Returns the result for a frame of this type, if the type alone decides.
    pub(super) fn decide_by_type(&self, kind: &Value) -> Option<bool> {
        // One part with the value `decisive` decides; otherwise all must be known.
        let join = |parts: &[Self], decisive: bool| {
            let mut all = Some(!decisive);
            for part in parts {
                match part.decide_by_type(kind) {
                    Some(holds) if holds == decisive => return Some(decisive),
                    Some(_) => {}
                    None => all = None,
                }
            }
            all
        };
        match self {
            Self::Or(parts) => join(parts, true),
            Self::And(parts) => join(parts, false),
            Self::Not(part) => part.decide_by_type(kind).map(|holds| !holds),
            Self::Test(path, check) => path.is_type().then(|| is_type(kind, check)),
        }
    }
}

impl Path {
    /// Returns true if any value at the path in `line` satisfies `check`.
    fn any(&self, line: &Map<String, Value>, check: &Check) -> bool {
        let place = Place { json_payloads: line.get("protocol").is_some_and(|protocol| protocol == "mx") };
        // The line's own `bytes` and `raw` are hexadecimal in every protocol.
        let own = Place { json_payloads: false };
        match line.get(&self.first) {
            Some(kind) if self.is_type() => is_type(kind, check),
            Some(value) => place.follow(value, own.is_bytes(&self.first, line), &self.steps, check),
            None if self.anchored => false,
            None => line.values().any(|value| place.search(value, self, check)),
        }
    }

    /// Returns true for the path to the type of a frame.
    pub(super) fn is_type(&self) -> bool {
        self.first == "type" && self.steps.is_empty()
    }
}

/// Checks the type of a frame, ignoring case.
pub(super) fn is_type(kind: &Value, check: &Check) -> bool {
    match (kind, check) {
        (Value::String(name), Check::Compare(Comparison::Equal, Wanted::Text(wanted))) => {
            name.eq_ignore_ascii_case(wanted)
        }
        (Value::String(name), Check::Compare(Comparison::Differs, Wanted::Text(wanted))) => {
            !name.eq_ignore_ascii_case(wanted)
        }
        _ => compare::any(kind, false, check),
    }
}

impl Place {
    /// Searches `value` for the first name of the path, at any depth.
    fn search(self, value: &Value, path: &Path, check: &Check) -> bool {
        match value {
            Value::Array(items) => items.iter().any(|item| self.search(item, path, check)),
            Value::Object(members) => members.iter().any(|(name, value)| {
                let here = *name == path.first
                    && self.follow(value, self.is_bytes(name, members), &path.steps, check);
                here || self.search(value, path, check)
            }),
            _ => false,
        }
    }

    /// Follows the remaining steps from `value`.
    fn follow(self, value: &Value, bytes: bool, steps: &[Step], check: &Check) -> bool {
        let Some((step, rest)) = steps.split_first() else { return compare::any(value, bytes, check) };
        match (step, value) {
            (Step::Each, Value::Array(items)) => {
                items.iter().any(|item| self.follow(item, bytes, rest, check))
            }
            (Step::Item(index), Value::Array(items)) => {
                items.get(*index).is_some_and(|item| self.follow(item, bytes, rest, check))
            }
            (Step::Name(_), Value::Array(items)) => {
                items.iter().any(|item| self.follow(item, bytes, steps, check))
            }
            (Step::Name(name), Value::Object(members)) => members
                .get(name)
                .is_some_and(|value| self.follow(value, self.is_bytes(name, members), rest, check)),
            _ => false,
        }
    }

    /// Returns true if the member `name` of this object contains bytes in hexadecimal.
    fn is_bytes(self, name: &str, members: &Map<String, Value>) -> bool {
        let typed = |kind: &Value| kind == "CHAR" || kind == "BINARY";
        !self.json_payloads
            && (BYTES.contains(&name) || (name == "value" && members.get("type").is_some_and(typed)))
    }
}
