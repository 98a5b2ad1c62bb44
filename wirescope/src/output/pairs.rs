//! Describes the requests that a frame answers.

use crate::sink::members::{Group, Head};
use crate::time::span;
use serde_json::Value;

/// Returns text about the pairs of a frame, such as `answers PUT at 236 after 1.2 ms`.
#[cfg(feature = "cli")]
pub(super) fn suffix(head: &Head<'_>) -> Option<String> {
    let (list, verb, order) = match (head.requests, head.answers) {
        (Some(list), _) => (list, "answers", "after"),
        (None, list) => (list?, "answered by", "within"),
    };
    let list = || list.values().filter_map(|pair| pair.object());
    let first = list().next()?;
    let latencies = || list().filter_map(read_latency);
    let time = match (latencies().min(), latencies().max()) {
        (Some(low), Some(high)) if list().count() > 1 => format!(" {order} {} to {}", span(low), span(high)),
        (Some(low), _) => format!(" {order} {}", span(low)),
        _ => String::new(),
    };
    let kind = first.get("kind").and_then(|kind| kind.text()).unwrap_or_default();
    Some(match list().count() {
        1 => {
            let offset = first.get("offset").and_then(|offset| offset.number()).unwrap_or(0);
            let subject = if verb == "answers" { kind } else { "the frame" };
            format!("{verb} {subject} at {offset}{time}")
        }
        many => format!("{verb} {many}{time}"),
    })
}

/// Returns the longest time from a request to its response, such as `after 195.0 us`.
pub(super) fn latency(head: &Head<'_>) -> Option<String> {
    let latency = head.requests?.values().filter_map(|pair| read_latency(pair.object()?)).max()?;
    Some(format!("after {}", span(latency)))
}

/// Returns the latency of a pair in nanoseconds, if it has one.
fn read_latency(pair: Group<'_>) -> Option<u64> {
    let seconds = serde_json::from_str::<Value>(pair.get("latency")?.scalar()?).ok()?.as_f64()?;
    Some((seconds * 1e9).round() as u64)
}
