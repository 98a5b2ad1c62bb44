//! Evaluates filters.

use super::compare;
use super::expr::{Check, Expr, Path, Step, Value as Wanted};
use crate::hex;
use crate::model::control::{selection, type_names};
use serde_json::{Map, Value};

/// Members that contain bytes in hexadecimal.
pub(super) const BYTES: [&str; 8] = ["payload", "body", "bytes", "raw", "chunk", "md5", "trailing", "hex"];

/// The context of a value.
#[derive(Clone, Copy)]
struct Place {
    /// True if payloads are JSON instead of bytes in hexadecimal.
    json_payloads: bool,
    /// True if the path leads to a time. A filter may give only a part of it.
    is_time: bool,
}

impl Expr {
    /// Returns true if the expression contains a path with this name.
    #[cfg(feature = "cli")]
    pub(crate) fn mentions(&self, name: &str) -> bool {
        self.paths().iter().any(|(path, _)| path.names().any(|known| known == name))
    }

    /// Returns the paths of all tests, and whether each is negated.
    pub(super) fn paths(&self) -> Vec<(&Path, bool)> {
        match self {
            Self::Or(parts) | Self::And(parts) => parts.iter().flat_map(Self::paths).collect(),
            Self::Not(part) => {
                part.paths().into_iter().map(|(path, is_negated)| (path, !is_negated)).collect()
            }
            Self::Test(path, _) => vec![(path, false)],
        }
    }

    /// Returns the result if the tests that `known` can answer decide it.
    pub(super) fn decide(&self, known: &dyn Fn(&Path, &Check) -> Option<bool>) -> Option<bool> {
        // One part with the value `decisive` decides; otherwise all must be known.
        let join = |parts: &[Self], decisive: bool| {
            let mut all = Some(!decisive);
            for part in parts {
                match part.decide(known) {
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
            Self::Not(part) => part.decide(known).map(|holds| !holds),
            Self::Test(path, check) => known(path, check),
        }
    }
}

impl Path {
    /// Returns true if any value at the path in `line` satisfies `check`.
    pub(super) fn any(&self, line: &Map<String, Value>, check: &Check) -> bool {
        let is_mx = line.get("protocol").is_some_and(|protocol| protocol == "mx");
        let place = if is_mx { Place::JSON } else { Place::BYTES };
        match line.get(&self.first) {
            Some(Value::String(kind)) if self.is("type") => {
                let control = line.get("message").and_then(|message| selection(&message["control"]));
                compare::any_name(type_names(kind, control), check)
            }
            Some(time) if self.is("time") => in_times(time, &[], check),
            // The line's own `bytes` and `raw` are hexadecimal in every protocol.
            Some(value) => place.follow(value, Place::BYTES.is_bytes(&self.first, line), &self.steps, check),
            None if self.anchored => false,
            None => line.values().any(|value| place.search(value, self, check)),
        }
    }
}

/// Returns true if a payload is JSON, and a value at the end of the steps satisfies `check`.
pub(super) fn in_payload(payload: &[u8], steps: &[Step], check: &Check) -> bool {
    serde_json::from_slice(payload).is_ok_and(|json| in_json(&json, steps, check))
}

pub(super) fn in_json(json: &Value, steps: &[Step], check: &Check) -> bool {
    Place::JSON.follow(json, false, steps, check)
}

/// Like [`in_json`], for steps that lead to times.
pub(super) fn in_times(json: &Value, steps: &[Step], check: &Check) -> bool {
    Place::TIME.follow(json, false, steps, check)
}

impl Place {
    const BYTES: Self = Self { json_payloads: false, is_time: false };
    const JSON: Self = Self { json_payloads: true, is_time: false };
    const TIME: Self = Self { json_payloads: true, is_time: true };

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
        let Some((step, rest)) = steps.split_first() else {
            return match (value, check) {
                (Value::String(time), Check::Compare(how, Wanted::Text(wanted)))
                    if self.is_time && !how.is_part() =>
                {
                    compare::time(time, *how, wanted)
                }
                _ => compare::any(value, bytes, check),
            };
        };
        match (step, value) {
            (_, Value::String(digits)) if bytes => {
                hex::decode(digits).is_some_and(|payload| in_payload(&payload, steps, check))
            }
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
