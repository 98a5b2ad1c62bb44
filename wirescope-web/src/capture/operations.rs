//! Connects the frames of continued operations in Fila. The line of the last frame shows the whole operation, so all
//! frames are needed to decode it again.

use super::sorted::Sorted;
use serde_json::Value;
use wirescope::Line;

/// Connection, direction and request ID.
type Key = (u64, bool, u64);

/// The order of the frames in continued operations.
#[derive(Debug, Default)]
pub(super) struct Operations {
    /// The last frame so far of each incomplete operation.
    open: Sorted<Key, usize>,
    /// The previous frame of the same operation.
    before: Sorted<usize, usize>,
}

impl Operations {
    /// Adds a frame. Returns true if its line cannot be decoded again: after errors in framing or reassembly, and for
    /// the remaining frames of such operations.
    pub(super) fn take(&mut self, index: usize, line: &Line) -> bool {
        let json = &line.json;
        let layer = || json.get("error")?.get("layer")?.as_str();
        if line.is_error && layer() != Some("message") {
            self.open.remove(&key(line));
            return true;
        }
        if json.get("protocol").is_none_or(|protocol| protocol != "fila") {
            return false;
        }
        let continues = json.get("flags").and_then(Value::as_u64).is_some_and(|flags| flags & 1 != 0);
        if continues {
            if let Some(part) = self.open.insert(key(line), index) {
                self.before.insert(index, part);
            }
            return false;
        }
        let completes = json.contains_key("frames");
        if let Some(part) = self.open.remove(&key(line)).filter(|_| completes) {
            self.before.insert(index, part);
        }
        json.contains_key("body") && !completes
    }

    /// Returns the frames of the operation that ends with this one, in order.
    pub(super) fn of(&self, index: usize) -> Vec<usize> {
        let mut parts: Vec<_> =
            std::iter::successors(Some(index), |part| self.before.get(part).copied()).collect();
        parts.reverse();
        parts
    }
}

fn key(line: &Line) -> Key {
    let number = |name: &str| line.json.get(name).and_then(Value::as_u64).unwrap_or(0);
    let to_client = line.json.get("dir").is_some_and(|dir| dir == "s2c");
    (number("conn"), to_client, number("request_id"))
}
